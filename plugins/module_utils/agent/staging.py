# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Start a run in two steps, so that the start instant is chosen only when every process is ready.

`stage` writes `staged.json` and starts the run's unit. Each process imports what it needs, reports that it is
ready, and waits. `arm` then writes `program.json`, which has the start instant.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any, Callable

from ..linux.files import read_json, sync, write_json
from ..slowness import scaled
from ..waiting import wait_until

STAGED, PROGRAM = "staged.json", "program.json"
# Seconds that a staged process waits for the start instant, and a task for that process.
WAIT_S = scaled(60.0)
POLL_S = scaled(0.01)

Program = dict[str, Any]


def wait_for(condition: Callable[[], object]) -> bool:
    """Return whether a condition is met within `WAIT_S`."""
    return bool(wait_until(condition, WAIT_S, POLL_S))


def read_staged(folder: Path) -> Program:
    """Return this host's part of a run, which may have no start instant yet."""
    return dict(read_json(folder / STAGED) or read_json(folder / PROGRAM))


def ready_file(folder: Path, *process: str) -> Path:
    """Return the file with which a process, named by its verb and arguments, reports that it is ready."""
    return folder / ".".join(["ready", *process])


def await_program(folder: Path, *process: str) -> Program:
    """Report that a process is ready, and return its program; exits if no start instant comes."""
    if not (folder / PROGRAM).exists():
        ready_file(folder, *process).touch()
        if not wait_for((folder / PROGRAM).exists):
            raise SystemExit(f"the controller named no start instant within {WAIT_S:.0f} s")
    return dict(read_json(folder / PROGRAM))


def set_start(folder: Path, start_wall_ns: int) -> None:
    """Give the waiting processes their start instant. They need not wait for the disk."""
    program = {**read_staged(folder), "start_wall_ns": start_wall_ns}
    write_json(folder / PROGRAM, program)
    for path in (folder / PROGRAM, folder) if program.get("durable", True) else ():
        sync(path)
