# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Everything that the load's commands were told has worked is there, exactly once."""

from __future__ import annotations

import asyncio
import json
import time
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.checks import asking, command_load
from ansible_collections.foundation.testbed.plugins.module_utils.checks.exactly_once import compare_ids
from ansible_collections.foundation.testbed.plugins.module_utils.checks.executing import Ended, Running
from ansible_collections.foundation.testbed.plugins.module_utils.checks.receipts import (
    acknowledged_among,
    history_values,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.acknowledged import (
    UnknownIds,
    gather_acknowledged,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import read_history
from ansible_collections.foundation.testbed.tests.support.applications import application, plan_for
from hypothesis import given
from hypothesis import strategies as st

OWN = "3fa94c1e"
OTHER = "77b0d2aa"
QUERY = {"in": "main_db", "sql": "SELECT reference FROM orders"}


def ids(numbers, prefix=OWN):
    return [f"{prefix}-{number}" for number in numbers]


def compare(stored, numbers, earlier=None):
    return compare_ids("\n".join(stored), {OWN: list(map(str, numbers))}, earlier or {})


@given(
    st.lists(st.tuples(st.booleans(), st.sampled_from([1, 1, 1, 0, 2])), max_size=30),
    st.sampled_from(["\n".join, json.dumps, "@example.org,20260101-".join]),
)
def test_a_listing_holds_just_if_each_success_is_there_once_and_no_failure_twice(commands, write):
    commands = dict(enumerate([*commands, (True, 1)]))
    stored = ids(number for number, (_is_ok, times) in commands.items() for _ in range(times))
    own = {OWN: [str(number) for number, (is_ok, _times) in commands.items() if is_ok]}
    wrong = sum(times > 1 or (is_ok and not times) for is_ok, times in commands.values())
    result = compare_ids(write([*ids([1, 1], OTHER), *stored]), own, {})
    assert (result.result, result.size) == ("found" if wrong else "nothing", wrong)


@given(st.integers(4, 11), st.sets(st.integers(0, 99)), st.integers(101, 250))
def test_ids_from_a_narrow_column_decide_nothing(width, failed, sent):
    numbers = sorted(set(range(sent)) - failed)
    result = compare([one[:width] for one in ids(numbers)], numbers)
    assert result.result == "undecided"
    assert "truncated" in result.output


@pytest.mark.parametrize("stored", [range(10), [*range(10), 1], []])
def test_a_loss_of_all_longer_ids_is_no_truncation(stored):
    assert compare(ids(stored), range(30)).result == "found"


def test_one_word_that_equals_the_start_of_an_id_is_no_truncation():
    assert compare([OWN[:4]], range(30)).result == "found"


def test_a_violation_names_its_ids_and_those_of_earlier_episodes():
    assert compare(ids([0, 2, 2]), [0, 1], {OTHER: ["5"]}).output.splitlines() == [
        "2 of 3 acknowledged ids missing; 1 id there more than once",
        f"{OWN}-1 is missing",
        f"{OTHER}-5 of an earlier episode is missing",
        f"{OWN}-2 is there 2 times",
    ]


def test_of_many_missing_ids_the_first_and_the_last_are_named():
    _totals, *lines = compare(ids(range(10)), range(40)).output.splitlines()
    assert [line.split()[0] for line in lines] == ids([*range(10, 15), *range(35, 40)])


@pytest.mark.parametrize(("stored", "hint"), [([], "send $TESTBED_ID"), ([0, 0, 1, 1], "only once?")])
def test_a_violation_by_every_id_asks_whether_the_check_is_right(stored, hint):
    assert hint in compare(ids(stored), [0, 1]).output


def test_with_nothing_acknowledged_a_run_can_fail_but_not_pass():
    assert compare(ids([5], OTHER), [], {OTHER: ["5"]}).result == "undecided"
    assert compare(ids([0, 0]), []).result == "found"


@pytest.mark.parametrize(
    ("script", "result"),
    [
        (f"seq 150000; echo {OWN}-0; seq 150000", "nothing"),
        (f"echo {OWN}-0; head -c 9M /dev/zero", "undecided"),
        (f"echo {OWN}-0; false", "unable"),
        ("true", "found"),
    ],
)
def test_only_a_whole_answer_is_compared(monkeypatch, script, result):
    def execute(_system, words, _variables, timeout_s, _stop, max_output):
        return Running(words, timeout_s, max_output=max_output).wait()

    monkeypatch.setattr(asking, "execute", execute)
    check = {"name": "c", "rule": "eventually", "command": ["sh", "-c", script], "timeout_s": 30}
    check |= {"lists_ids": True, "acknowledged": {"own": {OWN: ["0"]}, "earlier": {}}}
    assert asking.ask(check, "own", {}).result == result


def test_the_history_has_the_id_the_status_and_the_start_of_the_output(tmp_path, monkeypatch):
    statuses = {f"{OWN}-0": 22, f"{OWN}-1": 0, f"{OWN}-2": None}

    def execute(_system, _words, variables, *_limits):
        return Ended(statuses[variables["TESTBED_ID"]], "a" * 200 + "b")

    monkeypatch.setattr(command_load, "execute", execute)
    part = {
        "generator": "g", "seed": 1, "levels": [[0, 1]], "generators": 1, "index": 0, "duration_s": 20,
        "operation_timeout_s": 9, "system": "", "command": ["x"],
    }  # fmt: skip
    checks = {"recovery_wait_s": 30, "unique": OWN, "variables": {}}
    clock = SimpleNamespace(start_wall_ns=0, now_s=time.monotonic)
    load = command_load.CommandLoad(part, checks, clock, tmp_path, list)
    for _ in statuses:
        asyncio.run(load._run(command_load.RUN, 0))
    assert [operation.value for operation in read_history(tmp_path / "history.g.jsonl")] == [
        {"id": one, "status": status, "output": "a" * 200} for one, status in statuses.items()
    ]
    assert acknowledged_among(history_values(tmp_path)) == {OWN: ["1"]}


@pytest.mark.usefixtures("project")
@pytest.mark.parametrize("answer", [{"unreachable": True}, {"acknowledged": {OWN: 7}}])
def test_the_ids_are_unknown_unless_every_host_of_the_load_reports_them(answer):
    hosts = SimpleNamespace(each=lambda *_: {"app-1": {"acknowledged": {OTHER: ["0"]}}, "app-2": answer})
    with pytest.raises(UnknownIds, match="app-2 did not report"):
        gather_acknowledged(SimpleNamespace(plan=plan_for(application())), hosts)


@pytest.mark.usefixtures("project")
@pytest.mark.parametrize("written", [QUERY, "cat ids", {"http": "http://app/", "within": "3s"}, {"c": QUERY}])
def test_the_check_needs_no_name_and_is_judged_as_eventually(written):
    (check,) = plan_for(application(acknowledged=written)).checks.named
    assert (check.rule, check.lists_ids) == ("eventually", True)


@pytest.mark.usefixtures("project")
@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ({"load": "http://app/"}, "acknowledged: given with a URL"),
        ({"load": {"command": "k6", "endless": True}}, "given with an endless load"),
        ({"load": None, "antithesis": "tester"}, "given without a load"),
        ({"acknowledged": {"log": "x"}}, "log: given under acknowledged"),
        ({"acknowledged": {"command": "x", "violated_status": 3}}, "status: given under acknowledged"),
        ({"acknowledged": {"in": "main_db", "sqll": "x"}}, "sqll.*did you mean 'sql'"),
        ({"acknowledged": QUERY | {"in": "maindb"}}, "acknowledged.*in: given 'maindb'"),
        ({"acknowledged": {"c": QUERY}, "eventually": {"c": QUERY}}, "each name once"),
    ],
)
def test_a_check_that_cannot_work_is_refused(keys, message):
    with pytest.raises(InputError, match=message):
        plan_for(application(**{"acknowledged": QUERY, **keys}))
