# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check the history of a run with the checkers of each workload."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from typing import Any

from ...module_utils.clock_reading import MAX_CLOCK_OFFSET_MS
from ...module_utils.workload import Workload, workload_class
from ..checkers.explain import explain
from ..checkers.findings import Checker
from ..checkers.linearizable import Linearizability
from ..checkers.totals import total_of
from ..records.anomaly_kinds import UNNAMED
from ..records.history import Operation
from ..records.judgement import Judgement, of_part
from ..records.kind import Kind
from ..records.ledger_entry import number
from ..records.plan import Plan
from ..records.plan_load import PlannedLoad
from ..records.results import JudgedCheck
from ..records.run_records import RunRecords
from .load_proof import altered, history_gaps

SUFFIX = " of earlier episodes"
"""With this, the name of a workload's check becomes that of the check of its earlier keys."""


def checkers_of(workload: type[Workload]) -> Mapping[str, Checker]:
    """Return the checkers of a workload, by criterion."""
    return workload.checkers() or {name: Linearizability(name, workload.model) for name in workload.criteria}


def workloads_of(plan: Plan) -> list[tuple[str, str]]:
    """Return the workloads that sent operations, each with its system."""
    return list(dict.fromkeys((part.workload, part.system) for part in plan.active_load if part.has_workload))


def promised(workload: str, system: str, plan: Plan) -> type[Workload]:
    """Return a workload with the promise that the plan names for it; raises LookupError."""
    promise = next(part.promise for part in plan.load if part.workload == workload)
    return workload_class(workload, system).promising(promise)


def history_of(workload: str, plan: Plan, records: RunRecords) -> tuple[list[Operation], int]:
    """Return the operations of a workload whose records can be trusted, and the largest clock error in ns."""
    parts = [part for part in plan.load if part.workload == workload]
    generators = {part.generator for part in parts} - altered(records)
    operations = [operation for operation in records.operations if operation.generator in generators]
    return operations, _clock_error_ns(parts, records.run)


def run_checks(
    plan: Plan, records: RunRecords, checkers: Mapping[str, Mapping[str, Checker]] | None = None
) -> list[JudgedCheck]:
    """Run the checkers of every workload of the plan; a crashed or missing checker gives unknown.

    `checkers` replaces the workloads' own.
    """
    checks = []
    for name, system in workloads_of(plan):
        try:
            own = checkers_of(promised(name, system, plan)) if checkers is None else checkers[name]
        except LookupError:
            reason = f"There is no checker for workload {name!r} of {system}."
            checks.append(JudgedCheck(name=name, verdict="unknown", reason=reason))
            continue
        for checker in own.values():
            check = _check(name, plan, records, checker)
            if check.lost_writes and plan.checks.longest_loss_s:
                check.apart_from_losses = _check(name, plan, records, checker, allows_losses=True)
            checks.append(check)
    return checks


def _check(workload: str, plan: Plan, records: RunRecords, checker: Checker, **options: bool) -> JudgedCheck:
    operations, clock_error_ns = history_of(workload, plan, records)
    gaps = history_gaps(plan, records)
    try:
        check = checker(operations, clock_error_ns, bool(gaps), **options)
    except Exception as error:
        # A crashed checker decides nothing, but the rest of the run can still be judged.
        reason = f"The checker of workload {workload!r} crashed: {type(error).__name__}: {error}."
        return JudgedCheck(name=workload, verdict="unknown", reason=reason)
    # Without the options: until a stale element comes back, the start of a history shows it as lost.
    explain(check, checker, operations, clock_error_ns, bool(gaps))
    if gaps and check.verdict == "pass":
        check.verdict = "unknown"
        check.reason = f"Check {check.name} is undecided, as part of the history is missing."
    if check.verdict != "pass":
        check.reason = full_reason(check)
    return check


def _clock_error_ns(parts: Sequence[PlannedLoad], run: Mapping[str, Any]) -> int:
    """Return the largest possible clock error of one history's generators; containers share one clock.

    A missing offset counts as twice the limit, as the clock was accepted when the run started.
    """
    hosts = {part.host for part in parts}
    if len(hosts) < 2 or run.get("provider") == "container":
        return 0
    offsets_ms, errors_ms = run.get("clock_offset_ms") or {}, run.get("clock_error_ms") or {}
    off_ms = (
        abs(number(offsets_ms.get(name), 2 * MAX_CLOCK_OFFSET_MS)) + number(errors_ms.get(name), 0.0)
        for name in hosts
    )
    return math.ceil(max(off_ms) * 1e6)


def full_reason(check: JudgedCheck) -> str:
    """Return the reason of a check as sentences; that of a failure starts with its total."""
    clauses = [total_of(check) if check.anomalies else "", check.reason]
    return " ".join(as_sentence(clause) for clause in clauses if clause)


def judgement_of(check: JudgedCheck, is_one_of_several: bool = False) -> Judgement:
    """Return the judgement of a checker; of several checkers, each has kinds of failures of its own."""
    judgement = of_part(check, f"check {check.name}", subject=check.name)
    if check.verdict == "fail":
        workload = check.name.removesuffix(SUFFIX) if is_one_of_several else ""
        judgement.kinds = [Kind(name, workload=workload).key for name in check.kinds or [UNNAMED]]
    if check.anomalies:
        judgement.at_s = min(anomaly.at_s for anomaly in check.anomalies)
        judgement.summary = as_sentence(total_of(check))
        judgement.evidence = check.reason.removeprefix(judgement.summary).strip()
    return judgement


def summary_of_kind(judgement: Judgement, kind: str) -> str:
    """Return the sentence on one of a judgement's kinds. A checker's own summary is about its gravest."""
    check = judgement.part
    if not (isinstance(check, JudgedCheck) and check.anomalies):
        return judgement.summary
    kind_in_check = dict(zip(judgement.kinds, check.kinds, strict=False)).get(kind)
    return as_sentence(total_of(check, kind_in_check)) if kind_in_check else judgement.summary


def as_sentence(text: str) -> str:
    """Return a clause as a sentence."""
    return f"{text[:1].upper()}{text[1:]}".rstrip(".") + "."
