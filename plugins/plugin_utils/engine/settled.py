# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""End the load of an episode early if its fault has left no mark: nothing can then fail back."""

from __future__ import annotations

import threading
from contextlib import AbstractContextManager
from functools import partial

from ..judge.abort import combined
from ..records.early_ends import EarlyEnds
from ..records.plan import Plan
from ..records.site_map import RunMaps, SiteMap
from ..site_map.roles import roles_of
from ..site_map.wholeness import differences, stopped_units
from .beside import beside
from .following import with_progress
from .hosts import Hosts
from .looking import WINDOW_S, Cartographer
from .run import Run
from .shortening import end_load
from .user import User
from .watching import Progress

LEAST_TAIL_S = 15.0
"""The load goes on for so long after a heal, in which health checks give a unit its work back."""
WORTH_ENDING_S = 8.0


def may_settle(plan: Plan) -> bool:
    """Return whether a plan has a tail that is worth cutting short. Pure."""
    if not (plan.site.groups and plan.faults and plan.runs_commands) or plan.playbooks:
        return False
    return plan.duration_s - max(fault.end_s for fault in plan.faults) >= LEAST_TAIL_S + WORTH_ENDING_S


def has_settled(plan: Plan, maps: RunMaps, now: SiteMap) -> bool:
    """Return whether a site is whole, with its addresses and roles where they were before the run. Pure."""
    groups = plan.site.peer_groups
    if now.problems or stopped_units(now, groups) or differences(maps.baseline, now, groups):
        return False
    have_roles_stayed = all(roles_of(now, group) == roles_of(maps.before, group) for group in groups)
    return have_roles_stayed and now.holders == maps.before.holders


def ending_once_settled(run: Run, hosts: Hosts, user: User) -> AbstractContextManager[None]:
    """Look at the site after the last heal, while the caller follows an episode."""
    state = run.state
    is_wanted = state.episode and state.heal_from_s is None and may_settle(run.plan)
    return beside(partial(_watch, run, hosts, user), is_wanted)


def _watch(run: Run, hosts: Hosts, user: User, is_over: threading.Event) -> None:
    plan = run.plan
    maps = RunMaps.read(run.folder)
    cartographer = Cartographer.of_plan(plan, hosts)
    next_s = max(fault.end_s for fault in plan.faults) + LEAST_TAIL_S - WINDOW_S
    while (
        maps and next_s + WORTH_ENDING_S < plan.duration_s and not is_over.wait(max(next_s - run.now_s(), 0))
    ):
        now = cartographer.sockets(WINDOW_S)
        _finished, generators = Progress(run.folder).read(with_progress(plan))
        sample = combined(generators)
        if sample["unanswered"] or not sample["answered"]:  # a role that only the load shows may have moved
            return
        if has_settled(plan, maps, now):
            run.record_ends(EarlyEnds(has_settled=True))
            end_load(run, hosts, user, run.now_s(), is_over.is_set)
            return
        next_s = run.now_s() + WINDOW_S
