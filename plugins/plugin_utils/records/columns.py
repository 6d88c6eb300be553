# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The operations of a run as columns, so that criteria and charts stay fast with a million of them.

The columns hold only operations of phase ``main`` that were due within the planned duration. All times are
seconds since the start instant of the run.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, fields, replace
from operator import attrgetter
from typing import Any

import numpy as np
from numpy.typing import NDArray

from .history import Operation
from .plan import Plan
from .plan_load import PlannedLoad

Floats = NDArray[np.float64]
Bools = NDArray[np.bool_]

OUTCOMES = ("ok", "fail", "info", "drop")
NS_PER_S = 1e9


@dataclass(frozen=True, slots=True)
class Columns:
    """One entry per operation, in the order of their intended times.

    ``complete_s`` is NaN without a completion. ``outcome`` is an index into OUTCOMES, ``client`` one into
    ``clients``. ``answered`` is true for ``ok`` and for valid refusals, such as a failed comparison.
    """

    intended_s: Floats
    complete_s: Floats
    timeout_s: Floats
    outcome: NDArray[np.int8]
    answered: Bools
    client: NDArray[np.int16]
    clients: tuple[str, ...]
    operation: NDArray[np.int16]
    operations: tuple[str, ...]

    @property
    def latency_s(self) -> Floats:
        """Seconds from the intended send to the completion; NaN without a completion."""
        return self.complete_s - self.intended_s

    @property
    def sent(self) -> Bools:
        """Whether the generator sent the operation at all."""
        unsent: Bools = self.outcome == OUTCOMES.index("drop")
        return ~unsent

    def between(self, from_s: float, to_s: float) -> Columns:
        """Return the operations that were due in a period."""
        chosen = (self.intended_s >= from_s) & (self.intended_s < to_s)
        cut: dict[str, Any] = {
            each.name: value[chosen]
            for each in fields(self)
            if isinstance(value := getattr(self, each.name), np.ndarray)
        }
        return replace(self, **cut)

    def __len__(self) -> int:
        return len(self.intended_s)


def to_columns(operations: Iterable[Operation], plan: Plan) -> Columns:
    """Turn the main operations that were due within the plan's duration into columns."""
    return columns_of(operations, plan.duration_s, plan.load)


def columns_of(
    operations: Iterable[Operation], duration_s: float, load: Sequence[PlannedLoad] = ()
) -> Columns:
    """Turn the main operations that were due within a duration into columns; `load` is the plan's, if any."""
    end_ns = duration_s * NS_PER_S
    due = [op for op in operations if op.phase == "main" and 0 <= op.intended_ns < end_ns]
    if of_data := {part.generator for part in load if part.only_data}:
        due = [op for op in due if op.generator not in of_data]
    due.sort(key=attrgetter("intended_ns"))
    names = [op.client for op in due]
    clients, client = _indexed(names)
    workloads = {part.generator: part.workload for part in load}
    several = len(set(workloads.values())) > 1
    types, operation = _indexed([f"{workloads.get(op.generator)} {op.f}" if several else op.f for op in due])
    timeouts = {part.generator: part.operation_timeout_s for part in load}
    outcomes = {name: number for number, name in enumerate(OUTCOMES)}
    count = len(due)
    return Columns(
        intended_s=np.fromiter((op.intended_ns for op in due), np.float64, count) / NS_PER_S,
        complete_s=_seconds([op.complete_ns for op in due]),
        timeout_s=np.fromiter((timeouts.get(op.generator, np.inf) for op in due), np.float64, count),
        outcome=np.fromiter((outcomes[op.outcome] for op in due), np.int8, count),
        answered=np.fromiter((op.answered for op in due), np.bool_, count),
        client=client,
        clients=clients,
        operation=operation,
        operations=types,
    )


def _indexed(names: list[str]) -> tuple[tuple[str, ...], NDArray[np.int16]]:
    """Return the different names in order, and the place of each name among them."""
    different = tuple(sorted(set(names)))
    place = {name: number for number, name in enumerate(different)}
    return different, np.fromiter(map(place.__getitem__, names), np.int16, len(names))


def quantile_ms(latency_s: Floats, share: float) -> float:
    """Return the smallest latency in ms that at least ``share`` of the operations did not exceed."""
    return float(np.quantile(latency_s, share, method="inverted_cdf") * 1000.0)


def _seconds(times_ns: list[int | None]) -> Floats:
    return np.array([np.nan if time is None else time for time in times_ns], dtype=np.float64) / NS_PER_S
