# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Whether a site is whole: each unit has its ports and its links to its peers, on as many hosts as before.

Roles move, so it does not matter which hosts these are, or who has dialed.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from enum import Enum, auto
from typing import NamedTuple

from ...module_utils.services import PeerGroup, short_name
from ...module_utils.words import listed
from ..records.site_map import Listener, SiteMap
from .building import is_unix
from .random_ports import excused_ports, fixed_ports, is_always_random, lost_senders
from .roles import is_in, peer_links


class Part(Enum):
    """What a unit can lack."""

    PROCESS = auto()
    PORT = auto()
    PORT_FOR_OTHERS = auto()
    LINK = auto()


class Difference(NamedTuple):
    """Something that fewer hosts of a group have than before. `nodes` had it, and lack it now."""

    group: PeerGroup
    part: Part
    port: str
    nodes: list[str]

    @property
    def name(self) -> str:
        """Its key in `accepted_differences`."""
        return f"{self.group.name}:{self.port}" if self.port else self.group.name

    @property
    def words(self) -> str:
        """The difference as a clause."""
        unit = short_name(self.group.name.rpartition("/")[2])
        where = f"{unit} on {listed(self.nodes)}"
        if self.part == Part.PROCESS:
            return f"{where} has stopped, and runs on no other host instead"
        if self.part == Part.LINK:
            port = f" (port {self.port})" if self.port else ""
            return f"{where} no longer stays connected to any other {unit}{port}"
        others = " for other hosts" if self.part == Part.PORT_FOR_OTHERS else ""
        return f"{where} no longer listens on port {self.port}{others}"

    def accepted_by(self, accepted: Mapping[str, str]) -> str:
        """Return the user's reason for it; empty if there is none."""
        return accepted.get(self.name) or accepted.get(self.group.name, "")


def _listeners(site_map: SiteMap, group: PeerGroup) -> list[Listener]:
    return [listener for listener in site_map.listeners if is_in(listener.end, group)]


def _parts(site_map: SiteMap, group: PeerGroup, fixed: Collection[str]) -> dict[tuple[Part, str], set[str]]:
    """Return the hosts that have each part, the more basic parts first. Only `fixed` ports name a link."""
    parts: dict[tuple[Part, str], set[str]] = {}
    if group.is_managed:
        parts[Part.PROCESS, ""] = {
            node for node in group.nodes if group.unit in site_map.running.get(node, ())
        }
    for listener in _listeners(site_map, group):
        if not is_always_random(listener.port):
            parts.setdefault((Part.PORT, listener.port), set()).add(listener.end.host)
            if not listener.is_local:
                parts.setdefault((Part.PORT_FOR_OTHERS, listener.port), set()).add(listener.end.host)
    for flow in peer_links(site_map, group):
        port = flow.port if flow.port in fixed else ""
        parts.setdefault((Part.LINK, port), set()).update((flow.caller.host, flow.callee.host))
    return parts


def differences(baseline: SiteMap, now: SiteMap, groups: Sequence[PeerGroup]) -> list[Difference]:
    """Return what a site lacks. A group is left out if one of its hosts is missing from either map."""
    known = baseline.running.keys() & now.running.keys()
    return [found for group in groups if known >= set(group.nodes) for found in _of(baseline, now, group)]


def _of(baseline: SiteMap, now: SiteMap, group: PeerGroup) -> Iterator[Difference]:
    # A baseline of an earlier release has no ranges, and a boot may reset one.
    ranges = baseline.port_ranges | now.port_ranges
    earlier = _listeners(baseline, group)
    later = _listeners(now, group)
    links = [*peer_links(baseline, group), *peer_links(now, group)]
    called = [Listener(end=flow.callee, port=flow.port) for flow in links]
    fixed = fixed_ports([*earlier, *later, *called], ranges)
    excused = excused_ports(earlier, later, ranges)
    present = _parts(now, group, fixed)
    lacking_ports = set()
    for (part, port), before in _parts(baseline, group, fixed).items():
        if port in excused:
            continue
        having = present.get((part, port), set())
        if len(having) < len(before) and port not in lacking_ports:
            yield Difference(group, part, port, [node for node in group.nodes if node in before - having])
            if part == Part.PROCESS:
                return
            lacking_ports.add(port)


def unchecked_ports(baseline: SiteMap, now: SiteMap, groups: Sequence[PeerGroup]) -> Iterator[Difference]:
    """Yield the UDP ports that are gone without a replacement, but that a client may have drawn."""
    ranges = baseline.port_ranges | now.port_ranges
    for group in groups:
        for host, port in lost_senders(_listeners(baseline, group), _listeners(now, group), ranges):
            yield Difference(group, Part.PORT, port, [host])


def has_links(site_map: SiteMap, groups: Sequence[PeerGroup]) -> bool:
    """Return whether any peers are connected, so that a look must take time to see that this lasts."""
    return any(next(peer_links(site_map, group), None) for group in groups)


def stopped_units(site_map: SiteMap, groups: Sequence[PeerGroup]) -> list[tuple[str, str]]:
    """Return each host with each of its units that should run there, but does not."""
    return [
        (node, group.unit)
        for group in groups
        for node in group.nodes
        if not group.is_managed and group.unit not in site_map.running.get(node, [group.unit])
    ]


def owned_ports(site_map: SiteMap, groups: Sequence[PeerGroup], host: str) -> set[str]:
    """Return the ports of a host that `differences` looks after."""
    own = (one for one in site_map.listeners if one.end.host == host and not is_unix(one.port))
    return {listener.port for listener in own if any(is_in(listener.end, group) for group in groups)}
