# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The units that are no system units: containers, programs under supervisor, and users' services.

Each has a name like a service's, whose ending says what hosts it. `service_units` answers for them as systemd
does for its own, so faults, checks and the judge need not tell them apart.
"""

from __future__ import annotations

import subprocess
from collections.abc import Iterator, Sequence
from typing import Protocol

from . import engine_containers, supervisor_config, supervisor_programs, user_units
from .container_units import ContainerUnit
from .engine_containers import DOCKER, STARTERS, engine_of
from .supervisor_config import is_program, may_be_daemon
from .supervisor_units import ProgramUnit
from .unit_jobs import Starter


class HostedUnit(Protocol):
    """One such unit at one moment."""

    @property
    def starter(self) -> str:
        """The system unit that starts it at a boot."""

    @property
    def pid(self) -> int:
        """Its main process; 0 unless it runs."""

    @property
    def invocation(self) -> str:
        """What tells its last start from any other."""

    def properties(self, starter: Starter) -> dict[str, str]:
        """Return what `systemctl show` would print."""

    def command(self, verb: str) -> list[str]:
        """Return the command that starts, stops or restarts it."""

    def run_job(self, verb: str, waits: bool) -> subprocess.CompletedProcess[str]:
        """Start, stop or restart it after its earlier jobs; the caller checks the exit status."""

    def last_lines(self, since_ns: int) -> Iterator[tuple[int, bytes]]:
        """Yield the time and the text of the lines at the end of its log; raises OSError."""


def is_hosted(unit: str) -> bool:
    """Return whether a name is that of such a unit. Pure."""
    return bool(engine_of(unit)) or is_program(unit) or user_units.is_of_user(unit)


def named(units: Sequence[str]) -> dict[str, HostedUnit]:
    """Return those that have some of these names."""
    return {
        **{unit: ContainerUnit(one) for unit, one in engine_containers.named(units).items()},
        **{unit: ProgramUnit(one) for unit, one in supervisor_programs.named(units).items()},
        **user_units.named(units),
    }


def names() -> list[str]:
    """Return the names of all, also of those that do not run."""
    containers = [one.unit for one in engine_containers.containers() if not one.owner]
    programs = [one.unit for one in supervisor_config.definitions()]
    return list(dict.fromkeys([*containers, *programs, *user_units.names()]))


def ending_with(service: str) -> list[str]:
    """Return the names of those that end when a system unit does."""
    if service == STARTERS[DOCKER]:
        return [
            one.unit for one in engine_containers.containers([DOCKER]) if not (one.runs_once or one.owner)
        ]
    if may_be_daemon(service):
        return [one.unit for one in supervisor_config.definitions() if one.daemon.unit == service]
    return []
