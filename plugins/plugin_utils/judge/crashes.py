# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Judge the exits of servers during a run: which are crashes, and which did a fault cause? Pure."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Literal, NamedTuple

from ..inputs.printable import printable
from ..records.exit_rules import MEMORY, SIGNALS, AllowedCrash, ExitRules
from ..records.exits import Exit, NodeExits, OomKills
from ..records.ledger_entry import Entry, number
from ..records.log_message import message_first
from ..records.plan import Plan, PlannedFault
from ..records.results import ServerExit, Verdict

AFTER_S = 2.0
"""Seconds for which a fault still excuses an exit after its node has recovered."""
BEFORE_S, OTHER_CLOCK_S = 0.05, 0.25
"""The same before its start; the second if the provider applies it, by another clock than the node's."""
NOTICED_S = 2.0
"""Seconds that may pass between an OOM kill and systemd's notice of the exit."""
WRAPPED = (
    "SIGILL",
    "SIGTRAP",
    "SIGABRT",
    "SIGBUS",
    "SIGFPE",
    "SIGKILL",
    "SIGSEGV",
    "SIGXCPU",
    "SIGXFSZ",
    "SIGSYS",
)
"""Signals that a shell or an init reports as the status 128 + n. A JVM ends so on SIGTERM, in good order."""
SHOWN_LINES, LONGEST_TEXT = 4, 300
HOST_KILLER = "the OOM killer of the host, outside the node's own limit"

Killer = Literal["own", "host", "either"]


class Cause(NamedTuple):
    """How a server ended: as `by` of `allowed_crashes` can name it, in words, and what that means."""

    names: tuple[str | int, ...]
    words: str
    verdict: Verdict


def server_exits(
    plan: Plan, by_node: Mapping[str, NodeExits], ledger: Sequence[Entry], provider: object
) -> list[ServerExit]:
    """Return the exits that no fault caused, the earliest first; those that are alike are counted as one."""
    judged = []
    for node, record in by_node.items():
        entries = [entry for entry in ledger if entry.get("node") == node]
        killers = [(kills, killer_of(kills, provider)) for kills in record.oom_kills]
        alike: dict[tuple[str, Cause], list[Exit]] = {}
        for one in _unexcused(plan, node, record.exits, entries):
            if cause := cause_of(one, killers):
                alike.setdefault((one.unit, _by_rules(cause, one, plan.exits)), []).append(one)
        judged += [_counted(node, cause, exits) for (_unit, cause), exits in alike.items()]
        by_host = [kills.to_s for kills, killer in killers if killer == "host"]
        if by_host and not any(cause.verdict == "unknown" for _unit, cause in alike):
            reason = f"A process on {node} was killed by {HOST_KILLER}."
            judged.append(ServerExit(node=node, server="", at_s=by_host[0], verdict="unknown", reason=reason))
    return sorted(judged, key=lambda one: one.at_s)


def killer_of(kills: OomKills, provider: object) -> Killer:
    """Return whose lack of memory caused OOM kills. The memory of a virtual machine is its own limit."""
    if kills.ooms or provider == "vm":
        return "own"
    if kills.sees_limit or kills.limit_hits == 0 or kills.near_limit is False:
        return "host"
    return "own" if kills.stalls == 0 else "either"


def cause_of(one: Exit, killers: Sequence[tuple[OomKills, Killer]]) -> Cause | None:
    """Return how a server ended; None if only a command that prepares it has failed."""
    signal = _signal(one)
    near = {killer for kills, killer in killers if kills.from_s <= one.at_s <= kills.to_s + NOTICED_S}
    if one.result == "oom-kill" or (signal == "SIGKILL" and near):
        if near == {"own"}:
            return Cause((MEMORY,), "was killed at its memory limit", "fail")
        unsure = "an OOM killer, which may have been the host's"
        return Cause((), f"was killed by {HOST_KILLER if near == {'host'} else unsure}", "unknown")
    if one.result == "timeout" and signal in (None, "SIGTERM", "SIGKILL"):
        return Cause((), "was ended by systemd after a timeout", "pass")
    if signal and one.code == "exited":
        return Cause((signal, one.status), f"died by {signal} (status {one.status})", "fail")
    if signal:
        return Cause((signal,), f"died by {signal}", "fail")
    if one.code:
        return Cause((one.status,), f"exited with status {one.status}", "pass")
    if one.result == "protocol":
        return Cause((), "exited while it started", "pass")
    return Cause((0,), "exited without an error", "pass") if one.result == "success" else None


