# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""End an episode early if its fault has left no mark: nothing can then fail back.

That is so if no request has failed at all, or if the site has repaired a crash by itself. Such a crash has no
heal to wait for, so its fault ends early too.
"""

from __future__ import annotations

import math
import threading
from contextlib import AbstractContextManager

from ...module_utils.load.early_end import NOTICE_S
from ..records.early_ends import EarlyEnds
from ..records.plan import Plan
from ..records.plan_site import LEAST_TAIL_S
from ..records.site_map import RunMaps, SiteMap
from ..site_map.roles import Kind, roles_of
from ..site_map.wholeness import differences, stopped_units
from .beside import beside
from .following import latest_sample
from .hosts import Hosts
from .looking import WINDOW_S, Cartographer
from .run import Run
from .shortening import end_load
from .user import User

WORTH_ENDING_S = 8.0
AFTER_CRASH_S = 3.0
"""The load after the early end of a crash, in which the hosts check their units."""


def may_settle(plan: Plan) -> bool:
    """Return whether a plan has a tail that is worth cutting short. Pure."""
    if (
        not (plan.site.groups and plan.faults and plan.runs_commands)
        or plan.controller_faults
        or plan.serving_again
    ):
        return False
    calm_from_s = plan.last_fault.start_s if _is_one_crash(plan) else _healed_s(plan)
    return plan.duration_s - calm_from_s >= LEAST_TAIL_S + WORTH_ENDING_S


def may_end_crash(plan: Plan) -> bool:
    """Return whether an episode's last fault is a crash that may end as soon as it is repaired. Pure.

    That of a single point of failure ends once the host serves again (`returning.py`).
    """
    if plan.serving_again:
        last = plan.last_fault
        return plan.serving_again.fault == last.id and last.kind.crashes(last.params)
    return may_settle(plan) and _is_one_crash(plan)


def _is_one_crash(plan: Plan) -> bool:
    """Return whether the only fault is a crash, under URLs. A command may be too slow for the short tail."""
    has_only_urls = all(part.is_url for part in plan.load)
    return has_only_urls and len(plan.faults) == 1 and plan.last_fault.kind.crashes(plan.last_fault.params)


def _healed_s(plan: Plan) -> float:
    return max(fault.end_s for fault in plan.faults)


def has_settled(plan: Plan, maps: RunMaps, now: SiteMap, has_failed_requests: bool = False) -> bool:
    """Return whether a site is whole, with its addresses and roles where they were before the run. Pure."""
    groups = plan.site.peer_groups
    if now.problems or stopped_units(now, groups) or differences(maps.baseline, now, groups):
        return False
    if has_failed_requests and not _shows_planned_roles(plan, maps.before):
        return False
    have_roles_stayed = all(roles_of(now, group) == roles_of(maps.before, group) for group in groups)
    return have_roles_stayed and now.holders == maps.before.holders


def _shows_planned_roles(plan: Plan, site_map: SiteMap) -> bool:
    """Return whether a map without load would show that a role which the plan aims at has moved."""
    holders = {host for hosts in site_map.holders.values() for host in hosts}
    groups = [plan.site.group(role.group) for role in plan.site.roles.values()]
    return all(holders & set(group.nodes) or roles_of(site_map, group).kind == Kind.SPLIT for group in groups)


def ending_once_settled(run: Run, hosts: Hosts, user: User) -> AbstractContextManager[None]:
    """Look at the site after a crash or the last heal, while the caller follows an episode."""
    state = run.state

    def watch(is_over: threading.Event) -> None:
        if maps := RunMaps.read(run.folder):
            _Watcher(run, hosts, user, maps, is_over).watch()

    return beside(watch, state.episode and state.heal_from_s is None and may_settle(run.plan))


class _Watcher:
    """Waits for the site of one episode to settle, and then ends the episode.

    A crash counts as repaired if the site has settled at both ends of 15 s without a failed request. One look
    is not enough: a unit that has only just come back may still take its work back.
    """

    def __init__(self, run: Run, hosts: Hosts, user: User, maps: RunMaps, is_over: threading.Event):
        self._run = run
        self._hosts = hosts
        self._user = user
        self._maps = maps
        self._is_over = is_over
        self._plan = run.plan

    def watch(self) -> None:
        """Return when the episode has got an earlier end, or can get none."""
        if _is_one_crash(self._plan) and self._await_repair():
            heal_s = float(math.ceil(self._run.now_s() + NOTICE_S))
            self._end({self._plan.last_fault.id: heal_s}, heal_s + AFTER_CRASH_S)
        elif self._await_harmless_heal():
            self._end({}, self._run.now_s())

    def _await_repair(self) -> bool:
        """Return whether the site has repaired its crash, well before the fault would end."""
        fault = self._plan.last_fault
        look_s = fault.start_s + WINDOW_S
        failed_before = None
        while look_s + WINDOW_S + NOTICE_S < fault.end_s and self._wait_until(look_s):
            is_settled = self._is_settled()
            failed = latest_sample(self._run)["unanswered"]
            if is_settled and failed == failed_before:
                return True
            failed_before = failed if is_settled else None
            look_s = self._run.now_s() + (LEAST_TAIL_S - WINDOW_S if is_settled else WINDOW_S)
        return False

    def _await_harmless_heal(self) -> bool:
        """Return whether the site has settled after the last heal, and no request has ever failed."""
        look_s = _healed_s(self._plan) + LEAST_TAIL_S - WINDOW_S
        while look_s + WORTH_ENDING_S < self._plan.duration_s and self._wait_until(look_s):
            is_settled = self._is_settled()
            if latest_sample(self._run)["unanswered"]:
                return False
            if is_settled:
                return True
            look_s = self._run.now_s() + WINDOW_S
        return False

    def _wait_until(self, at_s: float) -> bool:
        return not self._is_over.wait(max(at_s - self._run.now_s(), 0))

    def _is_settled(self) -> bool:
        now = Cartographer.of_plan(self._plan, self._hosts).sockets(WINDOW_S)
        sample = latest_sample(self._run)
        return bool(sample["answered"]) and has_settled(self._plan, self._maps, now, sample["unanswered"] > 0)

    def _end(self, faults_s: dict[str, float], load_s: float) -> None:
        self._run.record_ends(EarlyEnds(faults_s=faults_s, has_settled=True))
        end_load(self._run, self._hosts, self._user, load_s, self._is_over.is_set)
