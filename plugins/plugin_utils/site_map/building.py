# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Join the looks of all hosts into one map, and compare a map under load with an idle one."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from ...module_utils.linux.sockets import is_loopback
from ..records.site_map import MAX_ENTRIES, End, Flow, Listener, SiteMap
from .looks import Incoming, Listening, Look, Outgoing

LEAST_REQUESTS = 10
"""Fewer requests cannot be told from health checks."""
LEAST_PACKETS = 8
LEAST_SHARE = 0.15
"""A flow grows if the load adds so many packets for each request; one of six backends still does."""
LEAST_FACTOR = 1.25
"""A busy flow must also grow by this factor, as its own rate varies."""

FlowKey = tuple[End, End, str, bool]
Headers = tuple[str, str, str]
"""The source, the address and the port of a call."""


@dataclass(frozen=True)
class Addresses:
    """What the cluster says about addresses: the host of each fixed one, and those that float."""

    hosts: Mapping[str, str]
    floating: Collection[str] = ()
    senders: Collection[str] = ()
    """The hosts of the load."""


@dataclass
class _Joiner:
    """Finds both ends of each call.

    The callee's count decides that there is a flow, and the caller's host says which program has called.
    """

    looks: Mapping[str, Look]
    addresses: Addresses
    _flows: dict[FlowKey, Flow] = field(default_factory=dict)

    def flows(self) -> list[Flow]:
        """Return all flows, with their rates as `idle`."""
        forwarders = self._forwarders()
        for host, look in self.looks.items():
            for callee, call in _with_callees(host, look, look.received):
                for caller, share in self._callers(host, call):
                    flow = self._flow(caller, callee, call)
                    flow.idle += _rate(call.count * share, look)
                    passed = {*flow.through, *forwarders.get(_headers(call), ())}
                    flow.through = sorted(passed - {caller.host, host})
            for callee, call in _with_callees(host, look, look.accepted):
                for caller in self._dialers(host, call):
                    self._flow(caller, callee, call).lasts = True
            for callee, local in _with_callees(host, look, look.local_calls):
                self._flow(_end(host, local), callee, local).idle += _rate(local.count, look)
        return list(self._flows.values())[:MAX_ENTRIES]

    def _forwarders(self) -> dict[Headers, list[str]]:
        """Return the hosts that have passed on each call. It counts only if it has also arrived."""
        forwarders: dict[Headers, list[str]] = {}
        for host, look in self.looks.items():
            for call in look.forwarded:
                forwarders.setdefault(_headers(call), []).append(host)
        return forwarders

    def _flow(self, caller: End, callee: End, call: Incoming | Outgoing) -> Flow:
        is_load = isinstance(call, Incoming) and caller.host in self.addresses.senders and not caller.unit
        flow = Flow(caller=caller, callee=callee, port=call.port, is_load=is_load)
        flow = self._flows.setdefault(key_of(flow), flow)
        if call.address in self.addresses.floating:
            flow.via = call.address
        return flow

    def _host_of(self, call: Incoming, callee_host: str) -> str:
        """Return the caller's host; empty if it is outside the site."""
        if is_loopback(call.source) or call.source in self.looks[callee_host].addresses:
            return callee_host
        having = (host for host, look in self.looks.items() if call.source in look.addresses)
        return self.addresses.hosts.get(call.source) or next(having, "")

    def _callers(self, callee_host: str, call: Incoming) -> Iterator[tuple[End, float]]:
        """Yield the programs behind the packets of one address, each with its share."""
        host = self._host_of(call, callee_host)
        sent = [one for one in self.looks.get(host, Look()).sent if _is_same(one, call) and one.count]
        for one in sent:
            yield _end(host, one), one.count / sum(other.count for other in sent)
        if not sent:
            yield End(host=host), 1.0

    def _dialers(self, callee_host: str, call: Incoming) -> Iterator[End]:
        host = self._host_of(call, callee_host)
        return (_end(host, one) for one in self.looks.get(host, Look()).dialed if _is_same(one, call))


def _with_callees[Call: (Incoming, Outgoing)](
    host: str, look: Look, calls: Sequence[Call]
) -> Iterator[tuple[End, Call]]:
    """Yield each call with its listener. Two programs may have the same port on different addresses."""
    listeners = {(one.address, one.port): one for one in look.listeners}
    for call in calls:
        if listener := listeners.get((call.address, call.port)) or listeners.get(("", call.port)):
            yield _end(host, listener), call


def _end(host: str, call: Outgoing | Listening) -> End:
    return End(host=host, unit=call.unit, program=call.program)


def _headers(call: Incoming) -> Headers:
    return call.source, call.address, call.port


def _is_same(outgoing: Outgoing, incoming: Incoming) -> bool:
    return (outgoing.address, outgoing.port) == (incoming.address, incoming.port)


def _rate(count: float, look: Look) -> float:
    return round(count / max(look.seconds, 1.0), 2)


def key_of(flow: Flow) -> FlowKey:
    """Return what stands for a flow in any map."""
    return flow.caller, flow.callee, flow.port, flow.is_load


