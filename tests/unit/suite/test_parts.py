# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which tests the test suite retries, and how it counts results."""

from __future__ import annotations

import json

import pytest
from ansible_collections.foundation.testbed.tests import suite
from ansible_collections.foundation.testbed.tests.suite import Result, read_tests, summary, worth_a_retry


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
