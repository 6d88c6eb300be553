# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Judge a run from its records: ``decide`` is the pure core, ``judge`` reads and writes the run's folder.

Verdicts are ordered fail > unknown > pass. A run passes only if every criterion, check and fault proof passes
and no record is missing. Each problem adds one sentence to ``reasons``.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from ...module_utils.agent.ledger import STOPPED_EARLY
from ..checkers.findings import Checker
from ..records.columns import to_columns
from ..records.earlier_results import keep_earlier_result
from ..records.plan import Plan
from ..records.results import JudgedCheck, JudgedCriterion, JudgedFault, Results, SteadyStates
from ..records.run_records import RunRecords, read_run
from . import criteria, measures, steady_state
from .abort import ended_early
from .checks import run_checks
from .client_errors import answered_meanwhile, program_errors, untested
from .comeback import down_servers, recovery_steps
from .command_load import command_problems, judge_rerun
from .crashes import server_exits
from .cut_members import applied_by, without_majority
from .detection import would_have_caught
from .earlier_keys import chain_notes, earlier_checks
from .expectation import expected_notes, with_expectation
from .faults import fault_notes, fault_results
from .limit import load_steps
from .load_proof import (
    fault_load_problems,
    load_problems,
    load_results,
    may_have_measured_itself,
    shortened,
)
from .machine import full_processors, machine_load, severe_starvation, starvation
from .measured import switched_off
from .named_checks import check_notes, named_checks
from .recovery import judge_recovery
from .unsettled import without_late_writes

NOTHING_ANSWERED = "No operation was answered."
# Seconds after the start before which a power cut may lose all samples of a node.
FIRST_SYNC_S = 2.0


def judge(
    run_dir: str | Path,
    *,
    preflight: Sequence[str] = (),
    checkers: Mapping[str, Mapping[str, Checker]] | None = None,
    plant: bool = True,
) -> tuple[Results, RunRecords]:
    """Judge the run in ``run_dir``, write its results, and return them with the records that were read.

    ``preflight`` holds the reasons why the run was never started; ``checkers`` replaces the workloads' own.
    Without ``plant``, a pass does not say what it would have caught.
    """
    folder = Path(run_dir)
    records = read_run(folder)
    if preflight:
        records = RunRecords(records.plan, records.run)
    checks = run_checks(records.plan, records, checkers) if records.plan and not preflight else []
    name = folder.resolve().name
    results = _decided(records, checks, preflight, name)
    plant = plant and checkers is None and not results.anomalies
    if plant and records.plan and set(results.reasons) <= {measures.NOT_PASSED}:
        results.would_have_caught = records.would_have_caught = would_have_caught(records.plan, records)
        if results.reasons:  # only the criterion detection_power is left
            results = _decided(records, checks, preflight, name)
    keep_earlier_result(folder, results.verdict)
    results.write(folder)
    return results, records


def _decided(
    records: RunRecords, checks: Sequence[JudgedCheck], preflight: Sequence[str], name: str
) -> Results:
    """Call ``decide``; records with an unexpected structure give the verdict unknown, not a traceback."""
    try:
        return decide(records, checks, preflight=preflight, name=name)
    except (AttributeError, LookupError, TypeError, ValueError) as error:
        what = f"{type(error).__name__}: {' '.join(str(error).split())}"
        problems = [*records.problems, f"The records cannot be judged: {what}."]
        return decide(RunRecords(problems=problems), [], name=name)


