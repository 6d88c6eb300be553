# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find processes of this node by unit or pattern, and send signals to exactly these.

A process is identified by its PID and start time, because PIDs are reused.
"""

from __future__ import annotations

import contextlib
import functools
import os
import re
import signal
from collections.abc import Iterable
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, Optional

from . import engine_containers, supervisor_config, supervisor_programs, user_units
from .supervisor_config import is_program, may_be_daemon

PROC = Path("/proc")
TICKS_PER_S = os.sysconf("SC_CLK_TCK")
PIECE_BYTES = 4096
# A folder has two links, and one more for each folder in it.
LINKS_OF_A_LEAF = 2
# States of a process that has ended: zombie or dead.
ENDED = "ZX"
# Faults must not touch these: they are needed to reach the node and to revert the fault. The unit of ssh is
# protected, but not every process in it: if no session is registered, it also contains the user's own.
_CORE = r"(dbus(-broker)?|systemd-.*|user@.*|getty@.*|foundation-testbed-.*)\.(service|scope)|init\.scope"
PROTECTED_GROUPS = re.compile(_CORE)
PROTECTED_UNITS = re.compile(rf"{_CORE}|sshd?(@.*)?\.service")
PROTECTED_NAMES = re.compile(r"sshd.*|systemd.*|\(sd-pam\)|\(.*\)|dbus-daemon|dbus-broker.*|init|agetty")
_UNIT = re.compile(r"[^/]+\.(?:service|scope)$")


@dataclass(frozen=True)
class Process:
    """A snapshot of one process; `start` is in clock ticks since boot."""

    pid: int
    start: int
    name: str
    state: str
    unit: str = ""
    outer_unit: str = ""
    """The service in whose control group it runs, if its `unit` is a program of that service."""

    @property
    def key(self) -> tuple[int, int]:
        """What distinguishes it from a later process with the same PID."""
        return self.pid, self.start

    @property
    def started_s(self) -> float:
        """Its start, in seconds since boot."""
        return self.start / TICKS_PER_S

    @property
    def stopped(self) -> bool:
        """Whether a signal has stopped it."""
        return self.state == "T"

    def as_record(self) -> dict[str, Any]:
        """Return the process as it is written to the ledger."""
        return {
            "pid": self.pid,
            "name": self.name,
            "started_s": self.started_s,
            **({"unit": self.unit} if self.unit else {}),
        }


def parse_stat(text: str) -> tuple[str, str, int]:
    """Return name, state and start (ticks since boot) from the text of /proc/PID/stat; raises ValueError."""
    opened, closed = text.index("("), text.rindex(")")
    fields = text[closed + 1 :].split()
    return text[opened + 1 : closed], fields[0], int(fields[19])


def parse_unit(text: str) -> str:
    """Return the systemd unit of a process from the text of /proc/PID/cgroup, or an empty string."""
    for line in text.splitlines():
        _, controllers, path = line.split(":", 2)
        if controllers in ("", "name=systemd"):
            for part in path.split("/"):
                if _UNIT.search(part):
                    return part
    return ""


def read_process(pid: int) -> Optional[Process]:
    """Return a running process, or None."""
    try:
        name, state, start = _read_stat(pid)
        thread = pid
        if state in ENDED:
            thread = live_thread(pid)
            _, state, _ = _read_stat(thread)
        groups = _read(f"{PROC}/{thread}/cgroup")
        unit = parse_unit(groups)
    except (OSError, ValueError):
        return None
    unit = engine_containers.unit_in(groups) or user_units.unit_in(groups) or unit
    if state in ENDED:
        return None
    if may_be_daemon(unit) and (program := supervisor_programs.unit_of(pid, unit)):
        return Process(pid, start, name, state, program, unit)
    return Process(pid, start, name, state, unit)


def live_thread(pid: int) -> int:
    """Return a thread of a process that has not ended, or else its PID. Others may outlive the first."""
    with contextlib.suppress(OSError):
        for folder in (PROC / str(pid) / "task").iterdir():
            with contextlib.suppress(OSError, ValueError):
                _, state, _ = _read_stat(int(folder.name))
                if state not in ENDED:
                    return int(folder.name)
    return pid


def _read_stat(thread: int) -> tuple[str, str, int]:
    return parse_stat(_read(f"{PROC}/{thread}/stat"))


def _read(path: str) -> str:
    """Return the text of one of the kernel's files. pathlib and `open` would cost more than the reading."""
    descriptor = os.open(path, os.O_RDONLY)
    try:
        data = b""
        while piece := os.read(descriptor, PIECE_BYTES):
            data += piece
        return data.decode(errors="replace")
    finally:
        os.close(descriptor)


def command_line(pid: int) -> str:
    """Return the command line of a process, separated by spaces; empty for a kernel thread."""
    try:
        raw = (PROC / str(pid) / "cmdline").read_bytes()
        raw = raw or (PROC / str(live_thread(pid)) / "cmdline").read_bytes()
    except OSError:
        return ""
    return raw.rstrip(b"\0").replace(b"\0", b" ").decode(errors="replace")


def everyone() -> list[int]:
    """Return every PID on this node."""
    return [int(path.name) for path in PROC.iterdir() if path.name.isdigit()]


