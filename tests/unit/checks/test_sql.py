# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A query has held only if it ran, and all of its results are empty."""

from __future__ import annotations

import html

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.checks.asking import of_rows
from ansible_collections.foundation.testbed.plugins.module_utils.checks.executing import Ended
from ansible_collections.foundation.testbed.plugins.module_utils.checks.sql import (
    PROGRAMS,
    split_statements,
    sql_command,
    tables_in,
)
from hypothesis import given
from hypothesis import strategies as st


def printed(program, *tables):
    """Return what a client prints for these results of one column."""
    if program == "psql":
        return "".join("\n".join(["id", *rows, f"({len(rows)} rows)\n"]) for rows in tables)
    row = '\n  <row>\n\t<field name="id">{}</field>\n  </row>\n'
    results = ("".join(row.format(html.escape(value)) for value in rows) for rows in tables)
    return "".join(
        f'<?xml version="1.0"?>\n\n<resultset statement="q">{rows}</resultset>\n' for rows in results
    )


def result(program, *tables, ignores_zero=False):
    return of_rows(program, Ended(0, printed(program, *tables)), ignores_zero).result


@pytest.mark.parametrize("program", PROGRAMS)
def test_a_query_that_never_ran_has_not_held(program):
    assert result(program) == "unable"
    assert result(program, []) == "nothing"


@pytest.mark.parametrize("program", PROGRAMS)
def test_the_rows_of_all_results_count(program):
    assert result(program, [], []) == "nothing"
    assert result(program, ["7"], []) == result(program, [], [""]) == "found"


@pytest.mark.parametrize("program", PROGRAMS)
def test_a_count_of_zero_is_a_row_but_does_not_satisfy_sometimes(program):
    assert result(program, ["0"]) == result(program, ["0"], ["3"], ignores_zero=True) == "found"
    assert result(program, ["0"], ignores_zero=True) == "nothing"


def test_rows_without_columns_are_found():
    rows = of_rows("psql", Ended(0, "\n(3 rows)\n"))
    assert (rows.result, rows.size) == ("found", 3)


def test_a_long_result_whose_middle_was_cut_out_keeps_its_size():
    kept = printed("mysql", ["7"] * 100)
    assert of_rows("mysql", Ended(0, kept, lines=10 * kept.count("\n"))).size == 1000


def test_the_clients_speak_utf8():
    assert sql_command("psql", {"sql": "q"}, {})[1]["PGCLIENTENCODING"] == "UTF8"
    assert "--default-character-set=utf8mb4" in sql_command("mysql", {"sql": "q"}, {})[0]


@pytest.mark.parametrize(
    ("query", "options"),
    [
        ("a;", ["--command=a"]),
        ("-- a; b", ["--command=-- a; b"]),
        ("a; b; -- c", ["--command=a", "--command=b", "--single-transaction"]),
        ("begin; a", ["--command=begin", "--command=a"]),
        ("/* c */ \\set x 1\na", ["--command=\\set x 1", "--command=a", "--single-transaction"]),
        ("f BEGIN ATOMIC a; END", ["--command=f BEGIN ATOMIC a; END"]),
    ],
)
def test_psql_gets_each_statement_by_itself_in_one_transaction(query, options):
    assert sql_command("psql", {"sql": query}, {})[0][4:] == options


PIECES = (
    "a$b$", "';'", "'it''s;'", "'\\'", "date'\\'", "E'\\';'", '";"', "$$;$$", "$x$ $$; $x$",
    "(a; b)", "-- ;'\n", "/* ; /* ' */ ; */", "$1", "é",
)  # fmt: skip


@given(st.lists(st.lists(st.sampled_from(PIECES)).map(lambda pieces: " ".join(["SELECT", *pieces]))))
def test_only_a_semicolon_outside_of_quotes_comments_and_brackets_ends_a_statement(statements):
    assert list(split_statements("; ".join(statements))) == statements


@given(
    st.sampled_from(PROGRAMS), st.lists(st.lists(st.text('a0<>&"(|) ', max_size=8), max_size=3), min_size=1)
)
def test_each_result_is_read_with_its_number_of_rows(program, tables):
    assert [table.size for table in tables_in(program, printed(program, *tables))] == list(map(len, tables))


@given(st.sampled_from(PROGRAMS), st.text(), st.booleans())
def test_any_text_can_be_split_and_read(program, text, ignores_zero):
    assert all(statement in text for statement in split_statements(text))
    assert of_rows(program, Ended(0, text), ignores_zero).result in ("found", "nothing", "unable")
