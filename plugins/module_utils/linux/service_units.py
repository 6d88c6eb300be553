# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Query and start the systemd services of this node, and the hosted units that count as services."""

from __future__ import annotations

import contextlib
import json
import re
import struct
import subprocess
from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import groupby

from . import container_units, engine_containers, hosted_units, processes, systemd_bus
from .engine_containers import PODMAN, STARTERS
from .hosted_units import HostedUnit, is_hosted
from .managed_units import managed_units
from .unit_jobs import Starter

PROPERTIES = (
    "Id,LoadState,ActiveState,SubState,MainPID,NRestarts,InvocationID,ActiveEnterTimestampMonotonic,Job,"
    "Result,TriggeredBy,UpheldBy,RequiredBy,BoundBy,ConsistsOf"
)
# Attempts to query systemd when a signal ends the command.
ASK_AGAIN = 5
DEPENDENTS = ("RequiredBy", "BoundBy", "ConsistsOf")
"""The properties with the units that systemd stops together with a unit."""
STARTING = ("active", "activating", "reloading")


@dataclass(frozen=True)
class UnitState:
    """A snapshot of one unit; `active_at_s` is when it last became active, on the monotonic clock."""

    name: str
    load: str
    active: str
    sub: str
    main_pid: int
    restarts: int
    invocation: str
    active_at_s: float
    job: bool
    result: str = ""
    triggers: tuple[str, ...] = ()
    """The sockets, timers and paths that start it."""
    dependents: tuple[str, ...] = ()
    is_upheld: bool = False
    """Whether another unit keeps starting it."""

    @property
    def up(self) -> bool:
        """Whether it is running, or is starting and already has a process."""
        return self.active in ("active", "reloading") or (self.active == "activating" and self.main_pid > 0)

    @property
    def wanted(self) -> bool:
        """Whether it is running, is starting, or waits for systemd to restart it."""
        return self.active in STARTING

    @property
    def awaits_restart(self) -> bool:
        """Whether it has ended, and starts again after its `RestartSec`."""
        return self.sub.startswith("auto-restart")

    @property
    def sockets(self) -> list[str]:
        """The socket units that start it."""
        return [name for name in self.triggers if name.endswith(".socket")]

    @property
    def has_timed_out(self) -> bool:
        """Whether systemd has ended it for being too slow."""
        return self.result in ("timeout", "watchdog")

    @property
    def is_abandoned(self) -> bool:
        """Whether it is down and will stay so, however long one waits, and not because it was too slow."""
        if self.job or self.has_timed_out or self.load == "not-found":
            return False
        return self.active == "failed" or (self.active == "inactive" and not self.triggers)

    @property
    def stopping(self) -> bool:
        """Whether systemd has begun to stop it, and waits for its processes or its `ExecStop`."""
        return self.active == "deactivating"

    @property
    def is_going_down(self) -> bool:
        """Whether it is stopping, or still runs only because its stop or restart waits for other units."""
        return self.stopping or (self.active == "active" and self.job)


def parse_show(text: str) -> list[UnitState]:
    """Return the states of units from the output of `systemctl show`, one block of lines per unit."""
    blocks = [block for block in re.split(r"\n\s*\n", text) if block.strip()]
    return [_state(block.splitlines()) for block in blocks]


def _state(lines: Sequence[str]) -> UnitState:
    properties = dict(line.split("=", 1) for line in lines if "=" in line)
    return UnitState(
        name=properties.get("Id", ""),
        load=properties.get("LoadState", ""),
        active=properties.get("ActiveState", ""),
        sub=properties.get("SubState", ""),
        main_pid=int(properties.get("MainPID") or 0),
        restarts=int(properties.get("NRestarts") or 0),
        invocation=properties.get("InvocationID", ""),
        active_at_s=int(properties.get("ActiveEnterTimestampMonotonic") or 0) / 1e6,
        job=bool(properties.get("Job")),
        result=properties.get("Result", ""),
        triggers=tuple(sorted(properties.get("TriggeredBy", "").split())),
        dependents=tuple(sorted(unit for name in DEPENDENTS for unit in properties.get(name, "").split())),
        is_upheld=bool(properties.get("UpheldBy")),
    )


def state_in(message: bytes) -> UnitState:
    """Return the state of a unit from the message with its properties; raises struct.error. Pure."""

    def text(name: str) -> str:
        return systemd_bus.content(message, name).decode(errors="replace")

    def number(name: str, signature: str, layout: str) -> int:
        return int((systemd_bus.value(message, name, signature, layout) or (0,))[0])

    return UnitState(
        name=text("Id"),
        load=text("LoadState"),
        active=text("ActiveState"),
        sub=text("SubState"),
        main_pid=number("MainPID", "u", "I"),
        restarts=number("NRestarts", "u", "I"),
        invocation=systemd_bus.content(message, "InvocationID", "ay").hex(),
        active_at_s=number("ActiveEnterTimestampMonotonic", "t", "Q") / 1e6,
        job=number("Job", "(uo)", "I") != 0,
        result=text("Result") if systemd_bus.value(message, "Result", "s", "I") else "",  # a target has none
        triggers=tuple(sorted(systemd_bus.strings(message, "TriggeredBy"))),
        dependents=tuple(sorted(unit for name in DEPENDENTS for unit in systemd_bus.strings(message, name))),
        is_upheld=bool(systemd_bus.strings(message, "UpheldBy")),
    )


