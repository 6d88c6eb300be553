# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A system's own load, be it a URL or commands, works at the end."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from pydantic import BaseModel

from ....module_utils.agent.comeback import LONGEST_WAIT_S
from ....module_utils.checks.command_load import LOOK_S
from ....module_utils.load.schedule import NS
from ....module_utils.words import duration
from ...inputs.printable import printable
from ...records.judgement import (
    LOAD_FAILS,
    Doubt,
    Judgement,
    undecided,
)
from ...records.plan import Plan
from ...records.results import JudgedFault
from ...records.run_records import RunRecords
from ..evidence import RunEvidence
from ..holdings import holdings_of
from ..recovered import is_worth_probing, not_recovered, unchecked

# A command may be waiting for the answer to what it sent so many seconds before a fault.
WAITING_S = 1.0
# After a fault, a command may still be held up for so long; TCP backs off.
HELD_UP_S = 5.0


class _Rerun(BaseModel):
    error: str
    is_cut_short: bool = False
    """Whether the last try of a slow command was stopped, and so might have succeeded."""


class _Report(BaseModel):
    sent_s: list[float] = []
    sent_elsewhere_s: dict[str, list[float]] = {}
    rerun: _Rerun | None = None
    was_stopped: bool = False
    """Whether a run of the command was stopped at the end."""


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield whether the commands work again after the faults."""
    if evidence.plan.runs_commands and is_worth_probing(evidence):
        yield from judge_rerun(evidence.plan, evidence.records, evidence.faults)


def _what(plan: Plan) -> str:
    return "request" if any(part.is_url for part in plan.load) else "command"


def command_problems(plan: Plan, records: RunRecords, faults: Sequence[JudgedFault]) -> Iterator[str]:
    """Yield why the commands did not test the system; raises ValueError for a damaged record."""
    reports = [_Report.model_validate(own) for own in records.load]
    sent_s = [at_s for report in reports for at_s in report.sent_s]
    for address in {holding.address for holding in holdings_of(plan, records, faults)}:
        sent_s += [at_s for report in reports for at_s in report.sent_elsewhere_s.get(address, ())]
    main = [each for each in records.operations if each.phase == "main"]
    clients = {operation.client for operation in main if operation.answered}
    if unanswered := [operation for operation in main if operation.client not in clients]:
        was_stopped = any(report.was_stopped for report in reports)
        hint = " Raise recovery_wait, or give the load `endless: true`." if was_stopped else ""
        yield f"Of the runs of the load, none succeeded; the first: {printable(unanswered[0].error)}.{hint}"
    if not sent_s:
        yield f"Too little load: its {_what(plan)} sent nothing to {plan.scenario.system} over IPv4."
        return
    since_s, until_s = 0.0, -HELD_UP_S
    for (from_s, to_s), name in sorted((each.window(plan.fault(each.id)), each.id) for each in faults):
        if from_s >= until_s + HELD_UP_S:
            since_s = from_s
        until_s = max(until_s, to_s)
        runs = any(each.invoke_ns <= to_s * NS and (each.complete_ns or 0) >= from_s * NS for each in main)
        if not (runs and any(since_s - WAITING_S <= at_s <= to_s + LOOK_S for at_s in sent_s)):
            yield f"No operation was sent while fault {name} was active."


def judge_rerun(plan: Plan, records: RunRecords, faults: Sequence[JudgedFault]) -> Iterator[Judgement]:
    """Yield a judgement unless the load's command works at the end."""
    reruns = [_Report.model_validate(own).rerun for own in records.load if "rerun" in own]
    failed = [rerun for rerun in reruns if rerun and rerun.error]
    if error := next((rerun.error for rerun in failed if not rerun.is_cut_short), ""):
        waited = duration(min(plan.recovery_wait_s, LONGEST_WAIT_S))
        summary = f"The load's {_what(plan)} still failed {waited} after the end ({printable(error, 200)})."
        yield not_recovered(LOAD_FAILS, summary, plan.members, plan)
    elif failed:
        yield undecided(
            f"The load's command failed after the end ({printable(failed[0].error, 200)}), "
            "and its last try needed more time. Raise recovery_wait.",
            Doubt.HANG,
        )
    elif None in reruns and plan.load[0].endless:
        endless = unchecked(
            "The load is endless, so only a check can tell whether its requests have succeeded."
        )
        yield endless.model_copy(update={"is_open": not plan.has_checks})
    elif faults and None in reruns and any(one.answered for one in records.operations):
        yield unchecked(
            "The load's command did not finish after the faults: it needs over a third of recovery_wait."
        )
