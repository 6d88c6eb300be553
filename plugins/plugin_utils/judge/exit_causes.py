# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Name how a server ended, from systemd's record and the kernel's counters. Pure."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Literal, NamedTuple

from ..records.exit_rules import MEMORY, SIGNALS, AllowedCrash, ExitRules
from ..records.exits import Exit, OomKills
from ..records.results import Verdict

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
TOLD_TO_END = ("SIGHUP", "SIGINT", "SIGTERM")
"""The status 128 + n of these is no error, as systemd takes the signals themselves for none."""
HOST_KILLER = "the OOM killer of the host, outside the node's own limit"

Killer = Literal["own", "host", "either"]


class Cause(NamedTuple):
    """How a server ended: as `by` of `allowed_crashes` can name it, in words, and what that means."""

    names: tuple[str | int, ...]
    words: str
    verdict: Verdict
    remark: str = ""
    """What has changed the verdict, as a clause."""
    is_error: bool = False
    """Whether the server has given up by itself, and `system.yml` does not accept that."""


def killer_of(kills: OomKills, provider: object) -> Killer:
    """Return whose lack of memory caused OOM kills. The memory of a virtual machine is its own limit."""
    if kills.ooms or provider == "vm":
        return "own"
    if kills.sees_limit or kills.limit_hits == 0 or kills.near_limit is False:
        return "host"
    return "own" if kills.stalls == 0 else "either"


def cause_of(one: Exit, killers: Sequence[tuple[OomKills, Killer]]) -> Cause | None:
    """Return how a server ended; None if only a command that prepares it has failed."""
    signal = signal_of(one)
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
        is_error = one.status != 0 and SIGNALS.get(one.status - 128) not in TOLD_TO_END
        return Cause((one.status,), f"exited with status {one.status}", "pass", is_error=is_error)
    if one.is_hidden:
        return Cause((), "ended in a way that the `-` in its ExecStart hides", "pass")
    if one.result == "protocol":
        return Cause((), "exited while it started", "pass")
    return Cause((0,), "exited without an error", "pass") if one.result == "success" else None


def signal_of(one: Exit) -> str | None:
    """Return the signal by which a server died; None if it did not."""
    if one.code in ("killed", "dumped"):
        return SIGNALS.get(one.status, f"signal {one.status}")
    if one.logged_signal:
        return one.logged_signal
    wrapped = SIGNALS.get(one.status - 128)
    return wrapped if wrapped in WRAPPED else None


def by_rules(cause: Cause, one: Exit, rules: ExitRules, is_calm: bool) -> Cause:
    """Return a cause with its verdict under `system.yml`; `is_calm` means that no fault explains an error."""
    may_be_crash = one.is_hidden and not rules.never_exits
    is_harmless = cause.verdict == "pass" and not (cause.is_error or rules.never_exits or may_be_crash)
    if cause.verdict == "unknown" or is_harmless:
        return cause
    if any(_allows(allowed, cause, one) for allowed in rules.allowed_crashes):
        return cause._replace(verdict="pass", remark=", which allowed_crashes accepts,", is_error=False)
    if cause.verdict == "fail":
        return cause
    if may_be_crash:
        return cause._replace(verdict="unknown")
    if rules.never_exits:
        return cause._replace(verdict="fail", remark=", despite never_exits,")
    return cause._replace(verdict="fail", remark=", while no fault was active,") if is_calm else cause


def _allows(allowed: AllowedCrash, cause: Cause, one: Exit) -> bool:
    is_logged = not allowed.log or any(re.search(allowed.log, line) for line in one.lines)
    return is_logged and allowed.by in (None, *cause.names)