def _signal(one: Exit) -> str | None:
    if one.code in ("killed", "dumped"):
        return SIGNALS.get(one.status, f"signal {one.status}")
    wrapped = SIGNALS.get(one.status - 128)
    return wrapped if wrapped in WRAPPED else None


def _by_rules(cause: Cause, one: Exit, rules: ExitRules) -> Cause:
    """Return a cause with the verdict that `system.yml` gives it."""
    if cause.verdict == "unknown" or (cause.verdict == "pass" and not rules.never_exits):
        return cause
    if any(_allows(allowed, cause, one) for allowed in rules.allowed_crashes):
        return Cause(cause.names, f"{cause.words}, which allowed_crashes accepts,", "pass")
    despite = ", despite never_exits," * (cause.verdict == "pass")
    return Cause(cause.names, f"{cause.words}{despite}", "fail")


def _allows(allowed: AllowedCrash, cause: Cause, one: Exit) -> bool:
    is_logged = not allowed.log or any(re.search(allowed.log, line) for line in one.lines)
    return is_logged and allowed.by in (None, *cause.names)


def _unexcused(plan: Plan, node: str, exits: Sequence[Exit], entries: Sequence[Entry]) -> Iterator[Exit]:
    """Yield the exits on a node that neither a stop, the operator's step nor a fault explains."""
    steps = [
        (number(entry.get("began_s"), math.inf), number(entry.get("t_s"), 0.0) + AFTER_S)
        for entry in entries
        if entry.get("event") == "recovery_step"
    ]
    faults = [
        (fault.kind, program, period)
        for fault in (plan.faults if exits else ())
        if (program := (fault.nodes | fault.power).get(node)) is not None
        and (period := _period(fault, [entry for entry in entries if entry.get("fault") == fault.id]))
    ]
    for one in exits:
        periods = [
            period
            for kind, program, period in faults
            if any(kind.excuses_exit(program, name) for name in (one.unit, one.id))
            and _signal(one) not in kind.inexcusable_signals(program)
        ]
        if not one.asked and not any(from_s <= one.at_s <= to_s for from_s, to_s in (*steps, *periods)):
            yield one


def _period(fault: PlannedFault, entries: Sequence[Entry]) -> tuple[float, float] | None:
    """Return when a fault can excuse an exit, from its entries of one node; None if it spared the node.

    Where a power cut has lost entries, the plan's times count.
    """
    times = {str(entry.get("event")): number(entry.get("t_s"), fault.start_s) for entry in entries}
    if "idle" in times:
        return None
    from_s = times.get("when", fault.start_s) - (BEFORE_S if fault.kind.on_node else OTHER_CLOCK_S)
    if fault.kind.corrupts_data(fault.params):  # the server may read the damage at any later time
        return from_s, math.inf
    return from_s, max([*times.values(), *([] if "revert" in times else [fault.end_s])]) + AFTER_S


def _counted(node: str, cause: Cause, exits: Sequence[Exit]) -> ServerExit:
    first, server = exits[0], exits[0].unit.removesuffix(".service")
    lines = [printable(message_first(line), LONGEST_TEXT) for line in first.lines[-SHOWN_LINES:]]
    at = f"at {first.at_s:.1f} s" if first.at_s >= 0 else f"{-first.at_s:.1f} s before this episode"
    when = f"{len(exits)} times, first " * (len(exits) > 1) + at
    what = f"crashed: it {cause.words}" if cause.verdict == "fail" else cause.words
    said = f" Its last log line{'s' * (len(lines) > 1)}: {' | '.join(lines)}" if lines else ""
    return ServerExit(
        node=node, server=server, at_s=first.at_s, count=len(exits), lines=lines, verdict=cause.verdict,
        reason=f"{server} on {node} {what} {when}.{said}",
    )  # fmt: skip
