# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Measure how much a pass proves: plant violations in the history, and count those that its checks notice."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from functools import partial

from ...module_utils.workload import Workload
from ..checkers.bounded import BoundsError, run_bounded
from ..checkers.planting import Planter
from ..records.detection import Detection
from ..records.plan import Plan
from ..records.run_records import RunRecords
from .checks import history_of, promised, workloads_of

ROUNDS = 50
"""How many violations of each type are planted, if there is time."""
MAX_SECONDS = 5.0
MAX_MEMORY_BYTES = 1 << 30


def would_have_caught(plan: Plan, records: RunRecords) -> list[Detection]:
    """Return how many planted violations of each type were noticed; empty if none could be planted."""
    work = partial(detections, _planters(plan, records))
    try:
        return run_bounded(work, max_seconds=MAX_SECONDS, max_memory_bytes=MAX_MEMORY_BYTES, slowest=1)
    except (BoundsError, OSError):
        return []


def detections(planters: Iterable[Planter]) -> Iterator[list[Detection]]:
    """Plant a violation of each type in turn, and yield the counts after each round."""
    planters = list(planters)
    planted, caught = Counter[str](), Counter[str]()
    for _ in range(ROUNDS):
        for planter in planters:
            for name, violation in planter.violations.items():
                histories = planter.plant(violation)
                planted[name] += bool(histories)
                caught[name] += any(map(planter.is_wrong, histories))
        yield [
            Detection(violation=name, planted=count, caught=caught[name])
            for name, count in planted.items()
            if count
        ]


def _planters(plan: Plan, records: RunRecords) -> Iterator[Planter]:
    for name, system in workloads_of(plan):
        workload = promised(name, system, plan)
        if workload.serve is not Workload.serve:
            yield Planter(workload, *history_of(name, plan, records))
