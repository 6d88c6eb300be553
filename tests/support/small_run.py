# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Minimal plans and results, for tests that need only a few of their fields."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from types import ModuleType
from typing import Any

from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.criteria import all_criteria
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.evidence import RunEvidence
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.verdict import apply_rule
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.verdict import judge as judge_run
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan import Plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan_criteria import PlannedCriterion
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import (
    JudgedCheck,
    JudgedFault,
    Results,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import RunRecords
from ansible_collections.foundation.testbed.tests.support.synthetic_run import Shape

PLAN = Shape(title="x").plan()
CLIENT = {
    "name": "failover", "pinned": False, "endpoints": {}, "weight": 1.0, "options": {}, "connections": 1
}  # fmt: skip
# Defaults for the entries of each list in a plan.
ENTRIES: dict[str, dict[str, Any]] = {
    "nodes": {"address": "192.0.2.1"},
    "observers": {"address": "192.0.2.1"},
    "faults": {**PLAN["faults"][0], "id": "f", "targets": [], "params": {}, "nodes": {}},
    "load": {**PLAN["load"][0], "generator": "g", "clients": [{}]},
    "criteria": {"name": "error_rate", "threshold": 0.25, "comparison": "<="},
}


def plan(**parts: Any) -> Plan:
    """Return a plan with these fields; entries of its lists need only the keys that a test is about."""
    few = {"nodes": [{"name": "n1"}], "faults": [], "load": [{}], "criteria": [{}]}
    data = {**PLAN, **few, "monitor": {**PLAN["monitor"], "endpoints": {}}, **parts}
    for name, rest in ENTRIES.items():
        data[name] = [{**rest, **entry} for entry in data[name]]
    for part in data["load"]:
        part["clients"] = [{**CLIENT, **client} for client in part["clients"]]
    return Plan.model_validate(data)


def criterion(name: str, threshold: float = 0.0, comparison: str | None = None) -> PlannedCriterion:
    """Return a planned criterion, by default with its usual comparison."""
    return PlannedCriterion(
        name=name, threshold=threshold, comparison=comparison or all_criteria()[name].comparison
    )


def judged_fault(**parts: Any) -> JudgedFault:
    """Return the judge's result for a fault."""
    return JudgedFault.model_validate(
        {"id": "f", "type": "partition", "targets": [], "proved": True, **parts}
    )


def check(verdict: str, name: str = "c", **parts: Any) -> JudgedCheck:
    """Return a checker's result; `keys`, `undecided` and `failed_keys` go into its detail."""
    given = {key: parts.pop(key) for key in ("keys", "undecided", "failed_keys") if key in parts}
    return JudgedCheck.model_validate({"name": name, "verdict": verdict, "detail": given, **parts})


def anomaly(key: str = "k", **parts: Any) -> dict[str, Any]:
    """Return an anomaly, for `check`."""
    return {"key": key, "message": "wrong", "window_s": [0.0, 1.0], **parts}


def results(verdict: str, **parts: Any) -> Results:
    """Return the results of a run."""
    return Results.model_validate({"run": "r", "scenario": "s", "seed": 1, "verdict": verdict, **parts})


def by_rule(
    rule: ModuleType, planned: Plan, checks: Sequence[JudgedCheck] = (), **records: Any
) -> RunEvidence:
    """Apply one rule, with its excuses, to a run with only these records; its judgements are in `judged`."""
    evidence = RunEvidence(planned, RunRecords(planned, **records), checks)
    evidence.judged += list(apply_rule(rule, evidence))
    return evidence


def judge(folder: Path, **how: Any) -> Results:
    """Judge a run and return its results."""
    return judge_run(folder, **how)[0]
