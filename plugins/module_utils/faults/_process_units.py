# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide which units must run again after a process fault, and start them."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from ..linux import service_units
from ..linux.service_units import UnitState

Undo = Mapping[str, Any]


def ran_before(states: Iterable[UnitState], others: Iterable[Undo]) -> dict[str, bool]:
    """Return for each unit whether it runs, is about to, or is down only because of another fault."""
    brought_back = {name for other in others for name, ran in other["units"].items() if ran}
    return {state.name: state.wanted or state.job or state.name in brought_back for state in states}


def being_stopped(before: Mapping[str, UnitState], now: Mapping[str, UnitState]) -> list[str]:
    """Return the units that systemd is stopping on request, unless it had begun before the fault. Pure."""
    return [name for name, state in now.items() if state.stopping and state.job and not before[name].stopping]


def must_run(undo: Undo, others: Iterable[Undo]) -> list[str]:
    """Return the units that ran before a fault, except those that another fault keeps down."""
    kept = {name for other in others if other["hold"] for name in other["units"]}
    return [name for name, ran in undo["units"].items() if ran and name not in kept]


def start_again(undo: Undo, others: Iterable[Undo]) -> None:
    """Start the units that must run, even if systemd has given up on them."""
    down = [state.name for state in service_units.show(must_run(undo, others)) if not state.up]
    if down:  # also resets the count of starts, of which systemd allows only five in ten seconds by default
        service_units.systemctl("reset-failed", "--", *down)
    service_units.start(down)
