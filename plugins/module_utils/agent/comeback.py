# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Wait until this node's servers are healthy again, and run the operator's step for one that is not."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any, TypedDict

from ..checks import system as systems
from ..checks.executing import run_step
from ..linux import service_units, socket_activation
from ..linux.files import Lines
from ..linux.service_units import UnitState
from ..paths import unit_name
from .heal import active_units
from .ledger import ASKED_AGAIN, STOPPED_EARLY, WOKEN, Ledger
from .recover import ledger_of, read_program
from .unit import STEP_TIMEOUT_S

POLL_S = 0.2
# The longest wait for a server, before or after the operator's step.
LONGEST_WAIT_S = 600.0
# The shortest wait, in which a server that exits again and again is seen to do so.
LEAST_WAIT_S = 10.0
# Seconds after the planned end from which the server's state no longer says anything about the run.
TOO_LATE_S = 900.0


class Server(TypedDict):
    """This node's part of one system, and the operator's `step` for it; that may be empty."""

    system: str
    units: list[str]
    step: list[str]


def time_for_step_s(wait_s: float) -> float:
    """Return the seconds after an outage within which the operator's step has ended."""
    return min(wait_s, LONGEST_WAIT_S) + STEP_TIMEOUT_S


async def recover_from_outage(
    ledger: Ledger, from_s: float, system: str, units: list[str], wait_s: float, step: list[str]
) -> None:
    """Run the operator's step within the run, unless the server is healthy within `wait_s` after `from_s`.

    The step may be harmful to a server that is still starting, so only a failed unit ends the wait early.
    """
    await ledger.clock.until(from_s)
    deadline_s = ledger.clock.now_s() + wait_s
    while not (await asyncio.to_thread(systems.status, system)).get("healthy"):
        if await asyncio.to_thread(wake_once, ledger, units):
            continue
        states = await asyncio.to_thread(service_units.show, units)
        if ledger.clock.now_s() >= deadline_s or any(state.active == "failed" for state in states):
            began_s = round(ledger.clock.now_s(), 6)
            outcome = await asyncio.to_thread(_run, step)
            ledger.write(
                "recovery_step", system=system, began_s=began_s, command=step, outcome=outcome, in_run=True,
                **_prospects(states),
            )  # fmt: skip
            return
        await asyncio.sleep(POLL_S)


def wake_once(ledger: Ledger, units: Sequence[str]) -> bool:
    """Start the units that wait behind their sockets; returns whether there were any.

    A unit that has exited again stays down, or it could seem healthy just after each start.
    """
    entries = Lines(ledger.path).records()
    tried = {unit for entry in entries if entry.get("event") == WOKEN for unit in entry["units"]}
    woken = socket_activation.wake([unit for unit in units if unit not in tried])
    if woken:
        ledger.write(WOKEN, units=woken)
    return bool(woken)


