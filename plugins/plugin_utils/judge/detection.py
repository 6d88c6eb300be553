# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Measure how much a pass proves: plant violations in the history, and count those that its checks notice."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from functools import partial
from itertools import cycle, islice
from typing import NamedTuple

from ...module_utils.workload import LOSSES, Workload
from ..checkers.bounded import BoundsError, run_bounded
from ..checkers.planting import VIOLATIONS, Planter
from ..records.detection import Detection
from ..records.history import Operation
from ..records.plan import Plan
from ..records.run_records import RunRecords
from .checks import history_of, promised, workloads_of

ROUNDS = 50
"""How many violations of each type are planted, if there is time."""
VISIBLE_LOSSES = 20
"""The losses from which the share of the excused ones is taken."""
LOSS_ATTEMPTS = 60
MAX_SECONDS = 5.0
MAX_MEMORY_BYTES = 1 << 30


def would_have_caught(plan: Plan, records: RunRecords) -> list[Detection]:
    """Return how many planted violations of each type were noticed; empty if none could be planted."""
    work = partial(detections, _planters(plan, records))
    try:
        return run_bounded(work, max_seconds=MAX_SECONDS, max_memory_bytes=MAX_MEMORY_BYTES, slowest=1)
    except BoundsError, OSError:
        return []


def detections(planters: Iterable[Planter]) -> Iterator[list[Detection]]:
    """Plant a violation of each type in turn, and yield the counts after each round."""
    planters = list(planters)
    planted = {name: 0 for planter in planters for name in planter.violations}
    caught = Counter[str]()
    for _ in range(ROUNDS):
        for planter in planters:
            for name, violation in planter.violations.items():
                histories = planter.plant(violation)
                if histories:
                    planted[name] += 1
                if any(map(planter.is_wrong, histories)):
                    caught[name] += 1
        yield [
            Detection(violation=name, planted=count, caught=caught[name])
            for name, count in planted.items()
            if count
        ]


class ExcusedLosses(NamedTuple):
    """How many planted losses the answers show, and how many of these the unanswered operations excuse."""

    visible: int = 0
    excused: int = 0


def excused_losses(
    workload: type[Workload], operations: list[Operation], clock_error_ns: int, blind_share: float
) -> ExcusedLosses | None:
    """Plant losses until it is clear whether a share of them is excused; None if that takes too long."""
    has_open_writes = any(one.outcome == "info" and one.f not in workload.read_only for one in operations)
    if not has_open_writes or workload.serve is Workload.serve or not workload.forbids_losses():
        return ExcusedLosses()
    work = partial(_count_excused, Planter(workload, operations, clock_error_ns), blind_share)
    try:
        return run_bounded(work, max_seconds=MAX_SECONDS, max_memory_bytes=MAX_MEMORY_BYTES)
    except BoundsError, OSError:
        return None


def _count_excused(planter: Planter, blind_share: float) -> Iterator[ExcusedLosses]:
    """Yield the counts after each planted loss."""
    visible = caught = 0
    for name in islice(cycle(LOSSES), LOSS_ATTEMPTS):
        histories = list(planter.plant(VIOLATIONS[name]))
        if any(map(planter.shows_loss, histories)):
            visible += 1
            caught += 1
        elif any(planter.shows_loss(planter.without_unanswered(history)) for history in histories):
            visible += 1
        yield ExcusedLosses(visible, visible - caught)
        if visible >= VISIBLE_LOSSES or VISIBLE_LOSSES - caught < blind_share * VISIBLE_LOSSES:
            return


def _planters(plan: Plan, records: RunRecords) -> Iterator[Planter]:
    for name, system in workloads_of(plan):
        workload = promised(name, system, plan)
        if own_planter := workload._own_planter():
            yield own_planter(workload, *history_of(name, plan, records))
        elif workload.serve is not Workload.serve:
            yield Planter(workload, *history_of(name, plan, records))
