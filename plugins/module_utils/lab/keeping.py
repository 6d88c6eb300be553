# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide which existing nodes of a lab are kept. Pure.

A node's images follow from what the user declared and from the release. Only a change by the user recreates
the node; after a change by the release, it stays on the images that it was made from.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, Optional

from ..words import listed
from .command import LabError
from .node_spec import NodeSpec

Declared = Mapping[str, Any]
"""The user's settings that determine a node's images, by key; those with a default value are left out."""

RECREATE = "`testbed down && testbed up` recreates the lab, and erases its data"
# Parts of a node's identity, by the user's words for them.
FIXED = {
    "address": "the address",
    "gateway": "subnet",
    "prefix_length": "subnet",
    "disk_bytes": "resource_limits.disk",
    "site": "the twin's hosts, networks or users, or twin.runs_containers",
}
# Declared settings that leave no trace in an image, apart from packages.
PACKAGES_ONLY = ("applications", "system.yml")


@dataclass(frozen=True)
class Wanted:
    """A node as the inventory describes it; it cannot work without `packages`.

    `default_disk_bytes`: the disk that it gets when it is created, if `spec` has none.
    """

    spec: NodeSpec
    declared: Declared
    packages: frozenset[str]
    default_disk_bytes: Optional[int] = None

    @property
    def request(self) -> dict[str, Any]:
        """What the lab records of it, to tell later who changed its images and who chose its disk."""
        disk = {} if self.spec.disk_bytes else {"any_disk": True}
        return {"images": list(self.spec.images), "declared": dict(self.declared), **disk}

    @property
    def fresh(self) -> NodeSpec:
        """What a new node is made from."""
        return replace(self.spec, disk_bytes=self.spec.disk_bytes or self.default_disk_bytes)


@dataclass(frozen=True)
class Content:
    """The packages in a node's images, and the declared settings that can be read from them."""

    packages: frozenset[str]
    declared: Declared


@dataclass(frozen=True)
class Existing:
    """What a node was made from, and the last `Wanted.request` for it; releases before 0.3.0 kept none."""

    identity: Mapping[str, Any]
    request: Optional[Mapping[str, Any]] = None


@dataclass
class Decision:
    """The nodes to ask the provider for, and what the user must know about them."""

    specs: list[NodeSpec] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)


def decide(
    wanted: Sequence[Wanted], existing: Mapping[str, Existing], content: Callable[[Sequence[str]], Content]
) -> Decision:
    """Return the nodes with the images that they keep or get; raises LabError if one can do neither."""
    names = {node.spec.name for node in wanted}
    lost = {name: "the inventory has no such node" for name in existing if name not in names}
    decision, kept, problems = Decision(), [], {}
    for node in wanted:
        name, old = node.spec.name, existing.get(node.spec.name)
        if old and (changes := _changes(node, old)):
            lost[name] = f"{listed(changes)} changed"
        if old is None or name in lost:
            decision.specs.append(node.fresh)
            continue
        images = tuple(old.identity["images"])
        decision.specs.append(replace(node.spec, images=images, disk_bytes=_disk(node, old)))
        if images == node.spec.images:
            continue
        if problem := _unfit(node, old, content(old.identity["images"])):
            problems[name] = problem
        elif old.request is None or old.request["images"] != node.request["images"]:
            kept.append(name)
    if problems:
        lines = [f"{listed(nodes)} cannot be kept: {why}" for why, nodes in _by_reason(problems)]
        raise LabError("; ".join([*lines, f"nothing was changed; {RECREATE}"]))
    decision.warnings = [f"The data of {listed(nodes)} is erased: {why}." for why, nodes in _by_reason(lost)]
    if kept:
        decision.warnings.append(f"The earlier image of {listed(kept)} is kept, with all data; {RECREATE}.")
    return decision


def _changes(node: Wanted, old: Existing) -> list[str]:
    """Return the user's changes that need a new node."""
    identity = {**node.spec.identity(), "disk_bytes": _disk(node, old)}
    changes = [words for key, words in FIXED.items() if identity.get(key) != old.identity.get(key)]
    if old.request and identity["images"] not in (old.identity["images"], old.request["images"]):
        changes += _different(node.declared, old.request["declared"])
    return list(dict.fromkeys(changes))


def _disk(node: Wanted, old: Existing) -> Optional[int]:
    """Return the disk for an existing node: the given one, else its own, unless the user took that away."""
    own: Optional[int] = old.identity.get("disk_bytes")
    is_default = own == node.default_disk_bytes or (old.request or {}).get("any_disk")
    return node.spec.disk_bytes or (own if is_default else None)


def _unfit(node: Wanted, old: Existing, content: Content) -> str:
    """Return why a node cannot stay on its images; empty if it can."""
    if missing := sorted(node.packages - content.packages):
        return f"the image has no {listed(missing)}"
    unsure = [] if old.request else _different(node.declared, content.declared)
    if unsure := [key for key in unsure if key not in PACKAGES_ONLY]:
        return f"the image may have been made with another {listed(unsure)}"
    return ""


def _different(one: Declared, other: Declared) -> list[str]:
    return sorted(key for key in {*one, *other} if one.get(key) != other.get(key))


def _by_reason(reasons: Mapping[str, str]) -> Iterable[tuple[str, list[str]]]:
    """Return each reason with the nodes that have it."""
    return [(why, [n for n in reasons if reasons[n] == why]) for why in dict.fromkeys(reasons.values())]
