# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Look up the TCP sockets of this node."""

from __future__ import annotations

import contextlib
import socket
import sys
from collections.abc import Iterator
from pathlib import Path

from ..linux import engine_containers
from .segments import End

_TIME_WAIT = "06"
_LISTENING = "0A"


def listening_ports() -> list[int]:
    """Return the ports on which this node is a server."""
    return sorted({int(local[-4:], 16) for local, _remote, state in _sockets() if state == _LISTENING})


def is_open(local: End, remote: End) -> bool:
    """Return whether a connection of this node, or of one of its containers, can still send or receive."""
    owners = (
        one for one in engine_containers.running() if local.address in (net.address for net in one.networks)
    )
    process = next((str(container.pid) for container in owners), "self")
    return any(
        own.endswith(_as_listed(local)) and other.endswith(_as_listed(remote)) and state != _TIME_WAIT
        for own, other, state in _sockets(process)
    )


def _as_listed(end: End) -> str:
    return f"{int.from_bytes(socket.inet_aton(end.address), sys.byteorder):08X}:{end.port:04X}"


def _sockets(process: str = "self") -> Iterator[list[str]]:
    """Yield both ends and the state of each socket. One for IPv6 may have mapped IPv4 addresses."""
    for name in ("tcp", "tcp6"):
        with contextlib.suppress(FileNotFoundError):
            for line in Path("/proc", process, "net", name).read_text(encoding="ascii").splitlines()[1:]:
                yield line.split()[1:4]
