# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Answer for a container as systemd does for a service, and start or stop it as a job of systemd."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Optional

from ..paths import STATE
from . import container_streams, unit_jobs
from .as_service import common_properties
from .engine_containers import DOCKER, PODMAN, STARTERS, Container, containers
from .files import sync, write_json
from .unit_jobs import AT_BOOT, Starter

STOPPED = STATE / "stopped-containers"
"""Has a note on each container that a fault has stopped. Docker remembers a stop beyond a reboot."""
FIRST_SIGNAL_STATUS = 129
"""An engine reports the signal n as the status 128 + n."""
RESTART = {"unless-stopped": "always"}
"""systemd's name for a policy, where that differs."""


@dataclass(frozen=True)
class ContainerUnit:
    """A container as a `HostedUnit`."""

    container: Container

    @property
    def starter(self) -> str:
        """The unit that starts its engine's containers."""
        return STARTERS[self.container.engine]

    @property
    def pid(self) -> int:
        """Its first process; 0 unless it runs."""
        return self.container.pid

    @property
    def invocation(self) -> str:
        """What tells its last start from any other."""
        return self.container.invocation

    def properties(self, starter: Starter) -> dict[str, str]:
        """Return what `systemctl show` would print."""
        return properties(self.container, starter)

    def command(self, verb: str) -> list[str]:
        """Return the command that starts, stops or restarts it."""
        return [self.container.engine, verb, self.container.id]

    def run_job(self, verb: str, waits: bool) -> subprocess.CompletedProcess[str]:
        """Start, stop or restart it after its earlier jobs."""
        return run_job(self.container, verb, waits)

    def last_lines(self, since_ns: int) -> Iterator[tuple[int, bytes]]:
        """Yield the time and the text of each line of its log; raises OSError."""
        return container_streams.log_lines(self.container, since_ns, follows=False)


def policies_started_by(commands: str) -> tuple[str, ...]:
    """Return the policies that the filters in the commands of podman-restart.service select. Pure."""
    if "should-start-on-boot=true" in commands:
        return AT_BOOT
    return tuple(re.findall(r"restart-policy=([a-z-]+)", commands)) or ("always",)


def states_of(container: Container, runs: bool, job: str, starter: Starter) -> tuple[str, str]:
    """Return a container's `ActiveState` and `SubState`; `job` is the verb of its next one. Pure."""
    if job in ("stop", "restart") and (runs or container.is_meant_to_run):
        return "deactivating", "stop"
    if runs:
        return "active", "running"
    if _is_about_to_start(container, starter):
        return "activating", "auto-restart"
    if container.status and not container.was_stopped:
        return "failed", "failed"
    return "inactive", "dead"


def _is_about_to_start(container: Container, starter: Starter) -> bool:
    if container.policy == "no":
        return False
    if not starter.is_starting:
        return container.is_meant_to_run and (starter.is_up or container.engine == PODMAN)
    if container.policy in starter.policies:
        return container.policy == "always" or not container.was_stopped
    return container.engine == DOCKER and (container.is_meant_to_run or container.status != 0)


def result_of(status: int) -> str:
    """Return systemd's name for an exit with this status. Pure."""
    if status == 0:
        return "success"
    return "signal" if FIRST_SIGNAL_STATUS <= status < FIRST_SIGNAL_STATUS + 64 else "exit-code"


def properties(container: Container, starter: Starter) -> dict[str, str]:
    """Return what `systemctl show` would print for a container."""
    pid = container.pid
    job = unit_jobs.next_verb(container.id[:12])
    states = states_of(container, pid > 0, job, starter)
    return {
        **common_properties(container.unit, states, pid, container.invocation, job, _age_s(container)),
        "NRestarts": str(container.restarts),
        "Result": "success" if container.was_stopped else result_of(container.status),
        "Transient": "yes" if container.runs_once else "no",
        "Restart": RESTART.get(container.policy, container.policy),
        "UnitFileState": "enabled" if container.policy in starter.policies else "disabled",
        "ControlGroup": container.group,
    }


def booted_wall_s() -> float:
    """Return when this host has booted. A container shares the uptime of its hypervisor."""
    ticks = int(Path("/proc/1/stat").read_text(encoding="utf-8").rpartition(")")[2].split()[19])
    return time.time() - time.clock_gettime(time.CLOCK_BOOTTIME) + ticks / os.sysconf("SC_CLK_TCK")


def _age_s(container: Container) -> Optional[float]:
    """Return the time since a container's last start; None if that was before the boot."""
    started_s = container.started_ns / 1e9
    return None if started_s < booted_wall_s() else time.time() - started_s


def lacks_client(container: Container) -> bool:
    """Return whether this host has no command that stops and starts a container."""
    return shutil.which(container.engine) is None


def run_job(container: Container, verb: str, waits: bool = False) -> subprocess.CompletedProcess[str]:
    """Start, stop or restart a container after its earlier jobs; the caller checks the exit status."""
    settings = [
        "UnsetEnvironment=INVOCATION_ID",  # or Podman leaves the container's monitor in this unit
        "KillMode=process",
    ]
    note = STOPPED / container.id
    if verb != "stop":
        settings.append(f"ExecStartPost=rm -f {note}")
    elif container.policy == "unless-stopped":
        STOPPED.mkdir(parents=True, exist_ok=True)
        write_json(note, container.unit, durable=True)
        sync(STOPPED)
    command = [container.engine, verb, container.id]
    return unit_jobs.run(container.id[:12], verb, command, STARTERS[container.engine], waits, settings)


def start_stopped() -> None:
    """After a boot, start the containers that Docker leaves down only because a fault has stopped them."""
    stopped = {path.name for path in STOPPED.glob("[0-9a-f]*")}
    for container in containers([DOCKER]) if stopped else ():
        if container.id in stopped and container.was_stopped:
            stopped.remove(container.id)
            run_job(container, "start")
    for name in stopped:
        (STOPPED / name).unlink(missing_ok=True)
