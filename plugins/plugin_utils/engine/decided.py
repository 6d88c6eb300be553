# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""End the load of an episode that has clearly broken its `longest_outage`, once requests succeed again.

The generators' progress is only a hint. The judge decides from the history, and never passes such an episode.
"""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from itertools import pairwise

from ..judge.abort import Sample, combined, error_rate
from ..records.plan import Plan
from ..records.plan_criteria import LONGEST_OUTAGE
from .following import with_progress
from .hosts import Hosts
from .run import Run
from .shortening import end_load
from .user import User
from .watching import Progress

LOOK_S = 0.25
CLEARLY_FAILING = 0.9
"""In a clear outage, more than this share of the requests gets no answer."""
MARGIN_S = 0.5


def allowed_outage_s(plan: Plan) -> float | None:
    """Return the longest outage of a plan that may end early; None if it may not. Pure.

    A host may still boot after its fault, and a check or a history may show more in the rest of the load.
    """
    has_only_urls = bool(plan.load) and all(part.request for part in plan.load)
    if not (plan.faults and has_only_urls) or plan.has_checks or plan.outage.failing >= CLEARLY_FAILING:
        return None
    if plan.checks.verify.paths or any(fault.power or fault.playbook for fault in plan.faults):
        return None
    return next(
        (one.threshold for one in plan.criteria if one.name == LONGEST_OUTAGE and not one.query), None
    )


def is_decided(samples: Sequence[Sample], allowed_s: float, healed_s: float) -> bool:
    """Return whether an outage was clearly too long, and requests succeed after the heal. Pure."""
    if len(samples) < 2 or samples[-2]["t_s"] < healed_s or error_rate(samples[-2], samples[-1]) != 0:
        return False
    outage_s = 0.0
    for before, after in pairwise(samples):
        is_down = after["answered"] - before["answered"] < (1 - CLEARLY_FAILING) * (
            after["sent"] - before["sent"]
        )
        outage_s = outage_s + after["t_s"] - before["t_s"] if is_down else 0.0
        if outage_s >= allowed_s + MARGIN_S:
            return True
    return False


@contextlib.contextmanager
def ending_once_decided(run: Run, hosts: Hosts, user: User) -> Iterator[None]:
    """Watch the progress that the caller collects while it follows an episode."""
    allowed_s = allowed_outage_s(run.plan) if run.state.episode else None
    if allowed_s is None:
        yield
        return
    is_over = threading.Event()
    with ThreadPoolExecutor(1) as thread:
        watched = thread.submit(_watch, run, hosts, user, allowed_s, is_over)
        try:
            yield
        finally:
            is_over.set()
    watched.result()


def _watch(run: Run, hosts: Hosts, user: User, allowed_s: float, is_over: threading.Event) -> None:
    healed_s = max(fault.end_s for fault in run.plan.faults)
    samples: list[Sample] = []
    while not is_over.wait(LOOK_S):
        _finished, generators = Progress(run.folder).read(with_progress(run.plan))
        sample = combined(generators)
        if samples and sample["t_s"] <= samples[-1]["t_s"]:
            continue
        samples.append(sample)
        # A slow request counts from when it was due, so the judge's outage is shorter by `slow_s`.
        if is_decided(samples, allowed_s + run.plan.outage.slow_s, healed_s):
            end_load(run, hosts, user, healed_s, is_over.is_set)
            return
