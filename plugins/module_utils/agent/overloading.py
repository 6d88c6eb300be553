# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a controller asks of a twin's hosts to overload the site, and to see what gives way."""

from __future__ import annotations

import asyncio
import contextlib
import re
import time
from collections import Counter
from collections.abc import Collection, Sequence
from pathlib import Path
from typing import Any

from ..checks.surge import LONGEST_S, Step, Surge
from ..jobs import supervising
from ..linux import own_limits, processes, service_units
from ..linux.files import read_json, write_json
from ..linux.sockets import TCP, Socket, list_sockets
from ..linux.tools import try_tool
from ..load.hidden_parts import with_whole_url
from ..paths import AGENT, agent_python, run_dir
from .enrolment import require_own_host
from .recover import read_program

Answer = dict[str, Any]
STATE = "surge.json"
START_S = 30.0
UNIT_FAILED = "MESSAGE_ID=d9b373ed55a64feb8242e02dbe79a49c"
"""systemd logs this for any exit that is not clean, even if it then restarts the unit."""
FIREWALL_LISTINGS = (("nft", "list", "ruleset"), ("iptables-legacy-save",), ("ipset", "save"))


def start_surge(check: bool, run: str, generator: str, slow_s: float) -> Answer:
    """Start to send the request of one of a run's generators at a rising rate. That ends by itself."""
    require_own_host()
    command = [*agent_python().split(), str(AGENT), "surge", run, generator, str(slow_s)]
    supervising.start_command(command, START_S + LONGEST_S)
    return {}


def surge(run: str, generator: str, slow_s: str) -> None:
    """Be the process that `start_surge` starts."""
    load = next(part for part in read_program(run_dir(run))["load"] if part["generator"] == generator)

    def report(step: Step, has_ended: bool) -> None:
        state = {"rate": step.rate, "is_late": step.is_late, "idle": step.idle, "has_ended": has_ended}
        write_json(
            run_dir(run) / STATE, state | {"error": max(step.errors, key=step.errors.__getitem__, default="")}
        )

    asyncio.run(Surge(with_whole_url(load)["request"], float(slow_s), report).run())


def surge_state(check: bool, run: str) -> Answer:
    """Return the step at which the site or the generator has given way; None before that."""
    return {"step": read_json(run_dir(run) / STATE)}


def strain(check: bool, units: Sequence[str], sender: str) -> Answer:
    """Return how some units fare, and how often the firewall names the address of the load's sender."""
    running = processes.of_units(units)
    waiting: Counter[int] = Counter()
    sockets = []
    for within in _network_namespaces(running):
        with contextlib.suppress(RuntimeError):  # its container has ended
            waiting += waiting_connections(try_tool(*within, "ss", "-HlnpmO", "--tcp", "--unix").stdout)
            sockets += [
                one for one in list_sockets(within) if one.peer_address != sender
            ]  # it keeps idle ones
    failed = re.findall(
        r"^(\S+): Failed with result", supervising.journal_of("--boot", UNIT_FAILED), re.MULTILINE
    )
    by_unit = {}
    for unit, state in zip(units, service_units.show(units)):
        pids = [process.pid for process in running if process.unit in (unit, state.name)]
        by_unit[unit] = {
            "is_up": state.wanted,
            "failures": failed.count(state.name),
            "restarts": state.restarts,
            "waiting": max((waiting[pid] for pid in pids), default=0),
            "held": held_connections(sockets, pids),
            "cpu_s": {str(pid): _cpu_s(pid) for pid in pids},
        }
    rules = "".join(map(_output_of, FIREWALL_LISTINGS))
    return {
        "at_s": time.monotonic(),
        "units": by_unit,
        "memory_kills": own_limits.oom_kills() or 0,
        "bans": len(re.findall(rf"(?<![\d.]){re.escape(sender)}(?![\d.])", rules)),
    }


def _network_namespaces(running: Sequence[processes.Process]) -> list[list[str]]:
    """Return the command that enters each namespace of some processes, which may be in containers."""
    commands = {}
    for process in running:
        path = processes.PROC / str(process.pid) / "ns/net"
        with contextlib.suppress(OSError):
            commands[path.readlink()] = ["nsenter", f"--net={path}"]
    return list(commands.values())


def waiting_connections(listing: str) -> Counter[int]:
    """Return, by process, the connections that wait at its listeners, or have been dropped there. Pure."""
    waiting: Counter[int] = Counter()
    for queued, rest in re.findall(r"^\S+ +LISTEN +(\d+) (.*)", listing, re.MULTILINE):
        count = int(queued) + sum(map(int, re.findall(r"skmem:\(.*,d(\d+)\)", rest)))
        waiting.update(dict.fromkeys(map(int, re.findall(r'",pid=(\d+),fd=', rest)), count))
    return waiting


def held_connections(sockets: Sequence[Socket], pids: Collection[int]) -> int:
    """Return how many more connections some processes have accepted than they have opened. Pure."""
    own = [one for one in sockets if one.protocol == TCP and not set(one.pids).isdisjoint(pids)]
    ports = {one.port for one in own if one.listens}
    return max(sum(1 if one.port in ports else -1 for one in own if not one.listens), 0)


def _output_of(command: Sequence[str]) -> str:
    with contextlib.suppress(OSError, RuntimeError):
        return try_tool(*command).stdout
    return ""


def _cpu_s(pid: int) -> float:
    with contextlib.suppress(OSError):
        fields = Path(f"/proc/{pid}/stat").read_text("utf-8", "replace").rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / processes.TICKS_PER_S
    return 0.0
