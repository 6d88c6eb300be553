# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Lay a site's map out for a page: a box for each unit of each host, in the order of a request. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from itertools import pairwise
from typing import NamedTuple

lazy import networkx

from ...module_utils.oci.installed import UNIT as CONTAINER_UNIT
from ...module_utils.words import printable
from ..records.short_names import short_names
from ..records.site_map import End, Flow, SiteMap
from ..site_map.building import is_unix
from ..site_map.words import LOAD, OUTSIDE, Line, flow_lines, program_words

MAX_BOXES = 80
"""A larger site gets only the table of its flows."""
BOX_WIDTH = 136
BOX_HEIGHT = 40
COLUMN = 196
ROW = 56
MARGIN = 8
BOW = 46
"""How far an arrow between two boxes of one column bends out."""
MAX_LETTERS = 18
KERNEL = "kernel"
"""What stands in place of a unit, on a host that only forwards."""

Place = tuple[str, str]
"""A host and a unit."""


class Box(NamedTuple):
    """A unit on a host, by its upper left corner."""

    x: float
    y: float
    host: str
    unit: str
    is_on_the_way: bool


class Arrow(NamedTuple):
    """An SVG path from a caller to a port, and the place of that port's label."""

    path: str
    x: float
    y: float
    port: str
    is_on_the_way: bool


class Drawing(NamedTuple):
    """The picture of a map, and all its flows as text."""

    width: float
    height: float
    boxes: list[Box]
    arrows: list[Arrow]
    sections: dict[str, list[Line]]


def draw_map(site_map: SiteMap) -> Drawing:
    """Return the way of a request, and the connections that stay open between hosts of one unit."""
    names = short_names(list(site_map.running))
    flows = [flow for flow in site_map.flows if _is_drawn(flow, site_map)]
    edges = {
        edge: flow for flow in sorted(flows, key=lambda flow: flow.grows) for edge in _hops(flow, site_map)
    }
    units = [(host, unit) for host, own in site_map.running.items() for unit in own]
    places = list(dict.fromkeys([*(place for edge in edges for place in edge), *units]))
    sections = flow_lines(site_map, names)
    if not 0 < len(places) <= MAX_BOXES:
        return Drawing(0, 0, [], [], sections)
    corners = _corners(places, edges)
    busy = {place for edge, flow in edges.items() if flow.grows for place in edge}
    boxes = [_box(place, corners[place], place in busy, site_map, names) for place in places]
    arrows = [
        _arrow(corners[caller], corners[callee], flow, _label(callee, flow))
        for (caller, callee), flow in edges.items()
    ]
    width = max(box.x for box in boxes) + BOX_WIDTH + BOW + MARGIN
    return Drawing(width, max(box.y for box in boxes) + BOX_HEIGHT + MARGIN, boxes, arrows, sections)


def _is_drawn(flow: Flow, site_map: SiteMap) -> bool:
    is_between_peers = flow.lasts and flow.caller.unit == flow.callee.unit
    return (flow.grows or is_between_peers) and _caller(flow, site_map) != _place(flow.callee)


def _hops(flow: Flow, site_map: SiteMap) -> Iterable[tuple[Place, Place]]:
    forwarders = [(host, KERNEL) for host in flow.through]
    return pairwise([_caller(flow, site_map), *forwarders, _place(flow.callee)])


def _label(callee: Place, flow: Flow) -> str:
    """Return the port at the tip of an arrow. A forwarder's is unknown, as it may have changed that."""
    if callee != _place(flow.callee):
        return ""
    return "socket" if is_unix(flow.port) else flow.port


def _place(end: End) -> Place:
    return end.host, end.unit


def _caller(flow: Flow, site_map: SiteMap) -> Place:
    """Return the box of a caller. An unknown one is the only unit of its host that gets the load, if any."""
    if flow.is_load:
        return "", LOAD
    if flow.caller.unit:
        return _place(flow.caller)
    busy = {one.callee.unit for one in site_map.flows if one.grows and one.callee.host == flow.caller.host}
    if flow.callee.host == flow.caller.host:
        busy.discard(flow.callee.unit)
    return flow.caller.host, busy.pop() if len(busy) == 1 else ""


def _corners(places: list[Place], edges: Iterable[tuple[Place, Place]]) -> dict[Place, tuple[float, float]]:
    """Return the corner of each box. The hosts of a unit share a column, as peers call each other."""
    calls = networkx.DiGraph()
    calls.add_nodes_from(map(_kind, places))
    calls.add_edges_from((_kind(caller), _kind(callee)) for caller, callee in edges)
    calls.remove_edges_from(list(networkx.selfloop_edges(calls)))
    alone = list(networkx.isolates(calls))
    calls.remove_nodes_from(alone)
    without_cycles = networkx.condensation(calls)
    layers = [
        {kind for part in generation for kind in without_cycles.nodes[part]["members"]}
        for generation in networkx.topological_generations(without_cycles)
    ]
    columns = [
        sorted((place for place in places if _kind(place) in layer), key=lambda place: place[::-1])
        for layer in (*layers, *({kind} for kind in alone))
    ]
    height = max(map(len, columns))
    return {
        place: (MARGIN + COLUMN * number, MARGIN + ROW * (row + (height - len(column)) / 2))
        for number, column in enumerate(columns)
        for row, place in enumerate(column)
    }


def _kind(place: Place) -> str:
    """Return what the boxes of one column share. Every service of a Compose file has the same unit."""
    host, unit = place
    return host if unit == CONTAINER_UNIT else unit


def _box(
    place: Place, corner: tuple[float, float], is_busy: bool, site_map: SiteMap, names: Mapping[str, str]
) -> Box:
    host, unit = place
    ends = [one.end for one in site_map.listeners if _place(one.end) == place]
    words = program_words(End(unit=unit)) or next((end.program for end in ends), "")
    label = names.get(host, host) or ("" if unit == LOAD else OUTSIDE)
    return Box(*corner, printable(label, MAX_LETTERS), printable(words, MAX_LETTERS), is_busy)


def _arrow(caller: tuple[float, float], callee: tuple[float, float], flow: Flow, port: str) -> Arrow:
    from_x = caller[0] + BOX_WIDTH
    from_y = caller[1] + BOX_HEIGHT / 2
    to_y = callee[1] + BOX_HEIGHT / 2
    if callee[0] <= caller[0]:
        to_x = callee[0] + BOX_WIDTH
        from_y += BOX_HEIGHT / 6
        to_y -= BOX_HEIGHT / 6
        path = f"M{from_x},{from_y} C{from_x + BOW},{from_y} {to_x + BOW},{to_y} {to_x + 2},{to_y}"
        return Arrow(path, 0, 0, "", flow.grows)
    middle = (from_x + callee[0]) / 2
    path = f"M{from_x},{from_y} C{middle},{from_y} {middle},{to_y} {callee[0] - 2},{to_y}"
    return Arrow(path, callee[0] - 6, to_y - 8, port, flow.grows)
