# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Look at a site while a run goes on: under its load, just before its first fault, and for a takeover."""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Iterator

from ..records.site_map import RunMaps, SiteMap, Takeover
from ..site_map.building import under_load
from ..site_map.roles import successor
from .beside import beside
from .following import latest_sample
from .hosts import Hosts
from .looking import WINDOW_S, Cartographer
from .run import Run

LONGEST_WINDOW_S = 6.0
BEFORE_FAULT_S = 0.6
"""A look ends so long before a fault, or before the end of the load."""


@contextlib.contextmanager
def mapping(run: Run, hosts: Hosts) -> Iterator[RunMaps | None]:
    """Yield the run's maps, and add to them while the caller follows the run."""
    maps = RunMaps.read(run.folder)
    if maps is None:
        yield None
        return
    watcher = _Watcher(run, Cartographer.of_plan(run.plan, hosts), maps)
    with beside(watcher.watch, is_wanted=bool(run.state.watches or run.plan.site.roles)):
        yield maps
    watcher.finish()


class _Watcher:
    """Takes the maps of one run in a thread, and records each at once.

    The flows up to the first fault become the map under load only at the end, when the generators have said
    how many requests they sent.
    """

    def __init__(self, run: Run, cartographer: Cartographer, maps: RunMaps):
        self._run = run
        self._cartographer = cartographer
        self._maps = maps
        self._calm: SiteMap | None = None
        self._calm_s = 0.0
        self._is_over = threading.Event()

    def watch(self, is_over: threading.Event) -> None:
        self._is_over = is_over
        run = self._run
        calm_until_s = min((fault.start_s for fault in run.plan.faults), default=run.plan.duration_s)
        calm_until_s -= BEFORE_FAULT_S
        if run.state.watches and self._wait_until(0.0):
            self._calm_s = max(min(calm_until_s - run.now_s(), LONGEST_WINDOW_S), 0.0)
            self._calm = self._cartographer.flows(self._calm_s)
        if run.plan.site.roles and self._wait_until(calm_until_s):
            is_recent = self._calm is not None and self._calm_s < LONGEST_WINDOW_S
            self._maps.at_fault = self._calm if is_recent else self._cartographer.sockets()
            self._maps.write(run.folder)
        if run.state.watches == "takeover" and self._wait_until(run.plan.last_fault.start_s):
            self._await_takeover()

    def _wait_until(self, at_s: float) -> bool:
        """Return whether the run is still going on at some time."""
        return not self._is_over.wait(max(at_s - self._run.now_s(), 0.0))

    def _await_takeover(self) -> None:
        run = self._run
        fault = run.plan.last_fault
        (planned,) = run.plan.site.roles.values()
        group = run.plan.site.group(planned.group)
        before = self._with_load(self._calm or self._maps.before, self._calm_s)
        host = ""
        seen_s = run.now_s()
        while (
            not host and run.now_s() + WINDOW_S + BEFORE_FAULT_S < fault.end_s and not self._is_over.is_set()
        ):
            seen_s = run.now_s()
            now = self._with_load(self._cartographer.flows(), WINDOW_S)
            host = successor(before, now, group, [planned.node])
        after_s = (seen_s if host else fault.end_s) - fault.start_s
        self._maps.takeover = Takeover(host=host, after_s=round(max(after_s, 0.0), 1))
        self._maps.write(run.folder)

    def _with_load(self, flows: SiteMap, seconds: float) -> SiteMap:
        """Compare some flows with the idle ones, at the load's mean rate so far."""
        sample = latest_sample(self._run)
        rate = sample["answered"] / max(sample["t_s"], 1.0)
        return under_load(self._maps.before, flows, rate * seconds, seconds)

    def finish(self) -> None:
        has_only_users = self._run.plan.users_load == self._run.plan.load
        if self._calm and self._run.state.watches == "map" and has_only_users:
            self._maps.loaded = self._with_load(self._calm, self._calm_s)
            self._maps.loaded.needs = self._cartographer.needs()
            self._cartographer.add_monitors(self._maps.loaded)
            self._maps.write(self._run.folder)
