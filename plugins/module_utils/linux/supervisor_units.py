# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Answer for a program under supervisor as systemd does for a service, and start or stop it."""

from __future__ import annotations

import hashlib
import os
import shlex
import subprocess
import time
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Optional

from . import supervisor_logs, unit_jobs
from .as_service import common_properties
from .supervisor_programs import UNKNOWN, Program
from .unit_jobs import Starter

RESTART = {"true": "always", "unexpected": "on-failure", "false": "no"}
"""systemd's name for each value of `autorestart`."""
WAITING = ("activating", "auto-restart")


def states_of(program: Program, job: str, starter: Starter) -> tuple[str, str]:
    """Return a program's `ActiveState` and `SubState`; `job` is the verb of its next one. Pure."""
    is_told_to_stop = job == "stop" and (program.pid > 0 or program.state == "BACKOFF")
    if is_told_to_stop or program.state == "STOPPING":
        return "deactivating", "stop"
    if program.pid:
        return ("activating", "start") if program.state == "STARTING" else ("active", "running")
    if program.state in ("STARTING", "BACKOFF") or (program.state == "EXITED" and _restarts(program)):
        return WAITING
    if _has_failed(program):
        return "failed", "failed"
    awaits_daemon = program.state == UNKNOWN and (starter.is_up or starter.is_starting)
    awaits_first_start = program.state == "STOPPED" and not program.started_wall_s
    if program.definition.autostart and (awaits_daemon or awaits_first_start):
        return "activating", "start-pre"
    return "inactive", "dead"


def _has_failed(program: Program) -> bool:
    is_unexpected = str(program.status) not in program.definition.exit_codes
    return program.state == "FATAL" or (program.state == "EXITED" and is_unexpected)


def _restarts(program: Program) -> bool:
    policy = program.definition.autorestart
    return policy == "true" or (policy == "unexpected" and _has_failed(program))


def _result(program: Program) -> str:
    if program.state != "BACKOFF" and not _has_failed(program):
        return "success"
    return "signal" if program.status < 0 else "exit-code"


@dataclass(frozen=True)
class ProgramUnit:
    """A program as a `HostedUnit`."""

    program: Program

    @property
    def starter(self) -> str:
        """The unit of its supervisord."""
        return self.program.definition.daemon.unit

    @property
    def pid(self) -> int:
        """Its main process; 0 unless it runs."""
        return self.program.pid

    @property
    def invocation(self) -> str:
        """What tells its last start from any other."""
        return f"{self._key}-{self.program.started_wall_s}-{self.pid}"

    @property
    def _key(self) -> str:
        return hashlib.sha256(self.program.unit.encode()).hexdigest()[:12]

    def properties(self, starter: Starter) -> dict[str, str]:
        """Return what `systemctl show` would print."""
        program = self.program
        job = unit_jobs.next_verb(self._key)
        states = states_of(program, job, starter)
        return {
            **common_properties(program.unit, states, program.pid, self.invocation, job, _age_s(program)),
            "Result": _result(program),
            "ExecMainStatus": str(max(program.status, 0)),
            "Restart": RESTART[program.definition.autorestart],
            "OOMPolicy": "continue",  # supervisor takes an OOM kill as any other
            "UnitFileState": "enabled" if program.definition.autostart else "disabled",
            "FragmentPath": program.definition.file,
        }

    def command(self, verb: str) -> list[str]:
        """Return the command that starts, stops or restarts it."""
        return [*self._client, verb, self.program.definition.full_name]

    @property
    def _client(self) -> list[str]:
        daemon = self.program.definition.daemon
        return [daemon.client, "-c", daemon.file]

    def run_job(self, verb: str, waits: bool) -> subprocess.CompletedProcess[str]:
        """Start, stop or restart it after its earlier jobs."""
        if verb == "restart":  # in one job, the new process would seem to be stopping for its `startsecs`
            self.run_job("stop", waits=False)
            return self.run_job("start", waits)
        command = self.command(verb)
        if self.program.state == UNKNOWN and verb != "stop":
            # systemd calls supervisord started before that has opened its socket.
            answers = shlex.join([*self._client, "pid"])
            command = ["sh", "-c", f"until {answers}; do sleep 0.5; done; {shlex.join(command)}"]
        return unit_jobs.run(self._key, verb, command, self.starter, waits)

    def last_lines(self, since_ns: int) -> Iterator[tuple[int, bytes]]:
        """Yield the time and the text of the last lines in its log files."""
        return supervisor_logs.last_lines(self.program.logs, since_ns)


def _age_s(program: Program) -> Optional[float]:
    """Return the time since a program's last start; None if there was none."""
    if program.pid:
        return time.clock_gettime(time.CLOCK_BOOTTIME) - program.started_ticks / os.sysconf("SC_CLK_TCK")
    return time.time() - program.started_wall_s if program.started_wall_s else None
