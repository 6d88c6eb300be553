# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Revert what a dead agent left behind: when its unit ends, and at boot."""

from __future__ import annotations

import contextlib
import json
import subprocess
from pathlib import Path
from typing import Any

from ..linux import container_units
from ..linux.files import Lines, read_json
from ..load.early_end import EarlyEnd
from ..paths import RUNS, run_dir
from ..run_clock import RunClock
from .container_watch import EVENTS
from .exits import MAIN_EXITS, MARKS
from .ledger import OVER, Ledger
from .problems import Problems
from .undo import UndoJournal
from .unit import plan_end_s, unit_command

# Seconds after a planned power fault in which a node that boots still finishes its run.
BOOT_S = 60.0


def read_program(folder: Path) -> dict[str, Any]:
    """Return this node's part of the plan from a run's folder; raises OSError or ValueError."""
    program = dict(json.loads((folder / "program.json").read_text(encoding="utf-8")))
    EarlyEnd.read(folder).shorten(program)
    return program


def ledger_of(folder: Path, program: dict[str, Any]) -> Ledger:
    """Return the ledger of the run staged in a folder."""
    return Ledger(folder / "ledger.jsonl", program["node"], RunClock(program["start_wall_ns"]))


def revert_run(run: str) -> None:
    """Revert a run's faults that are still in the journal, and log it in the ledger; raises RuntimeError."""
    UndoJournal().remove_unfinished(run)
    left = {entry["fault"]: entry["type"] for entry in UndoJournal().entries(run)}
    if not left:
        return
    try:
        UndoJournal().revert(run)
    finally:
        still = {entry["fault"] for entry in UndoJournal().entries(run)}
        with contextlib.suppress(OSError, ValueError, KeyError):  # the run's folder is gone or damaged
            ledger = ledger_of(run_dir(run), read_program(run_dir(run)))
            for fault, kind in left.items():
                event = "error" if fault in still else "reverted"
                ledger.write(event, fault, kind, message="its agent was no longer running")


def goes_on(folder: Path) -> bool:
    """Whether a run was armed and neither it nor its plan has ended; raises OSError or ValueError."""
    armed = (read_json(folder / "armed.json") or {}).get("armed", False)
    if not armed or (folder / "done.json").exists():
        return False
    program = read_program(folder)
    booted_s = program["power_back_s"] + BOOT_S if "power_back_s" in program else 0.0
    return RunClock(program["start_wall_ns"]).now_s() < max(plan_end_s(program), booted_s)


def restore_faults(folder: Path) -> None:
    """Apply the faults that must be in place before any server starts; an error goes to the ledger."""
    from .lifecycle import FaultRun  # slow import, only needed here

    program = read_program(folder)
    ledger = ledger_of(folder, program)
    over = ledger.faults_with(OVER)
    for planned in (each for each in program["faults"] if each["id"] not in over):
        fault = FaultRun(program["run"], planned, ledger.clock, ledger, UndoJournal())
        try:
            fault.restore()
        except (OSError, RuntimeError) as error:
            fault.write("error", message=f"not restored at boot: {error}")


def recover(runs: Path = RUNS) -> None:
    """After a boot, revert the faults that survived it, then resume the plans that have not ended.

    An error in one run does not stop the others; raises RuntimeError at the end.
    """
    problems = Problems()
    folders = sorted(path.parent for path in runs.glob("*/program.json"))
    for folder in folders:
        for name in ("ledger.jsonl", "samples.jsonl", MARKS, MAIN_EXITS, EVENTS):
            with problems.of(f"{name} of {folder.name}"):
                Lines(folder / name).mend()
    UndoJournal().remove_unfinished()
    for run in sorted({entry["run"] for entry in UndoJournal().entries()}):
        with problems.of(run):
            revert_run(run)
    with problems.of("stopped containers"):
        container_units.start_stopped()
    for folder in folders:
        with problems.of(folder.name):
            if goes_on(folder):
                restore_faults(folder)
                subprocess.run(unit_command(read_program(folder), resumed=True), check=True, timeout=20)
    problems.raise_any()
