# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Lay a system out on the nodes of a cluster: the keys of its `units` become tiers with nodes. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ...module_utils.mistake import Mistake
from ...module_utils.services import EVERY_NODE, Layout, Service
from ...module_utils.values import not_among
from .system_model import System

Groups = Mapping[str, Sequence[str]]
"""The groups of `cluster.yml`, with their nodes."""


def layout_of(system: System, members: Sequence[str], groups: Groups) -> Layout:
    """Return a system's layout. A tier with a wrong name is left out: it must not block `testbed down`."""
    containers = {}
    if system.containers:
        containers = {node: member.planned for node, member in system.containers.nodes.items()}
    tiers = None
    if system.tiers is not None:
        places = tier_places(members, groups)
        tiers = [
            Service(name, places[name], units, [unit for unit in units if unit in system.managed])
            for name, units in system.tiers.items()
            if name in places
        ]
    return Layout(list(members), system.units, tiers, containers, groups)


def tier_problems(system: System, members: Sequence[str], groups: Groups) -> Iterator[Mistake]:
    """Yield a mistake for each key of `units` that names none of the system's nodes."""
    places = tier_places(members, groups)
    for name in system.tiers or ():
        if name not in places:
            yield not_among(f"units.{name}", name, places, ", the system's groups and nodes in cluster.yml")
    for name in system.left_out:
        tier = name.rpartition("/")[0]
        if tier and tier not in places:
            yield not_among("left_out", tier, places, ", the system's groups and nodes in cluster.yml")


def tier_places(members: Sequence[str], groups: Groups) -> dict[str, list[str]]:
    """Return the members for each possible key of `units`. As in Ansible, a group hides a host."""
    places = {node: [node] for node in members}
    for name, nodes in groups.items():
        if own := [node for node in members if node in nodes]:
            places[name] = own
    places[EVERY_NODE] = list(members)
    return places


def serving_nodes(system: System, layout: Layout) -> list[str]:
    """Return the members of a system with tiers that its client talks to; by default those with units."""
    if system.clients_use:
        used = {node for tier in layout.tiers or () if tier.name in system.clients_use for node in tier.nodes}
    else:
        used = {node for node in layout.members if layout.units_on(node)} or set(layout.members)
    return [node for node in layout.members if node in used]


def own_part(system: System, layout: Layout, node: str) -> dict[str, Any]:
    """Return what a member of a system with tiers must know to check its health; see `OwnPart`."""
    managed = layout.managed_on(node)
    units = [unit for unit in layout.units_on(node) if unit not in managed]
    part = {"units": units, "serves": node in serving_nodes(system, layout)}
    return {**part, "managed": managed} if managed else part
