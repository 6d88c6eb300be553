# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A scenario with `expect` passes only if that kind of anomaly is found."""

from __future__ import annotations

import json

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules import expectation, history
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.verdict import apply_rule
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.sentence import sentence
from ansible_collections.foundation.testbed.tests.support.own_files import compile_scenario
from ansible_collections.foundation.testbed.tests.support.small_run import (
    anomaly,
    by_rule,
    check,
    judge,
    plan,
)
from ansible_collections.foundation.testbed.tests.support.synthetic_run import Shape, write_run
from hypothesis import given
from hypothesis import strategies as st

ANSWERED = Operation("g", 0, 0, "failover", "read", "k", None, 0, 1, 0, "n1", "ok", None, "main")


@pytest.mark.parametrize(
    ("kind", "shape", "verdict", "words"),
    [
        ("stale", {"stale": True}, "pass", "showed the expected anomaly"),
        ("G2", {"stale": True}, "fail", "the expected anomaly, G2, was not found"),
        ("stale", {}, "fail", "the expected anomaly, stale, was not found"),
        ("stale", {"proved": False}, "unknown", "Nothing can be concluded"),
        ("stale", {"stale": True, "proved": False}, "unknown", "Nothing can be concluded"),
    ],
)
def test_only_a_complete_run_with_the_expected_kind_passes(tmp_path, kind, shape, verdict, words):
    plan = write_run(tmp_path / "run", Shape(rate_per_s=50.0, **shape)) / "plan.json"
    plan.write_text(json.dumps(json.loads(plan.read_text()) | {"expect": kind}))
    results = judge(plan.parent)
    assert results.verdict == verdict and words in sentence(results, None)


@given(st.lists(st.lists(st.sampled_from(["lost", "stale", "G2"])), min_size=1))
def test_every_check_with_anomalies_must_have_the_expected_kind(kinds):
    checks = [
        check("fail" if own else "pass", f"c{place}", anomalies=[anomaly(kind=kind) for kind in own])
        for place, own in enumerate(kinds)
    ]
    evidence = by_rule(history, plan(expect="lost"), checks, operations=[ANSWERED])
    verdicts = {one.verdict for one in (*evidence.judged, *apply_rule(expectation, evidence))}
    assert (verdicts == {"pass"}) == (any(kinds) and all("lost" in own for own in kinds if own))


@pytest.mark.parametrize(
    ("text", "kind"), [("g2", "G2"), ("Write skew", "G2"), ("lost_updates", "lost update")]
)
def test_a_kind_may_be_written_as_people_say_it(project, text, kind):
    assert compile_scenario(system="etcd", expect=text).plan.expect == kind


def test_an_unknown_kind_is_refused(project):
    with pytest.raises(InputError, match=r"expect: given 'stael'.*did you mean 'stale'"):
        compile_scenario(system="etcd", expect="stael")
