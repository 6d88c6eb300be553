# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Note what a site has before a run, and wait until it has that again."""

from __future__ import annotations

import json
import time
from collections.abc import Callable

from ...module_utils.agent.comeback import TOO_LATE_S
from ...module_utils.agent.unit_programs import START_S
from ..inputs.exit_status import ExitStatus
from ..judge.whole_site import demands_full_recovery, lost_programs, new_differences
from ..records.plan import Plan
from ..records.run_state import Refused
from ..records.site_map import RunMaps, SiteMap
from ..site_map.companions import BACK_S, LASTING_S, time_to_last_s, with_later_ages
from ..site_map.wholeness import differences, has_links, stopped_units
from .answers import problem_of
from .hosts import Hosts
from .looking import WINDOW_S, Cartographer
from .run import Run
from .user import User

LEAST_WAIT_S = 75.0
"""Some replicas try to reconnect only once a minute."""
AGAIN_S = 1.0


def open_maps(run: Run, hosts: Hosts, user: User) -> bool:
    """Record the site's baseline and its present state; returns whether the run goes on.

    An episode waits until the site is whole, or is refused. Any other run is only warned.
    """
    plan = run.plan
    if not plan.site.groups:
        return True
    cartographer = Cartographer.of_plan(plan, hosts)
    before = cartographer.sockets()
    baseline = hosts.deployed_map() or _first_map(run, hosts, user, before)
    if not run.state.episode:  # a campaign has done that before its first reset
        baseline = await_companions(baseline, cartographer, user.interrupted)
    deadline_s = time.monotonic() + LEAST_WAIT_S
    while (lack := _first_lack(plan, baseline, before)) and run.state.episode:
        if user.interrupted() or time.monotonic() >= deadline_s:
            reason = f"The site is not as it was deployed: {lack}."
            with run.editing() as state:
                state.refused = Refused(reasons=[reason], status=int(ExitStatus.CLUSTER_NOT_HEALTHY))
            return False
        time.sleep(AGAIN_S)
        before = cartographer.sockets()
    if run.state.watches:
        before = cartographer.flows()
    RunMaps(baseline=baseline, before=before).write(run.folder)
    return True


def await_companions(
    baseline: SiteMap, cartographer: Cartographer, interrupted: Callable[[], bool]
) -> SiteMap:
    """Return a baseline with the later ages of its young companions, once each has ended or lasted."""
    if not time_to_last_s(baseline, baseline):
        return baseline
    deadline_s = time.monotonic() + LASTING_S
    while True:
        is_last_look = time.monotonic() >= deadline_s or interrupted()
        present = cartographer.sockets()
        if is_last_look or not time_to_last_s(baseline, present):
            return with_later_ages(baseline, present)
        time.sleep(AGAIN_S)


def _first_map(run: Run, hosts: Hosts, user: User, present: SiteMap) -> SiteMap:
    """Return the baseline of a site that no playbook has deployed. All episodes of a lab share one."""
    plan = run.plan
    deployed = json.dumps([plan.scenario.system, plan.role_variables], sort_keys=True)
    if run.state.episode and deployed in hosts.first_maps:
        return hosts.first_maps[deployed]
    is_quick = not (run.state.episode or has_links(present, plan.site.peer_groups))
    cartographer = Cartographer.of_plan(plan, hosts)
    first = present if is_quick else cartographer.sockets(WINDOW_S)
    first = await_companions(first, cartographer, user.interrupted)
    if not first.problems:
        hosts.first_maps[deployed] = first
    return first


def _first_lack(plan: Plan, baseline: SiteMap, present: SiteMap) -> str:
    found = differences(baseline, present, plan.site.peer_groups)
    return next((one.words for one in found if not one.accepted_by(plan.site.accepted)), "")


def await_full_recovery(run: Run, hosts: Hosts, user: User) -> None:
    """Look at the site until it has fully recovered or the time is up, and record the last map."""
    plan = run.plan
    maps = RunMaps.read(run.folder)
    state = run.state
    if not maps or state.ends_early or state.wall_s is not None:
        return
    if run.now_s() > plan.duration_s + TOO_LATE_S and not state.asked_again:
        return
    # The timers of a unit that was still down after the first wait have not run since.
    have_timers_run = bool(
        state.asked_again and maps.after and not stopped_units(maps.after, plan.site.peer_groups)
    )
    cartographer = Cartographer.of_plan(plan, hosts)
    seconds = WINDOW_S if has_links(maps.baseline, plan.site.peer_groups) else 0.0
    from_s = run.now_s()
    while True:
        maps.after = cartographer.sockets(seconds)
        if _have_stopped_units_come_up(run, hosts, maps.after):
            maps.after = cartographer.sockets(seconds)
        wait_s = max(patience_s(plan, maps, maps.after), _patience_for_programs_s(plan, maps, maps.after))
        if have_timers_run:
            wait_s = second_patience_s(plan, wait_s, from_s)
        if run.now_s() - from_s >= wait_s:
            break
        if user.interrupted():
            return
        time.sleep(AGAIN_S)
    maps.waited_s = round(max(run.now_s() - plan.duration_s, 0.0), 1)
    maps.write(run.folder)


def _patience_for_programs_s(plan: Plan, maps: RunMaps, after: SiteMap) -> float:
    """Return for how long the missing companions are waited for. Their units may start them again."""
    lost = [one for one in lost_programs(plan, maps, after) if not one.accepted_by(plan.site.accepted)]
    if not (lost and plan.faults and demands_full_recovery(plan)):
        return 0.0
    return max(plan.recovery_wait_s, START_S + BACK_S)


def second_patience_s(plan: Plan, first_s: float, from_s: float) -> float:
    """Return how long a second wait lasts that begins at some time. Pure.

    A replica's timer has gone on while the other labs finished their runs, so that time counts.
    """
    return min(first_s, max(plan.recovery_wait_s, plan.duration_s + 2 * first_s - from_s))


def _have_stopped_units_come_up(run: Run, hosts: Hosts, site_map: SiteMap) -> bool:
    """Return whether a host with a stopped unit is healthy now. Asking starts a unit behind its socket."""
    nodes = sorted({node for node, _unit in stopped_units(site_map, run.plan.site.peer_groups)})
    question = {"system": run.plan.scenario.system, "timeout_s": 0.0, "run": run.name}
    answers = hosts.each(lambda _run, host: host.ask("healthy", question), run, nodes)
    return any(not problem_of(answer) for answer in answers.values())


def has_recovered(run: Run) -> bool:
    """Return whether the last map of a run lacks nothing that the run demands; true without any map."""
    plan = run.plan
    maps = RunMaps.read(run.folder)
    if maps is None:
        return True
    if maps.after is None or stopped_units(maps.after, plan.site.peer_groups):
        return False
    return not patience_s(plan, maps, maps.after)


def patience_s(plan: Plan, maps: RunMaps, after: SiteMap) -> float:
    """Return for how long a site in this state is waited for. Pure.

    A unit that is down has only the run's `recovery_wait`, and none if nothing will start it: the hosts
    report these themselves.
    """
    stopped = stopped_units(after, plan.site.peer_groups)
    if any(unit in after.abandoned.get(node, ()) for node, unit in stopped):
        return 0.0
    if stopped or after.problems.keys() - maps.before.problems.keys():
        return plan.recovery_wait_s
    found = [one for one in new_differences(plan, maps, after) if not one.accepted_by(plan.site.accepted)]
    return max(plan.recovery_wait_s, LEAST_WAIT_S) if found and demands_full_recovery(plan) else 0.0
