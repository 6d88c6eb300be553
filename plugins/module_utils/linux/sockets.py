# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""List this host's TCP, UDP and Unix sockets, with the processes that hold them."""

from __future__ import annotations

import ipaddress
import re
import subprocess
from collections.abc import Sequence
from typing import NamedTuple, Optional

TCP = "tcp"
UDP = "udp"
UNIX = "unix"
LISTING_S = 30.0
_IP_LINE = re.compile(r"(tcp|udp) +(\S+) +\d+ +\d+ +(\S+):(\d+) +(\S+):(\d+|\*)(.*)")
_UNIX_LINE = re.compile(r"u_(?:str|seq) +(\S+) +\d+ +\d+ +(.*?) (\d+) +\* (\d+)(.*)")


class Socket(NamedTuple):
    """One socket. For a Unix socket, `address` is its path, and the two ports are inode numbers."""

    protocol: str
    listens: bool
    address: str
    port: int
    peer_address: str
    peer_port: int
    pids: tuple[int, ...]

    @property
    def key(self) -> tuple[object, ...]:
        """What tells it from a later connection between the same two programs."""
        return self[:-1]


def port_name(protocol: str, port: int) -> str:
    """Return a port as the map shows it: `5432` for TCP, and else such as `53/udp`."""
    return str(port) if protocol == TCP else f"{port}/{protocol}"


def list_sockets(within: Sequence[str] = ()) -> list[Socket]:
    """Return the listeners and the established connections; raises RuntimeError.

    `within` is the command that enters another network namespace.
    """
    command = [*within, "ss", "--no-header", "--numeric", "--processes", "--tcp", "--udp", "--unix"]
    try:
        done = subprocess.run(
            [*command, "exclude", "time-wait"], capture_output=True, check=False, timeout=LISTING_S
        )
    except (OSError, subprocess.TimeoutExpired) as error:
        raise RuntimeError(f"ss: {error}") from None
    if done.returncode:
        raise RuntimeError(f"ss: {done.stderr.decode(errors='replace').strip()}")
    sockets = map(parse_socket, done.stdout.decode(errors="replace").splitlines())
    return [socket for socket in sockets if socket]


def parse_socket(line: str) -> Optional[Socket]:
    """Return the socket in a line of `ss`; None unless it listens or is established. Pure."""
    if match := _UNIX_LINE.fullmatch(line):
        state, path, inode, peer_inode, users = match.groups()
        path = "" if path.strip() == "*" else path.strip().rstrip("@")  # an abstract name may be padded
        socket = Socket(UNIX, state == "LISTEN", path, int(inode), "", int(peer_inode), _pids(users))
    elif match := _IP_LINE.fullmatch(line):
        protocol, state, address, port, peer, peer_port, users = match.groups()
        listens = state == ("LISTEN" if protocol == TCP else "UNCONN")
        other_port = 0 if peer_port == "*" else int(peer_port)
        socket = Socket(protocol, listens, _plain(address), int(port), _plain(peer), other_port, _pids(users))
    else:
        return None
    return socket if socket.listens or state == "ESTAB" else None


def _pids(users: str) -> tuple[int, ...]:
    return tuple(sorted({int(pid) for pid in re.findall(r'",pid=(\d+),fd=', users)}))


def _plain(address: str) -> str:
    """Return an address without brackets and interface; one that IPv6 only wraps, as IPv4."""
    return re.sub(r"^::ffff:(?=\d+\.)", "", address.partition("%")[0].strip("[]"))


def is_loopback(address: str) -> bool:
    """Return whether only the host itself can reach an address. Pure."""
    try:
        return ipaddress.ip_address(address).is_loopback
    except ValueError:
        return False
