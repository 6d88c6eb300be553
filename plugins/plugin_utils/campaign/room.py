# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How many labs this machine has room for."""

from __future__ import annotations

import contextlib
import math
import os
import re
import time
from collections import deque
from collections.abc import Iterable
from pathlib import Path
from statistics import mean, median
from typing import Protocol

from ...module_utils.linux.cpu_time import machine_cpu
from ..strategy.outcome import Outcome

# A search runs as many labs as leave this share of the CPU time idle.
MIN_IDLE_SHARE = 0.02
# Seconds over which the machine's load is measured.
WINDOW_S = 12.0
# What one processor carries at most. A large lab is often idle, but starves the others when it is reset.
LABS_PER_CPU, HOSTS_PER_CPU = 3, 8
# Deploying a lab pays only if the work lasts for so many more seconds.
WORTH_A_LAB_S = 120.0

TWIN_HOSTS_PER_CPU = 24
"""What one processor carries at most of a twin's copies, whose resets take turns."""
TWINS_SHARE = 0.75
"""The share of the CPU time for a twin's episodes. The rest is for resets and the controller."""
WORK_PER_COPY_S = 45.0
"""A copy that boots from the deployed disks pays if there is so much work for it."""
RECENT_EPISODES = 30
MOST_WAITING_LABS = 0.5
"""Once the labs together lose so many labs' time by waiting, a further one would only make them wait more."""


class Room(Protocol):
    """Decides how many labs work, up to `most`."""

    most: int

    def wanted(self, existing: int, is_steady: bool, left_s: float) -> int:
        """Return how many labs should work now. Unless it `is_steady`, some are being created, or rest."""

    def note(self, outcome: Outcome) -> None:
        """Learn from a finished episode."""


class IdleRoom:
    """Adds labs while the machine has idle CPU time, and rests some while it has none.

    It is for copies that their roles deploy, under loads that may fill the machine.
    """

    def __init__(self, first: int, most: int):
        self.most = most
        self._wanted = first
        self._has_begun = False
        self._window: IdleWindow | None = None

    def wanted(self, existing: int, is_steady: bool, left_s: float) -> int:
        """Return the labs for the idle time of the last window."""
        if not self._has_begun and self._wanted < self.most and left_s > WORTH_A_LAB_S:
            self._wanted = labs_at_first()
        self._has_begun = True
        if self.most > 1 and not (self._window and is_steady):
            self._window = IdleWindow()
        elif self._window and (idle_share := self._window.idle_share()) is not None:
            limit = self.most if left_s > WORTH_A_LAB_S else existing
            self._wanted = min(labs_for(idle_share, self._wanted), limit)
        self._wanted = min(self._wanted, self.most)
        return self._wanted

    def note(self, outcome: Outcome) -> None:
        """Do nothing: the machine's idle time decides."""


