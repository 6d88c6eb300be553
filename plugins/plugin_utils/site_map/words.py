# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A map as lines of text."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from ...module_utils.oci.installed import UNIT as CONTAINER_UNIT
from ...module_utils.services import PeerGroup, short_name
from ...module_utils.words import listed
from ..records.site_map import End, Flow, SiteMap
from .building import is_unix
from .reach import unreached
from .roles import Kind, is_in, roles_of

LOAD = "load"
OUTSIDE = "outside"
REQUEST_PATH = "Request path"
LINKS = "Connections that stay open"
OTHERS = "Other calls"


class Line(NamedTuple):
    """Flows that differ only in their hosts, with their packets per second together."""

    text: str
    idle: float
    loaded: float


def program_words(end: End) -> str:
    """Return a unit's name, with that of its program if this says more; empty if neither is known."""
    if end.unit == CONTAINER_UNIT:
        return end.program
    unit = short_name(end.unit)
    return unit if end.program in unit or end.program.startswith(unit) else f"{unit} ({end.program})"


def section_of(flow: Flow) -> str:
    """Return the heading under which a flow is listed."""
    if flow.grows:
        return REQUEST_PATH
    return LINKS if flow.lasts else OTHERS


def flow_lines(site_map: SiteMap, names: Mapping[str, str]) -> dict[str, list[Line]]:
    """Return the lines of each section; `names` has the short names of the hosts."""
    by_callee: dict[tuple[object, ...], list[Flow]] = {}
    for flow in in_order(site_map):
        key = (section_of(flow), flow.is_load, program_words(flow.caller), flow.callee, flow.port)
        by_callee.setdefault(key, []).append(flow)
    alike: dict[tuple[object, ...], list[Flow]] = {}
    for (*shared, _callee, port), flows in by_callee.items():
        callers = frozenset(flow.caller.host for flow in flows)
        alike.setdefault((*shared, program_words(flows[0].callee), port, callers), []).extend(flows)
    sections: dict[str, list[Line]] = {REQUEST_PATH: [], LINKS: [], OTHERS: []}
    for flows in alike.values():
        sections[section_of(flows[0])].append(_line(flows, names))
    return {heading: lines for heading, lines in sections.items() if lines}


def in_order(site_map: SiteMap) -> list[Flow]:
    """Return the flows in the order in which a request meets them, and then the others."""
    ordered = [flow for flow in site_map.flows if flow.is_load]
    rest = [flow for flow in site_map.flows if not flow.is_load]
    for flow in ordered:  # it grows meanwhile
        if flow.grows and (further := [one for one in rest if one.grows and _continues(flow, one)]):
            ordered += further
            rest = [one for one in rest if not (one.grows and _continues(flow, one))]
    return [*ordered, *rest]


def _continues(flow: Flow, other: Flow) -> bool:
    return other.caller.host == flow.callee.host and other.caller.unit in (flow.callee.unit, "")


def _line(flows: Sequence[Flow], names: Mapping[str, str]) -> Line:
    first = flows[0]
    caller = LOAD if first.is_load else _place([flow.caller for flow in flows], names)
    via = f" at {first.via}" if first.via else ""
    text = f"{caller} → {_place([flow.callee for flow in flows], names)}:{first.port}{via}"
    if forwarders := [End(host=host) for flow in flows for host in flow.through]:
        text += f" through {_place(forwarders, names)}"
    return Line(text, sum(flow.idle for flow in flows), sum(flow.loaded for flow in flows))


def _place(ends: Sequence[End], names: Mapping[str, str]) -> str:
    hosts = ", ".join(sorted({names.get(end.host, end.host) or OUTSIDE for end in ends}))
    program = program_words(ends[0])
    return f"{hosts}/{program}" if program else hosts


def _by_number(port: str) -> tuple[int, str]:
    return len(port.partition("/")[0]), port


def role_words(site_map: SiteMap, group: PeerGroup, names: Mapping[str, str]) -> str:
    """Return what a map shows about the hosts of a group."""
    roles = roles_of(site_map, group)
    active = listed([names.get(node, node) for node in roles.active]) if roles.active else "no host"
    if roles.kind == Kind.SPLIT:
        return f"active on {active}"
    if roles.kind == Kind.HIDDEN:
        return "any host may lead" + (f"; the load goes to {active}" if roles.active else "")
    return f"{len(group.nodes)} hosts alike" if len(group.nodes) > 1 else "one host"


def text_lines(site_map: SiteMap, groups: Sequence[PeerGroup], names: Mapping[str, str]) -> Iterator[str]:
    """Yield a map for the terminal: its flows, and then its units."""
    if site_map.running:
        yield from _answered_lines(site_map, groups, names)
    yield from (f"{host} is missing: {problem}" for host, problem in site_map.problems.items())


def _answered_lines(
    site_map: SiteMap, groups: Sequence[PeerGroup], names: Mapping[str, str]
) -> Iterator[str]:
    sections = flow_lines(site_map, names)
    if sections:
        yield "  idle loaded  packets a second"
    for heading, lines in sections.items():
        yield f"{'':15}{heading}"
        yield from (f"{line.idle:6.0f} {line.loaded:6.0f}    {line.text}" for line in lines)
    yield ""
    without_load = unreached(site_map, groups)
    width = max((len(group.name) for group in groups), default=0)
    for group in groups:
        ports = {one.port for one in site_map.listeners if is_in(one.end, group) and not is_unix(one.port)}
        parts = [role_words(site_map, group, names)]
        parts += ["no request reaches it"] if group in without_load else []
        parts += [f"listens on {', '.join(sorted(ports, key=_by_number))}"] if ports else []
        yield f"{group.name:<{width}}  {'; '.join(parts)}"
    for address, holders in site_map.holders.items():
        yield f"{address} is on {listed([names.get(host, host) for host in holders]) or 'no host'}."
    if not site_map.has_load:
        yield "Too few requests of the load succeeded to show the request path; none are sent during a run."
