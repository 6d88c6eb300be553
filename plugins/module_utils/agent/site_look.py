# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""This host's part of the map: what listens here, which connections last, and what calls whom.

`plugin_utils/site_map/looks.py` describes the answer. A look leaves nothing behind.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, Optional

from ..checks.no_client import stopped_unit
from ..linux import service_units
from ..linux.port_range import FIRST_RANDOM_PORT, widened_range
from ..linux.sockets import TCP, UDP, UNIX, Socket, is_loopback, list_sockets
from ..packets.addresses import announced_addresses
from ..packets.flow_counters import MAX_FLOWS, Count, Counts, OwnEnds, counting
from .named_ports import named_listeners
from .site_survey import addresses
from .socket_owners import Owner, Owners, wakeups

Entry = dict[str, Any]
ANY_ADDRESS = ("*", "0.0.0.0", "::")
NO_OWNER = Owner("", "")


def look(units: Sequence[str], seconds: float, counts: bool, meanwhile: Callable[[float], int]) -> Entry:
    """Watch for some seconds, which `meanwhile` spends; it returns how many requests it has sent.

    Only a look that `counts` has flows. Raises RuntimeError or OSError.
    """
    states = dict(zip(units, service_units.show(units)))
    owners = Owners({state.name: unit for unit, state in states.items()})
    before = list_sockets()
    owners.refresh()
    listeners = [one for one in before if one.listens and owners.of_socket(one) and not _is_a_client(one)]
    port_range = widened_range()
    first_random_port = port_range[0] if port_range else FIRST_RANDOM_PORT
    units_of_listeners = {one: (owners.of_socket(one) or NO_OWNER).unit for one in listeners}
    named = named_listeners(units_of_listeners, first_random_port) if port_range else set()
    fixed = [one for one in listeners if one.port < first_random_port or one in named]
    own_ends = OwnEnds(
        _ports(listeners, TCP), _ports(listeners, UDP), _ports(fixed, UDP), addresses() if counts else []
    )
    woken_before = wakeups(owners.pids) if counts else {}
    with contextlib.ExitStack() as stack:
        read = stack.enter_context(counting(own_ends)) if counts else None
        began_s = time.monotonic()
        requests = meanwhile(seconds)
        took_s = time.monotonic() - began_s
        counted = read() if read else Counts([], [], [])
    after = list_sockets() if seconds else before
    owners.refresh()
    woken_after = wakeups(owners.pids) if counts else {}
    # A thread that ends takes its wakeups with it.
    woken = {pid: max(count - woken_before.get(pid, 0), 0) for pid, count in woken_after.items()}
    still_there = {one.key for one in after}
    lasting = [one for one in before if not one.listens and one.key in still_there]
    listeners = [one for one in listeners if one.key in still_there]
    main_programs = {unit: owners.of_pid(state.main_pid) for unit, state in states.items()}
    lists: dict[str, Iterable[Entry]] = {
        "listeners": [_listener(one, owners, main_programs, one in named) for one in listeners],
        "dialed": _dialed(lasting, listeners, owners),
        "accepted": _accepted(lasting, listeners),
        "received": [_received(count) for count in counted.received],
        "forwarded": [_received(count) for count in counted.forwarded],
        "sent": _sent(counted.sent, [*before, *after], owners),
        "local_calls": _local_calls(after, listeners, owners, woken),
    }
    return {
        **{name: _unique(entries) for name, entries in lists.items()},
        "seconds": round(took_s, 3),
        "requests": requests,
        "addresses": addresses(),
        "announced": [str(address.ip) for address in announced_addresses()],
        "port_range": port_range,
        "running": [unit for unit in units if not stopped_unit([unit])],
        "abandoned": [unit for unit, state in states.items() if state.is_abandoned],
    }


def _unique(entries: Iterable[Entry]) -> list[Entry]:
    return list({tuple(entry.items()): entry for entry in entries}.values())[:MAX_FLOWS]


def _is_a_client(listener: Socket) -> bool:
    """Return whether a UDP socket only waits for answers, on a port that the kernel chose."""
    return listener.protocol == UDP and listener.port >= FIRST_RANDOM_PORT


def _ports(listeners: Sequence[Socket], protocol: str) -> set[int]:
    return {listener.port for listener in listeners if listener.protocol == protocol}


