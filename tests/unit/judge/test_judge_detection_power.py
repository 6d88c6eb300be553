# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a pass proves: planted violations are counted, and too few can make the verdict unknown."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge import detection
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.detection import Detection
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.page import write_report
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.summary import verdict_table
from ansible_collections.foundation.testbed.tests.support.small_run import judge
from ansible_collections.foundation.testbed.tests.support.synthetic_run import Shape, write_run

SHAPE = Shape(rate_per_s=50.0)


@pytest.fixture(autouse=True)
def few_rounds(monkeypatch):
    monkeypatch.setattr(detection, "ROUNDS", 5)


def judged(folder, shape=SHAPE, **criteria):
    """Judge a run with these criteria in addition to its own."""
    path = write_run(folder / "run", shape) / "plan.json"
    plan = json.loads(path.read_text())
    plan["criteria"] += [
        {"name": name, "threshold": threshold, "comparison": ">="} for name, threshold in criteria.items()
    ]
    path.write_text(json.dumps(plan))
    return judge(path.parent)


def test_a_pass_says_what_it_would_have_caught_and_how_to_catch_more(tmp_path):
    results = judged(tmp_path)
    assert results.verdict == "pass"
    lost = results.would_have_caught[0]
    assert (lost.violation, lost.planted) == ("one lost write", 5)
    assert "would have caught: one lost write " in verdict_table(results)
    page = write_report(tmp_path / "run").read_text()
    assert "What this run would have caught" in page and "send more reads per write" in page


def test_a_run_that_did_not_pass_gets_no_figures(tmp_path):
    results = judged(tmp_path, replace(SHAPE, stale=True), detection_power=0.0)
    assert results.verdict == "fail" and results.would_have_caught == []
    assert results.criteria[-1].verdict == "unknown"


def test_a_pass_that_proves_too_little_is_unknown(tmp_path):
    results = judged(tmp_path, detection_power=1.0)
    assert results.verdict == "unknown"
    (reason,) = results.reasons
    assert reason.startswith("detection_power 0.") and "planted violations" in reason


def test_a_pass_that_proves_enough_stays_a_pass(tmp_path):
    results = judged(tmp_path, detection_power=0.01)
    assert (results.verdict, results.reasons) == ("pass", [])
    assert results.criteria[-1].actual == min(one.share for one in results.would_have_caught)


def test_without_a_figure_the_criterion_is_unknown(tmp_path, monkeypatch):
    monkeypatch.setattr(detection, "MAX_SECONDS", 0.0)
    results = judged(tmp_path, detection_power=0.5)
    assert results.verdict == "unknown" and "could be planted" in results.reasons[0]


@pytest.mark.parametrize(
    ("caught", "interval"), [(0, (0.0, 0.2775)), (5, (0.2366, 0.7634)), (10, (0.7225, 1.0))]
)
def test_the_interval_of_a_share(caught, interval):
    assert Detection(violation="", planted=10, caught=caught).interval == interval