def decide(
    records: RunRecords, checks: Sequence[JudgedCheck], *, preflight: Sequence[str] = (), name: str = ""
) -> Results:
    """Compute the results of a run from its records and its checks, without access to files."""
    plan, run = records.plan, records.run
    name = str(run.get("run") or name)
    if plan is None:
        reasons = [*preflight, *records.problems]
        return Results(run=name, scenario=str(run.get("scenario", "")), verdict="unknown", reasons=reasons)
    faults = [] if preflight else fault_results(plan, records.ledger, records.start_wall_ns)
    machine = machine_load(plan, run.get("provider"), records.cpu)
    checks = without_late_writes(checks, records, starvation(plan, machine))
    checks += earlier_checks(records, starvation(plan, machine))
    evidence = _evidence(plan, records, faults, checks, starvation(plan, machine))
    for fault in faults:
        fault.recovery_s = measures.fault_recovery(evidence, fault).value
        fault.answered = answered_meanwhile(evidence.columns, plan, fault)
    for anomaly in (one for check in checks for one in check.anomalies):
        anomaly.faults = [fault.id for fault in faults if _was_active(fault, plan, anomaly.at_s)]
    judged = [criteria.evaluate(wanted, evidence) for wanted in plan.criteria]
    aborted = ended_early(plan, run, records.ledger)
    if aborted:
        for item in judged:
            item.verdict, item.reason = "unknown", f"{item.name} applies to the whole run, which ended early."
    if not preflight and not evidence.columns.answered.any():
        _withdraw_passes([*judged, *checks])
    steady = SteadyStates.model_validate(run.get("steady_state") or {})
    stopped = bool(preflight or aborted)
    down = (
        [] if stopped else down_servers(plan, records.ledger, faults, records.last_lines, evidence.starvation)
    )
    recovered = judge_rerun if plan.runs_commands else judge_recovery
    recovery = [] if stopped or down else list(recovered(plan, records, faults, evidence.starvation))
    named = (
        [] if preflight else named_checks(plan, records.sightings, faults, severe_starvation(plan, machine))
    )
    problems = list(preflight) or _problems(plan, records, evidence, aborted)
    doubts = [fault.reason for fault in faults if not fault.proved]
    if plan.expect:
        checks, judged = with_expectation(plan.expect, checks, judged, not (problems or doubts))
    exits = server_exits(plan, records.exits, records.ledger, run.get("provider"))
    judgements = [(one.verdict, one.reason) for one in down]
    judgements += [(one.verdict, one.reason) for one in exits]
    judgements += [(check.verdict, check.reason) for check in sorted(checks, key=lambda one: one.order)]
    judgements += [(one.verdict, one.reason) for one in named]
    judgements += [(one.verdict, one.reason) for one in recovery]
    judgements += [(item.verdict, item.reason) for item in judged]
    judgements += [] if stopped else steady_state.after_verdicts(plan, steady, evidence.starvation)
    failures = [reason for verdict, reason in judgements if verdict == "fail"]
    doubts += [reason for verdict, reason in judgements if verdict == "unknown"]
    load = load_results(plan, records, evidence.columns)
    load.steps = load_steps(evidence)
    return Results(
        run=name, scenario=plan.scenario.name, seed=plan.seed,
        verdict="fail" if failures else "unknown" if problems or doubts else "pass",
        reasons=list(dict.fromkeys([*failures, *problems, *([] if stopped else doubts)])),
        criteria=judged, checks=list(checks), named_checks=named, faults=faults,
        recovery_s=measures.recovery_time(evidence).value, recovery=recovery,
        load=load,
        overhead_s=round(run["wall_s"] - plan.duration_s, 3) if "wall_s" in run else None,
        aborted=aborted, steady_state=steady, would_have_caught=records.would_have_caught or [],
        down=down, exits=exits, machine=machine,
        notes=[
            *(() if stopped else check_notes(plan, named, records.sightings)),
            *chain_notes(run), *expected_notes(checks), *program_errors(records.operations),
            *(one.reason for one in down if one.verdict == "pass"), *recovery_steps(records.ledger),
            *(one.reason for one in exits if one.verdict == "pass"),
            *(one.reason for one in recovery if one.verdict == "pass"),
            *fault_notes(faults), *(full_processors(machine) if failures else ()),
        ],
    )  # fmt: skip


def _withdraw_passes(items: Sequence[JudgedCriterion | JudgedCheck]) -> None:
    """Make what passed unknown, for a run in which nothing was answered."""
    for item in items:
        if item.verdict == "pass":
            item.verdict, item.reason = "unknown", NOTHING_ANSWERED


def _evidence(
    plan: Plan,
    records: RunRecords,
    faults: Sequence[JudgedFault],
    checks: Sequence[JudgedCheck],
    starved: str,
) -> measures.Evidence:
    members, applied = list(plan.monitor.endpoints), applied_by(records.ledger)
    return measures.Evidence(
        plan,
        records,
        to_columns(records.operations, plan),
        faults,
        checks,
        down=switched_off(plan, faults),
        cut_members={
            fault.id: without_majority(fault, members, applied.get(fault.id, ())) for fault in plan.faults
        },
        incomplete=shortened(plan, records),
        overloaded=may_have_measured_itself(plan, records),
        starvation=starved,
    )


def _was_active(fault: JudgedFault, plan: Plan, at_s: float) -> bool:
    """Whether a fault was active at an instant."""
    from_s, to_s = fault.window(plan.fault(fault.id))
    return fault.applied_s is not None and from_s <= at_s <= to_s


def _problems(plan: Plan, records: RunRecords, evidence: measures.Evidence, aborted: str | None) -> list[str]:
    """Return all problems that prevent a pass, except for criteria, checks and fault proofs."""
    errors = [
        f"The agent of {entry.get('node')} reported an error: {entry.get('message') or entry.get('error')}."
        for entry in records.ledger
        if entry.get("event") == "error"
    ]
    if aborted:  # records are missing because of the early end
        return [aborted, *(error for error in errors if STOPPED_EARLY not in error)]
    if plan.runs_commands:
        sent = command_problems(plan, records, evidence.faults)
        return [*records.problems, *sent, *load_problems(plan, records, evidence.columns), *errors]
    return [
        *records.problems,
        *untested(plan, records.operations),
        *load_problems(plan, records, evidence.columns),
        *fault_load_problems(evidence.faults, plan, evidence.columns),
        *errors,
        *_silent_nodes(plan, records.samples),
    ]


def _silent_nodes(plan: Plan, samples: Sequence[Mapping[str, Any]]) -> list[str]:
    """Return one sentence for each node under load that never reported its system's health."""
    loaded = {node for part in plan.load for client in part.clients for node in client.endpoints}
    cut_early = {node for fault in plan.faults if fault.start_s < FIRST_SYNC_S for node in fault.power}
    silent = loaded - cut_early - {sample.get("node") for sample in samples}
    return [f"{node} recorded no health samples of its system." for node in sorted(silent)]
