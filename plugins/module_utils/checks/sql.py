# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Send a query with a database's own client, logged in as its image sets it up, and read the results. Pure.

A client also succeeds without any output if no query ran, as when the text is all a comment. So each client
gets a format that marks every result, even an empty one: psql's footers, and the XML of MySQL and MariaDB.
"""

from __future__ import annotations

import html
import re
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from .sql_login import mysql_login, postgres_login

PSQL = "psql"
PROGRAMS = (PSQL, "mariadb", "mysql")

_TOKEN = re.compile(
    r"""
      (?P<blank> \s+ | --[^\n\r]* )
    | [eE]'(?:[^'\\]|\\.|'')*'?
    | '[^']*'?
    | "[^"]*"?
    | (?P<quote> \$(?:[^\W\d]\w*)?\$ ) .*? (?: (?P=quote) | \Z )
    | \w[\w$]*
    | /\*
    | .
    """,
    re.VERBOSE | re.DOTALL,
)
_COMMENT_MARK = re.compile(r"/\*|\*/")
_FUNCTION_BODY = re.compile(r"\bBEGIN\s+ATOMIC\b", re.IGNORECASE)
_BEGIN = re.compile(r"(BEGIN|START)\b", re.IGNORECASE)
_FOOTER = re.compile(r"\((\d{1,18}) rows?\)", re.ASCII)
_FIELD = re.compile(r'<field name="([^"<]*)"(?:>([^<]*)</field>| xsi:nil="true" />)')


class Table(NamedTuple):
    """One result of a query. `rows` may be incomplete; `size` is their true number."""

    header: list[str]
    rows: list[list[str]]
    size: int


def sql_command(
    program: str, check: Mapping[str, Any], given: Mapping[str, str], password: str = ""
) -> tuple[list[str], dict[str, str]]:
    """Return a command whose output `tables_in` can read, and its variables; a `password` goes first."""
    if program == PSQL:
        login = postgres_login(check, given)
        variables = {
            "PGUSER": login.user, "PGDATABASE": login.database, "PGPASSWORD": password or login.password,
            "PGCLIENTENCODING": "UTF8", "LC_ALL": "C",
        }  # fmt: skip
        if login.port:
            variables["PGPORT"] = login.port
        return [program, "-XAqw", "--host=127.0.0.1", *_psql_commands(check["sql"])], variables
    login = mysql_login(check, given)
    options = ["--batch", "--xml", "--default-character-set=utf8mb4", f"--user={login.user}"]
    if login.database:
        options.append(f"--database={login.database}")
    if login.port:  # without a host, the client would use its socket
        options += ["--host=127.0.0.1", f"--port={login.port}"]
    return [program, *options, f"--execute={check['sql']}"], {"MYSQL_PWD": password or login.password}


def _psql_commands(query: str) -> list[str]:
    """Return one option for each statement, because psql 14 prints only the last result of an option."""
    statements = list(split_statements(query)) or [query]
    options = ["--set=ON_ERROR_STOP=1", *(f"--command={statement}" for statement in statements)]
    if len(statements) > 1 and not any(map(_BEGIN.match, statements)):
        options.append("--single-transaction")  # as the server treats several statements in one request
    return options


def split_statements(query: str) -> Iterator[str]:
    """Yield the statements of a text for PostgreSQL. A backslash command of psql ends with its line."""
    if _FUNCTION_BODY.search(query):  # only the server's grammar can find the end of such a body
        yield query
        return
    statement = ""
    depth = 0
    position = 0
    while token := _TOKEN.match(query, position):
        text = token[0]
        position = _end_of_comment(query, token.start()) if text == "/*" else token.end()
        if text == ";" and depth == 0:
            if statement:
                yield statement
            statement = ""
        elif text == "\\" and not statement:
            line = query[token.start() :].partition("\n")[0]
            position = token.start() + len(line)
            yield line.rstrip()
        elif statement or not (token["blank"] or text == "/*"):
            statement += query[token.start() : position]
            depth += {"(": 1, ")": -1}.get(text, 0)
    if statement:
        yield statement


def _end_of_comment(query: str, start: int) -> int:
    """Return the position after a block comment, which may contain others."""
    depth = 0
    for mark in _COMMENT_MARK.finditer(query, start):
        depth += 1 if mark[0] == "/*" else -1
        if depth == 0:
            return mark.end()
    return len(query)


def tables_in(program: str, output: str) -> list[Table]:
    """Return the results in the output of `sql_command`; none if no query ran."""
    return _psql_tables(output) if program == PSQL else _xml_tables(output)


def _psql_tables(output: str) -> list[Table]:
    tables = []
    lines: list[list[str]] = []
    for line in output.removesuffix("\n").split("\n"):
        if footer := _FOOTER.fullmatch(line):
            header, *rows = lines or [[]]
            tables.append(Table(header, rows, int(footer[1]) or len(rows)))
            lines = []
        else:
            lines.append(line.split("|") if line else [])
    if any(lines):  # COPY and psql's own commands print no footer
        tables.append(Table([], lines, len(lines)))
    return tables


def _xml_tables(output: str) -> list[Table]:
    tables = []
    for result in output.split("<resultset ")[1:]:
        rows = [_FIELD.findall(row) for row in result.split("<row>")[1:]]
        header = [html.unescape(name) for name, _value in rows[0]] if rows else []
        values = [[html.unescape(value) for _name, value in row] for row in rows]
        tables.append(Table(header, values, len(rows)))
    return tables
