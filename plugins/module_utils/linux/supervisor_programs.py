# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The programs under supervisor as they are now, and the processes that belong to each.

supervisord is asked on its socket. While it is paused or dead, its last answer and /proc have to do.
"""

from __future__ import annotations

import base64
import contextlib
import json
import socket
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Optional
from urllib.parse import urlsplit

from .engine_containers import note_in_run
from .supervisor_config import Daemon, Definition, definitions, is_program

PROC = Path("/proc")
ANSWERS = Path("/run/foundation-testbed/supervisor")
"""Has the last answer of each daemon, for all processes of the agent."""
ANSWER_S = 2.0
FRESH_S = 0.05
"""An answer serves for so long. Each question wakes supervisord, which then restarts a program sooner."""
MAX_ANSWER_BYTES = 2**22
MAX_REMEMBERED = 1000
UNKNOWN = "UNKNOWN"
_REQUEST = b"<methodCall><methodName>supervisor.getAllProcessInfo</methodName><params/></methodCall>"
_KEPT = ("group", "name", "statename", "pid", "start", "exitstatus", "stdout_logfile", "stderr_logfile")

Report = Mapping[str, Any]
_answers: dict[str, tuple[float, bool, list[Report]]] = {}
"""By the unit of a daemon: when it was asked, whether it answered, and the last reports."""
_leaders: dict[int, tuple[int, str]] = {}
"""By the PID of each main process that was seen, its start and its unit. Its children may outlive it."""


@dataclass(frozen=True)
class Program:
    """A program, with supervisor's name for its `state`; that is `UNKNOWN` while the daemon is down."""

    definition: Definition
    state: str = UNKNOWN
    pid: int = 0
    started_ticks: int = 0
    """When the process with the `pid` has started, since the boot."""
    started_wall_s: int = 0
    """Its last start; 0 if this supervisord has never started it."""
    status: int = 0
    """Of its last exit; -1 stands for a signal."""
    logs: Sequence[str] = ()

    @property
    def unit(self) -> str:
        """The unit that stands for it."""
        return self.definition.unit


@dataclass(frozen=True)
class _Stat:
    state: str
    parent: int
    group: int
    start: int


def programs() -> list[Program]:
    """Return all programs, also those that do not run."""
    return [_program(definition) for definition in definitions()]


def named(units: Sequence[str]) -> dict[str, Program]:
    """Return the programs that have some of these names."""
    if not any(map(is_program, units)):
        return {}
    return {one.unit: _program(one) for one in definitions() if one.unit in units}


def _program(definition: Definition) -> Program:
    has_answered, reports = _reports(definition.daemon)
    names = (definition.group, definition.name)
    report = next((report for report in reports if (report["group"], report["name"]) == names), None)
    if report is None:
        # A daemon that answers has not been told to read this program's file.
        return Program(definition, "ABSENT" if has_answered else UNKNOWN)
    stat = _stat(report["pid"])
    runs = stat is not None and stat.state not in "ZX" and stat.start == report["ticks"]
    state = report["statename"]
    status = report["exitstatus"]
    if not has_answered and not runs:
        state = UNKNOWN
    elif state == "RUNNING" and not runs:  # supervisord has not noticed yet
        state = "EXITED"
        status = -1
    return Program(
        definition=definition,
        state=state,
        pid=report["pid"] if runs else 0,
        started_ticks=report["ticks"] if runs else 0,
        started_wall_s=report["start"],
        status=status,
        logs=tuple(dict.fromkeys(filter(None, (report["stdout_logfile"], report["stderr_logfile"])))),
    )


def _reports(daemon: Daemon) -> tuple[bool, list[Report]]:
    """Return whether a daemon answers, and its reports; else the last ones that it gave."""
    asked_s, has_answered, reports = _answers.get(daemon.unit, (-FRESH_S, False, []))
    if time.monotonic() - asked_s < FRESH_S:
        return has_answered, reports
    stored = ANSWERS / daemon.unit
    last = reports
    with contextlib.suppress(OSError, ValueError):
        last = json.loads(stored.read_bytes())
    answer = None if _is_paused(last) else _ask(daemon)
    reports = last if answer is None else answer
    if reports != last:
        note_in_run(stored, json.dumps(reports))
    _answers[daemon.unit] = (time.monotonic(), answer is not None, reports)
    return answer is not None, reports