def port_name(protocol: str, port: int) -> str:
    """Return a port as the map shows it: `5432` for TCP, and else such as `53/udp`."""
    return str(port) if protocol == TCP else f"{port}/{protocol}"


def _listener(
    socket: Socket, owners: Owners, main_programs: Mapping[str, Optional[Owner]], is_named: bool
) -> Entry:
    owner = owners.of_socket(socket) or NO_OWNER
    main = main_programs.get(owner.unit)
    return {
        **owner._asdict(),
        "port": socket.address if socket.protocol == UNIX else port_name(socket.protocol, socket.port),
        "address": "" if socket.protocol == UNIX or socket.address in ANY_ADDRESS else socket.address,
        "is_local": socket.protocol == UNIX or is_loopback(socket.address),
        "is_named": is_named,
        "parent": main.program if main and main.program != owner.program else "",
    }


def _dialed(lasting: Sequence[Socket], listeners: Sequence[Socket], owners: Owners) -> Iterator[Entry]:
    own_ports = _ports(listeners, TCP)
    for socket in lasting:
        if socket.protocol == TCP and socket.port not in own_ports and (owner := owners.of_socket(socket)):
            yield {**owner._asdict(), "address": socket.peer_address, "port": str(socket.peer_port)}


def _accepted(lasting: Sequence[Socket], listeners: Sequence[Socket]) -> Iterator[Entry]:
    own_ports = _ports(listeners, TCP)
    for socket in lasting:
        if socket.protocol == TCP and socket.port in own_ports:
            yield {"source": socket.peer_address, "address": socket.address, "port": str(socket.port)}


def _received(count: Count) -> Entry:
    port = port_name(count.protocol, count.port)
    return {"source": count.caller, "address": count.address, "port": port, "count": count.packets}


def _sent(counts: Sequence[Count], sockets: Sequence[Socket], owners: Owners) -> Iterator[Entry]:
    """Yield what was sent. The sender is known by its user, or else by a connection to the same port."""
    by_user = owners.by_user() if counts else {}
    by_target: dict[tuple[str, int], set[Owner]] = {}
    for socket in sockets:
        if not socket.listens and (owner := owners.of_socket(socket)):
            by_target.setdefault((socket.peer_address, socket.peer_port), set()).add(owner)
    for count in counts:
        connected = by_target.get((count.address, count.port), set())
        if count.caller == "0":  # units with a user of their own have counters of their own
            connected -= set(by_user.values())
        only_one = min(connected) if len({owner.unit for owner in connected}) == 1 else NO_OWNER
        sender = by_user.get(int(count.caller), only_one)
        owner = min((program for program in connected if program.unit == sender.unit), default=sender)
        port = port_name(count.protocol, count.port)
        yield {**owner._asdict(), "address": count.address, "port": port, "count": count.packets}


def _local_calls(
    sockets: Sequence[Socket], listeners: Sequence[Socket], owners: Owners, woken: Mapping[int, int]
) -> Iterator[Entry]:
    """Yield the calls on Unix sockets.

    The kernel does not count these, so a call is taken to be one wakeup at both ends. Without an open
    connection the caller is unknown, and all wakeups of the listener's unit count.
    """
    by_inode = {socket.port: socket for socket in sockets if socket.protocol == UNIX and not socket.listens}
    for listener in (one for one in listeners if one.protocol == UNIX):
        unit = (owners.of_socket(listener) or NO_OWNER).unit
        ends: dict[Owner, tuple[set[int], set[int]]] = {}
        for accepted in (one for one in by_inode.values() if one.address == listener.address):
            dialing = by_inode.get(accepted.peer_port)
            if dialing and (caller := owners.of_socket(dialing)) and caller.unit != unit:
                callers, callees = ends.setdefault(caller, (set(), set()))
                callers.update(dialing.pids)
                callees.update(accepted.pids)
        for caller, both in ends.items():
            count = min(sum(woken.get(pid, 0) for pid in pids) for pids in both)
            yield {**caller._asdict(), "port": listener.address, "count": count}
        if count := sum(woken.get(pid, 0) for pid in owners.pids_of(unit)):
            yield {**NO_OWNER._asdict(), "port": listener.address, "count": count}
