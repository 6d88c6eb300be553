# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Answer for a container as systemd does for a service, and start or stop it as a job of systemd."""

from __future__ import annotations

import os
import shutil
import subprocess
import time
from pathlib import Path
from typing import NamedTuple

from ..paths import STATE
from .engine_containers import DOCKER, PODMAN, STARTERS, Container, containers
from .files import sync, write_json

TRANSIENT_UNITS = Path("/run/systemd/transient")
STOPPED = STATE / "stopped-containers"
"""Has a note on each container that a fault has stopped. Docker remembers a stop beyond a reboot."""
JOB_PREFIX = "foundation-testbed-container-"
JOB_S = 120
FIRST_SIGNAL_STATUS = 129
"""An engine reports the signal n as the status 128 + n."""
RESTART = {"unless-stopped": "always"}
"""systemd's name for a policy, where that differs."""
AT_BOOT = {DOCKER: ("always", "unless-stopped"), PODMAN: ("always",)}
"""The policies under which an engine starts a container at every boot."""


class Starter(NamedTuple):
    """The state of the unit that starts an engine's containers."""

    is_up: bool
    is_starting: bool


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
    if container.policy in AT_BOOT[container.engine]:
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
    job = next(map(_verb_of, _jobs(container)), "")
    active, sub = states_of(container, pid > 0, job, starter)
    started_us = str(_started_us(container))
    return {
        "Id": container.unit,
        "LoadState": "loaded",
        "ActiveState": active,
        "SubState": sub,
        "MainPID": str(pid),
        "NRestarts": str(container.restarts),
        "InvocationID": container.invocation,
        "Job": job,
        "ActiveEnterTimestampMonotonic": started_us,
        "InactiveExitTimestampMonotonic": started_us,
        "Result": "success" if container.was_stopped else result_of(container.status),
        "Type": "simple",
        "Transient": "yes" if container.runs_once else "no",
        "Restart": RESTART.get(container.policy, container.policy),
        "UnitFileState": "enabled" if container.policy in AT_BOOT[container.engine] else "disabled",
        "ControlGroup": container.group,
    }


def booted_wall_s() -> float:
    """Return when this host has booted. A container shares the uptime of its hypervisor."""
    ticks = int(Path("/proc/1/stat").read_text(encoding="utf-8").rpartition(")")[2].split()[19])
    return time.time() - time.clock_gettime(time.CLOCK_BOOTTIME) + ticks / os.sysconf("SC_CLK_TCK")


def _started_us(container: Container) -> int:
    """Return a container's last start on the monotonic clock; 0 if that was before the boot."""
    started_s = container.started_ns / 1e9
    if started_s < booted_wall_s():
        return 0
    return max(round((started_s - time.time() + time.monotonic()) * 1e6), 1)


def lacks_client(container: Container) -> bool:
    """Return whether this host has no command that stops and starts a container."""
    return shutil.which(container.engine) is None


def run_job(container: Container, verb: str, waits: bool = False) -> subprocess.CompletedProcess[str]:
    """Start, stop or restart a container after its earlier jobs; the caller checks the exit status.

    A job is a unit, so that it outlives the agent, and waits for the engine at a boot.
    """
    earlier = _jobs(container)
    if earlier and _verb_of(earlier[-1]) == verb and not waits:
        return subprocess.CompletedProcess(verb, 0, "", "")
    settings = [
        "Type=oneshot",
        f"TimeoutStartSec={JOB_S}",
        f"After={' '.join([STARTERS[container.engine], *earlier])}",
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
    command = [
        "systemd-run",
        "--quiet",
        "--collect",
        *([] if waits else ["--no-block"]),
        f"--unit={JOB_PREFIX}{container.id[:12]}-{time.monotonic_ns():020}-{verb}",
        *(f"--property={setting}" for setting in settings),
        *(container.engine, verb, container.id),
    ]
    return subprocess.run(command, capture_output=True, text=True, check=False, timeout=2 * JOB_S)


def start_stopped() -> None:
    """After a boot, start the containers that Docker leaves down only because a fault has stopped them."""
    stopped = {path.name for path in STOPPED.glob("[0-9a-f]*")}
    for container in containers([DOCKER]) if stopped else ():
        if container.id in stopped and container.was_stopped:
            stopped.remove(container.id)
            run_job(container, "start")
    for name in stopped:
        (STOPPED / name).unlink(missing_ok=True)


def _jobs(container: Container) -> list[str]:
    """Return the units of a container's unfinished jobs, in their order."""
    return sorted(path.name for path in TRANSIENT_UNITS.glob(f"{JOB_PREFIX}{container.id[:12]}-*.service"))


def _verb_of(job: str) -> str:
    return job.removesuffix(".service").rpartition("-")[2]
