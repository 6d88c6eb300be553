# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The records of a run on this node, packed for the controller."""

from __future__ import annotations

import contextlib
import shutil
import tarfile
import time
from collections.abc import Collection, Iterable
from pathlib import Path
from typing import Optional

from ..linux.files import Lines
from ..paths import AGENT_LOG, RUNS, packed_run, run_dir, unit_name
from ..waiting import wait_until
from . import container_watch
from .exits import MARKS
from .heal import active_units
from .ledger import OVER
from .recover import read_program
from .run_journal import RunJournal, write_log
from .unit import SLACK_S

KEEP_RUNS = 5
# Seconds for an agent to write its last records once its faults are over.
FINISH_S = 2.0


def finished(folder: Path, timeout_s: float) -> bool:
    """Wait until the agent has written its last file; returns whether it has.

    An agent that still waits for the recovery from a fault gets more time: a unit may be slow to stop.
    """
    is_done = (folder / "done.json").exists
    latest = time.monotonic() + timeout_s + SLACK_S
    if wait_until(is_done, timeout_s):
        return True
    while timeout_s and time.monotonic() < latest and _awaits_recovery(folder):
        if wait_until(is_done, FINISH_S):
            return True
    return bool(wait_until(is_done, min(timeout_s, FINISH_S)))


def _awaits_recovery(folder: Path) -> bool:
    """Return whether the agent runs, and has reverted a fault whose end it has not yet recorded."""
    entries = Lines(folder / "ledger.jsonl").records()
    reverted = {entry.get("fault") for entry in entries if entry.get("event") == "revert"}
    over = {entry.get("fault") for entry in entries if entry.get("event") in OVER}
    return bool(reverted - over and active_units(folder.name))


def pack(run: str, units: Iterable[str], log_paths: Iterable[str], since_wall_ns: int) -> None:
    """Add the logs to the records, and pack everything into one archive."""
    folder = run_dir(run)
    logs = folder / "logs"
    logs.mkdir(exist_ok=True)
    journal = RunJournal(
        Lines(folder / MARKS).records(), _start_wall_ns(folder, since_wall_ns), since_wall_ns
    )
    copies = {unit: logs / f"{unit}.log" for unit in units}
    try:
        for unit, copy in copies.items():
            if container_watch.has_log(folder, unit):
                write_log(container_watch.log_of(folder, unit, since_wall_ns), copy)
            else:
                journal.copy(unit, copy)
        if not (folder / AGENT_LOG).exists():
            journal.copy(unit_name(run), logs / f"{unit_name(run)}.log", with_gaps=False)
        with tarfile.open(packed_run(run), "w:gz", compresslevel=1, format=tarfile.GNU_FORMAT) as archive:
            archive.add(folder, arcname=".", filter=_without_followed_logs)
            for name, path in archive_names(log_paths, [each.name for each in logs.iterdir()]).items():
                if path.exists():
                    archive.add(path, arcname=f"logs/{name}")
    finally:
        for copy in copies.values():  # the node keeps several runs, and its disk may be small
            copy.unlink(missing_ok=True)


def _without_followed_logs(entry: tarfile.TarInfo) -> Optional[tarfile.TarInfo]:
    return None if entry.name == f"./{container_watch.LOGS}" else entry


def _start_wall_ns(folder: Path, default: int) -> int:
    with contextlib.suppress(OSError, ValueError, KeyError):  # the run never started here
        return int(read_program(folder)["start_wall_ns"])
    return default


def archive_names(log_paths: Iterable[str], taken: Collection[str]) -> dict[str, Path]:
    """Return each log path once, by a name that no other log has."""
    names: dict[str, Path] = {}
    for path in dict.fromkeys(map(Path, log_paths)):
        name = str(path).strip("/").replace("/", "_")
        while name in names or name in taken:
            name += "_"
        names[name] = path
    return names


def forget_old_runs() -> None:
    """Remove all collected runs except the newest; run names start with their time."""
    for old in sorted(path.parent for path in RUNS.glob("*/collected"))[:-KEEP_RUNS]:
        shutil.rmtree(old)
