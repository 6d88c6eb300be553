# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide which units must run again after a process fault, and start them."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any

from ..linux import service_units
from ..linux.engine_containers import DOCKER, STARTERS, engine_of
from ..linux.managed_units import managed_units
from ..linux.processes import PROTECTED_UNITS
from ..linux.service_units import UnitState

Undo = Mapping[str, Any]


def ran_before(states: Iterable[UnitState], others: Iterable[Undo]) -> dict[str, bool]:
    """Return for each unit whether it runs, is about to, or is down only because of another fault."""
    brought_back = _brought_back(others)
    return {state.name: state.wanted or state.job or state.name in brought_back for state in states}


def _brought_back(others: Iterable[Undo]) -> set[str]:
    """Return the units that the heals of other faults will start."""
    names: set[str] = set()
    for other in others:
        names.update(name for name, ran in other["units"].items() if ran)
        names.update(other.get("dependents", ()))
    return names


def being_stopped(before: Mapping[str, UnitState], now: Mapping[str, UnitState]) -> list[str]:
    """Return the units that systemd is stopping on request, unless it had begun before the fault. Pure."""
    return [name for name, state in now.items() if state.stopping and state.job and not before[name].stopping]


def surroundings(states: Sequence[UnitState], others: Sequence[Undo] = ()) -> dict[str, list[str]]:
    """Return what else a heal looks after, for the undo record of a fault on these units."""
    own = {state.name for state in states}
    dependents: list[str] = []
    brought_back = _brought_back(others)
    newest = states
    while further := sorted({name for state in newest for name in state.dependents} - own - set(dependents)):
        ran = (state for state in service_units.show(further) if state.wanted or state.name in brought_back)
        newest = [state for state in ran if _may_start(state.name)]
        own.update(further)
        dependents += [state.name for state in newest]
    sockets = service_units.show([name for state in states for name in state.sockets])
    of_others = {name for other in others for name in other.get("sockets", ())}  # these may have stopped them
    return {
        "dependents": dependents,
        "sockets": [state.name for state in sockets if state.wanted or state.name in of_others],
        "with_processes": [state.name for state in states if not service_units.is_emptied(state)],
    }


def _may_start(unit: str) -> bool:
    return unit.endswith((".service", ".socket")) and not PROTECTED_UNITS.fullmatch(unit)


def _left_alone(others: Iterable[Undo]) -> set[str]:
    """Return the units that other faults keep down, with their dependents, and those of a cluster manager."""
    holding = [other for other in others if other["hold"]]
    kept = {name for other in holding for name in (*other["units"], *other.get("dependents", ()))}
    return kept | managed_units()


def must_run(undo: Undo, others: Iterable[Undo]) -> list[str]:
    """Return the units that ran before a fault, except those that another fault or a manager decides on."""
    kept = {name for other in others if other["hold"] for name in other["units"]} | managed_units()
    return [name for name, ran in undo["units"].items() if ran and name not in kept]


def pending_restarts(undo: Undo) -> set[str]:
    """Return the invocations of a fault's units that have ended, and that systemd will restart."""
    return {state.invocation for state in service_units.show(list(undo["units"])) if state.awaits_restart}


def recovery_of(
    undo: Undo, others: Sequence[Undo], pending: Collection[str] = (), is_last_look: bool = False
) -> tuple[bool, bool]:
    """Return whether all units that must run are up, and whether systemd still has to stop any on request.

    The latter also counts their dependents. A unit whose restart is still one of the `pending` counts as up.
    At the last look, so does one whose start is slow and has no main process yet, as with `Type=forking`.
    """
    states = service_units.show(must_run(undo, others))
    kept = _left_alone(others)
    dependents = service_units.show([name for name in undo.get("dependents", ()) if name not in kept])
    is_stopping = any(state.is_going_down and state.job for state in (*states, *dependents))

    def counts_as_up(state: service_units.UnitState) -> bool:
        if state.awaits_restart:
            return state.invocation in pending
        return state.up or (is_last_look and state.wanted)

    return all(map(counts_as_up, states)), is_stopping


def start_again(undo: Undo, others: Sequence[Undo]) -> list[str]:
    """Start the units that must run, even if systemd has given up on them, and then their dependents.

    Returns the dependents that would have stayed down.
    """
    states = service_units.show(must_run(undo, others))
    # The fault's stop may still wait for other units. A start replaces that job.
    down = [state.name for state in states if not state.up or state.job]
    # A hold stops the sockets, and a socket fails if it cannot start its service.
    sockets = _closed_sockets(undo, others) if down or undo["hold"] else []
    # systemd opens no socket whose service runs or is still stopping. A restart makes the socket wait.
    too_early = [
        state for state in states if (state.up or state.stopping) and set(state.sockets) & set(sockets)
    ]
    service_units.start([state.name for state in too_early], "restart")
    _start([*sockets, *down])
    had_processes = [state for state in states if state.name in undo.get("with_processes", ())]
    service_units.start([state.name for state in had_processes if service_units.is_emptied(state)], "restart")
    wanted = [name for name in undo.get("dependents", ()) if name not in _left_alone(others)]
    stopped = [state for state in service_units.show(wanted if states else ()) if not state.wanted]
    # A container that has outlived Docker ends when Docker starts again.
    outliving = filter(engine_of, wanted if STARTERS[DOCKER] in down else ())
    _start(list(dict.fromkeys([*(state.name for state in stopped), *outliving])))
    return [state.name for state in stopped if not (state.job or state.is_upheld or state.triggers)]


def _closed_sockets(undo: Undo, others: Iterable[Undo]) -> list[str]:
    """Return the sockets that listened before a fault and are down, unless another fault holds them."""
    kept = {name for other in others if other["hold"] for name in other.get("sockets", ())}
    sockets = service_units.show([name for name in undo.get("sockets", ()) if name not in kept])
    return [state.name for state in sockets if not state.up or state.job]


def _start(names: Sequence[str]) -> None:
    if names:  # also resets the count of starts, of which systemd allows only five in ten seconds by default
        service_units.systemctl("reset-failed", "--", *names)
    service_units.start(names)
