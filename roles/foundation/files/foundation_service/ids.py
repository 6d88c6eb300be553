# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ids of published events: a retry has no further effect as long as its id is remembered.

An id is a key that is written in the same transaction as its event, and removed when its lease ends. Each
service takes a new lease long before the current one ends, so an id lives for at least `REMEMBERED_S`.
"""

from __future__ import annotations

import asyncio
import time
from typing import Any

from testbed_service.batch import absent, get, put, when
from testbed_service.etcd import LeaseNotFound, Refused, StoreError
from testbed_service.store import Store

PREFIX = "/foundation-event-ids/"
"""Outside the prefix that the feed follows, because ids are not events."""
REMEMBERED_S = 600.0
TTL_S = 1200
AGAIN_S = 0.5
SLACK_S = 30.0


class Ids:
    """The ids of events that were published recently through any node."""

    def __init__(self, store: Store) -> None:
        self._store = store
        self._lease: str | None = None
        self._granted_s = 0.0

    async def once(self, event_id: str, event: dict[str, Any]) -> tuple[int, bool]:
        """Publish an event unless its id exists; return the event's revision, and whether the id existed."""
        if self._lease is None or time.monotonic() - self._granted_s > REMEMBERED_S - SLACK_S:
            raise Refused("no-lease")
        key = PREFIX + event_id
        both = when([absent(key)], [event, put(key, "", self._lease)], [get(key).step])
        try:
            step = await self._store.do_alone(both)
        except LeaseNotFound:
            self._lease = None
            raise
        if step.succeeded:
            return step.revision, False
        return int(step.kvs[0]["mod_revision"]), True

    async def keep_lease(self) -> None:
        """Take a lease, and replace it in good time; forever."""
        while True:
            due_s = self._granted_s + REMEMBERED_S / 2
            if self._lease is None or time.monotonic() >= due_s:
                await self._grant()
            await asyncio.sleep(AGAIN_S)

    async def _grant(self) -> None:
        began_s = time.monotonic()
        try:
            answer = await self._store.ask("/v3/lease/grant", {"TTL": str(TTL_S)}, writes=True)
        except StoreError:
            return
        self._lease, self._granted_s = answer["ID"], began_s
