# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A database or a broker that is the load has every write that it acknowledged."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ....module_utils.words import counted, duration, listed
from ...records.judgement import LOST_WRITES, Doubt, Judgement, note, undecided
from ...records.plan_load import PlannedLoad
from ...records.read_back import Loss, ReadBack
from ..evidence import RunEvidence
from ..losses import acknowledged_before, find_losses, unexplained

NO_DATA = "No data was checked. For that, use a database or a broker as a load, or add `acknowledged`."
MAX_NAMED = 3


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield what each store has lost, or why that is not known."""
    if not evidence.is_whole:
        return
    if not evidence.plan.checks_data and evidence.plan.faults:
        yield note(NO_DATA)
    for group in evidence.plan.store_writers:
        generators = [part.generator for part in group]
        read = next((read for read in evidence.records.reads if read.generators == generators), None)
        writes = f"The writes of {group[0].name}" if group[0].name else "The writes"
        if read is None:
            yield undecided(f"{writes} were not read back.", Doubt.BAD_RECORD)
        elif read.error:
            yield undecided(f"{writes} were not read back: {read.error.removesuffix('.')}.")
        else:
            yield from _of_read(evidence, read, group[0])
        if read and read.left_behind:
            yield note(f"{read.place} was not removed: {read.left_behind}", Doubt.NOT_CHECKED)


def _of_read(evidence: RunEvidence, read: ReadBack, part: PlannedLoad) -> Iterator[Judgement]:
    plan = evidence.plan
    acknowledged = acknowledged_before(read, evidence.records.operations)
    losses = find_losses(read, acknowledged, part.name)
    of_load = f" of {part.name}" if part.name else ""
    total = f"{counted(len(acknowledged), 'acknowledged write')}{of_load}"
    if not losses:
        yield note(f"No write was lost: all {total} were read back.")
        return
    applied = (fault for fault in evidence.faults if fault.applied_s is not None)
    fault_starts_s = [fault.window(plan.fault(fault.id))[0] for fault in applied]
    longest_s = plan.checks.longest_loss_s
    count = sum(loss.count for loss in losses)
    summary = f"{count} of {total} {'was' if count == 1 else 'were'} lost, {_when(losses)}."
    failing = unexplained(losses, longest_s, fault_starts_s)
    if not failing:
        yield note(f"{summary} longest_loss allows {duration(longest_s)}.")
        return
    promise = "If a fault may lose some, set longest_loss."
    if longest_s:
        promise = f"longest_loss allows only {duration(longest_s)}, at most twice for each fault."
    yield Judgement(
        verdict="fail",
        summary=summary,
        evidence=f"The first is {failing[0].first_value}. {promise}",
        title=f"no acknowledged write{of_load} is lost",
        subject=plan.scenario.system,
        at_s=failing[0].from_s,
        count=count,
        kinds=[LOST_WRITES],
    )


def _when(losses: Sequence[Loss]) -> str:
    """Say when the writes were acknowledged, and how many seconds they span."""
    periods = []
    for loss in losses[:MAX_NAMED]:
        if loss.count == 1:
            periods.append(f"at {loss.from_s:.1f} s")
        else:
            periods.append(f"within {loss.length_s:.1f} s from {loss.from_s:.1f} s on")
    return listed([*periods, "later"] if len(losses) > MAX_NAMED else periods)
