# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A `system.yml` that is valid, but hardly means what its author wants, gets a warning."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.checking import objections
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan_checks import PlannedCheck
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.sightings import Seen
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.counting_query import (
    always_returns_a_row,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import read_system
from hypothesis import given
from hypothesis import strategies as st

pytestmark = pytest.mark.usefixtures("project")
COUNT = "SELECT count(*) FROM charges WHERE order_id < 0"


def warnings_for(text):
    Path("roles/own").mkdir(parents=True, exist_ok=True)
    Path("roles/own/system.yml").write_text(f"title: own\nunits: [nginx]\n{text}\n")
    return read_system("own").warnings


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("load: {url: 'http://a/', headers: {X-Version: 1.10}}", "load.headers.X-Version: 1.10 means 1.1"),
        ("load: {url: 'http://a/', headers: {X-Agent: 007}}", "007 means 7"),
        ("load: {url: 'http://a/', headers: {X-Mask: 0x1F}}", "0x1F means 31"),
        ("load: {url: 'http://a/', headers: {X-Mode: 0644}}", "0644 means 420"),
        ("load: [app, --api, 2.0_1]", "load[2]: 2.0_1 means 2.01"),
        ("load: {command: [app, --api, 3.20]}", "load.command[2]: 3.20 means 3.2"),
    ],
)
def test_a_number_that_becomes_another_text_gets_one_warning_to_quote_it(text, words):
    (warning,) = warnings_for(text)
    assert words in warning and "quote it" in warning


def test_the_warning_about_a_number_shows_no_secret():
    (warning,) = warnings_for("load: {url: 'http://a/', headers: {Authorization: 4711.10}}")
    assert "4711" not in warning


@pytest.mark.parametrize(
    "address",
    ["10.84.2.11/health", "10.84.2.11", "web:8080", "localhost/a?b=1", "shop.example.com", "shop.acme.de/a"],
)
def test_a_url_without_its_scheme_gets_a_warning_with_the_whole_url(address):
    (warning,) = warnings_for(f"load: {address}")
    assert f"load: is run as a command; for a request, write http://{address}" in warning


def test_a_check_whose_command_is_a_url_gets_a_warning_with_its_key():
    for address in ("web:8080/open", "http://web:8080/open"):
        (warning,) = warnings_for(f"load: app\nalways: {{none is open: '{address}'}}")
        assert 'write {http: "http://web:8080/open"}' in warning


@pytest.mark.parametrize(
    "text",
    [
        "load: {url: 'http://a/', rate: 2.50, headers: {A: 1.1, B: 10, C: '1.10'}}",
        "load: curl 10.84.2.11/health",
        "load: bin/load",
        "load: load.sh",
        "load: conf.d/load.sh",
        "load: /usr/bin/python3.11",
    ],
)
def test_a_load_that_means_what_it_says_gets_no_warning(text):
    assert warnings_for(text) == []


@pytest.mark.parametrize("rule", ["always", "eventually", "sometimes"])
def test_a_check_that_counts_gets_a_warning_under_each_rule(rule):
    (warning,) = warnings_for(f"load: app\n{rule}:\n  refunds: {{in: db, sql: {COUNT}}}")
    assert f"{rule}.refunds.sql: " in warning and "a count of 0 is still a row" in warning


@pytest.mark.parametrize(
    ("sql", "expected"),
    [
        (COUNT, True),
        ("select COUNT (1) as n from a;", True),
        ("SELECT coalesce(sum(amount), 0) FROM a WHERE note = 'group by'", True),
        ("-- having\nSELECT count(*) FROM (SELECT id FROM a GROUP BY 1 HAVING count(*) > 1) b", True),
        ("WITH b AS (SELECT id FROM a GROUP BY 1) SELECT max(id) FROM b", True),
        ("SET search_path = shop; SELECT EXISTS (SELECT 1 FROM a)", True),
        ("SELECT id FROM a GROUP BY 1 HAVING count(*) > 1", False),
        ("SELECT id, count(*) FROM a GROUP\n BY 1", False),
        ("SELECT count(*) FROM a HAVING count(*) > 0", False),
        ("SELECT id, count(*) OVER () FROM a", False),
        ("SELECT id, (SELECT count(*) FROM b) FROM a", False),
        ("SELECT 1 WHERE (SELECT count(*) FROM a) > 1", False),
        ("SELECT count(*) FROM a EXCEPT SELECT count(*) FROM b", False),
        ("SELECT id FROM a WHERE EXISTS (SELECT 1 FROM b)", False),
        ("SELECT count, 'count(*)', discount(id) FROM a", False),
    ],
)
def test_a_query_always_returns_a_row_if_it_aggregates_without_groups(sql, expected):
    assert always_returns_a_row(sql) is expected


@given(st.lists(st.sampled_from(["select ", "count", "(", ")", "'", '"', ";", "--", "/*", "\n", " from a"])))
def test_no_query_raises_and_none_counts_without_an_aggregate(parts):
    assert not always_returns_a_row("".join(parts)) or "count" in parts


@pytest.mark.parametrize(
    ("sql", "advice", "other"),
    [(COUNT, "still a row", "testbed reset"), ("SELECT id FROM a", "testbed reset", "still a row")],
)
def test_a_count_that_is_violated_before_the_load_is_not_blamed_on_old_data(sql, advice, other):
    check = PlannedCheck(name="a", rule="always", nodes=["db"], sql=sql, every_s=1, timeout_s=1, within_s=1)
    (reason,) = objections([Seen(name="a", rule="always", result="found", node="db", output="0")], [check])
    assert advice in reason and other not in reason
