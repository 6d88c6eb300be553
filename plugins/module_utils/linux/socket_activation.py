# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Services that do not start at boot, and that a socket starts at its first connection.

Such a service may rightly be down on a host that gets no requests. Only a start shows whether it works.
"""

from __future__ import annotations

import time
from collections.abc import Sequence

from . import service_units
from .engine_containers import STARTERS
from .managed_units import managed_units
from .service_units import UnitState

WATCH_S = 5.0
"""How long a service gets after its start, to open its ports or to show that it exits again."""
AT_BOOT = ("enabled", "generated")
"""How the state of a unit's file begins if a boot starts the unit."""


def is_waiting(state: UnitState) -> bool:
    """Return whether a service is down only until one of its sockets gets a connection.

    An enabled service never is: it is meant to run, and may have work that does not come by its socket.
    Neither is Docker, as no request to one of its containers would start it.
    """
    if state.name in STARTERS.values():
        return False
    if state.active not in ("inactive", "failed") or state.job or not state.sockets:
        return False
    if not any(socket.active == "active" for socket in service_units.show(state.sockets)):
        return False
    file_state = service_units.properties(state.name, ["UnitFileState"]).get("UnitFileState", "")
    return not file_state.startswith(AT_BOOT)


def wake(units: Sequence[str]) -> list[str]:
    """Start the units that wait, as a connection would, and give them some time; returns these units."""
    states = service_units.show(units)
    woken = [unit for unit, state in zip(units, states) if is_waiting(state) and unit not in managed_units()]
    if woken:
        service_units.start(woken)
        time.sleep(WATCH_S)
    return woken
