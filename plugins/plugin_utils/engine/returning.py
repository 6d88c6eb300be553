# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Watch a single point of failure come back after a fault, and end an episode once it serves again."""

from __future__ import annotations

import math
import threading
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import replace

from ...module_utils.load.early_end import NOTICE_S
from ...module_utils.services import PeerGroup, short_name
from ..judge.abort import Sample, window
from ..records.early_ends import EarlyEnds
from ..records.plan_site import CALM_S, LEAST_TAIL_S, PlannedServingAgain
from ..records.site_map import Return, RunMaps, SiteMap
from ..site_map.wholeness import differences, stopped_units
from .beside import beside
from .decided import SERVING_S, serves_again
from .following import latest_sample
from .hosts import Hosts
from .looking import Cartographer
from .run import Run
from .settled import AFTER_CRASH_S, may_end_crash
from .shortening import end_load
from .user import User

FIRST_LOOK_S = 0.2
LOOK_S = 0.4
"""The pause between two looks while something is missing."""
CALM_LOOK_S = 1.0


def missing_parts(
    before: SiteMap, now: SiteMap, groups: Sequence[PeerGroup], accepted: Mapping[str, str]
) -> Iterator[Return]:
    """Yield each unit and port that some groups lack. Pure."""
    for node, unit in stopped_units(now, groups):
        yield Return(unit=unit, missing=f"{short_name(unit)} does not run on {node}")
    for difference in differences(before, now, groups):
        if not difference.accepted_by(accepted):
            yield Return(unit=difference.group.unit, missing=difference.words)


def lacks_only(now: SiteMap, groups: Sequence[PeerGroup], names: Collection[str]) -> bool:
    """Return whether some units are down, all are of the named groups, and nothing will start any. Pure."""
    stopped = stopped_units(now, groups)
    named = stopped_units(now, [group for group in groups if group.name in names])
    are_abandoned = all(unit in now.abandoned.get(node, ()) for node, unit in stopped)
    return bool(stopped) and stopped == named and are_abandoned and not now.problems


def after_look(earlier: Return, missing: Return | None, began_s: float, ended_s: float) -> Return:
    """Return what is known of a return after a further look, which has found one part `missing`. Pure."""
    if missing:
        return missing.model_copy(update={"missing_s": round(began_s, 3)})
    return earlier.model_copy(update={"whole_s": round(ended_s, 3)}) if earlier.whole_s is None else earlier


def watching_return(run: Run, hosts: Hosts, user: User, maps: RunMaps | None) -> AbstractContextManager[None]:
    """Look at the hit hosts again and again, while the caller follows a run that promises their return."""

    def watch(is_over: threading.Event) -> None:
        if maps and run.plan.serving_again:
            _Watcher(run, hosts, user, run.plan.serving_again, is_over).watch(maps)

    return beside(watch, run.plan.serving_again is not None)


def lacks_answers(samples: Sequence[Sample], failing: float) -> bool:
    """Return whether over a share of the requests between some samples had no answer. Pure."""
    if not samples:
        return False
    sent, answered = (samples[-1][name] - samples[0][name] for name in ("sent", "answered"))
    return bool(sent - answered > failing * sent + 1)  # the last one may be under way


class Serving:
    """Follows the progress of a run's generators, each time that it is asked."""

    def __init__(self, run: Run):
        self._run = run
        self._samples: list[Sample] = []

    def _take_sample(self) -> None:
        sample = latest_sample(self._run)
        if not self._samples or sample["t_s"] > self._samples[-1]["t_s"]:
            self._samples.append(sample)

    def is_down(self) -> bool:
        """Return whether too many requests of the last seconds have had no answer, however slow."""
        self._take_sample()
        return lacks_answers(window(self._samples, SERVING_S), self._run.plan.outage.failing)

    def has_answered_since(self, from_s: float) -> bool:
        """Return whether the site has not been down for some seconds, all of them after some time."""
        is_down = self.is_down()
        recent = window(self._samples, SERVING_S)
        return bool(recent) and recent[0]["t_s"] >= from_s and not is_down

    def has_served_since(self, from_s: float) -> bool:
        """Return whether the requests of the last seconds have succeeded, all of them after some time."""
        plan = self._run.plan
        self._take_sample()
        if self._run.now_s() < from_s + CALM_S:
            return False
        return serves_again(
            self._samples, from_s, plan.outage.failing, plan.outage.slow_s, needs_outage=False
        )