class TwinRoom:
    """Runs as many copies of a twin as its measured CPU time allows, and fewer while episodes are starved.

    The machine's idle time says little, as labs go before most other work. So a copy is added only while the
    present labs hardly wait, for a CPU or for their turn at a reset.

    No copy is made before the first episode has ended, which may deploy the twin again; but a campaign that
    `boots_at_once` has one copy for that boot. No further copy comes before some boot or reset has ended. If
    it has failed, the playbooks deploy the copies, and there are only `most_deployed`. A number that the user
    has given stays. Pure.
    """

    def __init__(self, most: int, most_deployed: int, is_given: bool, boots_at_once: bool = False):
        self.most = most
        self._most_deployed = most_deployed
        self._is_given = is_given
        self._awaits_boot = boots_at_once
        self._at_first = 2 if boots_at_once else 1
        self._shares = deque[float](maxlen=RECENT_EPISODES)
        self._waits: list[float] = []
        self._limit = most
        self._calm_episodes = 0

    def wanted(self, existing: int, is_steady: bool, left_s: float) -> int:
        """Return the labs for the episodes so far."""
        if self._awaits_boot or not self._shares:
            return min(self._at_first, self.most)
        if self._is_given:
            return self.most
        # Copies boot in the same turns as resets, so a queue of them would hold up the labs that work.
        most_now = existing + 1 if is_steady and not self._is_crowded(existing) else existing
        return min(self._carried, most_now, max(existing, math.ceil(left_s / WORK_PER_COPY_S)))

    def note(self, outcome: Outcome) -> None:
        """Take a lab away after a starved episode, and give one back after two rounds without any."""
        site = outcome.site
        has_failed_first_reset = not self._shares and site.cold_start and site.cold_start.problem
        if has_failed_first_reset or (site.boot and site.boot.may_need_playbooks):
            self.most = min(self.most, self._most_deployed)
        if site.boot or site.cold_start:
            self._awaits_boot = False
        if site.boot:  # it has had no load, so it says nothing about the machine
            return
        self._shares.append(outcome.machine.lab_share)
        self._waits.append(outcome.machine.waited)
        if outcome.machine.starvation:
            self._limit = max(self._carried - 1, 1)
            self._calm_episodes = 0
            return
        self._calm_episodes += 1
        if self._calm_episodes >= 2 * self._limit:
            self._limit += 1
            self._calm_episodes = 0

    def _is_crowded(self, labs: int) -> bool:
        """Return whether so many labs have waited too much in their latest round of episodes."""
        return labs * mean(self._waits[-labs:]) >= MOST_WAITING_LABS

    @property
    def _carried(self) -> int:
        by_cpu = int(TWINS_SHARE / max(median(self._shares), TWINS_SHARE / self.most))
        return max(min(by_cpu, self._limit, self.most), 1)


def labs_for(idle_share: float, labs: int) -> int:
    """Return how many labs should run, if so many have left this share of the CPU time idle. Pure."""
    if idle_share < MIN_IDLE_SHARE:
        return max(1, labs - 1)
    share_of_one = max(1 - idle_share, 0.01) / labs
    return labs + min(int((idle_share - MIN_IDLE_SHARE) / share_of_one + 0.65), 2 * labs)


def labs_on_processors(hosts: int, processors: int, hosts_per_cpu: int = HOSTS_PER_CPU) -> int:
    """Return the most labs of so many hosts. Pure."""
    most_per_cpu = LABS_PER_CPU * hosts_per_cpu // HOSTS_PER_CPU
    return max(1, min(most_per_cpu * processors, hosts_per_cpu * processors // hosts))


def labs_at_first() -> int:
    """Return how many labs to begin with: one, and one more for each processor that is idle right now."""
    window = IdleWindow(0.3)
    while (idle_share := window.idle_share()) is None:
        time.sleep(0.1)
    return 1 + round(idle_share * len(os.sched_getaffinity(0)))


def labs_in_memory(limit_bytes: int, used_bytes: int = 0) -> int:
    """Return how many labs fit into the memory, counting one that is already running.

    If it is known what a lab has `used`, only one of them needs room for its whole limit.
    """
    available = re.search(r"MemAvailable:\s*(\d+)", Path("/proc/meminfo").read_text(encoding="ascii"))
    available_bytes = int(available[1]) * 1024 if available else 0
    by_use = (available_bytes - limit_bytes) // used_bytes if used_bytes else 0
    return 1 + max(available_bytes // limit_bytes, by_use)


def resident_bytes(pids: Iterable[int]) -> int:
    """Return the memory of some processes. What they share counts for each, as room to grow."""
    pages = 0
    for pid in pids:
        with contextlib.suppress(OSError):  # processes come and go
            pages += int(Path(f"/proc/{pid}/statm").read_text(encoding="ascii").split()[1])
    return pages * os.sysconf("SC_PAGE_SIZE")


class IdleWindow:
    """Measures the idle CPU time, window by window."""

    def __init__(self, window_s: float = WINDOW_S):
        self._window_s, self._before = window_s, machine_cpu()

    def idle_share(self) -> float | None:
        """Return the idle share of a window that has ended, and start the next; None during a window."""
        now = machine_cpu()
        spent = {name: now[name] - self._before[name] for name in now}
        if spent["total_s"] < self._window_s * (os.cpu_count() or 1):
            return None
        self._before = now
        return 1 - (spent["busy_s"] + spent["steal_s"]) / spent["total_s"]