def join_looks(looks: Mapping[str, Look], addresses: Addresses, problems: Mapping[str, str]) -> SiteMap:
    """Return the map of looks that were taken at the same time. `problems` are those of the other hosts."""
    listeners = [
        Listener(
            end=_end(host, one),
            port=one.port,
            is_local=one.is_local,
            has_address=bool(one.address),
            is_named=one.is_named,
            parent=one.parent,
        )
        for host, look in looks.items()
        for one in look.listeners
    ]
    return SiteMap(
        listeners=listeners[:MAX_ENTRIES],
        flows=_Joiner(looks, addresses).flows(),
        running={host: look.running for host, look in looks.items()},
        abandoned={host: look.abandoned for host, look in looks.items() if look.abandoned},
        programs={host: look.programs for host, look in looks.items() if look.programs},
        holders={address: _holders(address, looks) for address in addresses.floating},
        port_ranges={host: look.port_range for host, look in looks.items() if look.port_range},
        problems=dict(problems),
    )


def _holders(address: str, looks: Mapping[str, Look]) -> list[str]:
    """Return the hosts of a floating address. Behind direct routing, backends also have it, but silently."""
    announcing = [host for host, look in looks.items() if address in look.announced]
    return announcing or [host for host, look in looks.items() if address in look.addresses]


def under_load(idle: SiteMap, loaded: SiteMap, requests: float, seconds: float) -> SiteMap:
    """Return the `loaded` map, in which so many requests succeeded, with the rates of both."""
    has_load = requests >= LEAST_REQUESTS
    least_growth = max(LEAST_PACKETS, LEAST_SHARE * requests) / max(seconds, 1.0)
    flows = {key_of(flow): flow.model_copy(update={"lasts": False}) for flow in idle.flows}
    for flow in loaded.flows:
        idle_rate = flows[key_of(flow)].idle if key_of(flow) in flows else 0.0
        flows[key_of(flow)] = flow.model_copy(update={"idle": idle_rate, "loaded": flow.idle})
    for flow in flows.values():
        idle_rate = _idle_rate(flow, idle)
        flow.grows = has_load and flow.loaded >= max(idle_rate + least_growth, LEAST_FACTOR * idle_rate)
    kept = _without_guesses(flows.values())
    way = {key_of(flow) for flow in _on_the_way([flow for flow in kept if flow.grows])}
    for flow in kept:
        flow.grows = key_of(flow) in way
    problems = idle.problems | loaded.problems
    return loaded.model_copy(update={"flows": kept[:MAX_ENTRIES], "has_load": has_load, "problems": problems})


def _on_the_way(growing: Sequence[Flow]) -> list[Flow]:
    """Return the flows that a chain of growing ones joins to the load; others are work of their own."""
    way = [flow for flow in growing if flow.is_load]
    if not way:  # the load goes through a router that only forwards it
        return list(growing)
    latest = way
    rest = [flow for flow in growing if not flow.is_load]
    while joined := [flow for flow in rest if any(_touch(flow, other) for other in latest)]:
        way, latest = way + joined, joined
        rest = [flow for flow in rest if flow not in joined]
    return way


def _touch(flow: Flow, other: Flow) -> bool:
    """Return whether two flows have a unit in common; an unknown caller may be any unit of its host."""
    return any(
        end.host == known.host and (end.unit == known.unit or not (end.unit and known.unit))
        for end in (flow.caller, flow.callee)
        for known in (other.caller, other.callee)
    )


def _idle_rate(flow: Flow, idle: SiteMap) -> float:
    """Return a flow's rate without load, when its program may have been unknown."""
    if flow.idle or not flow.caller.unit or is_unix(flow.port):
        return flow.idle
    unknown = (End(host=flow.caller.host), flow.callee, flow.port)
    return sum(one.idle for one in idle.flows if (one.caller, one.callee, one.port) == unknown)


def is_unix(port: str) -> bool:
    """Return whether a port is the path, or the abstract name, of a Unix socket."""
    return not port[:1].isdigit()


def counts_wakeups(flow: Flow) -> bool:
    """Return whether a flow has no known caller, and stands for all wakeups of a unit with a Unix socket."""
    return is_unix(flow.port) and not flow.caller.unit


def _without_guesses(flows: Collection[Flow]) -> list[Flow]:
    """Leave out the flows that stand for a unit's wakeups, if these do not grow or have another cause.

    A unit's own calls are such a cause only if the load is seen to lead to them. Otherwise the wakeups are
    what leads there, as from a proxy that opens a new Unix connection for each request.
    """
    calls = [flow for flow in flows if flow.grows and not counts_wakeups(flow)]
    ends = [*(call.callee for call in calls), *(call.caller for call in _on_the_way(calls))]
    explained = {(end.host, end.unit) for end in ends}
    return [
        flow
        for flow in flows
        if not counts_wakeups(flow) or (flow.grows and (flow.callee.host, flow.callee.unit) not in explained)
    ]