class _Watcher:
    """Records when the units and ports of some hosts are back.

    The judge takes the rest from the history. Here, the generators' progress only decides when an episode has
    shown enough. A crash that the hosts have repaired needs no heal, so its fault ends early too.
    """

    def __init__(
        self, run: Run, hosts: Hosts, user: User, promise: PlannedServingAgain, is_over: threading.Event
    ):
        self._run = run
        self._hosts = hosts
        self._user = user
        self._is_over = is_over
        self._plan = run.plan
        self._fault = run.plan.fault(promise.fault)
        self._cartographer = replace(Cartographer.of_plan(run.plan, hosts), nodes=promise.nodes)
        self._groups = [
            replace(group, nodes=[node])
            for group in run.plan.site.peer_groups
            for node in promise.nodes
            if node in group.nodes and not group.is_managed
        ]
        self._returned = Return()
        self._returned_units = dict.fromkeys(self._fault.several_units, Return())
        self._serving = Serving(run)
        self._failed_s = math.inf
        """Since when only units are down that a boot is known to stop. The judge's wait still follows."""

    def watch(self, maps: RunMaps) -> None:
        """Return at the end of the load, or when the episode has got an earlier one."""
        fault = self._fault
        left_alone_s = fault.end_s if fault.kind.acts_throughout(fault.params) else fault.start_s
        look_s = left_alone_s + FIRST_LOOK_S
        while look_s < self._plan.duration_s and not self._is_over.wait(max(look_s - self._run.now_s(), 0)):
            self._look(maps.before)
            if maps.returned != self._returned:
                maps.returned = self._returned
                maps.returned_units = dict(self._returned_units)
                maps.write(self._run.folder)
            has_served = self._run.state.episode and self._has_served()
            # The hosts need some notice of the end, and the load goes on meanwhile.
            if has_served and self._run.now_s() + NOTICE_S >= left_alone_s + LEAST_TAIL_S and self._end():
                return
            if self._run.now_s() >= self._failed_s + CALM_S and self._end():
                return
            look_s = self._run.now_s() + (LOOK_S if self._returned.whole_s is None else CALM_LOOK_S)

    def _look(self, before: SiteMap) -> None:
        began_s = self._run.now_s()
        now = self._cartographer.sockets()
        ended_s = self._run.now_s()
        known = self._run.state.fail_at_boot if self._fault.kind.boots(self._fault.params) else ()
        self._failed_s = min(self._failed_s, began_s) if lacks_only(now, self._groups, known) else math.inf
        if now.problems:
            self._returned = self._returned.model_copy(update={"whole_s": None})
            return
        missing = list(missing_parts(before, now, self._groups, self._plan.site.accepted))
        self._returned = after_look(self._returned, next(iter(missing), None), began_s, ended_s)
        for unit, earlier in self._returned_units.items():
            own = next((part for part in missing if part.unit == unit), None)
            self._returned_units[unit] = after_look(earlier, own, began_s, ended_s)
        if missing:
            self._wake(now)

    def _wake(self, now: SiteMap) -> None:
        """Start the units that only wait for a request on their sockets, as such a request would."""
        for node, unit in stopped_units(now, self._groups):
            if unit not in now.abandoned.get(node, ()):
                self._hosts.by_name[node].ask_in_turn("wake_units", {"units": [unit]})

    def _has_served(self) -> bool:
        """Return whether the hosts have been whole for some time, in which the requests have succeeded."""
        whole_s = self._returned.whole_s
        return self._serving.has_served_since(math.inf if whole_s is None else whole_s)

    def _end(self) -> bool:
        """Give the episode an earlier end, unless its fault is still to end; returns whether it has."""
        fault = self._fault
        load_s = self._run.now_s()
        faults_s = {}
        if load_s < fault.end_s:
            heal_s = float(math.ceil(load_s + NOTICE_S))
            if not may_end_crash(self._plan) or heal_s >= fault.end_s:
                return False
            faults_s[fault.id] = heal_s
            load_s = heal_s + AFTER_CRASH_S
        self._run.record_ends(EarlyEnds(faults_s=faults_s, has_settled=True))
        end_load(self._run, self._hosts, self._user, load_s, self._is_over.is_set)
        return True