def _is_paused(reports: Sequence[Report]) -> bool:
    """Return whether the daemon that gave some reports is stopped, so that a question would only wait."""
    daemons = (_stat(pid) for pid in {report["parent"] for report in reports})
    return any(stat is not None and stat.state == "T" for stat in daemons)


def _ask(daemon: Daemon) -> Optional[list[Report]]:
    """Return the report on each program; None if the daemon is down, or is shutting down."""
    from xml.parsers.expat import ExpatError  # few hosts need these slow imports
    from xmlrpc import client

    try:
        (answer,), _method = client.loads(_post(daemon).decode(errors="replace"))
        return [_with_process({key: each[key] for key in _KEPT}) for each in answer]  # type: ignore[union-attr,index,call-overload]
    except (OSError, ValueError, LookupError, TypeError, ExpatError, client.Error):
        return None


def _with_process(report: Report) -> Report:
    stat = _stat(report["pid"])
    return {**report, "ticks": stat.start if stat else 0, "parent": stat.parent if stat else 0}


def _post(daemon: Daemon) -> bytes:
    """Return the body of the daemon's answer; raises OSError or ValueError."""
    url = urlsplit(daemon.url)
    head = f"POST /RPC2 HTTP/1.0\r\nContent-Type: text/xml\r\nContent-Length: {len(_REQUEST)}\r\n"
    if daemon.login:
        head += f"Authorization: Basic {base64.b64encode(daemon.login.encode()).decode()}\r\n"
    is_unix = url.scheme == "unix"
    with socket.socket(socket.AF_UNIX if is_unix else socket.AF_INET) as connection:
        connection.settimeout(ANSWER_S)
        connection.connect(daemon.url.removeprefix("unix://") if is_unix else (url.hostname, url.port or 80))
        connection.sendall(f"{head}\r\n".encode() + _REQUEST)
        with connection.makefile("rb") as stream:
            return stream.read(MAX_ANSWER_BYTES).partition(b"\r\n\r\n")[2]


def unit_of(pid: int, service: str) -> str:
    """Return the program to which a process of a daemon's `service` belongs; empty if there is none.

    A program has the descendants of its main process, and the process group that supervisord gives that.
    The environment cannot tell: a server that sets its title overwrites it.
    """
    line = _line_of(pid)
    if unit := _known_unit(line):
        return unit
    for program in programs():
        if program.pid and program.definition.daemon.unit == service:
            _leaders[program.pid] = (program.started_ticks, program.unit)
    while len(_leaders) > MAX_REMEMBERED:
        _leaders.pop(next(iter(_leaders)), None)
    return _known_unit(line)


def _line_of(pid: int) -> dict[int, _Stat]:
    """Return a process and its ancestors, except PID 1."""
    line = {}
    while pid > 1 and (stat := _stat(pid)):
        line[pid] = stat
        pid = stat.parent
    return line


def _known_unit(line: Mapping[int, _Stat]) -> str:
    for pid, stat in line.items():
        start, unit = _leaders.get(pid, (0, ""))
        if unit and start == stat.start:
            return unit
        start, unit = _leaders.get(stat.group, (0, ""))
        leader = _stat(stat.group) if unit else None
        if unit and (leader is None or leader.start == start):  # else the PID has been used again
            return unit
    return ""


def _stat(pid: int) -> Optional[_Stat]:
    try:
        fields = (PROC / str(pid) / "stat").read_text(errors="replace").rpartition(")")[2].split()
        return _Stat(fields[0], int(fields[1]), int(fields[2]), int(fields[19]))
    except (OSError, LookupError, ValueError):
        return None
