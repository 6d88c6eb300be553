# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Tell a server's fixed ports from those that the kernel has drawn, which differ after each start. Pure.

By default, the number alone decides. A host that widens its range mixes both kinds. There, a port is fixed
if a setting names it, or if several hosts have it. Any other port is *doubtful*: it may change its number,
but another doubtful port must then take its place.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from ...module_utils.linux.port_range import FIRST_RANDOM_PORT
from ..records.site_map import Listener, PortRange

RANDOM_UDP_PORTS = range(600, 1024)
"""The C library draws the reserved ports of RPC clients from these."""

Place = tuple[str, str]
"""A host and a port."""
Ranges = Mapping[str, PortRange]
"""The range of each host that has widened it."""


def is_always_random(port: str) -> bool:
    """Return whether a port counts as random on any host. So does the path of a Unix socket."""
    number, _slash, protocol = port.partition("/")
    if not number.isdecimal():
        return True
    return int(number) >= FIRST_RANDOM_PORT or (protocol == "udp" and int(number) in RANDOM_UDP_PORTS)


def fixed_ports(listeners: Iterable[Listener], ranges: Ranges) -> set[str]:
    """Return the ports of some listeners that the kernel has not drawn."""
    fixed = set()
    first_hosts: dict[str, str] = {}
    for listener in listeners:
        if is_always_random(listener.port):
            continue
        host = listener.end.host
        is_on_several_hosts = first_hosts.setdefault(listener.port, host) != host
        if listener.is_named or is_on_several_hosts or not _is_in_range(listener, ranges):
            fixed.add(listener.port)
    return fixed


def _is_in_range(listener: Listener, ranges: Ranges) -> bool:
    if listener.end.host not in ranges:
        return False
    first, last = ranges[listener.end.host]
    return first <= _number(listener.port) <= last


def _number(port: str) -> int:
    number = port.partition("/")[0]
    return int(number) if number.isdecimal() else 0


def _may_only_send(listener: Listener) -> bool:
    """Return whether a socket may have got its port by sending. A program opens those when it needs them."""
    return listener.port.endswith("/udp") and not listener.has_address


def excused_ports(before: Sequence[Listener], now: Sequence[Listener], ranges: Ranges) -> set[str]:
    """Return the doubtful ports that need not be there now: others replace them, or they may only send."""
    fixed = fixed_ports([*before, *now], ranges)
    excused = {one.port for one in before if _may_only_send(one) and one.port not in fixed}
    for is_of_kind in (_is_tcp, _is_udp_server):
        replaced, _lost = _compare(filter(is_of_kind, before), filter(is_of_kind, now), fixed)
        excused.update(port for _host, port in replaced)
    return excused


def lost_senders(before: Sequence[Listener], now: Sequence[Listener], ranges: Ranges) -> list[Place]:
    """Return the doubtful ports that are excused only because they may not be a server's."""
    fixed = fixed_ports([*before, *now], ranges)
    _replaced, lost = _compare(filter(_may_only_send, before), filter(_may_only_send, now), fixed)
    return [(host, port) for host, port in lost if not is_always_random(port)]


def _is_tcp(listener: Listener) -> bool:
    return listener.port.isdecimal()


def _is_udp_server(listener: Listener) -> bool:
    return listener.port.endswith("/udp") and not _may_only_send(listener)


def _compare(
    before: Iterable[Listener], now: Iterable[Listener], fixed: set[str]
) -> tuple[list[Place], list[Place]]:
    """Return the random ports that are gone: those that new ones replace, and the rest."""
    earlier = {(one.end.host, one.port) for one in before if one.port not in fixed}
    present = {(one.end.host, one.port) for one in now if one.port not in fixed}
    # If too few have come back, the lowest ports are the likeliest to be fixed ones.
    gone = sorted(earlier - present, key=lambda place: (_number(place[1]), place), reverse=True)
    new_count = len(present - earlier)
    return gone[:new_count], gone[new_count:]
