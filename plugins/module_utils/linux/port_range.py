# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The ports from which this host's kernel draws, when a program does not ask for a certain one."""

from __future__ import annotations

from pathlib import Path
from typing import Optional

FIRST_RANDOM_PORT = 32768
"""Where the range begins by default. Ports from here on count as random on every host."""
SETTINGS = Path("/proc/sys/net/ipv4")


def widened_range() -> Optional[tuple[int, int]]:
    """Return the first and the last port of the range, if it begins lower than by default."""
    first, last = map(int, (SETTINGS / "ip_local_port_range").read_text(encoding="ascii").split())
    return (first, last) if first < FIRST_RANDOM_PORT else None


def reserved_ports() -> set[int]:
    """Return the ports that the kernel skips, although they may lie in the range."""
    ports: set[int] = set()
    for part in (SETTINGS / "ip_local_reserved_ports").read_text(encoding="ascii").replace(",", " ").split():
        first, _dash, last = part.partition("-")
        ports.update(range(int(first), int(last or first) + 1))
    return ports
