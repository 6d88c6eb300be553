# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What stands in for the client of a system without one: a node is healthy while its units run."""

from __future__ import annotations

import functools
from collections.abc import Sequence
from typing import Any

from ..linux import processes, service_units

_SEEN_UP: dict[str, set[Any]] = {}
"""By unit, the processes with which systemd has reported it as up. Asking systemd is slow."""


def adapter(units: Sequence[str]) -> dict[str, Any]:
    """Return the members of a `client.py`."""

    def status() -> dict[str, Any]:
        error = stopped_unit(units)
        return {"healthy": not error, "error": error or None}

    return {"status": status, "version": lambda: "unknown", "testbed_stands_in": True, "testbed_units": units}


def forget() -> None:
    """Forget what systemd has reported, so that the next task of this process asks again."""
    _SEEN_UP.clear()
    _real_name.cache_clear()


def stopped_unit(units: Sequence[str]) -> str:
    """Return an error about the first unit that is down, paused or not yet started; empty if all run."""
    for unit in units:
        if not (_runs(unit) or _runs(_real_name(unit))):
            return f"{unit} is not running"
    return ""


def _runs(unit: str) -> bool:
    """Return whether a unit has a process that is not paused, and has got beyond its `ExecStartPre`."""
    running = {process.key for process in processes.of_units([unit]) if not process.stopped}
    if running and running.isdisjoint(_SEEN_UP.get(unit, ())):
        if not all(state.up for state in service_units.show([unit])):
            return False
        _SEEN_UP[unit] = running
    return bool(running)


@functools.cache
def _real_name(unit: str) -> str:
    """Return the name that a unit's processes carry, such as `redis-server.service` for `redis`."""
    try:
        states = service_units.show([unit])
    except OSError:
        return unit
    return states[0].name if states else unit
