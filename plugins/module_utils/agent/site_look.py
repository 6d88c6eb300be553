# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""This host's part of the map: what listens here, which connections last, and what calls whom.

`plugin_utils/site_map/looks.py` describes the answer. A look leaves nothing behind.
"""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Optional

from ..checks.no_client import stopped_unit
from ..linux import engine_containers, service_units
from ..linux.engine_containers import Container
from ..linux.files import text_of
from ..linux.port_range import FIRST_RANDOM_PORT, widened_range
from ..linux.processes import PROC
from ..linux.sockets import TCP, UDP, UNIX, Socket, is_loopback, list_sockets, port_name
from ..packets.addresses import announced_addresses
from ..packets.flow_counters import MAX_FLOWS, Count, Counts, OwnEnds, counting, counting_within
from . import container_look
from .container_look import Entry, Lists
from .named_ports import named_listeners
from .site_survey import addresses
from .socket_owners import Owner, Owners, wakeups
from .unit_programs import programs_of

ANY_ADDRESS = ("*", "0.0.0.0", "::")
NO_OWNER = Owner("", "")


def look(units: Sequence[str], seconds: float, counts: bool, meanwhile: Callable[[float], int]) -> Entry:
    """Watch for some seconds, which `meanwhile` spends; it returns how many requests it has sent.

    Only a look that `counts` has flows. Raises RuntimeError or OSError.
    """
    states = dict(zip(units, service_units.show(units)))
    owners = Owners({state.name: unit for unit, state in states.items()})
    containers = engine_containers.running()
    own_addresses = addresses()
    with contextlib.ExitStack() as stack:
        host = _Watch(owners, _namespace_of(os.getpid()))
        published = {(port.protocol, port.port) for container in containers for port in container.published}
        inner = list(_watch_containers(containers, owners, host.namespace, stack))
        if counts:
            host.read = stack.enter_context(
                counting(host.own_ends(own_addresses)._replace(published=published))
            )
            for sharing, watch in inner:
                own_ends = watch.own_ends(container_look.addresses_of(sharing))
                watch.read = stack.enter_context(counting_within(watch.within, own_ends))
        woken_before = wakeups(owners.pids) if counts else {}
        began_s = time.monotonic()
        requests = meanwhile(seconds)
        took_s = time.monotonic() - began_s
        for watch in (host, *(watch for _sharing, watch in inner)):
            watch.finish(has_waited=seconds > 0)
    owners.refresh()
    woken_after = wakeups(owners.pids) if counts else {}
    # A thread that ends takes its wakeups with it.
    woken = {pid: max(count - woken_before.get(pid, 0), 0) for pid, count in woken_after.items()}
    main_programs = {unit: owners.of_pid(state.main_pid) for unit, state in states.items()}
    groups = {pid: text_of(PROC / str(pid) / "cgroup") for pid in owners.pids} if containers else {}
    for container in containers:
        inside = {pid for pid, text in groups.items() if container.id in text and "conmon" not in text}
        if main := owners.among(inside).only_owner():
            main_programs[main.unit] = main
    lists = host.lists(main_programs, woken)
    if containers:
        seen = [(sharing, watch.lists(main_programs, woken)) for sharing, watch in inner]
        lists = container_look.join(lists, seen, own_addresses)
    return {
        **{name: _unique(entries) for name, entries in lists.items()},
        "seconds": round(took_s, 3),
        "requests": requests,
        "addresses": [*addresses(), *container_look.addresses_of(containers)],
        "announced": [str(address.ip) for address in announced_addresses()],
        "port_range": widened_range(),
        "running": [unit for unit in units if not (states[unit].is_going_down or stopped_unit([unit]))],
        "abandoned": [unit for unit, state in states.items() if state.is_abandoned],
        "programs": {unit: programs_of(own, states[unit].main_pid) for unit, own in owners.by_unit().items()},
    }


class _Watch:
    """The sockets of one network `namespace` before and after a look, and what was counted meanwhile.

    `within` is the command that enters the namespace; the host's own needs none.
    """

    def __init__(self, owners: Owners, namespace: int, within: Sequence[str] = ()):
        self.namespace = namespace
        self.within = within
        self.read: Callable[[], Counts] = lambda: Counts([], [], [])
        self._owners = owners
        self._counted = self.read()
        self._before = list_sockets(within)
        self._after = self._before
        owners.refresh()
        listening = (one for one in self._before if one.listens and not _is_a_client(one))
        self._listeners = [one for one in listening if owners.of_socket(one)]
        port_range = widened_range()
        first_random_port = port_range[0] if port_range else FIRST_RANDOM_PORT
        units = {one: (owners.of_socket(one) or NO_OWNER).unit for one in self._listeners}
        self._named = named_listeners(units, first_random_port) if port_range else set()
        self._fixed = [one for one in self._listeners if one.port < first_random_port or one in self._named]

    def own_ends(self, own_addresses: Sequence[str]) -> OwnEnds:
        """Return where the namespace listens."""
        listeners = self._listeners
        return OwnEnds(
            _ports(listeners, TCP), _ports(listeners, UDP), _ports(self._fixed, UDP), own_addresses
        )

    def finish(self, has_waited: bool) -> None:
        """Read the counters, and list the sockets again."""
        self._counted = self.read()
        if has_waited:
            self._after = list_sockets(self.within)

    def lists(self, main_programs: Mapping[str, Optional[Owner]], woken: Mapping[int, int]) -> Lists:
        """Return the listeners and the calls."""
        owners = self._owners.among({pid for pid in self._owners.pids if self._has(pid)})
        still_there = {one.key for one in self._after}
        lasting = [one for one in self._before if not one.listens and one.key in still_there]
        listeners = [one for one in self._listeners if one.key in still_there]
        sent = _sent(self._counted.sent, [*self._before, *self._after], owners)
        if self.within and (only_owner := owners.only_owner()):
            sent = ({**call, **only_owner._asdict()} for call in sent)
        return {
            "listeners": [
                _listener(one, self._owners, main_programs, one in self._named) for one in listeners
            ],
            "dialed": list(_dialed(lasting, listeners, self._owners)),
            "accepted": list(_accepted(lasting, listeners)),
            "received": [_received(count) for count in self._counted.received],
            "forwarded": [_received(count) for count in self._counted.forwarded],
            "sent": list(sent),
            "local_calls": list(_local_calls(self._after, listeners, self._owners, woken)),
        }

    def _has(self, pid: int) -> bool:
        """Return whether a process is in the namespace. One that has ended counts for the host."""
        return _namespace_of(pid) in (self.namespace, *([] if self.within else [0]))


def _watch_containers(
    containers: Sequence[Container], owners: Owners, of_host: int, stack: contextlib.ExitStack
) -> Iterator[tuple[list[Container], _Watch]]:
    """Yield the containers of each further network namespace, which stays open even if they end."""
    by_namespace: dict[int, list[Container]] = {}
    for container in containers:
        by_namespace.setdefault(_namespace_of(container.pid), []).append(container)
    for namespace, sharing in by_namespace.items():
        if namespace not in (of_host, 0):
            try:
                held = stack.enter_context((PROC / str(sharing[0].pid) / "ns/net").open("rb", buffering=0))
            except OSError:
                continue
            within = ["nsenter", f"--net={PROC}/{os.getpid()}/fd/{held.fileno()}"]
            yield sharing, _Watch(owners, namespace, within)


def _namespace_of(pid: int) -> int:
    """Return the number of a process's network namespace; 0 if the process has ended."""
    try:
        return (PROC / str(pid) / "ns/net").stat().st_ino
    except OSError:
        return 0


def _unique(entries: Iterable[Entry]) -> list[Entry]:
    return list({tuple(entry.items()): entry for entry in entries}.values())[:MAX_FLOWS]


def _is_a_client(listener: Socket) -> bool:
    """Return whether a UDP socket only waits for answers, on a port that the kernel chose."""
    return listener.protocol == UDP and listener.port >= FIRST_RANDOM_PORT


def _ports(listeners: Sequence[Socket], protocol: str) -> set[int]:
    return {listener.port for listener in listeners if listener.protocol == protocol}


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
