# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The key `verify`: what the engine records of the user's tests, and what the judge makes of it."""

from __future__ import annotations

import itertools
import sys
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.launchers import (
    choose_launcher,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.loaded_cluster import (
    LoadedCluster,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine import verifying
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.user import User
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import (
    InputError,
    parse_model,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules.users_tests import judge_attempts
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import Doubt, gravest
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan_checks import PlannedVerify
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.verifications import (
    VERIFICATIONS,
    Attempt,
    Case,
    Suite,
    parse_attempts,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.promises import LoadAndPromises
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.outcome import (
    PlaybookOutcome,
    TaskResult,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_tests.places import settings_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_tests.results import (
    TIMED_OUT,
    suite_of_playbook,
    suite_of_pytest,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_tests.running import UsersTests
from hypothesis import given
from hypothesis import strategies as st

STATUSES = {".": "passed", "F": "failed", "s": "skipped"}
TESTS = """
import pytest
@pytest.mark.parametrize("word", ["a-b"])
def test_only_n1(host, word):
    assert host.backend.hostname == "n1", "hunter2"
@pytest.mark.xfail
def test_known(): assert False
@pytest.fixture
def broken(): raise OSError
def test_setup(broken): pass
"""


def suite(marks):
    """Return a suite from marks as pytest prints them; `!` is a problem."""
    cases = [Case(name=f"t{place}", status=STATUSES[mark]) for place, mark in enumerate(marks.strip("!"))]
    return Suite(path="tests", cases=cases, problem="broken" if "!" in marks else "")


def plan_with(**keys):
    verify = PlannedVerify(**{"paths": ["tests"], "within_s": 2, "timeout_s": 300, **keys})
    nodes = [SimpleNamespace(name=name) for name in ("n1", "n2")]
    return SimpleNamespace(checks=SimpleNamespace(verify=verify), nodes=nodes)


def verdict_of(attempts):
    return gravest(judgement.verdict for judgement in judge_attempts(attempts, ["n1"], Doubt.HANG))


@pytest.mark.parametrize(
    ("before", "after", "allow_failing", "expected"),
    [
        ("..", "..", False, "pass"),
        (".F ..", ".F ! ..", False, "pass"),
        ("..", ".F .F .F", False, "fail"),
        (".s", ".F .F .F", False, "fail"),
        ("..", "F. F. .F", False, "unknown"),
        ("..", ".s .s .s", False, "unknown"),
        ("..", "! ! ..!", False, "unknown"),
        (".F .F .F", "", False, "refused"),
        (".F", ".F", True, "pass"),
        (".F", "FF FF FF", True, "fail"),
        ("F F F", "", True, "refused"),
        ("ss", "", True, "refused"),
        (".!", "", True, "refused"),
    ],
)
def test_tests_are_repeated_until_they_settle_and_only_new_failures_count(
    tmp_path, monkeypatch, before, after, allow_failing, expected
):
    monkeypatch.setattr(verifying, "PAUSE_S", 0)
    run = Mock(folder=tmp_path, plan=plan_with(allow_failing=allow_failing), now_s=lambda: 0.0)

    def take(step, attempts):
        monkeypatch.setattr(verifying, "usable_time", Mock(side_effect=itertools.count(1)))
        verifier = Mock(mistakes=lambda _plan: [], run=Mock(side_effect=map(suite, attempts.split())))
        result = step(run, verifier, User(Mock()))
        assert verifier.run.call_count == len(attempts.split())
        return result

    if take(verifying.verify_health, before):
        assert expected == "refused"
        return
    take(verifying.verify_recovery, after)
    lines = (tmp_path / VERIFICATIONS).read_text().splitlines()
    assert verdict_of(list(map(Attempt.model_validate_json, lines))) == expected


MARKS = st.text(".Fs", max_size=3)


@given(MARKS, st.lists(MARKS, max_size=3), st.booleans())
def test_a_pass_needs_every_test_to_pass_again_and_a_failure_needs_a_new_one(before, after, is_whole):
    attempts = [Attempt(phase="before", suites=[suite(before)], is_last=True)]
    attempts += [Attempt(phase="after", suites=[suite(marks)], is_last=is_whole) for marks in after]
    pairs = list(itertools.zip_longest(before, after[-1] if after else ""))
    has_new_failure = any(new == "F" != old for old, new in pairs)
    all_pass_again = "." in before and all(new == "." for old, new in pairs if old == ".")
    verdict = verdict_of(attempts)
    assert (verdict == "pass") == (is_whole and all_pass_again and not has_new_failure)
    assert verdict != "fail" or has_new_failure


def test_a_damaged_record_is_unknown():
    problems = []
    assert verdict_of(parse_attempts([{"phase": 7}], problems)) == "unknown"
    assert problems


@given(MARKS, st.integers(-9, 6), st.text(max_size=5))
def test_results_count_only_if_they_are_whole_and_agree_with_the_exit_status(marks, status, rubbish):
    events = "".join(case.model_dump_json() + "\n" for case in suite(marks).cases)
    is_sound = status in ([1] if "F" in marks else [0, 5]) and not rubbish.strip("\n")
    assert bool(suite_of_pytest("tests", status, events + rubbish).problem) != is_sound


@pytest.mark.parametrize(
    ("ending", "tasks", "expected"),
    [
        ("succeeded", {"ansible.builtin.assert": "ok"}, ["passed"]),
        ("succeeded", {"fail": "skipped"}, ["passed"]),
        ("succeeded", {"uri": "failed", "command": "changed"}, ["passed"]),
        ("succeeded", {"gather_facts": "ok", "assert": "skipped", "uri": "ignored"}, ["skipped"]),
        ("succeeded", {}, ["skipped"]),
        ("failed", {"uri": "failed", "debug": "ok"}, ["failed"]),
        ("failed", {"uri": "ok"}, []),
        ("timed out", {"uri": "ok"}, []),
    ],
)
def test_a_playbook_passes_only_if_it_has_verified_something(ending, tasks, expected):
    common = {"host": "n1", "name": "t", "place": "p", "began_wall_s": 0, "ended_wall_s": 0}
    results = [TaskResult(action=action, status=status, **common) for action, status in tasks.items()]
    result = suite_of_playbook("verify.yml", PlaybookOutcome(ending, 2, results))
    assert [case.status for case in result.cases] == expected
    assert bool(result.problem) == (not expected)


@pytest.fixture
def verifier(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("pytest.ini").write_text("[pytest]\naddopts = -x\n")
    Path("hosts").write_text("observer1\nn1\nn2\n[all:vars]\nansible_connection=local\n")
    Path("test_it.py").write_text(TESTS)
    return UsersTests(lambda: choose_launcher(LoadedCluster(), {"ansible_inventory_sources": ["hosts"]}), {})


def test_pytest_reports_each_test_of_each_node_without_its_message(verifier):
    Path("test_empty.py").write_text('testinfra_hosts = ["ansible://no_group"]\ndef test_a(host): pass')
    Path("test_optional.py").write_text('import pytest\npytest.importorskip("no_library")')
    result = verifier.run(plan_with(), ".", lambda: False, print)
    assert not result.problem
    assert {(case.name, case.host, case.status, case.place) for case in result.cases} == {
        ("test_only_n1[a-b] in test_it.py", "n1", "passed", ""),
        ("test_only_n1[a-b] in test_it.py", "n2", "failed", "AssertionError at test_it.py:5"),
        ("test_only_n1[a-b] in test_it.py", "observer1", "skipped", ""),
        ("test_a in test_empty.py", "", "skipped", ""),
        ("test_optional.py", "", "skipped", ""),
        ("test_known in test_it.py", "", "skipped", ""),
        ("test_setup in test_it.py", "", "failed", "OSError at test_it.py:9"),
    }


def test_pytest_is_ended_at_its_timeout(verifier):
    plan = plan_with(timeout_s=0.1, python=sys.executable)
    assert verifier.run(plan, "test_it.py", lambda: False, print).problem == TIMED_OUT


def test_testinfra_gets_the_options_of_ansible_as_settings():
    assert settings_of(["-ia", "--inventory=b", "-u", "deploy", "-b", "--limit=x"]) == {
        "ANSIBLE_INVENTORY": "a,b",
        "ANSIBLE_REMOTE_USER": "deploy",
        "ANSIBLE_BECOME": "true",
    }


def test_one_path_needs_no_list():
    assert parse_model(LoadAndPromises, {"verify": "my tests/"}, "system.yml").verify.paths == ["my tests/"]


@pytest.mark.parametrize("verify", [[], True, {"path": "t"}, {"paths": "verify.yml", "arguments": ["-x"]}])
def test_a_setting_that_could_not_take_effect_is_refused(verify):
    with pytest.raises(InputError, match=r"system\.yml: verify.*allowed"):
        parse_model(LoadAndPromises, {"verify": verify}, "system.yml")
