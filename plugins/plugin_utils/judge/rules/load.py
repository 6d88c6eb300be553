# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The load was enough to test the system, and its generators finished on time."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

import numpy as np

from ...records.columns import Columns
from ...records.judgement import (
    Doubt,
    Judgement,
    note,
    undecided,
)
from ...records.plan import Plan
from ...records.results import JudgedFault
from ..client_errors import program_errors, untested
from ..evidence import RunEvidence
from ..load_proof import by_generator, history_gaps, limited_by_users, overloaded
from .command_load import command_problems


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield why the load is not enough to judge the run."""
    plan = evidence.plan
    yield from map(note, program_errors(evidence.records.operations))
    if not evidence.is_whole:
        return
    if plan.runs_commands:
        yield from _with_doubt(command_problems(plan, evidence.records, evidence.faults), Doubt.LITTLE_LOAD)
    else:
        yield from _with_doubt(untested(plan, evidence.records.operations), Doubt.LITTLE_LOAD)
    yield from _of_generators(evidence)
    if not plan.runs_commands:
        yield from _with_doubt(
            _faults_without_load(evidence.faults, plan, evidence.columns), Doubt.LITTLE_LOAD
        )


def _with_doubt(problems: Iterable[str], doubt: Doubt) -> Iterator[Judgement]:
    return (undecided(problem, doubt) for problem in problems)


def _of_generators(evidence: RunEvidence) -> Iterator[Judgement]:
    plan = evidence.plan
    reports = by_generator(evidence.records)
    if not plan.active_load:
        yield undecided("The plan has no load, so the system was not tested.", Doubt.LITTLE_LOAD)
        return
    if lost := [part for part in plan.active_load if part.generator not in reports]:
        for part in lost:
            yield undecided(
                f"Generator {part.generator} left no record: "
                f"it was killed, or {part.host} could not be reached.",
                Doubt.BAD_RECORD,
            )
        return
    yield from _with_doubt(_too_little(plan, evidence.columns), Doubt.LITTLE_LOAD)
    yield from _with_doubt(history_gaps(plan, evidence.records), Doubt.BAD_RECORD)
    if plan.find_limit is None:  # a search for the limit judges each step
        yield from _with_doubt(overloaded(plan, evidence.records), Doubt.OVERLOADED)
    yield from map(note, limited_by_users(plan, evidence.records))
    for name in (part.generator for part in plan.active_load):
        if reports[name].get("finished") is not True:
            yield undecided(f"Generator {name} did not finish.")
        if (reports[name].get("lateness_ms") or {}).get("p99") is None:
            yield undecided(f"Generator {name} did not report how late it was.")


def _faults_without_load(faults: Iterable[JudgedFault], plan: Plan, columns: Columns) -> list[str]:
    """Return one sentence for each fault during which the generators sent nothing.

    Users who wait in vain for a node that is down send nothing until their timeout; that counts as load.
    """
    problems, timeout_s = [], max((part.operation_timeout_s for part in plan.load), default=0.0)
    for fault in faults:
        from_s, to_s = fault.window(plan.fault(fault.id))
        unanswered_wait_s = timeout_s if plan.fault(fault.id).takes_down else 0.0
        waits_s = np.where(columns.answered, 0.0, unanswered_wait_s)
        during = columns.sent & (columns.intended_s + waits_s >= from_s) & (columns.intended_s <= to_s)
        if not during.any():
            problems.append(f"No operation was sent while fault {fault.id} was active.")
    return problems


def _too_little(plan: Plan, columns: Columns) -> list[str]:
    least, problems = plan.minimum_load, []
    answered = int(columns.answered.sum())
    share = 1.0 if plan.operations is None else len(columns) / plan.operations
    if answered < least.operations:
        problems.append(
            f"Too little load: {answered} operations were answered, at least {least.operations} are needed."
        )
    if share < least.rate_share:
        problems.append(
            f"Too little load: {share:.1%} of the planned operations were due, "
            f"{least.rate_share:.1%} are needed."
        )
    return problems
