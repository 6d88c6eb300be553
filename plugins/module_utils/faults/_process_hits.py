# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The processes that one fault has signalled, and how they reacted."""

from __future__ import annotations

import signal
import time
from collections import Counter
from typing import Callable

from ..linux import processes
from ..linux.processes import Process

# How often to look again for processes that a unit started while it was being killed.
KILL_ROUNDS = 5
# How many signalled processes are remembered; all are counted.
REMEMBERED = 200


class Hits:
    """Signals the processes that `targets` finds, and records them."""

    def __init__(self, targets: Callable[[], list[Process]]):
        self.targets = targets
        self.by_unit: Counter[str] = Counter()
        self.rounds = 0
        self.last_round_s = 0.0
        self.looks = {"all_stopped": 0, "some_running": 0}
        self.seen_stopped: dict[tuple[int, int], Process] = {}
        self._hit: dict[tuple[int, int], Process] = {}
        self._set_going: set[int] = set()

    @property
    def count(self) -> int:
        """How many processes were signalled."""
        return sum(self.by_unit.values())

    def latest(self) -> list[Process]:
        """Return the signalled processes, but only the latest if there are very many."""
        return list(self._hit.values())

    def alive(self) -> int:
        """Count how many of `latest` are still alive."""
        return sum(processes.lives(process) for process in self.latest())

    def note(self, process: Process) -> None:
        """Record a process as signalled."""
        if process.key not in self._hit:
            self.by_unit[process.unit] += 1
        self._hit[process.key] = process
        while len(self._hit) > REMEMBERED:
            del self._hit[next(iter(self._hit))]

    def send(self, number: int, chosen: list[Process]) -> list[Process]:
        """Signal each chosen process once; returns the processes that received the signal."""
        reached = [process for process in chosen if processes.send(process, number)]
        for process in reached:
            self.note(process)
        return reached

    def kill_all(self) -> None:
        """Kill every process and the children forked meanwhile, but nothing that starts in response.

        systemd may start `ExecStopPost` or a new server within the same clock tick, but in a new session.
        """
        doomed = self.targets()
        sessions = {processes.session_of(process.pid) for process in doomed}
        latest = time.clock_gettime(time.CLOCK_BOOTTIME) * processes.TICKS_PER_S + 1
        for _ in range(KILL_ROUNDS):
            if not doomed:
                break
            self._kill_together(doomed)
            time.sleep(0.005)
            doomed = [
                process
                for process in self.targets()
                if process.start <= latest and processes.session_of(process.pid) in sessions
            ]
        self.rounds += 1
        self.last_round_s = time.monotonic()

    def _kill_together(self, doomed: list[Process]) -> None:
        """Kill processes so that none can react to the death of another, as keepalived's child would.

        Children die first: the kernel resumes a stopped group of processes that loses its parent.
        """
        oldest_first = sorted(doomed, key=lambda process: (process.start, process.pid))
        if len(oldest_first) > 1:
            for process in oldest_first:
                processes.send(process, signal.SIGSTOP)
        self.send(signal.SIGKILL, oldest_first[::-1])

    def stop_all(self) -> None:
        """Stop every process that is running, and note those that something else has resumed."""
        running = False
        for process in self.targets():
            if process.stopped:
                self.seen_stopped[process.key] = process
                continue
            running = True
            if process.key in self.seen_stopped:
                self._set_going.add(process.pid)
            if processes.send(process, signal.SIGSTOP):
                self.note(process)
        self.looks["some_running" if running else "all_stopped"] += 1
        self.last_round_s = time.monotonic()

    def take_set_going(self) -> list[int]:
        """Return the pids of processes that something else has resumed since the last call."""
        taken, self._set_going = self._set_going, set()
        return sorted(taken)
