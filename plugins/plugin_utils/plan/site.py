# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plan what the maps of a run are judged by. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import asdict
from typing import Any

from ...module_utils.cluster_view import ClusterView
from ...module_utils.mistake import Mistake
from ...module_utils.services import PeerGroup
from ...module_utils.values import not_among
from ..scenario.conditions import Condition
from .holders import named_roles
from .promises import is_application, promises_of


def peer_groups(system: str, cluster: ClusterView) -> list[PeerGroup]:
    """Return the units of a site or an application; a replicated server is judged by its client instead."""
    return cluster.layout(system).peer_groups if is_application(system, cluster) else []


_PORT_OR_PROGRAM = r"([1-9]\d{0,4}(/udp)?|\d*[^\d/][^/]*)"


def site_problems(system: str, cluster: ClusterView) -> Iterator[Mistake]:
    """Yield each key of `accepted_differences` that names no unit of the site."""
    for name in promises_of(system, cluster).accepted_differences:
        names = [group.name for group in peer_groups(system, cluster)]
        if not any(re.fullmatch(rf"{re.escape(group)}(:{_PORT_OR_PROGRAM})?", name) for group in names):
            advice = "a port or a program may follow, such as :8008"
            yield not_among("accepted_differences", name, names, advice=advice)


def planned_site(system: str, conditions: Sequence[Condition], cluster: ClusterView) -> dict[str, Any]:
    """Return the `site` of a plan; empty if the system is none. All roles that it names must be known."""
    names = named_roles(conditions, cluster)
    meanings = cluster.role_names() if names else {}
    site = {
        "groups": [asdict(group) for group in peer_groups(system, cluster)],
        "roles": {
            name: {"group": meanings[name][0].name, "role": meanings[name][1], "node": cluster.roles[name]}
            for name in names
        },
        "accepted": promises_of(system, cluster).accepted_differences,
    }
    return {key: value for key, value in site.items() if value}
