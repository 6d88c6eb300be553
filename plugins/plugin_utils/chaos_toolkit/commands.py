# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Map the commands in Chaos Toolkit actions of type process to faults, with or without ssh."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from typing import Any

from ...module_utils.quantities import SECONDS, as_number
from .network_commands import iptables, tc
from .shell import command_of, no_counterpart, options
from .words import CLEAN_SHUTDOWN, Activity, Begin, End, Params, Surroundings, Unmapped

_STRESS_OPTIONS = {"--cpu": "cpu", "-c": "cpu", "--cpu-load": "load", "--vm": "vm", "-m": "vm",
                   "--vm-bytes": "bytes", "--timeout": "timeout", "-t": "timeout"}  # fmt: skip
_SIGNALS = {
    "STOP": "pause",
    "19": "pause",
    "KILL": "kill",
    "9": "kill",
    "TERM": "terminate",
    "15": "terminate",
}


def commanded(provider: Mapping[str, Any], around: Surroundings) -> Activity:
    """Return the start or end of a fault for an action of type process; raises Unmapped."""
    host, program, words = command_of(provider)
    nodes = around.command_nodes if host is None else [around.node(host, "provider.arguments")]
    if program not in COMMANDS:
        raise Unmapped("provider.path", f"the command {program!r} has no counterpart")
    if not nodes:
        why = (
            f"{program} acts on the machine that runs it; list the nodes it is meant for in experiment_nodes"
        )
        raise Unmapped("provider.path", why)
    done, timeout_s = COMMANDS[program](words, list(nodes), around), as_number(provider.get("timeout"))
    if isinstance(done, Begin) and isinstance(timeout_s, (int, float)) and timeout_s < done.lasts_s:
        raise Unmapped("provider.timeout", f"the command would be cut short after {timeout_s} s")
    return done


def _stress(words: list[str], nodes: list[str], around: Surroundings) -> Activity:
    given = options(words, _STRESS_OPTIONS)
    timeout = re.fullmatch(r"([0-9.]{1,9})([smh]?)", given.pop("timeout", "").lower())
    lasts_s = timeout and SECONDS.read(f"{timeout[1]}{timeout[2] or 's'}")
    if not lasts_s:
        raise Unmapped("provider.arguments", "a --timeout in seconds, minutes or hours is needed")
    if set(given) - {"load"} == {"cpu"}:
        pressure = {"resource": "cpu", "target": as_number(given.get("load", 100))}
        differs = "" if given["cpu"] == "0" else f"all processors of the node are loaded, not {given['cpu']}"
    elif set(given) == {"vm", "bytes"} and given["bytes"].endswith("%"):
        pressure = {"resource": "memory", "target": given["bytes"]}
        differs = f"{given['bytes']} is of the node's memory limit, and includes what is already in use"
    else:
        raise no_counterpart(words)
    return Begin({"type": "pressure", "nodes": nodes, **pressure}, lasts_s=lasts_s, differs=differs)


def _pkill(words: list[str], nodes: list[str], around: Surroundings) -> Activity:
    """Map `pkill`, which matches any part of a program's name, or with -f of its command line."""
    signal, name = _signal_and_name([word for word in words if word != "-f"])
    if "-f" not in words and not re.fullmatch(r"[\w.:@-]+", name):
        raise no_counterpart(words)
    return _send(signal, name, name if "-f" in words else rf"^(\S*/)?[^\s/]*{name}[^\s/]*(\s|$)", nodes)


def _killall(words: list[str], nodes: list[str], around: Surroundings) -> Activity:
    signal, name = _signal_and_name(words)
    return _send(signal, name, rf"^(\S*/)?{re.escape(name)}(\s|$)", nodes)


def _signal_and_name(words: list[str]) -> tuple[str, str]:
    """Return the signal and the name of the processes; a process id means nothing on another machine."""
    signals = [word[1:].upper().removeprefix("SIG") for word in words if word.startswith("-")] or ["TERM"]
    names = [word for word in words if not word.startswith("-")]
    if len(names) != 1 or names[0].isdecimal() or signals[1:] or signals[0] not in (*_SIGNALS, "CONT", "18"):
        raise no_counterpart(words)
    return signals[0], names[0]


def _send(signal: str, name: str, pattern: str, nodes: list[str]) -> Activity:
    if signal not in _SIGNALS:
        return End(("kill", name), nodes)
    return Begin(
        {"type": "process", "action": _SIGNALS[signal], "pattern": pattern, "nodes": nodes}, ("kill", name)
    )


def _systemctl(words: list[str], nodes: list[str], around: Surroundings) -> Activity:
    if len(words) != 2 or words[0] not in ("start", "stop", "restart", "kill"):
        raise no_counterpart(words)
    unit = words[1] if "." in words[1] else f"{words[1]}.service"
    fault: Params = {"type": "process", "action": "terminate", "unit": [unit], "nodes": nodes}
    touched, stopped = ("unit", unit), ("unit", unit, "stopped")
    verbs: dict[str, Activity] = {
        "start": End(touched, nodes),
        "stop": Begin({**fault, "action": "stop"}, stopped),
        "restart": End(stopped, nodes, otherwise=Begin({**fault, "action": "restart"}, touched)),
        "kill": Begin(fault, touched),
    }
    return verbs[words[0]]


def _reboot(words: list[str], nodes: list[str], around: Surroundings) -> Activity:
    if words not in ([], ["now"]):
        raise no_counterpart(words)
    return Begin({"type": "power", "action": "reboot", "nodes": nodes}, ("power",))


def _poweroff(words: list[str], nodes: list[str], around: Surroundings) -> Activity:
    if sorted(words) not in (["-f", "-n"], ["-fn"], ["-nf"], ["--force", "--no-sync"]):
        raise Unmapped("provider.arguments", f"{CLEAN_SHUTDOWN}; write -f -n to cut the power")
    return Begin({"type": "power", "action": "off", "nodes": nodes}, ("power",))


COMMANDS: dict[str, Callable[[list[str], list[str], Surroundings], Activity]] = {
    "tc": tc,
    "iptables": iptables,
    "stress-ng": _stress,
    "pkill": _pkill,
    "killall": _killall,
    "systemctl": _systemctl,
    "reboot": _reboot,
    "poweroff": _poweroff,
}
