# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Bring a twin's host back to what ran on it after its deployment, and say how far that has come."""

from __future__ import annotations

import contextlib
import subprocess
from collections.abc import Sequence
from typing import Any

from ..calls.sockets import listening_ports
from ..checks import system
from ..linux.managed_units import managed_units
from ..linux.port_range import widened_range
from ..linux.service_units import STARTING, systemctl
from ..paths import CHECKSUM
from .site_survey import Properties, addresses, show


def start_units(wanted: Sequence[str], unwanted: Sequence[str]) -> list[str]:
    """Start and stop units without waiting; returns the wanted ones that are not active yet.

    A unit that has failed is started again, as it may have needed another host.
    A cluster manager's units are left to it.
    """
    wanted = [unit for unit in wanted if unit not in managed_units()]
    if unwanted:
        systemctl("stop", "--no-block", "--", *unwanted)
    waiting = {name: unit for name, unit in zip(wanted, show(wanted)) if not _is_done(unit)}
    failed = [name for name, unit in waiting.items() if unit["ActiveState"] == "failed"]
    if failed:
        systemctl("reset-failed", "--", *failed)
    if waiting:
        systemctl("start", "--no-block", "--", *waiting)
    return list(waiting)


def restart_running(units: Sequence[str]) -> None:
    """Restart those of some units that have started already, and wait for a while until they have."""
    own = [unit for unit in units if unit not in managed_units()]
    running = [name for name, unit in zip(own, show(own)) if unit["ActiveState"] in STARTING]
    if running:
        with contextlib.suppress(subprocess.TimeoutExpired):
            systemctl("restart", "--", *running)


def _is_done(unit: Properties) -> bool:
    """Return whether a unit is active, or is a one-shot unit whose condition says that its work is done."""
    was_skipped = unit.get("ConditionResult") == "no" and unit.get("ConditionTimestampMonotonic", "0") != "0"
    return unit["ActiveState"] in ("active", "reloading") or (was_skipped and unit.get("Type") == "oneshot")


def readiness(waiting: list[str], systems: Sequence[str], agent: str) -> dict[str, Any]:
    """Return the units that are `waiting`, the ports and addresses, and why systems are unhealthy."""
    health = {name: system.status(name) for name in systems if is_current(agent) and not waiting}
    return {
        "waiting": waiting,
        "ports": listening_ports(),
        "port_range": widened_range(),
        "addresses": addresses(),
        "unhealthy": [
            str(answer["error"] or f"{name} reports that it is not healthy")
            for name, answer in health.items()
            if not answer["healthy"]
        ],
    }


def is_current(agent: str) -> bool:
    """Return whether this agent has the user's present client and scripts; the next run would update it."""
    return CHECKSUM.read_text(encoding="utf-8") == agent
