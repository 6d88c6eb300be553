# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""End a run's load before its planned end, and keep the run valid (`module_utils/load/early_end.py`)."""

from __future__ import annotations

import math
import time
from collections.abc import Callable
from itertools import pairwise

from ...module_utils.load.early_end import NOTICE_S
from ..records.early_ends import EarlyEnds
from ..records.plan import Plan
from .answers import Answer, problem_of
from .ending import HEAL
from .hosts import Host, Hosts
from .run import Run
from .user import User

TELLING_S = 60.0
"""A host may be booting, so it gets this long to take the new end."""
AGAIN_S = 1.0


def earliest_end_s(plan: Plan, wanted_s: float, now_s: float) -> float:
    """Return the first whole second from `wanted_s` on that cuts off no fault and no stage. Pure."""
    levels = (pair for part in plan.load for pair in pairwise(part.levels))
    if plan.find_limit or any(before[1] != after[1] for before, after in levels):
        return plan.duration_s
    end_s = max(wanted_s, now_s + NOTICE_S, *(fault.end_s for fault in plan.faults))
    return min(float(math.ceil(end_s)), plan.duration_s)


def end_load(run: Run, hosts: Hosts, user: User, wanted_s: float, must_stop: Callable[[], bool]) -> None:
    """Let the load end at a time of the run, or as soon after it as it can."""
    at_s = earliest_end_s(run.plan, wanted_s, run.now_s())
    if at_s >= run.plan.duration_s:
        return
    ends = EarlyEnds.read(run.folder)
    ends.load_s = at_s
    run.record_ends(ends)  # first: no host may end sooner than the records say
    calm_from_s = max((fault.end_s for fault in run.plan.faults), default=at_s / 2)
    deadline_s = time.monotonic() + TELLING_S

    def tell(_run: Run, host: Host) -> Answer:
        while True:
            answer = host.ask_in_turn(
                "end_load", {"run": run.name, "at_s": at_s, "calm_from_s": calm_from_s}, TELLING_S
            )
            if not problem_of(answer) or must_stop() or time.monotonic() >= deadline_s:
                return answer
            time.sleep(AGAIN_S)

    for name, answer in hosts.each(tell, run).items():
        if (problem := problem_of(answer)) and not must_stop():
            user.output.warning(f"{name} was not told that the load ends early: {problem}; {HEAL}")
