# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The programs that run in a unit, and which of them have started with it: its companions."""

from __future__ import annotations

import contextlib
import re
import time
from collections.abc import Collection, Iterable, Sequence
from pathlib import PurePosixPath
from typing import Any, NamedTuple

from ..linux.processes import PROC, Process, parent_of

START_S = 10.0
"""A companion starts within this time of its unit's main process."""
MAX_PROGRAMS = 50
MAX_NAME_LENGTH = 100
STDERR = 2
_INTERPRETER = re.compile(r"(python|pypy|perl|ruby|php|node|nodejs|lua)[\d.]*|(ba|da|a|z|k)?sh")
_SUBCOMMAND = re.compile(r"[a-z][a-z_:-]{0,30}")
_RUNS_JOBS = re.compile(r"(ana|f|super)?cron(d|ic)?|atd|x?inetd|sshd")
_SERVES_A_CONTAINER = re.compile(r"docker-proxy|containerd-shim.*")


class Member(NamedTuple):
    """A process of a unit."""

    pid: int
    parent: int
    program: str
    age_s: float
    sockets: Collection[str] = ()


def program_name(executable: str, arguments: Sequence[str]) -> str:
    """Return what a process runs, such as `tail` or `manage.py rqworker`. Pure.

    The name leaves out options, and the title that a server gives its processes, as those may change.
    """
    name = PurePosixPath(executable.removesuffix(" (deleted)")).name
    rest = [*arguments, "", ""]
    called = rest.pop(0)
    if name == "busybox":
        name = PurePosixPath(called).name
    if _INTERPRETER.fullmatch(name):
        while rest[0].startswith("-") and not re.fullmatch(r"-[a-z]*c", rest[0]):
            rest.pop(0)
        if not re.fullmatch(r"[\w./@][\w./@+-]*", rest[0]):
            return name
        name = PurePosixPath(rest.pop(0)).name
    return f"{name} {rest[0]}" if _SUBCOMMAND.fullmatch(rest[0]) else name


def companions(members: Sequence[Member], main_pid: int) -> list[Member]:
    """Return the processes that have started with a unit, and run another program than its main one. Pure.

    What starts on demand is left out: the jobs of a scheduler, and all children of a process that hands its
    sockets to other programs, as the masters of Postfix and Dovecot do. A container engine's helpers are
    left out too, as each ends with its container.
    """
    by_pid = {member.pid: member for member in members}
    roots = [member for member in members if member.parent not in by_pid]
    main = by_pid.get(main_pid) or (roots[0] if len(roots) == 1 else None)
    unit_age_s = main.age_s if main else max(member.age_s for member in members)
    on_demand = {member.pid for member in members if _RUNS_JOBS.fullmatch(member.program)}
    for member in members:
        parent = by_pid.get(member.parent)
        if parent and parent.program != member.program and set(parent.sockets) & set(member.sockets):
            on_demand.add(parent.pid)

    def is_on_demand(member: Member) -> bool:
        for _generation in members:
            if member.parent in on_demand or member.parent not in by_pid:
                break
            member = by_pid[member.parent]
        return member.parent in on_demand

    return [
        member
        for member in members
        if abs(member.age_s - unit_age_s) <= START_S
        and member.program.split()[0] != "sleep"
        and not _SERVES_A_CONTAINER.fullmatch(member.program)
        and not (main and member.program == main.program)
        and not is_on_demand(member)
    ]


def programs_of(processes: Sequence[Process], main_pid: int) -> dict[str, Any]:
    """Return a unit's `UnitPrograms`; empty if it has no process."""
    now_s = time.clock_gettime(time.CLOCK_BOOTTIME)
    members = []
    for process in processes:
        with contextlib.suppress(OSError):
            age_s = round(max(now_s - process.started_s, 0.0), 1)
            members.append(Member(process.pid, parent_of(process.pid), _program_of(process.pid), age_s))
    if not members:
        return {}
    own = companions(members, main_pid)
    if own:  # a look comes several times a second, and a server may have thousands of sockets
        involved = {member.parent for member in own}
        members = [
            one._replace(sockets=_sockets_of(one.pid)) if involved & {one.pid, one.parent} else one
            for one in members
        ]
        own = companions(members, main_pid)
    return {
        "age_s": next((one.age_s for one in members if one.pid == main_pid), max(_ages(members).values())),
        "running": _ages(members),
        "companions": _ages(own),
    }


def _ages(members: Iterable[Member]) -> dict[str, float]:
    """Return the age of each program's oldest process."""
    ages: dict[str, float] = {}
    for member in sorted(members, key=lambda member: -member.age_s):
        if len(ages) < MAX_PROGRAMS:
            ages.setdefault(member.program, member.age_s)
    return ages


def _program_of(pid: int) -> str:
    """Return the name of a process's program; raises OSError."""
    folder = PROC / str(pid)
    arguments = (folder / "cmdline").read_bytes().decode(errors="replace").split("\0")
    return program_name(str((folder / "exe").readlink()), arguments)[:MAX_NAME_LENGTH].strip() or "?"


def _sockets_of(pid: int) -> set[str]:
    """Return a process's sockets, without its standard streams: a whole unit shares those."""
    sockets = set()
    with contextlib.suppress(OSError):
        for path in (PROC / str(pid) / "fd").iterdir():
            with contextlib.suppress(OSError):
                if int(path.name) > STDERR and (target := str(path.readlink())).startswith("socket:"):
                    sockets.add(target)
    return sockets
