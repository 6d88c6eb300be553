# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Parsers for the parameters of process faults: units, patterns for command lines, and intervals."""

from __future__ import annotations

import re

from ..linux.processes import PROTECTED_UNITS
from ..mistake import Mistake
from ..values import described, parse_duration, quoted, text

SHORTEST_INTERVAL_S = 0.1
# A name with another dot, such as php8.2-fpm, is short for a service.
UNIT_TYPES = (
    ".service", ".socket", ".timer", ".target", ".mount", ".automount", ".swap", ".path", ".device", ".slice",
    ".scope",
)  # fmt: skip
PROGRAM_NAME = r"[A-Za-z0-9_][A-Za-z0-9_.:@+-]{0,14}"
program_name = text(PROGRAM_NAME, "the name of a process as `ps -e` shows it, of at most 15 characters")


@described({"title": "systemd service"})
def unit(value: object) -> str:
    """Return the full name of a service that a fault may touch; raises ValueError."""
    name = value if isinstance(value, str) else ""
    if not name.endswith(UNIT_TYPES):
        name += ".service"
    if not re.fullmatch(r"[A-Za-z0-9][A-Za-z0-9:_.@\\-]*\.service", name):
        raise Mistake(given=quoted(value), allowed="the name of a systemd service, such as etcd.service")
    if PROTECTED_UNITS.fullmatch(name):
        raise Mistake(
            given=quoted(value),
            allowed="any service but ssh, dbus, systemd-* and the testbed's own, which are needed to "
            "revert the fault",
        )
    return name


@described({"title": "regular expression"})
def pattern(value: object) -> str:
    """Return a regular expression; raises ValueError."""
    allowed = "a regular expression that matches a command line"
    if not isinstance(value, str) or not value:
        raise Mistake(given=quoted(value), allowed=allowed)
    try:
        re.compile(value)
    except re.error as error:
        raise Mistake(given=f"{quoted(value)} ({error})", allowed=allowed) from None
    return value


@described({"title": f"duration from {SHORTEST_INTERVAL_S:g} s"})
def interval(value: object) -> float:
    """Return the seconds between two kills; raises ValueError."""
    seconds = parse_duration(value)
    if seconds < SHORTEST_INTERVAL_S:
        raise Mistake(given=quoted(value), allowed=f"{SHORTEST_INTERVAL_S:g}s or more")
    return seconds
