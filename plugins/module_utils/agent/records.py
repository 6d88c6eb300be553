# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The records of a run on this node, packed for the controller."""

from __future__ import annotations

import shutil
import subprocess
import tarfile
import time
from collections.abc import Collection, Iterable
from pathlib import Path

from ..log_end import log_end
from ..paths import AGENT_LOG, RUNS, packed_run, run_dir, unit_name

KEEP_RUNS = 5


def finished(folder: Path, timeout_s: float) -> bool:
    """Wait until the agent has written its last file; returns whether it has."""
    deadline = time.monotonic() + timeout_s
    while not (folder / "done.json").exists():
        if time.monotonic() >= deadline:
            return False
        time.sleep(0.05)
    return True


def pack(run: str, units: Iterable[str], log_paths: Iterable[str], since_wall_ns: int) -> None:
    """Add the logs to the records, and pack everything into one archive."""
    folder = run_dir(run)
    logs = folder / "logs"
    logs.mkdir(exist_ok=True)
    since = f"--since=@{since_wall_ns / 1e9:.3f}"
    for unit in units if (folder / AGENT_LOG).exists() else (*units, unit_name(run)):
        command = ["journalctl", "--no-pager", "--output=short-iso-precise", since, f"--unit={unit}"]
        journal = subprocess.run(command, capture_output=True, check=False)
        if journal.returncode == 0:  # the judge reports a missing log
            (logs / f"{unit}.log").write_bytes(journal.stdout + log_end(journal.stdout))
    with tarfile.open(packed_run(run), "w:gz", compresslevel=1, format=tarfile.GNU_FORMAT) as archive:
        archive.add(folder, arcname=".")
        for name, path in archive_names(log_paths, [each.name for each in logs.iterdir()]).items():
            if path.exists():
                archive.add(path, arcname=f"logs/{name}")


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
