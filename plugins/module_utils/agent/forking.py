# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Start the agent of an episode by a fork, which saves starting Python and importing everything again.

The agent still has a unit of its own, with the same time limit and the same revert at its end: it joins the
unit's control group. The unit's main process waits for a lock that the agent holds until it dies.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import stat
from collections.abc import Iterator
from functools import partial
from pathlib import Path

from ..checks import system
from ..fault import fault_class
from ..linux import processes, service_units
from ..paths import AGENT_LOG, run_dir, unit_name
from ..workload import workload_class
from . import runner
from .claim import claimed
from .generator import generate
from .helpers import Forked, Helpers, fork
from .problems import TaskFailed
from .staging import Program
from .undo import UndoJournal
from .unit import ALIVE, CLEAN, NICE, start_unit

CGROUPS = Path("/sys/fs/cgroup")
_TRIED: set[str] = set()
"""The fault types that the standing agent has checked, so that its forks know what the kernel accepts."""


def preload(program: Program) -> None:
    """Load the clients, workloads and fault types of a program into the standing agent."""
    for part in program["load"]:
        with contextlib.suppress(Exception):  # the generator reports errors, and needs no policy
            workload_class(part["workload"], part["system"])
            system.client_module(part["system"]).event_loop_policy()
    for fault in program["faults"]:
        if fault["type"] not in _TRIED:
            _TRIED.add(fault["type"])
            with contextlib.suppress(Exception):  # the episode's own check reports errors
                fault_class(fault["type"]).capable(fault["node"])


def start_forked(program: Program) -> None:
    """Stage a host's part of an episode; raises TaskFailed. The calling process ends up in the unit too."""
    folder = run_dir(program["run"])
    with claimed(program["run"]):
        folder.mkdir(parents=True)
        alive = os.open(folder / ALIVE, os.O_CREAT | os.O_RDWR, 0o600)
        fcntl.flock(alive, fcntl.LOCK_EX)
        start_unit(program, forked=True)
        _join(unit_name(program["run"]))
    fork(partial(_be_agent, folder, program, alive))
    os.close(alive)


def _join(unit: str) -> None:
    """Move this process into the control groups of a unit's main process."""
    found = processes.of_units([unit])
    pid = found[0].pid if found else service_units.show([unit])[0].main_pid
    try:
        own, wanted = (Path(f"/proc/{each}/cgroup").read_text(encoding="utf-8") for each in ("self", pid))
        for group in groups_to_join(own, wanted, (CGROUPS / "cgroup.procs").exists()):
            (group / "cgroup.procs").write_text(str(os.getpid()), encoding="utf-8")
    except OSError as error:
        raise TaskFailed(f"the agent cannot join its unit: {error}") from None


def groups_to_join(own: str, wanted: str, only_v2: bool) -> Iterator[Path]:
    """Yield the folder of each control group in which two texts of `/proc/PID/cgroup` differ. Pure."""
    for line in sorted(set(wanted.splitlines()) - set(own.splitlines())):
        _number, controllers, path = line.split(":", 2)
        hierarchy = "" if only_v2 else controllers.removeprefix("name=") or "unified"
        yield CGROUPS / hierarchy / path.lstrip("/")


def _be_agent(folder: Path, program: Program, alive: int) -> int:
    _leave_session(folder)
    names = [part["generator"] for part in program["load"]]
    pids = {name: fork(partial(_be_generator, folder, name, alive)) for name in names}
    helpers = Helpers(folder, {("load", name): Forked(pid) for name, pid in pids.items()})
    status = runner.main(str(folder), helpers=helpers)
    if not UndoJournal().entries(program["run"]):
        (folder / CLEAN).touch()
    return status


def _be_generator(folder: Path, name: str, alive: int) -> int:
    os.close(alive)
    return generate(str(folder), name)


def _leave_session(folder: Path) -> None:
    """Let go of the controller's connection, and take the settings that the unit would give."""
    os.setsid()
    os.chdir(folder)
    with contextlib.suppress(PermissionError):
        os.setpriority(os.PRIO_PROCESS, 0, NICE)
    (folder / AGENT_LOG).parent.mkdir()
    log = os.open(folder / AGENT_LOG, os.O_CREAT | os.O_WRONLY | os.O_APPEND, 0o644)
    for number in [int(path.name) for path in Path("/proc/self/fd").iterdir()]:
        with contextlib.suppress(OSError):  # that of the listing is closed by now
            if number in (1, 2) or stat.S_IFMT(os.fstat(number).st_mode) in (stat.S_IFIFO, stat.S_IFSOCK):
                os.dup2(log, number, inheritable=number <= 2)
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
