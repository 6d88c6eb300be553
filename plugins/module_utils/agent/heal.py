# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Heal a node: stop all runs and revert all faults, even those without a journal entry."""

from __future__ import annotations

import json
import subprocess
import time
from pathlib import Path
from typing import Any, Optional

from ..fault import fault_class, fault_kinds
from ..linux.files import write_json
from ..linux.tools import try_tool
from ..paths import RUNS, unit_name
from .problems import Problems
from .staging import PROGRAM, STAGED
from .undo import UndoJournal
from .unit import TAKE_BACK_S

# Seconds for a unit to stop its agent and revert all its faults.
STOP_S = TAKE_BACK_S + 60
# Has a file for each unit of `systemd-run`, which is much quicker to look for than to ask systemd.
TRANSIENT_UNITS = Path("/run/systemd/transient")


def active_units(run: str = "*") -> list[str]:
    """Return the active units of one run, or of all, on this node."""
    if TRANSIENT_UNITS.is_dir() and not any(TRANSIENT_UNITS.glob(unit_name(run))):
        return []
    done = try_tool(
        "systemctl", "list-units", "--all", "--plain", "--no-legend", "--output=json", unit_name(run)
    )
    return [unit["unit"] for unit in json.loads(done.stdout or "[]")]


def busy_with(run: str) -> str:
    """Return the error message for a node on which a run is active."""
    return f"the run {run} is active on this node; wait until it ends, or run `testbed heal`"


def to_heal(run: Optional[str] = None, with_traces: bool = True) -> dict[str, Any]:
    """Return what `heal` would do, without changing anything."""
    kinds, entries = fault_kinds() if run is None and with_traces else [], UndoJournal().entries(run)
    recorded = [entry["undo"].get("trace") for entry in entries]
    traces = [undo["trace"] for kind in kinds for undo in fault_class(kind).leftovers()]
    return {
        "stopped": active_units(run or "*"),
        "reverted": [entry["fault"] for entry in entries],
        "swept": [trace for trace in traces if trace not in recorded],
    }


def heal(run: Optional[str] = None) -> dict[str, Any]:
    """Stop every run and revert every fault, or those of one run; returns `{"stopped", "reverted", "swept"}`.

    A failed step does not stop the others: the sweep may revert what the journal cannot. If any step
    failed, raises RuntimeError at the end.
    """
    problems, done = Problems(), {name: list[str]() for name in ("stopped", "reverted", "swept")}
    with problems.of("the journal"):  # read first: a run that is stopped reverts its own faults
        done["reverted"] = [entry["fault"] for entry in UndoJournal().entries(run)]
    with problems.of("the units of runs"):
        for unit in active_units(run or "*"):
            with problems.of(unit):
                subprocess.run(["systemctl", "stop", unit], check=False, timeout=STOP_S, capture_output=True)
                done["stopped"].append(unit)
    with problems.of("the journal"):
        UndoJournal().revert(run)
    if run is None:
        done["swept"] = sweep(problems)
    end_plans(problems, run or "*")
    problems.raise_any()
    return done


def end_plans(problems: Problems, run: str = "*") -> None:
    """Mark all staged plans as done, so that none is resumed after a reboot."""
    for program in (*RUNS.glob(f"{run}/{STAGED}"), *RUNS.glob(f"{run}/{PROGRAM}")):
        if not (done := program.with_name("done.json")).exists():
            with problems.of(str(done)):
                write_json(done, {"healed_wall_ns": time.time_ns()}, durable=True)


def sweep(problems: Problems) -> list[str]:
    """Revert every fault that still has a trace on this node; returns the names of the traces."""
    swept = []
    for kind in fault_kinds():
        with problems.of(kind):
            for undo in fault_class(kind).leftovers():
                with problems.of(undo["trace"]):
                    fault_class(kind).revert(undo)
                    swept.append(undo["trace"])
    return swept


def active() -> list[dict[str, Any]]:
    """Return the active faults on this node: id, type, run, start and end (wall clock, ns), and trace.

    For a trace without a journal entry, only type and trace are known.
    """
    before = UndoJournal().entries()  # a fault may start or end during the search for traces
    leftovers = [(kind, undo) for kind in fault_kinds() for undo in fault_class(kind).leftovers()]
    journaled = [
        {
            "fault": entry["fault"],
            "type": entry["type"],
            "run": entry["run"],
            "since_wall_ns": entry.get("since_wall_ns"),
            "until_wall_ns": entry.get("until_wall_ns"),
            "left_s": _left_s(entry.get("until_wall_ns")),
            "trace": entry["undo"]["trace"],
        }
        for entry in UndoJournal().entries()
    ]
    traces = {entry["trace"] for entry in journaled} | {entry["undo"]["trace"] for entry in before}
    strays = [
        {
            "fault": None,
            "type": kind,
            "run": None,
            "since_wall_ns": None,
            "until_wall_ns": None,
            "left_s": None,
            "trace": undo["trace"],
        }
        for kind, undo in leftovers
        if undo["trace"] not in traces
    ]
    return journaled + strays


def _left_s(until_wall_ns: Any) -> Any:
    return None if until_wall_ns is None else round((until_wall_ns - time.time_ns()) / 1e9, 3)
