# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Wait until this node's server is healthy again, and run the operator's step if it is not."""

from __future__ import annotations

import asyncio
import subprocess
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from ..linux import service_units
from ..linux.files import Lines
from ..linux.service_units import UnitState
from ..paths import unit_name
from . import system as systems
from .heal import active_units
from .ledger import STOPPED_EARLY, Ledger
from .recover import ledger_of, read_program
from .unit import STEP_TIMEOUT_S

POLL_S = 0.2
# The longest wait; two of them and the operator's step must fit into the time for collecting.
LONGEST_WAIT_S = 600.0
# The shortest wait, in which a server that exits again and again is seen to do so.
LEAST_WAIT_S = 10.0
# Seconds after the planned end from which the server's state no longer says anything about the run.
TOO_LATE_S = 900.0


def time_for_step_s(wait_s: float) -> float:
    """Return the seconds after an outage within which the operator's step has ended."""
    return min(wait_s, LONGEST_WAIT_S) + STEP_TIMEOUT_S


async def recover_from_outage(
    ledger: Ledger, from_s: float, system: str, units: list[str], wait_s: float, step: list[str]
) -> None:
    """Run the operator's step within the run, unless the server is healthy within `wait_s` after `from_s`.

    The step may be harmful to a server that is still starting, so only a failed unit ends the wait early.
    """
    loop = asyncio.get_running_loop()
    await ledger.clock.until(from_s)
    deadline_s = ledger.clock.now_s() + wait_s
    while not (await loop.run_in_executor(None, systems.status, system)).get("healthy"):
        states = await loop.run_in_executor(None, service_units.show, units)
        if ledger.clock.now_s() >= deadline_s or any(state.active == "failed" for state in states):
            began_s = round(ledger.clock.now_s(), 6)
            outcome = await loop.run_in_executor(None, _run, step)
            ledger.write("recovery_step", began_s=began_s, command=step, outcome=outcome, in_run=True)
            return
        await asyncio.sleep(POLL_S)


def await_comeback(folder: Path, system: str, units: list[str], wait_s: float, step: list[str]) -> None:
    """After a run, wait for the server, and if need be again after the operator's `step`; that runs once."""
    program = read_program(folder)
    ledger = ledger_of(folder, program)
    entries = list(Lines(ledger.path).records())
    stopped = any(entry.get("message") == STOPPED_EARLY for entry in entries)
    steps_s = [entry["t_s"] for entry in entries if entry.get("event") == "recovery_step"]
    disturbed = set(active_units()) - {unit_name(program["run"])}
    if stopped or disturbed or ledger.clock.now_s() > program["duration_s"] + TOO_LATE_S:
        return
    wait_s = min(wait_s, LONGEST_WAIT_S)
    # The generators may have waited for the system since the end.
    end_s = max([program["duration_s"], *steps_s, *(fault["end_s"] for fault in program.get("faults", ()))])
    left_s = max(wait_s - max(ledger.clock.now_s() - end_s, 0.0), min(wait_s, LEAST_WAIT_S))
    trouble = _trouble_after(left_s, system, units)
    if trouble and step and not steps_s:
        ledger.write(
            "recovery_step", began_s=round(ledger.clock.now_s(), 6), command=step, outcome=_run(step)
        )
        trouble = _trouble_after(wait_s, system, units)
    if trouble:
        ledger.write("unhealthy", waited_s=wait_s, **trouble)


def _trouble_after(wait_s: float, system: str, units: Sequence[str]) -> dict[str, Any]:
    """Return what is wrong with a server that stays unhealthy for this long; empty once it is healthy."""
    began_s, first = time.monotonic(), None
    while not (health := systems.status(system, short=True)).get("healthy"):
        states = service_units.show(units)
        first = first or states
        if time.monotonic() - began_s >= wait_s:
            exited = [now.name for before, now in zip(first, states) if has_exited(before, now)]
            return {"error": health.get("error"), "exited": exited}
        time.sleep(POLL_S)
    return {}


def has_exited(before: UnitState, now: UnitState) -> bool:
    """Whether a unit was started and exited again: systemd gave up, will restart it, or has done so. Pure."""
    restarted = before.invocation not in ("", now.invocation)
    return now.active == "failed" or now.sub.startswith("auto-restart") or restarted


def _run(command: Sequence[str]) -> str:
    """Run a command, and return how it ended."""
    try:
        done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=STEP_TIMEOUT_S)
    except (OSError, ValueError, subprocess.TimeoutExpired) as error:
        return str(error)
    return f"exit status {done.returncode} {done.stderr.strip()[-200:]}".strip()
