# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Lay out an anomaly on one time axis: a lane for each fault and operation."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import accumulate, pairwise

import numpy as np

from ...module_utils.words import plain
from ..inputs.printable import printable
from ..records.results import ProofOperation
from ..records.run_records import FaultPeriod

WIDTH = 1040.0
LEFT = 160.0
RIGHT = WIDTH - 40.0
LETTER = 7.3
MIN_BAR = 5.0
LONGEST_LABEL = 110


@dataclass(frozen=True, slots=True)
class Bar:
    """A fault or an operation in its lane; `style` is a class of the style sheet."""

    lane: str
    x: float
    width: float
    label: str
    style: str

    @property
    def text_x(self) -> float:
        """Where the label starts, so that it ends inside the diagram."""
        return min(self.x, WIDTH - LETTER * len(self.label))


@dataclass(frozen=True, slots=True)
class Diagram:
    """Bars from top to bottom; ticks are (x, text)."""

    bars: list[Bar]
    ticks: list[tuple[float, str]]
    width: float = WIDTH
    left: float = LEFT
    right: float = RIGHT


def diagram(
    operations: Sequence[ProofOperation],
    first: ProofOperation | None = None,
    faults: Sequence[FaultPeriod] = (),
) -> Diagram | None:
    """Return the diagram of some operations, with the `first` wrong one marked; None if there are none."""
    if not operations:
        return None
    times = [time for op in operations for time in (op.invoke_s, op.complete_s) if time is not None]
    faults = [one for one in faults if one.from_s <= max(times) and one.to_s >= min(times)]
    edges = [time for one in faults for time in (one.from_s, one.to_s) if min(times) < time < max(times)]
    scale = _Scale([*times, *edges])
    bars = [
        Bar("fault", *scale.span(one.from_s, one.to_s), printable(one.text, LONGEST_LABEL), "fault")
        for one in faults
    ]
    bars += (_bar(op, op is first, scale) for op in sorted(operations, key=lambda op: op.invoke_s))
    return Diagram(bars, scale.ticks())


def label(op: ProofOperation) -> str:
    """Return a short name such as ``read 171`` or ``change 3 to 4``."""
    if op.f == "cas" and isinstance(op.value, list) and len(op.value) == 2:
        text = f"change {op.value[0]} to {op.value[1]}"
    elif op.f in ("txn", "rw_txn") or str(op.value).endswith(f" {op.f}"):  # the value names the operation
        text = str(op.value)
    elif isinstance(op.value, dict) and op.value:
        text = f"{op.f} {plain(op.value)}"
    else:
        text = f"{op.f} {'(no value)' if op.value in (None, '') else op.value}"
    return printable(text, LONGEST_LABEL) + {"fail": " (refused)", "info": " (no answer yet)"}.get(
        op.outcome, ""
    )


class _Scale:
    """Maps times to x positions. Long periods in which nothing starts or ends are compressed."""

    def __init__(self, times: Iterable[float]) -> None:
        self.times = sorted(set(times))
        shares = [0.0, *accumulate((after - before) ** 0.35 for before, after in pairwise(self.times))]
        self.places = [LEFT + (RIGHT - LEFT) * share / (shares[-1] or 1.0) for share in shares]

    def x(self, time_s: float) -> float:
        """Return the x position of a time, or of the nearer end of the axis."""
        return round(float(np.interp(time_s, self.times, self.places)), 1)

    def span(self, from_s: float, to_s: float | None) -> tuple[float, float]:
        """Return the x position and the width of a period, which may have no end."""
        x = self.x(from_s)
        return x, max((RIGHT if to_s is None else self.x(to_s)) - x, MIN_BAR)

    def ticks(self) -> list[tuple[float, str]]:
        """Return x positions and labels for as many times as fit."""
        ticks: list[tuple[float, str]] = []
        for place, time_s in zip(self.places, self.times, strict=True):
            if not ticks or place - ticks[-1][0] >= 74.0:
                ticks.append((place, f"{time_s:.3f} s"))
        return ticks


def _bar(op: ProofOperation, wrong: bool, scale: _Scale) -> Bar:
    lane = printable(f"client {op.process}" + (f" → {op.node}" if op.node else ""), 21)
    text, style = (f"✗ {label(op)}", "wrong") if wrong else (label(op), op.outcome)
    return Bar(lane, *scale.span(op.invoke_s, op.complete_s), text, style)
