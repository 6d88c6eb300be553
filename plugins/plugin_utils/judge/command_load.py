# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Judge a load of commands: did it reach the system during each fault, and does it work afterwards? Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from pydantic import BaseModel

from ...module_utils.agent.comeback import LONGEST_WAIT_S
from ...module_utils.checks.command_load import LOOK_S
from ...module_utils.checks.executing import STOPPED
from ...module_utils.load.schedule import NS
from ...module_utils.words import duration
from ..inputs.printable import printable
from ..records.plan import Plan
from ..records.results import JudgedFault, JudgedRecovery
from ..records.run_records import RunRecords
from .recovery import UNCHECKED, blame_after

LOAD_FAILS = "load fails"
# A command may be waiting for the answer to what it sent so many seconds before a fault.
WAITING_S = 1.0
# After a fault, a command may still be held up for so long; TCP backs off.
HELD_UP_S = 5.0


class _Rerun(BaseModel):
    error: str


class _Report(BaseModel):
    sent_s: list[float] = []
    rerun: _Rerun | None = None


def command_problems(plan: Plan, records: RunRecords, faults: Sequence[JudgedFault]) -> Iterator[str]:
    """Yield why the commands did not test the system; raises ValueError for a damaged record."""
    sent_s = [at_s for own in records.load for at_s in _Report.model_validate(own).sent_s]
    main = [each for each in records.operations if each.phase == "main"]
    if main and not any(each.answered for each in main):
        hint = " Raise recovery_wait, or give the load `endless: true`." * (STOPPED in str(main[0].error))
        yield f"Of the runs of the load, none succeeded; the first: {printable(main[0].error)}.{hint}"
    if not sent_s:
        yield f"Too little load: its command sent nothing to {plan.scenario.system} over IPv4."
        return
    since_s, until_s = 0.0, -HELD_UP_S
    for (from_s, to_s), name in sorted((each.window(plan.fault(each.id)), each.id) for each in faults):
        since_s, until_s = from_s if from_s >= until_s + HELD_UP_S else since_s, max(until_s, to_s)
        runs = any(each.invoke_ns <= to_s * NS and (each.complete_ns or 0) >= from_s * NS for each in main)
        if not (runs and any(since_s - WAITING_S <= at_s <= to_s + LOOK_S for at_s in sent_s)):
            yield f"No operation was sent while fault {name} was active."


def judge_rerun(
    plan: Plan, records: RunRecords, faults: Sequence[JudgedFault], starvation: str
) -> Iterator[JudgedRecovery]:
    """Yield a result unless the load's command has succeeded after the faults."""
    reruns = [_Report.model_validate(own).rerun for own in records.load if "rerun" in own]
    if error := next((each.error for each in reruns if each and each.error), ""):
        waited_s = min(plan.recovery_wait_s, LONGEST_WAIT_S)
        verdict, excuse = blame_after(plan, records, faults, waited_s, starvation)
        reason = (
            f"The load's command still failed {duration(waited_s)} after the end ({printable(error, 200)})."
        )
        yield JudgedRecovery(kind=LOAD_FAILS, verdict=verdict, reason=reason + excuse)
    elif None in reruns and plan.load[0].endless:
        reason = "The load is endless, so only a check can tell whether its requests have succeeded."
        yield JudgedRecovery(kind=UNCHECKED, verdict="pass", reason=reason)
    elif faults and None in reruns and any(each.answered for each in records.operations):
        reason = "The load's command was not tried after the faults: it needs over a third of recovery_wait."
        yield JudgedRecovery(kind=UNCHECKED, verdict="pass", reason=reason)
