# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The acknowledged writes that a store did not have when it was read back (docs/reference/loads.md). Pure."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from ...module_utils.load.schedule import NS
from ..records.history import Operation
from ..records.read_back import Loss, ReadBack

GAP_S = 5.0
"""Lost writes that lie further apart are two losses, as those before a pause and after it are."""
LOSSES_PER_FAULT = 2
"""A fault can move the primary when it starts, and again when it is healed."""


def acknowledged_before(read: ReadBack, operations: Iterable[Operation]) -> list[tuple[float, str]]:
    """Return the time and the value of each write that a read must have, in their order."""
    writes = []
    for write in operations:
        if write.generator in read.generators and write.outcome == "ok" and write.complete_ns is not None:
            writes.append((write.complete_ns / NS, write.value))
    return sorted(write for write in writes if write[0] < read.at_s)


def find_losses(read: ReadBack, acknowledged: Sequence[tuple[float, str]], load: str) -> list[Loss]:
    """Return what a complete read lacks."""
    losses: list[Loss] = []
    for at_s, value in acknowledged:
        if read.has(value):
            continue
        rounded_s = round(at_s, 3)
        if losses and rounded_s - losses[-1].to_s <= GAP_S:
            losses[-1].count += 1
            losses[-1].to_s = rounded_s
        else:
            losses.append(Loss(load=load, count=1, from_s=rounded_s, to_s=rounded_s, first_value=value))
    return losses


def unexplained(losses: Sequence[Loss], longest_loss_s: float, fault_starts_s: Sequence[float]) -> list[Loss]:
    """Return the losses that `longest_loss` does not cover. One before the first fault counts until then."""
    if not longest_loss_s or not fault_starts_s:
        return list(losses)
    first_fault_s = min(fault_starts_s)
    too_long = [loss for loss in losses if max(loss.to_s, first_fault_s) - loss.from_s > longest_loss_s]
    return too_long or list(losses[LOSSES_PER_FAULT * len(fault_starts_s) :])
