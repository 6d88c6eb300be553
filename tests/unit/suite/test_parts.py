# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which tests the test suite retries, and how it counts results."""

from __future__ import annotations

import json

import pytest
from ansible_collections.foundation.testbed.tests import suite
from ansible_collections.foundation.testbed.tests.suite import Result, read_tests, summary, worth_a_retry
from ansible_collections.foundation.testbed.tests.support.progress import progress_of


def phase(name, when, outcome="passed", **keywords):
    entry = {"$report_type": "TestReport", "nodeid": name, "when": when, "outcome": outcome, "duration": 1.0}
    return json.dumps({**entry, "keywords": keywords})


def result(*lines, part="nodes", passed=False):
    return Result(part, passed, 3.0, read_tests(list(lines)))


def test_a_test_is_one_result_whatever_its_phases():
    (test,) = read_tests([phase("a", "setup"), phase("a", "call", "failed"), phase("a", "teardown")])
    assert (test.seconds, test.failed_phases) == (3.0, ["call"])


@pytest.mark.parametrize(
    ("line", "retried"),
    [
        (phase("a", "call", "failed"), True),
        (phase("a", "setup", "failed"), True),
        (phase("a", "call", "failed", safety=1), False),
        (phase("a", "teardown", "failed"), False),
    ],
)
def test_only_chance_is_retried(line, retried):
    assert worth_a_retry(result(line)) is retried
    assert not worth_a_retry(result(line, phase("b", "teardown", "failed")))


@pytest.mark.parametrize("part", ["unit", "molecule", "molecule-all", "bench-faults"])
def test_a_part_without_a_lab_or_one_that_guards_safety_is_never_retried(part):
    assert not worth_a_retry(result(phase("a", "call", "failed"), part=part))


def test_a_failure_that_no_test_accounts_for_is_never_retried():
    assert not worth_a_retry(result(phase("a", "call")))


def test_a_part_that_failed_without_a_failed_test_counts_as_a_failure():
    table = summary([result(phase("a", "call")), result(part="lint", passed=True)], 60)
    assert table.endswith("2 passed, 1 failed")


def test_the_summary_names_what_needed_a_retry():
    retried = result(phase("a", "call"), passed=True)
    retried.retried = ["a"]
    assert "needed a retry (fix or remove these):\n  a" in summary([retried], 60)


def test_resuming_repeats_only_what_has_not_passed_on_the_same_files(tmp_path, monkeypatch):
    started = []

    def run(_suite, part):
        started.append(part)
        return result(phase("a", "call"), part=part, passed=part == "good")

    monkeypatch.setattr(suite, "LOGS", tmp_path)
    monkeypatch.setattr(suite.Suite, "run", run)
    first, resumed, _changed = (
        suite.Suite(state, resume=True).run_all(["good", "bad"], 1) for state in ("old", "old", "new")
    )
    assert resumed == first
    assert started == ["good", "bad", "bad", "good", "bad"]


@pytest.mark.parametrize("kind", ["TestReport", "CollectReport"])
@pytest.mark.parametrize(
    ("file", "reason", "is_listed"),
    [
        ("tests/integration/faults/test_fault_link.py", "this kernel has no netem", True),
        ("tests/integration/faults/test_fault_link.py", "this kernel has no nfqueue", False),
        ("tests/unit/test_other.py", "this kernel has no netem", False),
    ],
)
def test_a_skip_fails_unless_its_file_is_listed_with_its_reason(kind, file, reason, is_listed):
    entry = json.loads(phase(f"{file}::test", "setup", "skipped"))
    ended = result(json.dumps(entry | {"$report_type": kind, "longrepr": [file, 1, f"Skipped: {reason}"]}))
    assert (ended.tests[0].skipped, bool(ended.failed)) == (is_listed, not is_listed)
    assert (reason in summary([ended], 1)) != is_listed
    assert not worth_a_retry(ended)


@pytest.mark.parametrize(
    ("log", "progress"),
    [
        ("ruff check .", "running"),
        ("[gw0] [ 1/12] PASSED a\n[gw1] [ 2/12] PASSED b\nc", "2 of 12"),
        ("[gw0] [ 1/12] FAILED a\nFAILED a - assert", "1 of 12 (1 failed)"),
        ("a ERROR   [1/2]\nb PASSED [2/2]", "2 of 2 (1 failed)"),
        ("[gw0] [ 3/12] PASSED a[[gw0] [1/2] FAILED b]\nc[d ERROR [1/2]] ", "3 of 12"),
    ],
)
def test_progress_counts_finished_and_failed_tests(log, progress):
    assert progress_of(log) == progress


def test_the_cpu_time_of_a_part_includes_its_children(tmp_path, monkeypatch):
    (tmp_path / "spin.py").write_text("import time\nwhile time.process_time() < 0.2: pass")
    (tmp_path / "Makefile").write_text("spin:\n\tpython3 spin.py\n\tfalse")
    monkeypatch.setattr(suite, "ROOT", tmp_path)
    monkeypatch.setattr(suite, "LOGS", tmp_path)
    ended = suite.Suite("", resume=False).run("spin")
    assert ended.cpu_s >= 0.2 and not ended.passed


def test_what_an_earlier_run_has_left_fails_each_resumed_run_until_it_is_gone(tmp_path, monkeypatch):
    links = ["eth0"]

    def left_on_machine(before):
        return [f"links: {link}" for link in links if link not in before["links"]]

    monkeypatch.setattr(suite, "LOGS", tmp_path)
    monkeypatch.setattr(suite, "left_on_machine", left_on_machine)
    links.append("tb-lab")
    assert suite.leftovers({"links": ["eth0"]}, is_resumed=True) == ["links: tb-lab"]
    assert suite.leftovers({"links": ["eth0", "tb-lab"]}, is_resumed=True) == ["links: tb-lab"]
    assert suite.leftovers({"links": ["eth0", "tb-lab"]}, is_resumed=False) == []
    links.remove("tb-lab")
    assert suite.leftovers({"links": ["eth0"]}, is_resumed=True) == []
