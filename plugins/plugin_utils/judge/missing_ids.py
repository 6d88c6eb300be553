# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The writes that a check under `acknowledged` has shown to be lost. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence

from ...module_utils.checks.receipts import is_receipt
from ...module_utils.checks.sighting import FOUND, NOTHING
from ..records.history import Operation
from ..records.read_back import Write, is_among
from ..records.sightings import Seen


def acknowledged_ids(operations: Iterable[Operation]) -> list[Write]:
    """Return the ids whose commands or requests have succeeded in this run."""
    writes = []
    for operation in operations:
        if is_receipt(operation.value) and operation.value["status"] == 0 and operation.complete_ns:
            writes.append(Write(operation.complete_ns / 1e9, operation.value["id"]))
    return writes


def lost_ids(acknowledged: Sequence[Write], last: Collection[Seen]) -> list[Write]:
    """Return the ids that the `last` answer of every node lacks. An id that one node has is not lost."""
    answers = [seen for seen in last if seen.result in (FOUND, NOTHING)]
    lost = list(acknowledged) if answers else []
    for seen in answers:
        if not seen.missing:
            return []
        lost = [write for write in lost if is_among(write.value, seen.missing)]
    return lost


def apart_from_losses(seen: Seen, lost: Collection[Write]) -> Seen:
    """Return a sighting as clean if the lost ids are all that it has found.

    Its size also counts repeated ids, those of earlier episodes, and those that only this node lacks.
    """
    if seen.result == FOUND and seen.size == len(lost):
        return seen.model_copy(update={"result": NOTHING})
    return seen
