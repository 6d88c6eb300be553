# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A database or a broker that is the load has every write that it acknowledged."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from ....module_utils.load.schedule import NS
from ....module_utils.words import counted
from ...inputs.printable import printable
from ...records.history import Operation
from ...records.judgement import LOST_WRITES, Doubt, Judgement, note, undecided
from ...records.plan_load import PlannedLoad
from ...records.read_back import ReadBack, Write, is_among
from ..evictions import eviction_hint, oldest_missing
from ..evidence import RunEvidence
from ..losses import judge_losses

NO_DATA = "No data was checked. For that, use a database or a broker as a load, or add `acknowledged`."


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
        if evidence.plan.faults and (store := group[0].store) and store.queue_type not in ("", "classic"):
            yield note(_only_replicated_queue(store.queue_type), Doubt.NOT_CHECKED)
        if read and read.left_behind:
            yield note(f"{read.place} was not removed: {read.left_behind}", Doubt.NOT_CHECKED)


def _only_replicated_queue(queue_type: str) -> str:
    return (
        f"Only a {printable(queue_type)} queue was tested. A classic queue, the default of RabbitMQ, is down "
        "with its node; if your application has those, set `queue_arguments: {x-queue-type: classic}`."
    )


def acknowledged_before(read: ReadBack, operations: Iterable[Operation]) -> list[Write]:
    """Return the writes that a read must have, in their order."""
    writes = []
    for write in operations:
        if write.generator in read.generators and write.outcome == "ok" and write.complete_ns is not None:
            writes.append(Write(write.complete_ns / NS, write.value))
    return sorted(write for write in writes if write.at_s < read.at_s)


def _of_read(evidence: RunEvidence, read: ReadBack, part: PlannedLoad) -> Iterator[Judgement]:
    operations = evidence.records.operations
    acknowledged = acknowledged_before(read, operations)
    lost = [write for write in acknowledged if not is_among(write.value, read.found)]
    of_load = f" of {part.name}" if part.name else ""
    writes = f"{counted(len(acknowledged), 'acknowledged write')}{of_load}"
    if not lost:
        yield note(f"No write was lost: all {writes} were read back.")
        return
    if read.drops and (dropped := oldest_missing(read, operations)):
        summary = f"The oldest {len(dropped)} of {writes} cannot be checked: {read.drops}."
        yield undecided(summary, Doubt.BLIND_LOAD)
        lost = [write for write in lost if write.value not in dropped]
        if not lost:
            return
    total = f"{len(lost)} of {writes} {'was' if len(lost) == 1 else 'were'} lost"
    judged = judge_losses(lost, evidence, load=part.name, own_longest_s=part.longest_loss_s)
    if not judged.failing:
        yield judged.as_note(total)
        return
    hint = eviction_hint(part, read, operations)
    promise = judged.limit if judged.longest_s else "If a fault may lose some, set longest_loss."
    if evidence.records.rehearsal and evidence.records.rehearsal.unsaved_s:
        promise = "Only the writes between the backup and its restore may be lost."
    yield Judgement(
        verdict="fail",
        summary=f"{total}, {judged.when}.",
        evidence=f"The first is {judged.failing[0].first_value}. {promise} {hint}".strip(),
        title=f"no acknowledged write{of_load} is lost",
        subject=evidence.plan.scenario.system,
        at_s=judged.failing[0].from_s,
        count=len(lost),
        kinds=[LOST_WRITES],
        losses=judged.losses,
    )
