# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Select the nodes of a condition: by name, service, group, role or state of their system, or at random."""

from __future__ import annotations

import random
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Annotated, Any

from pydantic import PlainValidator, WithJsonSchema

from ...module_utils.cluster_view import ClusterView
from ...module_utils.mistake import Mistake, Mistakes, mistakes_in
from ...module_utils.quantities import as_number
from ...module_utils.values import (
    many,
    name,
    not_among,
    percentage,
    quoted,
    schema_of,
    unknown_key,
)
from ..inputs.validation import word

NODE_WORDS = ("all", "leader", "followers")


@dataclass(frozen=True)
class Selection:
    """Nodes of a group, with a role, or all; optionally a number or share of them, drawn from the seed."""

    group: str | None = None
    role: str | None = None
    random: int | None = None
    percentage: float | None = None


Nodes = str | list[str] | Selection | None


def parse_nodes(value: object) -> Nodes:
    """Parse the `nodes` of a condition; raises ValueError."""
    if value is None or (isinstance(value, str) and value in NODE_WORDS):
        return value
    if isinstance(value, (str, list)):
        names: list[str] = many(name)(value)
        return names
    if isinstance(value, Mapping):
        return _selection(value)
    raise Mistake(
        given=quoted(value),
        allowed=f"{', '.join(NODE_WORDS)}, a list of names, or a mapping of {', '.join(_PARSERS)}",
    )


def _selection(value: Mapping[Any, Any]) -> Selection:
    problems = [unknown_key(word(key), key, _PARSERS) for key in value if key not in _PARSERS]
    values = {}
    for key in (key for key in value if key in _PARSERS):
        try:
            values[key] = _PARSERS[key](value[key])
        except ValueError as error:
            problems += mistakes_in(error, key)
    if not value:
        problems.append(Mistake(given="{}", allowed=", ".join(_PARSERS)))
    for pair in (("group", "role"), ("random", "percentage")):
        if set(pair) <= set(value):
            problems.append(Mistake(given=quoted(value), allowed=f"one of {', '.join(pair)}"))
    if problems:
        raise Mistakes(problems)
    return Selection(**values)


def _how_many(value: object) -> int:
    value = as_number(value)
    if isinstance(value, bool) or not isinstance(value, int) or value < 1:
        raise Mistake(given=quoted(value), allowed="a whole number from 1")
    return value


_PARSERS = {"group": name, "role": name, "random": _how_many, "percentage": percentage}

SELECTION_SCHEMA = {
    "type": "object",
    "minProperties": 1,
    "maxProperties": 2,
    "additionalProperties": False,
    "properties": {
        "group": {**schema_of(name), "description": "The nodes of a group, a tier or a Compose service."},
        "role": {**schema_of(name), "description": "Instead of `group`: the nodes that run this system."},
        "random": {"type": "integer", "minimum": 1, "description": "So many of them, drawn from the seed."},
        "percentage": {
            **schema_of(percentage),
            "description": "Instead of `random`: this share of them, and at least one.",
        },
    },
}
NODES_SCHEMA = {
    "title": "word, list or mapping",
    "anyOf": [{"enum": list(NODE_WORDS)}, {"type": "null"}, schema_of(many(name)), SELECTION_SCHEMA],
}
NodesField = Annotated[
    str | list[str] | Selection | None, PlainValidator(parse_nodes), WithJsonSchema(NODES_SCHEMA)
]


def choose(nodes: Nodes, cluster: ClusterView, draw: random.Random, unfit: Collection[str] = ()) -> list[str]:
    """Return the selected nodes in the inventory's order; raises ValueError.

    An `unfit` node is drawn at random only if there is no other.
    """
    everyone = list(cluster.nodes)
    if isinstance(nodes, list):
        return _named(nodes, cluster)
    if not isinstance(nodes, Selection):
        return everyone
    pool = _pool(nodes, cluster)
    if nodes.random is None and nodes.percentage is None:
        return pool
    pool = [node for node in pool if node not in unfit] or pool
    wanted = nodes.random or max(1, round(len(pool) * (nodes.percentage or 0) / 100))
    if wanted > len(pool):
        raise Mistake("nodes.random", given=str(wanted), allowed=f"at most {len(pool)} nodes")
    drawn = draw.sample(pool, wanted)
    return [node for node in pool if node in drawn]


def _named(names: list[str], cluster: ClusterView) -> list[str]:
    """Return the nodes that these nodes, groups and services stand for; raises ValueError."""
    by_name = cluster.nodes_by_name()
    wrong = [not_among("nodes", each, by_name) for each in names if each not in by_name]
    wrong += [
        Mistake("nodes", given=f"{each}, a job that ends before the run", allowed="a server")
        for each in names
        if each not in cluster.nodes and cluster.jobs.intersection(by_name.get(each, ()))
    ]
    if wrong:
        raise Mistakes(wrong)
    return [node for node in cluster.nodes if any(node in by_name[each] for each in names)]


def _pool(nodes: Selection, cluster: ClusterView) -> list[str]:
    """Return the nodes to draw from; raises ValueError."""
    everyone, members = list(cluster.nodes), None
    if nodes.group is not None:
        groups = {**cluster.service_nodes(), **cluster.groups, **cluster.node_groups}
        if nodes.group not in groups:
            raise not_among("nodes.group", nodes.group, groups)
        members = groups[nodes.group]
    if nodes.role is not None:
        roles = sorted({role for roles_here in cluster.systems.values() for role in roles_here})
        if nodes.role not in roles:
            raise not_among("nodes.role", nodes.role, roles)
        members = [name for name, roles_here in cluster.systems.items() if nodes.role in roles_here]
    pool = everyone if members is None else [name for name in everyone if name in members]
    if not pool:
        raise Mistake("nodes", "all selected nodes are already down", allowed="at least one that is up")
    return pool
