# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Compact etcd's history, except for the changes that a feed keeps for its readers.

etcd's own compaction counts revisions, but one revision of a busy service has hundreds of changes.

The history is cut at a *mark*: a revision that changes no key of a service. A watch of etcd 3.4.23 that
starts exactly at the cut misses the deletions of that revision, and a mark has none.
"""

from __future__ import annotations

import asyncio
import logging
import time
from typing import NamedTuple

from testbed_service.batch import get, put, unchanged, when
from testbed_service.etcd import StoreError
from testbed_service.feed import Feed, held_of
from testbed_service.store import Store

LOG = logging.getLogger(__name__)
MARK = "/services/compaction"
INTERVAL_S = 5.0
KEPT_S = 30.0
"""Minimum age of compacted changes, so that slower watches have time to read them."""


class Mark(NamedTuple):
    """The revision of the next compaction, and when this node first saw it."""

    revision: int
    seen_s: float


def is_due(mark: Mark, floor: int, now_s: float) -> bool:
    """Whether to compact up to a mark; the feed keeps the changes after `floor`."""
    return mark.revision <= floor and now_s - mark.seen_s >= KEPT_S


class Compactor:
    """Runs on every node. The node that replaces a mark compacts up to it."""

    def __init__(self, store: Store, feed: Feed) -> None:
        self._store, self._changes = store, feed.whole.changes
        self._mark: Mark | None = None

    async def run(self) -> None:
        """Compact forever. If one compaction fails, the next one includes it."""
        while True:
            await asyncio.sleep(INTERVAL_S)
            try:
                await self.step(time.monotonic())
            except StoreError as error:
                LOG.debug("the history is not compacted yet: %s", error)

    async def step(self, now_s: float) -> None:
        """Set the first mark, or replace one that is due. Sends nothing while the feed has room."""
        if not self._changes.overflowed or (
            self._mark and not is_due(self._mark, self._changes.floor, now_s)
        ):
            return
        revision = self._mark.revision if self._mark else 0
        step = await self._store.do_alone(
            when([unchanged(MARK, revision)], [put(MARK, "")], [get(MARK).step])
        )
        if not step.succeeded:
            self._mark = Mark(held_of(step.kvs[0]).revision, now_s) if step.kvs else None
            return
        self._mark = Mark(step.revision, now_s)
        if revision:
            await self._store.ask("/v3/kv/compaction", {"revision": str(revision)}, writes=True)
            LOG.info("compacted the history up to revision %d", revision)
