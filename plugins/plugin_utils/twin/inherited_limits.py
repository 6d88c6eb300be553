# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Recognise a failure that a resource limit of the controller explains. Pure.

A container's systemd raises its limits as on any server, but only if root has CAP_SYS_RESOURCE on this
machine. Without that, as inside many other containers, this machine's hard limits are *ceilings* for every
host. systemd then silently gives a unit less than `systemctl show` reports.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Mapping
from dataclasses import dataclass

from ...module_utils.words import size


@dataclass(frozen=True)
class Limit:
    """A resource limit, and the patterns by which a program complains about it."""

    name: str
    subject: str
    most_on_servers: int
    """What a unit can get on an ordinary server. A ceiling that is no lower explains nothing."""
    refused: str
    """The program has tried to raise the limit."""
    too_low: str
    """The program needs more than it has, which may also be the fault of its own unit file."""


def _refusal(names: str) -> str:
    """Return the pattern of a failed `setrlimit` or `ulimit` for a limit with one of these names."""
    return (
        rf"\b(setrlimit|prlimit|ulimit)\b.*({names}).*(failed|not permitted)|failed to set.*({names}).*limit"
    )


LIMITS = (
    Limit(
        "NOFILE",
        "open files",
        most_on_servers=2**20,  # the kernel's default for fs.nr_open
        refused=rf"Cannot raise FD limit|can't set maximum open files|{_refusal('NOFILE|open files')}",
        too_low=r"Too many open files(?! in system)|(file descriptors|open files|FD limit).*too low",
    ),
    Limit(
        "MEMLOCK",
        "locked memory",
        most_on_servers=sys.maxsize,
        refused=_refusal("MEMLOCK|locked memory"),
        too_low=r"\bmlock(all)?\b.*(fail|cannot allocate)|(failed|unable) to lock \w* ?memory|RLIMIT_MEMLOCK",
    ),
    Limit(
        "NPROC",
        "processes",
        most_on_servers=sys.maxsize,
        refused=_refusal("NPROC|user processes"),
        # A failed fork is no sign: far more often, it has hit the limit of a control group.
        too_low=r"number of (threads|processes).*too low|RLIMIT_NPROC",
    ),
)


def limits_behind(text: str, ceilings: Mapping[str, int], asked_for: Mapping[str, int]) -> list[Limit]:
    """Return the limits whose ceilings explain a log or a message; `asked_for` has a unit's soft limits."""
    limits = []
    for limit in LIMITS:
        ceiling = ceilings.get(limit.name, limit.most_on_servers)
        if ceiling >= limit.most_on_servers:
            continue
        got_less = asked_for.get(limit.name, 0) > ceiling
        if re.search(limit.refused, text, re.I) or (got_less and re.search(limit.too_low, text, re.I)):
            limits.append(limit)
    return limits


def describe_ceiling(limit: Limit, ceiling: int) -> str:
    """Return the sentences that name a ceiling, and say how to raise it."""
    amount = size(ceiling) if limit.name == "MEMLOCK" else f"{ceiling:,}"
    wanted = -1 if limit.most_on_servers == sys.maxsize else limit.most_on_servers
    return (
        f"The hosts inherit this machine's hard limit on {limit.subject}, {amount}, "
        "and root may not raise it here. "
        f"Raise it where this machine is started (with Docker: --ulimit {limit.name.lower()}={wanted}), "
        "and create the twin again. Or let the service ask for less, or use `provider: vm`."
    )
