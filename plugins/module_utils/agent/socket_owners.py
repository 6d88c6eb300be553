# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Name the unit and the program behind a socket or a user, and count how often processes wake up."""

from __future__ import annotations

import contextlib
import copy
import re
from collections.abc import Collection, Iterable, Mapping
from dataclasses import replace
from typing import NamedTuple, Optional

from ..linux import processes
from ..linux.files import text_of
from ..linux.processes import PROC, Process
from ..linux.sockets import Socket

INITS = ("docker-init", "podman-init", "tini", "dumb-init", "catatonit")
"""Programs that only start a container's server, and end with it."""


class Owner(NamedTuple):
    """A program in a unit."""

    unit: str
    program: str


class Owners:
    """The processes of this host's services, except for those of the base system and the testbed.

    Units have the names under which `system.yml` lists them, which `aliases` has by their real names.
    """

    def __init__(self, aliases: Mapping[str, str]):
        self._aliases = aliases
        self._by_pid: dict[int, Process] = {}
        self.refresh()

    def refresh(self) -> None:
        """Add the processes that have started meanwhile."""
        for pid in set(processes.everyone()) - self._by_pid.keys():
            process = processes.read_process(pid)
            if process and process.outer_unit and process.unit not in self._aliases:
                process = replace(process, unit=process.outer_unit)  # a program without a row of its own
            if process and process.unit.endswith(".service") and not _is_of_base_system(process):
                self._by_pid[pid] = process

    @property
    def pids(self) -> list[int]:
        """All of the processes."""
        return list(self._by_pid)

    def of_pid(self, pid: int) -> Optional[Owner]:
        """Return the owner of a process."""
        process = self._by_pid.get(pid)
        return Owner(self._aliases.get(process.unit, process.unit), process.name) if process else None

    def of_socket(self, socket: Socket) -> Optional[Owner]:
        """Return the owner of the oldest process that holds a socket."""
        holders = [self._by_pid[pid] for pid in socket.pids if pid in self._by_pid]
        return self.of_pid(min(holders, key=lambda process: process.start).pid) if holders else None

    def by_user(self) -> dict[int, Owner]:
        """Return the owner of each user id that only one unit has. The testbed itself runs as root."""
        owners: dict[int, list[Owner]] = {}
        for pid in self._by_pid:
            for uid in _status(f"{pid}", r"^Uid:(?:\s+\d+){3}\s+(\d+)"):
                owners.setdefault(uid, []).extend(filter(None, [self.of_pid(pid)]))
        return {uid: own[0] for uid, own in owners.items() if uid and len({one.unit for one in own}) == 1}

    def among(self, pids: Collection[int]) -> Owners:
        """Return the owners of only some processes, such as those in one network namespace."""
        part = copy.copy(self)
        part._by_pid = {pid: process for pid, process in self._by_pid.items() if pid in pids}
        return part

    def only_owner(self) -> Optional[Owner]:
        """Return the main program of a container, if all processes are in one unit."""
        if len({process.unit for process in self._by_pid.values()}) != 1:
            return None
        main = min(self._by_pid.values(), key=lambda process: (process.name in INITS, process.start))
        return self.of_pid(main.pid)

    def pids_of(self, unit: str) -> list[int]:
        """Return the processes of a unit."""
        return [pid for pid, one in self._by_pid.items() if self._aliases.get(one.unit, one.unit) == unit]

    def by_unit(self) -> dict[str, list[Process]]:
        """Return the processes of each listed unit, without supervisor's programs that have no row."""
        by_unit: dict[str, list[Process]] = {}
        for process in self._by_pid.values():
            if process.unit in self._aliases and process.unit != process.outer_unit:
                by_unit.setdefault(self._aliases[process.unit], []).append(process)
        return by_unit


def _is_of_base_system(process: Process) -> bool:
    return processes.PROTECTED_UNITS.fullmatch(process.unit) is not None


def wakeups(pids: Iterable[int]) -> dict[int, int]:
    """Return how often the threads of each process have gone to sleep, and so have been woken."""
    counts = {}
    for pid in pids:
        with contextlib.suppress(OSError):
            threads = [f"{pid}/task/{path.name}" for path in (PROC / str(pid) / "task").iterdir()]
            counts[pid] = sum(
                sum(_status(thread, r"^voluntary_ctxt_switches:\s+(\d+)")) for thread in threads
            )
    return counts


def _status(place: str, pattern: str) -> list[int]:
    """Return the number in one line of a process's status; nothing if the process has ended."""
    text = text_of(PROC / place / "status")
    return [int(number) for number in re.findall(pattern, text, re.MULTILINE)]
