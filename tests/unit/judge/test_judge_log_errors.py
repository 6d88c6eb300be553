# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A panic in a system's log fails the run, whatever clients saw, unless a fault explains it."""

from __future__ import annotations

import json
import random
import re

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.log_end import gap_line, log_end
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.compiler import compile_plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.records import log_blocks
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.log_errors import search_logs
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan_checks import PlannedLogs
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.scenario import Scenario
from ansible_collections.foundation.testbed.tests.support.clusters import with_every_system
from ansible_collections.foundation.testbed.tests.support.small_run import judge
from ansible_collections.foundation.testbed.tests.support.synthetic_run import Shape, write_run

PANIC = '2026-12-21T04:40:41+0000 n2 etcd[255]: {"level":"panic","msg":"index out of range"}\n'


@pytest.fixture
def run(tmp_path):
    run = write_run(tmp_path / "run", Shape(rate_per_s=50.0))
    plan = json.loads((run / "plan.json").read_text())
    plan["criteria"].append({"name": "log_errors", "threshold": 0, "comparison": "<="})
    plan["logs"] = {"nodes": ["n1", "n2"], "units": ["etcd.service"], "errors": ['"level":"panic"', "fatal"]}
    (run / "plan.json").write_text(json.dumps(plan))
    for node in ("n1", "n2", "n3"):
        (run / "logs" / node).mkdir(parents=True)
        write_log(run, node, "all is well\n")
    return run


def write_log(run, node, text):
    """Write a log as the module `collect` does."""
    (run / "logs" / node / "etcd.service.log").write_bytes(text.encode() + log_end(text.encode()))


def test_a_quiet_log_passes(run):
    assert judge(run).verdict == "pass"


def test_a_panic_fails_the_run_and_is_quoted(run):
    write_log(run, "n2", "all is well\n" + PANIC)
    results = judge(run)
    assert results.verdict == "fail"
    (reason,) = results.reasons
    assert reason.startswith("n2 logged: index out of range") and reason.endswith("allowed 0 lines.")


def test_the_log_of_a_node_that_the_plan_leaves_out_is_not_judged(run):
    write_log(run, "n3", PANIC)
    assert judge(run).verdict == "pass"


def test_a_missing_log_is_no_quiet_log(run):
    (run / "logs/n1/etcd.service.log").unlink()
    results = judge(run)
    assert (results.verdict, results.reasons) == ("unknown", ["The log of etcd.service on n1 is missing."])


@pytest.mark.parametrize("left", [0, 1, 2])
def test_a_log_without_some_of_its_lines_is_no_quiet_log(run, left):
    write_log(run, "n2", "all is well\n" + PANIC)
    path = run / "logs/n2/etcd.service.log"
    lines = path.read_text().splitlines(keepends=True)
    path.write_text("".join([*lines[:1], *lines[2:]][:left]))
    results = judge(run)
    assert (results.verdict, results.reasons) == (
        "unknown", ["The log of etcd.service on n2 is incomplete: its checksum is wrong or missing."]
    )  # fmt: skip


def log_verdict(results):
    return next(one.verdict for one in results.criteria if one.name == "log_errors")


@pytest.mark.parametrize(
    ("gap", "words"),
    [(gap_line("rotated"), "raise SystemMaxUse"), (b"# gap in the log: [\x1b\n", "its cause is not known")],
)
def test_a_log_with_a_gap_is_no_quiet_log(run, gap, words):
    write_log(run, "n2", "all is well\n" + gap.decode())
    results = judge(run)
    (reason,) = results.reasons
    assert results.verdict == log_verdict(results) == "unknown"
    assert "The log of etcd.service on n2 has a gap: " in reason and words in reason


def test_a_panic_beside_a_gap_still_fails(run):
    write_log(run, "n2", PANIC + gap_line("suppressed").decode())
    results = judge(run)
    assert results.verdict == log_verdict(results) == "fail"
    assert "has a gap" in results.reasons[1]


def test_a_server_cannot_print_a_gap_and_the_testbeds_own_lines_match_nothing(run):
    write_log(run, "n2", f"2026-12-21T04:40:41+0000 n2 etcd[255]: {gap_line('rotated').decode()}")
    logs = PlannedLogs(nodes=["n1", "n2"], units=["etcd.service"], errors=["checksum"])
    assert search_logs(run, logs) == ([], [])


def test_a_log_is_searched_line_by_line_wherever_its_blocks_end(run, monkeypatch):
    rng, patterns = random.Random(1), ["^a", "b$", r"a\sb", "c[^x]*c", "b c", "é"]
    logs = PlannedLogs(nodes=["n1"], units=["etcd.service"], errors=patterns)
    for _ in range(200):
        monkeypatch.setattr(log_blocks, "BLOCK_BYTES", rng.randint(1, 80))
        text = "".join(rng.choices("abcé \n", k=rng.randrange(80))) + "\n"
        write_log(run, "n1", text)
        lines = [line.rstrip() for line in text.split("\n")]
        matching = [line for line in lines if any(re.search(pattern, line) for pattern in patterns)]
        assert search_logs(run, logs) == ([{"node": "n1", "text": line} for line in matching], [])


def test_each_pattern_stands_for_itself(run):
    """Flags and back-references would change their meaning if patterns were joined into one expression."""
    plan = json.loads((run / "plan.json").read_text())
    plan["logs"]["errors"] = ["(a)b\\1", r"(x)y\1", "(?i)index OUT"]
    (run / "plan.json").write_text(json.dumps(plan))
    write_log(run, "n2", PANIC)
    assert judge(run).verdict == "fail"


def planned(**changes):
    scenario = {
        "name": "a", "description": "b", "system": "etcd", "duration": "60s", "seed": 1,
        "workload": {"type": "register", "rate": 100},
        "success_criteria": {"error_rate": 0.5}, **changes,
    }  # fmt: skip
    return compile_plan("a", Scenario.model_validate(scenario), with_every_system())


def test_every_run_of_a_system_that_names_errors_is_judged_by_them():
    assert [item["threshold"] for item in planned()["criteria"] if item["name"] == "log_errors"] == [0]
    lenient = planned(success_criteria={"log_errors": 3})
    assert [item["threshold"] for item in lenient["criteria"]] == [3]


def test_the_logs_of_nodes_that_a_fault_hits_are_judged_too():
    everywhere = {"type": "pressure", "resource": "memory", "target": 80, "at": "10s", "for": "5s"}
    plan = planned(conditions=[everywhere])
    assert "log_errors" in [item["name"] for item in plan["criteria"]]
    assert plan["logs"]["nodes"] == ["n1", "n2", "n3", "n4", "n5"]
