# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""ProcessRegistry: names and their owners, leases, and a feed of all changes.

A name is one etcd key, so each operation is a single step of a transaction. Registering creates the key if it
does not exist; unregistering removes it and returns its last value.
"""

from __future__ import annotations

import json
from typing import Any

from testbed_service.batch import create, get, remove
from testbed_service.etcd import LeaseNotFound
from testbed_service.feed import Change, Feed, Gone, Held, held_of
from testbed_service.problems import Problem
from testbed_service.store import Store
from testbed_service.web import Answer, Arguments

PREFIX = "/foundation/registry/names/"
LARGEST_LEASE = 2**63 - 1
LOCAL = "local"


def registration(name: str, held: Held) -> dict[str, Any]:
    """Return a registration as the API shows it."""
    content = json.loads(held.value)
    return {
        "name": name,
        "owner": content["owner"],
        "metadata": content["metadata"],
        "lease": held.lease,
        "revision": held.revision,
    }


def change_record(change: Change) -> dict[str, Any]:
    """Return a change as the API shows it."""
    name = change.key.removeprefix(PREFIX)
    held = change.now or change.before
    what = "unregistered" if change.now is None else "registered"
    return {
        "change": what,
        "name": name,
        "owner": json.loads(held.value)["owner"] if held else None,
        "revision": change.revision,
    }


def not_found(name: str) -> Problem:
    """Return the problem for a name that is not registered."""
    return Problem("not-found", f"{name} is not registered")


class Registry:
    """The operations of the registry."""

    def __init__(self, store: Store, feed: Feed, local_reads: bool = False) -> None:
        """Create it. `local_reads` is a deliberate bug: all lookups are answered from the local view."""
        self._store, self._feed, self._local_reads = store, feed, local_reads
        self._changes = feed.log(PREFIX)

    async def register(self, arguments: Arguments) -> Answer:
        """Register an owner for a free name."""
        name, asked = arguments.parameters["name"], arguments.body
        value = {"owner": asked["owner"], "metadata": asked.get("metadata", {})}
        lease = asked.get("lease")
        operation = create(PREFIX + name, json.dumps(value), lease)
        if lease is None:
            step = await self._store.do(operation)
        else:
            checked_lease(lease)
            step = await _with_lease(self._store.do_alone(operation), lease)
        if step.succeeded:
            return Answer(201, {"name": name, **value, "lease": lease, "revision": step.revision})
        holder = registration(name, held_of(step.kvs[0]))
        raise Problem(
            "already-registered",
            f"{name} belongs to {holder['owner']}",
            status=409,
            title="The name is already registered.",
            owner=holder["owner"],
        )

    async def lookup(self, arguments: Arguments) -> Answer:
        """Return the owner of a name."""
        body = await self._registration(arguments)
        if body is None:
            raise not_found(arguments.parameters["name"])
        return Answer(200, body)

    async def _registration(self, arguments: Arguments) -> dict[str, Any] | None:
        name = arguments.parameters["name"]
        if self._local_reads or arguments.parameters["consistency"] == LOCAL:
            held = self._feed.view.get(PREFIX + name)
        else:
            step = await self._store.do(get(PREFIX + name))
            held = held_of(step.kvs[0]) if step.kvs else None
        return None if held is None else registration(name, held)

    async def unregister(self, arguments: Arguments) -> Answer:
        """Unregister a name, regardless of its owner."""
        name = arguments.parameters["name"]
        step = await self._store.do(remove(PREFIX + name))
        if not step.succeeded:
            raise not_found(name)
        return Answer(200, registration(name, held_of(step.kvs[0])))

    async def changes(self, arguments: Arguments) -> Answer:
        """Return the changes after a revision; wait if there are none yet."""
        given = arguments.parameters
        after = self._feed.revision if given["after"] is None else given["after"]
        try:
            changes, reached = await self._changes.after(
                after, lambda _change: True, given["limit"], given["wait_s"]
            )
        except Gone as gone:
            raise Problem(
                "gone",
                f"the oldest available change is {gone.oldest}; look up the names again",
                oldest=gone.oldest,
            ) from None
        return Answer(200, {"changes": [change_record(change) for change in changes], "revision": reached})


class Leases:
    """The operations on leases; when a lease ends, the names registered with it are removed."""

    def __init__(self, store: Store, feed: Feed) -> None:
        self._store, self._feed = store, feed

    async def grant(self, arguments: Arguments) -> Answer:
        """Grant a lease."""
        answer = await self._store.ask("/v3/lease/grant", {"TTL": str(arguments.body["ttl_s"])}, writes=True)
        return Answer(201, {"lease": answer["ID"], "ttl_s": int(answer["TTL"])})

    async def keep_alive(self, arguments: Arguments) -> Answer:
        """Renew a lease."""
        lease = checked_lease(arguments.parameters["lease"])
        answer = await self._store.ask("/v3/lease/keepalive", {"ID": lease}, writes=True)
        ttl_s = int(answer["result"].get("TTL", 0))
        if ttl_s <= 0:
            raise no_lease(lease)
        return Answer(200, {"lease": lease, "ttl_s": ttl_s})

    async def revoke(self, arguments: Arguments) -> Answer:
        """End a lease, and remove the names registered with it."""
        lease = checked_lease(arguments.parameters["lease"])
        await _with_lease(self._store.ask("/v3/lease/revoke", {"ID": lease}, writes=True), lease)
        return Answer(204)


def checked_lease(lease: str) -> str:
    """Return a lease; raises Problem if its number is too large for etcd."""
    if int(lease) > LARGEST_LEASE:
        raise no_lease(lease)
    return lease


def no_lease(lease: str) -> Problem:
    """Return the problem for a lease that has ended or never existed."""
    return Problem("lease-not-found", f"there is no lease {lease}", status=404, title="The lease has ended.")


async def _with_lease(asked: Any, lease: str) -> Any:
    try:
        return await asked
    except LeaseNotFound:
        raise no_lease(lease) from None
