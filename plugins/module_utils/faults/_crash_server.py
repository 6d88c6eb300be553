# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Kill and restart the server of a crash point, and notice when it serves again."""

from __future__ import annotations

import signal
import threading
import time
from collections.abc import Mapping, Sequence
from typing import Any

from ..checks import system
from ..linux import processes, service_units
from ._process_markers import ACTIVE

ASK_EVERY_S = 0.1
ASSUMED_START_S = 1.0
"""The time that a service is given to start if it belongs to no system, and so has no health check."""


def warm_up(systems: Sequence[str]) -> None:
    """Make the first query of each system as fast as the others."""
    for name in systems:
        system.warm_up(name)


class Server:
    """The units in the `undo` record of a fault, which run some `systems`."""

    def __init__(self, undo: Mapping[str, Any], systems: Sequence[str]):
        self._fault = undo["name"]
        self._units = [unit for unit, ran in undo["units"].items() if ran]
        self._systems = systems

    def has_processes(self) -> bool:
        """Return whether anything of it runs."""
        return bool(processes.of_units(self._units))

    def leads(self) -> bool:
        """Return whether it claims to be the leader."""
        return any(system.leader_status(name).get("leader") for name in self._systems)

    def has_other_fault(self) -> bool:
        """Return whether another fault is in charge of its units, and may need them to stay down."""
        return any(
            unit in other["units"] for other in ACTIVE.records(but=self._fault) for unit in self._units
        )

    def kill(self) -> None:
        """Send SIGKILL to all of its processes."""
        for process in processes.of_units(self._units):
            processes.send(process, signal.SIGKILL)

    def restart(self) -> bool:
        """Start the units that are down; returns whether there were any."""
        down = [
            state.name
            for state in service_units.show(self._units)
            if state.sub.startswith("auto-restart")
            or (state.active in ("failed", "inactive") and not state.job)
        ]
        if down:
            service_units.systemctl("reset-failed", "--", *down)  # systemd limits the rate of starts
            service_units.systemctl("restart", "--no-block", "--", *down)  # `start` would wait for RestartSec
        return bool(down)

    def watch_health(self) -> threading.Event:
        """Return an event that is set once the server is healthy. Setting it ends the watch.

        The watch has its own thread, because a query can hang long after the next crash.
        """
        is_over = threading.Event()
        threading.Thread(target=self._await_health, args=(is_over,), daemon=True).start()
        return is_over

    def _await_health(self, is_over: threading.Event) -> None:
        while not is_over.wait(ASK_EVERY_S):
            if not self.has_processes():
                continue
            if not self._systems:
                time.sleep(ASSUMED_START_S)
            if all(system.status(name, short=True).get("healthy") for name in self._systems):
                is_over.set()