def parent_of(pid: int) -> int:
    """Return the PID of a process's parent; 0 if the process has ended."""
    try:
        text = (PROC / str(pid) / "stat").read_text(errors="replace")
        return int(text[text.rindex(")") + 1 :].split()[1])
    except (OSError, ValueError):
        return 0


def session_of(pid: int) -> Optional[int]:
    """Return the id of a process's session; None if the process has ended."""
    try:
        return os.getsid(pid)
    except OSError:
        return None


def of_units(units: Iterable[str], program: Optional[str] = None) -> list[Process]:
    """Return the processes in these units, or only those with the name of a `program`.

    The unit of supervisord also has the processes of its programs.
    """
    wanted = set(units)
    own = []
    for process in filter(None, map(read_process, UnitGroups(wanted).pids())):
        if process.unit in wanted:
            own.append(process)
        elif process.outer_unit in wanted:
            own.append(replace(process, unit=process.outer_unit, outer_unit=""))
    return [process for process in own if program in (None, process.name)]


def matching(pattern: str) -> list[Process]:
    """Return the processes whose command line matches a regular expression, except protected ones."""
    expression, spared = re.compile(pattern), {1, *_ancestry(os.getpid())}
    processes = []
    for pid in everyone():
        if pid in spared or not expression.search(command_line(pid)):
            continue
        process = read_process(pid)
        if process is not None and command_line(pid) and not protected(process):
            processes.append(process)
    return processes


def protected(process: Process) -> bool:
    """Whether faults must not touch it: PID 1, the agent, ssh and systemd's own processes."""
    return (
        process.pid == 1
        or PROTECTED_NAMES.fullmatch(process.name) is not None
        or PROTECTED_GROUPS.fullmatch(process.unit) is not None
    )


def lives(process: Process) -> bool:
    """Whether exactly this process is still running."""
    now = read_process(process.pid)
    return now is not None and now.start == process.start


def send(process: Process, number: int) -> bool:
    """Send a signal to exactly this process; returns whether it was still running."""
    try:
        handle = os.pidfd_open(process.pid)
    except ProcessLookupError:
        return False
    except (AttributeError, OSError):  # before Linux 5.3, or forbidden by a filter: use the PID
        return lives(process) and _kill(process.pid, number)
    try:
        if not lives(process):
            return False
        signal.pidfd_send_signal(handle, number)
    except ProcessLookupError:
        return False
    finally:
        os.close(handle)
    return True


def _kill(pid: int, number: int) -> bool:
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, number)
        return True
    return False


class UnitGroups:
    """The control groups of some units and their containers, which list their processes without a search."""

    def __init__(self, units: Iterable[str]):
        self._units, self._tops, self._lists = list(units), _hierarchies(), set[str]()
        self.refresh()

    def refresh(self) -> None:
        """Look for new groups. Those of a unit that is down are expected in their usual place."""
        of_containers = [container.group for container in engine_containers.outside_units(self._units)]
        programs = supervisor_config.definitions() if any(map(is_program, self._units)) else []
        daemons = {one.daemon.unit for one in programs if one.unit in self._units}
        for top in self._tops:
            for group in filter(None, of_containers):
                self._add(f"{top}{group}")
            for of_user in user_units.named(self._units).values():
                for group in user_units.groups_of(of_user, top):
                    self._add(group)
            outer = _slices_in(top)
            slices = [*outer, *(inner for each in outer for inner in _slices_in(each))]
            for unit in (*self._units, *daemons):
                self._lists.add(f"{top}/system.slice/{unit}/cgroup.procs")
                for each in slices:
                    self._add(f"{each}/{unit}")

    def _add(self, group: str) -> None:
        """Add a group and those below it, if it exists."""
        with contextlib.suppress(OSError):
            children = _groups_in(group)
            self._lists.add(f"{group}/cgroup.procs")
            for child in children:
                self._add(child)

    def pids(self) -> set[int]:
        """Return the PIDs in the groups."""
        pids: set[int] = set()
        for path in self._lists:
            with contextlib.suppress(OSError):
                pids.update(map(int, _read(path).split()))
        return pids - {0, 1}


def _groups_in(group: str) -> list[str]:
    """Return the children of a control group; raises OSError."""
    if os.stat(group).st_nlink == LINKS_OF_A_LEAF:  # noqa: PTH116  # saves listing its many files
        return []
    with os.scandir(group) as entries:
        return [entry.path for entry in entries if entry.is_dir(follow_symlinks=False)]


def _slices_in(group: str) -> list[str]:
    try:
        return [child for child in _groups_in(group) if child.endswith(".slice")]
    except (FileNotFoundError, PermissionError):
        return []


@functools.cache
def _hierarchies() -> list[str]:
    """Return the mount points of systemd's control group hierarchies."""
    folders = []
    for line in (PROC / "self" / "mounts").read_text().splitlines():
        _, place, kind, options, *_ = line.split()
        if kind == "cgroup2" or (kind == "cgroup" and "name=systemd" in options.split(",")):
            folders.append(place)
    return folders


def _ancestry(pid: int) -> list[int]:
    """Return the PIDs of a process and its ancestors, except PID 1."""
    pids = []
    while pid > 1:
        pids.append(pid)
        pid = parent_of(pid)
    return pids
