# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Follow a request on the map, to the last hop that has failed in an outage. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import NamedTuple

from ..records.log_lines import LogLine
from ..records.log_message import ERROR
from ..records.outage import Outage
from ..records.site_map import End
from .scene import Scene

EARLY_S = 1.0
"""A unit may log an error so long before enough requests have failed for an outage."""


class Hop(NamedTuple):
    """A unit on the request path, with all hosts on which it does that job. A standby may have taken over."""

    unit: str
    nodes: tuple[str, ...]


LOAD = Hop("", ())
Calls = Mapping[Hop, list[Hop]]


@dataclass(frozen=True)
class FailedHop:
    """A unit on one node that has logged errors in an outage: the one to quote, and the time of the last."""

    node: str
    unit: str
    line: LogLine
    until_s: float
    is_entrance: bool
    """Whether the load calls it."""


def calls_of(scene: Scene) -> Calls:
    """Return whom the load and each hop call for a request."""
    calls: dict[Hop, list[Hop]] = {}
    for flow in scene.site_map.flows:
        caller = LOAD if flow.is_load else _hop_of(scene, flow.caller)
        callee = _hop_of(scene, flow.callee)
        if flow.grows and callee not in calls.setdefault(caller, []):
            calls[caller].append(callee)
    return calls


def _hop_of(scene: Scene, end: End) -> Hop:
    """Return the hop that an end of a flow belongs to."""
    unit = end.unit
    if not unit:
        # The map does not know who makes short connections. Only a unit that gets requests passes them on.
        callees = (flow.callee for flow in scene.site_map.flows if flow.grows)
        called = {callee.unit for callee in callees if callee.host == end.host}
        unit = called.pop() if len(called) == 1 else ""
    group = scene.group(end.host, unit)
    return Hop(unit, tuple(group.nodes) if group else (end.host,))


def reached_from(start: Hop, calls: Calls) -> list[Hop]:
    """Return a hop, and then all that its requests may reach, the nearest first."""
    reached = [start]
    for hop in reached:
        reached += [callee for callee in calls.get(hop, ()) if callee not in reached]
    return reached


def last_first(calls: Calls) -> list[Hop]:
    """Return the hops of a request, each before those that depend on it.

    A request may pass a balancer twice. Of hops that call each other, the one farthest from the load is last.
    """
    nearest_first = reached_from(LOAD, calls)[1:]
    # If the map lacks a caller's unit, what that calls is still on the path.
    for callees in calls.values():
        nearest_first += [callee for callee in callees if callee not in nearest_first]
    farthest_first = nearest_first[::-1]
    return sorted(farthest_first, key=lambda hop: len(reached_from(hop, calls)))


def last_failed_hop(scene: Scene, outage: Outage) -> FailedHop | None:
    """Return the last hop that has logged errors in an outage; those before it only pass its failure on."""
    calls = calls_of(scene)
    for hop in last_first(calls):
        lines = []
        for node in hop.nodes:
            if scene.group(node, hop.unit):  # only listed units have logs
                lines += [
                    (node, line) for line in scene.new_trouble(node, hop.unit, *log_period(scene, outage))
                ]
        if lines:
            node, first = min(lines, key=lambda pair: (pair[1].level != ERROR, pair[1].at_s))
            until_s = max(line.at_s for _node, line in lines)
            return FailedHop(node, hop.unit, first, until_s, is_entrance=hop in calls.get(LOAD, ()))
    return None


def log_period(scene: Scene, outage: Outage) -> tuple[float, float]:
    """Return the period in which a line of a log may be about an outage."""
    return min(outage.from_s, max(outage.from_s - EARLY_S, scene.first_fault_s)), outage.to_s


def behind_entrance(scene: Scene) -> list[Hop]:
    """Return the known units to which the load's own callee passes a request, before any that they need."""
    calls = calls_of(scene)
    entrances = calls.get(LOAD, [])
    callees = (callee for entrance in entrances for callee in calls.get(entrance, ()))
    hops = [hop for hop in dict.fromkeys(callees) if hop.unit and hop not in entrances]
    return sorted(hops, key=lambda hop: -len(reached_from(hop, calls)))
