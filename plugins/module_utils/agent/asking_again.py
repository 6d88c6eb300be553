# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ask a system that hung in an episode again: its generators repeat what they had left open."""

from __future__ import annotations

import asyncio
import math
import os
import signal
from functools import partial
from pathlib import Path
from typing import Any

from ..checks.system import client_module, warm_up
from ..linux.parent_death import die_with_parent
from ..load.main import resume_run
from ..load.saved_state import read_state
from .generator import command_load
from .helpers import fork
from .recover import read_program
from .unit import SLACK_S, plan_end_s


def longest_resume_s(program: dict[str, Any]) -> float:
    """Return the seconds after which the resumed generators of a host are killed."""
    command_s = 2 * program.get("checks", {}).get("recovery_wait_s", 0.0)
    return float(plan_end_s(program) - program["duration_s"] + command_s + SLACK_S)


def resume_load(folder: Path, generator: str) -> None:
    """Repeat what a generator had left open, with fresh deadlines; raises RuntimeError.

    It appends to the history and rewrites the generator's summary, so that the records then give the
    verdict of the second wait. It does nothing if nothing was open.
    """
    program = read_program(folder)
    wanted = next(part for part in program["load"] if part["generator"] == generator)
    state = _open_state(folder, wanted)
    if state is None:
        return
    if "command" in wanted:
        load = command_load(folder, program, wanted, state.summary["history"])
        status = asyncio.run(load.run_again(state))
    else:
        for group in wanted["clients"]:
            warm_up(wanted["system"], group["endpoints"], group.get("options"))
        status = resume_run(wanted, state, str(folder), client_module(wanted["system"]))
    if status != 0:
        raise RuntimeError(f"generator {generator} was stopped while it asked again")


def resume_loads(folder: Path) -> list[str]:
    """Resume this host's generators side by side; returns those that had something open.

    Each runs in a child with a time limit. The caller and the children die with their parents.
    Raises RuntimeError if a generator cannot be resumed, or does not finish.
    """
    if not (folder / "done.json").exists():
        raise RuntimeError(f"the run {folder.name} has not ended on this node")
    program = read_program(folder)
    names = [part["generator"] for part in program["load"] if _open_state(folder, part) is not None]
    die_with_parent()
    limit_s = longest_resume_s(program)
    pids = {name: fork(partial(_be_generator, folder, name, limit_s)) for name in names}
    statuses = {name: os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]) for name, pid in pids.items()}
    for name, status in statuses.items():
        if status != 0:
            raise RuntimeError(f"generator {name} ended with status {status} while it asked again")
    return names


def _open_state(folder: Path, wanted: dict[str, Any]) -> Any:
    if "locustfile" in wanted:  # nothing follows its load
        return None
    return read_state(folder, wanted["generator"])


def _be_generator(folder: Path, generator: str, limit_s: float) -> int:
    die_with_parent()
    signal.signal(signal.SIGALRM, signal.SIG_DFL)
    signal.alarm(math.ceil(limit_s))
    os.dup2(2, 1)  # a client's output must not pass for the task's answer
    os.chdir(folder)
    resume_load(folder, generator)
    return 0