class Comeback:
    """The wait for all servers of this node after a run.

    A server has `wait_s` from the end of the run. An operator's step, on this node or on another one, starts
    that time again: the server may only have been waiting for the one that needed the step. `helped_s` is
    the run's time at which the last step on any node has ended.
    """

    def __init__(self, folder: Path, servers: Sequence[Server], wait_s: float, helped_s: float = 0.0):
        self._program = read_program(folder)
        self._ledger = ledger_of(folder, self._program)
        self._servers = servers
        self._wait_s = min(wait_s, LONGEST_WAIT_S)
        self._helped_s = helped_s

    def run_steps(self) -> float:
        """Run the step of each server that stays unhealthy, once; returns when the last step has ended."""
        if not self._concerns_the_run():
            return 0.0
        for server in self._servers:
            has_run = any(entry.get("system") == server["system"] for entry in self._steps())
            if not server["step"] or has_run:
                continue
            if trouble := _troubles_after(self._left_s(), [server], self._ledger).get(server["system"]):
                began_s = round(self._ledger.clock.now_s(), 6)
                outcome = _run(server["step"])
                self._ledger.write(
                    "recovery_step", system=server["system"], began_s=began_s, command=server["step"],
                    outcome=outcome, abandoned=trouble["abandoned"], timed_out=trouble["timed_out"],
                )  # fmt: skip
        return max((float(entry["t_s"]) for entry in self._steps()), default=0.0)

    def await_health(self) -> None:
        """Wait for all servers, help those that have a step, and record each that stays unhealthy."""
        if not self._concerns_the_run():
            return
        self.run_steps()
        for system, trouble in _troubles_after(self._left_s(), self._servers, self._ledger).items():
            self._ledger.write("unhealthy", system=system, waited_s=self._wait_s, **trouble)

    def _concerns_the_run(self) -> bool:
        """Return whether the servers' health still says anything about the run."""
        entries = Lines(self._ledger.path).records()
        was_stopped = any(entry.get("message") == STOPPED_EARLY for entry in entries)
        other_runs = set(active_units()) - {unit_name(self._program["run"])}
        is_too_late = self._ledger.clock.now_s() > self._since_s() + TOO_LATE_S
        return not (was_stopped or other_runs or is_too_late)

    def _steps(self) -> list[dict[str, Any]]:
        return [
            entry for entry in Lines(self._ledger.path).records() if entry.get("event") == "recovery_step"
        ]

    def _since_s(self) -> float:
        """Return the latest of: the end of the load, of a fault or of a step; the start of a second wait."""
        faults_s = [fault["end_s"] for fault in self._program.get("faults", ())]
        steps_s = [entry["t_s"] for entry in self._steps()]
        entries = Lines(self._ledger.path).records()
        again_s = [entry["t_s"] for entry in entries if entry.get("event") == ASKED_AGAIN]
        if any(entry.get("stopping") for entry in entries):  # a fault ends only after a slow stop
            faults_s += [entry["t_s"] for entry in entries if entry.get("event") == "gone"]
        return float(max(self._program["duration_s"], self._helped_s, *faults_s, *steps_s, *again_s))

    def _left_s(self) -> float:
        """Return what is left of the wait; the generators may have spent some of it."""
        waited_s = max(self._ledger.clock.now_s() - self._since_s(), 0.0)
        return max(self._wait_s - waited_s, min(self._wait_s, LEAST_WAIT_S))


def _troubles_after(wait_s: float, servers: Sequence[Server], ledger: Ledger) -> dict[str, dict[str, Any]]:
    """Return what is wrong with each server that stays unhealthy for this long, by its system."""
    deadline_s = time.monotonic() + wait_s
    first_states: dict[str, list[UnitState]] = {}
    while True:
        troubles = {}
        for server in servers:
            health = systems.status(server["system"], short=True)
            if not health.get("healthy") and wake_once(ledger, server["units"]):
                health = systems.status(server["system"], short=True)
            if not health.get("healthy"):
                states = service_units.show(server["units"])
                first = first_states.setdefault(server["system"], states)
                exited = [now.name for before, now in zip(first, states) if has_exited(before, now)]
                troubles[server["system"]] = {
                    "error": health.get("error"),
                    "exited": exited,
                    **_prospects(states),
                }
        if not troubles or time.monotonic() >= deadline_s:
            return troubles
        servers = [server for server in servers if server["system"] in troubles]
        time.sleep(POLL_S)


def _prospects(states: Sequence[UnitState]) -> dict[str, Any]:
    """Return the units that no more time would have helped, and those that it might have."""
    return {
        "abandoned": [state.name for state in states if state.is_abandoned],
        "timed_out": [state.name for state in states if state.has_timed_out],
    }


def has_exited(before: UnitState, now: UnitState) -> bool:
    """Whether a unit was started and exited again: systemd gave up, will restart it, or has done so. Pure."""
    restarted = before.invocation not in ("", now.invocation)
    return now.active == "failed" or now.sub.startswith("auto-restart") or restarted


def _run(command: Sequence[str]) -> str:
    """Run a command, and return how it ended."""
    ended = run_step(command, STEP_TIMEOUT_S)
    if ended.status is None:
        return ended.words
    return f"exit status {ended.status} {ended.errors.strip()[-200:]}".strip()
