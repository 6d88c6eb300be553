# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Names of the etcd keys of Coordination: `/mabeam/coordination/KIND/ID/PART`.

All keys of an object have the same prefix, so one range request returns a snapshot of it.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, NamedTuple

from testbed_service.batch import absent, get_all
from testbed_service.etcd import decoded, encoded
from testbed_service.feed import Held, held_of
from testbed_service.store import Store

ROOT = "/mabeam/coordination/"
COORDINATOR = f"{ROOT}coordinator"
AGENTS, GROUPS, CONSENSUS, POOLS, ALLOCATIONS = "agents", "groups", "consensus", "pools", "allocations"
OUTCOME = "outcome"
"""The part that exists once an object has ended."""
ENDING = (GROUPS, CONSENSUS, ALLOCATIONS)
"""Kinds of objects that can end."""


class Place(NamedTuple):
    """The object that a key belongs to; `part` is empty if the object has only one key."""

    kind: str
    name: str
    part: str


def key_of(kind: str, name: str, *part: str | int) -> str:
    """Return the key of an object, or of a part of it."""
    return "/".join([f"{ROOT}{kind}", name, *map(str, part)])


def place_of(key: str) -> Place | None:
    """Split a key into its place; None if it belongs to no object."""
    if not key.startswith(ROOT):
        return None
    kind, _, rest = key.removeprefix(ROOT).partition("/")
    name, _, part = rest.partition("/")
    return Place(kind, name, part) if name else None


def present(key: str) -> dict[str, Any]:
    """Return the comparison that holds while a key exists."""
    return {**absent(key), "result": "GREATER"}


def created(key: str, revision: int) -> dict[str, Any]:
    """Return the comparison that holds while a key is still the one created at `revision`."""
    return {**absent(key), "create_revision": str(revision)}


def delete(key: str) -> dict[str, Any]:
    """Return the request that removes a key."""
    return {"requestDeleteRange": {"key": encoded(key)}}


class Parts(dict[str, Held]):
    """A snapshot of one object, by part; `versions` has how often each part was written."""

    versions: dict[str, int]

    def below(self, folder: str) -> dict[str, Held]:
        """Return the parts in a folder, by name."""
        start = f"{folder}/"
        return {part.removeprefix(start): held for part, held in self.items() if part.startswith(start)}


def parts_of(kvs: Iterable[dict[str, Any]]) -> Parts:
    """Convert the key-values of one object to its parts."""
    parts, versions = Parts(), {}
    for kv in kvs:
        place = place_of(decoded(kv["key"]))
        if place is not None:
            parts[place.part] = held_of(kv)
            versions[place.part] = int(kv.get("version", 1))
    parts.versions = versions
    return parts


async def read(store: Store, kind: str, name: str) -> Parts:
    """Return a linearizable snapshot of one object; empty if it does not exist."""
    return parts_of((await store.do(get_all(f"{key_of(kind, name)}/"))).kvs)
