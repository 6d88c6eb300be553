# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""For how long others kept the containers of a lab waiting (docs/reference/criteria.md). Pure.

The kernel counts how long a node waited, but not for whom. So the time that its own CPU limit explains is
taken off, and the rest is divided between the lab's other nodes and everything else, by the CPU time that
they used meanwhile. Steal time is added, as the kernel does not see it as waiting.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import pairwise
from statistics import median
from typing import NamedTuple

import numpy as np

from ..records.columns import Floats
from ..records.ledger_entry import Entry, number
from ..records.plan import Plan
from ..records.playbook_runs import PlaybookRun
from .outage_periods import Period

DISK_STALL_SHARE = 0.5
"""Waiting for the disk counts only if it fills this share of a span, as every database waits for its own."""
LARGEST_COUNTER = 1e15


class Span(NamedTuple):
    """The time between two readings of a node, and how much its counters grew in it."""

    from_s: float
    to_s: float
    used_s: float
    cpu_wait_s: float
    disk_wait_s: float
    throttled_s: float
    busy_s: float
    steal_s: float
    total_s: float
    cpus: float
    """The node's CPU limit; 0 if it has none."""

    @property
    def length_s(self) -> float:
        """The seconds between the readings."""
        return self.to_s - self.from_s


class Delay(NamedTuple):
    """For how long others kept a node waiting at some time within a period."""

    period: Period
    waited_s: float


@dataclass(frozen=True)
class Waiting:
    """The delays of each node of a lab, in their order."""

    delays: dict[str, list[Delay]]

    @property
    def end_s(self) -> float:
        """The time of the last reading."""
        return max(delay.period.to_s for delays in self.delays.values() for delay in delays)

    def within(self, period: Period) -> float:
        """Return the most that any node may have waited in a period."""
        return max(sum(_part_in(delay, period) for delay in delays) for delays in self.delays.values())

    def share_of(self, period: Period) -> float:
        """Return the same as a share of the period."""
        return min(self.within(period) / period.length_s, 1.0) if period.length_s > 0 else 0.0


def _part_in(delay: Delay, period: Period) -> float:
    overlap_s = min(delay.period.to_s, period.to_s) - max(delay.period.from_s, period.from_s)
    return max(min(delay.waited_s, overlap_s), 0.0)


def waiting_of(plan: Plan, readings: Iterable[Entry], playbooks: Iterable[PlaybookRun]) -> Waiting | None:
    """Return the waiting of a lab; None if it was not measured, not even on the first observer."""
    by_host: defaultdict[str, list[Entry]] = defaultdict(list)
    for reading in readings:
        if reading.get("cpu_wait_s") is not None:
            by_host[str(reading.get("node"))].append(reading)
    spans = {host: own for host in plan.hosts if (own := _spans(by_host[host]))}
    if not plan.observers or plan.observers[0].name not in spans:
        return None
    uses = [_Use.of_spans(own) for own in spans.values()]
    uses += [_Use.of_playbook(run) for run in playbooks]
    return Waiting({host: _delays(host, own, uses, plan) for host, own in spans.items()})


class _Use(NamedTuple):
    """The CPU time that a part of the lab had used by some instants."""

    at_s: Sequence[float]
    used_s: Sequence[float]

    @classmethod
    def of_spans(cls, spans: Sequence[Span]) -> _Use:
        used_s = np.cumsum([0.0, *(span.used_s for span in spans)])
        return cls([spans[0].from_s, *(span.to_s for span in spans)], list(used_s))

    @classmethod
    def of_playbook(cls, run: PlaybookRun) -> _Use:
        return cls([run.from_s, max(run.from_s, run.to_s or 0.0)], [0.0, run.cpu_s])

    def during(self, spans: Sequence[Span]) -> Floats:
        """Return its CPU time in each span."""
        before = np.interp([span.from_s for span in spans], self.at_s, self.used_s)
        after = np.interp([span.to_s for span in spans], self.at_s, self.used_s)
        return np.asarray(after - before, dtype=np.float64)


def _spans(readings: Sequence[Entry]) -> list[Span]:
    """Return the spans between a node's readings; those at the same instant add to the next one."""
    distinct: list[Entry] = []
    for reading in sorted(readings, key=lambda reading: _counter(reading, "t_s")):
        if not distinct or _counter(reading, "t_s") > _counter(distinct[-1], "t_s"):
            distinct.append(reading)
    return [_span(before, after) for before, after in pairwise(distinct)]


def _span(before: Entry, after: Entry) -> Span:
    has_booted = _counter(after, "used_s") < _counter(before, "used_s")

    def growth(key: str) -> float:
        return max(_counter(after, key) - _counter(before, key), 0.0)

    def own_growth(key: str) -> float:
        return _counter(after, key) if has_booted else growth(key)

    return Span(
        from_s=_counter(before, "t_s"),
        to_s=_counter(after, "t_s"),
        used_s=own_growth("used_s"),
        cpu_wait_s=own_growth("cpu_wait_s"),
        disk_wait_s=own_growth("disk_wait_s"),
        throttled_s=own_growth("throttled_s"),
        busy_s=growth("busy_s"),
        steal_s=growth("steal_s"),
        total_s=growth("total_s"),
        cpus=_counter(after, "cpus"),
    )


def _counter(reading: Entry, key: str) -> float:
    return min(max(number(reading.get(key), 0.0), 0.0), LARGEST_COUNTER)


def _delays(host: str, spans: Sequence[Span], uses: Sequence[_Use], plan: Plan) -> list[Delay]:
    lab_used_s = np.sum([use.during(spans) for use in uses], axis=0)
    usual_disk_share = median(min(span.disk_wait_s / span.length_s, 1.0) for span in spans)
    slowing = [fault for fault in plan.faults if fault.kind.slows_node]
    delays = []
    for span, lab_s in zip(spans, lab_used_s, strict=True):
        active = [fault for fault in slowing if fault.start_s < span.to_s and span.from_s < fault.end_s]
        waited_s = _stolen_s(span)
        if not any(host in fault.targets for fault in active):
            waited_s += _cpu_wait_for_others_s(span, float(lab_s))
        if not active and span.disk_wait_s > DISK_STALL_SHARE * span.length_s:
            waited_s += max(span.disk_wait_s - usual_disk_share * span.length_s, 0.0)
        delays.append(Delay(Period(span.from_s, span.to_s), min(waited_s, span.length_s)))
    return delays


def _stolen_s(span: Span) -> float:
    return min(span.steal_s / span.total_s, 1.0) * span.length_s if span.total_s else 0.0


def _cpu_wait_for_others_s(span: Span, lab_s: float) -> float:
    """Return the part of a node's wait for a CPU that is due to others; the lab used `lab_s` meanwhile."""
    outside_s = span.busy_s - lab_s
    waited_s = span.cpu_wait_s - span.throttled_s
    if span.cpus:  # not every kernel shows a container its throttling, but a used-up limit shows it too
        waited_s = min(waited_s, span.length_s - span.used_s / span.cpus)
    if outside_s <= 0 or waited_s <= 0:
        return 0.0
    neighbours_s = max(lab_s - span.used_s, 0.0)
    return min(waited_s * outside_s / (outside_s + neighbours_s), outside_s)