def show(names: Sequence[str]) -> list[UnitState]:
    """Return the states of units, in the order of `names`; for an alias, the state has the real name."""
    if not names:
        return []
    return [_with_hosted(state) for state in _states(names)]


def _states(names: Sequence[str]) -> list[UnitState]:
    if not any(map(is_hosted, names)):
        with contextlib.suppress(OSError, struct.error):  # systemctl also completes names, and needs no root
            return [state_in(message) for message in systemd_bus.all_properties(names)]
    return parse_show(systemctl("show", f"--property={PROPERTIES}", "--", *names).stdout)


def _with_hosted(state: UnitState) -> UnitState:
    """Return a state with the units that it hosts among the dependents: they end when it does."""
    hosted = hosted_units.ending_with(state.name)
    return replace(state, dependents=tuple(sorted({*state.dependents, *hosted}))) if hosted else state


def server_pid(state: UnitState) -> int:
    """Return the main process of a unit; if that only waits for a container, the first one in there."""
    return next((container.pid for container in engine_containers.running([state.name])), state.main_pid)


def properties(unit: str, names: Sequence[str]) -> dict[str, str]:
    """Return some properties of one unit, as `systemctl show` prints them."""
    lines = systemctl("show", f"--property={','.join(names)}", "--", unit).stdout.splitlines()
    return dict(line.split("=", 1) for line in lines if "=" in line)


def services() -> list[str]:
    """Return the names of the services that are running, have failed or wait for a restart."""
    done = systemctl("list-units", "--type=service", "--all", "--output=json", "--no-pager")
    units = json.loads(done.stdout or "[]")
    names = [unit["unit"] for unit in units if unit["sub"] in ("running", "failed", "auto-restart")]
    hosted = hosted_units.named(hosted_units.names())
    return list(dict.fromkeys([*names, *(unit for unit, one in hosted.items() if one.pid)]))


def stopping() -> bool:
    """Whether this node is shutting down; units then cannot start and need not."""
    for _ in range(ASK_AGAIN):
        done = systemctl("is-system-running")
        if done.returncode >= 0:  # systemd also signals commands of a unit that it is stopping
            break
    return done.stdout.strip() == "stopping"


def is_emptied(state: UnitState) -> bool:
    """Return whether a unit counts as active without any process, as one from an init script does."""
    return state.sub == "exited" and not processes.of_units([state.name])


def start(names: Sequence[str], verb: str = "start") -> None:
    """Start or restart units without waiting, except a cluster manager's; raises RuntimeError."""
    names = [name for name in names if name not in managed_units()]
    if not names:
        return
    done = systemctl(verb, "--no-block", "--", *names)
    if done.returncode != 0 and not stopping():
        raise RuntimeError(f"systemctl {verb} {' '.join(names)}: {done.stderr.strip()}")


def start_command(unit: str) -> list[str]:
    """Return the command that starts a unit."""
    hosted = hosted_units.named([unit]).get(unit)
    return hosted.command("start") if hosted else ["systemctl", "start", unit]


def systemctl(*arguments: str) -> subprocess.CompletedProcess[str]:
    """Run systemctl, or do the same for the hosted units among the names after `--`.

    The caller checks the exit status.
    """
    end = arguments.index("--") + 1 if "--" in arguments else len(arguments)
    command = arguments[:end]
    hosted = hosted_units.named(arguments[end:])
    if not hosted:
        return _run(*arguments)
    starters = {unit: _starter(unit) for unit in {one.starter for one in hosted.values()}}
    results = []
    for are_hosted, names in groupby(arguments[end:], hosted.__contains__):
        if are_hosted:
            results += [_for_hosted(command, hosted[name], starters[hosted[name].starter]) for name in names]
        else:
            results.append(_run(*command, *names))
    status = next((done.returncode for done in results if done.returncode), 0)
    output = "\n".join(done.stdout for done in results)
    return subprocess.CompletedProcess(arguments, status, output, "".join(done.stderr for done in results))


def _starter(unit: str) -> Starter:
    (state,) = _states([unit])
    starter = Starter(state.up, is_starting=state.job or state.active == "activating")
    if unit != STARTERS[PODMAN]:
        return starter
    commands = _run("show", "--property=ExecStart", "--", unit).stdout
    return starter._replace(policies=container_units.policies_started_by(commands))


def _for_hosted(
    command: Sequence[str], hosted: HostedUnit, starter: Starter
) -> subprocess.CompletedProcess[str]:
    verb, *options = command
    # Early in a boot, a job would wait for the engine, and that for the recovery which has asked for the job.
    has_nothing_to_stop = not (hosted.pid or starter.is_up or "--no-block" in options)
    if verb in ("start", "restart") or (verb == "stop" and not has_nothing_to_stop):
        return hosted.run_job(verb, waits="--no-block" not in options)
    lines = []
    if verb == "show":
        wanted = options[0].removeprefix("--property=").split(",")
        for name, text in hosted.properties(starter).items():
            if name in wanted:
                lines.append(f"{text}\n" if "--value" in options else f"{name}={text}\n")
    return subprocess.CompletedProcess(command, 0, "".join(lines), "")


def _run(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["systemctl", *arguments], capture_output=True, text=True, check=False, timeout=20)
