# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The keys of a service and their latest changes, as the node's own etcd member has them.

On an isolated node, this view is outdated. The number of a change is its etcd revision. The changes of one
transaction have the same number, and are always returned together.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
from collections import deque
from collections.abc import AsyncGenerator, Callable
from typing import Any, NamedTuple

import aiohttp
from testbed_service.etcd import Compacted, Gateway, StoreError, after_prefix, decoded, encoded

LOG = logging.getLogger(__name__)
KEPT = 10_000
AGAIN_S = 0.2
LIST_TIMEOUT_S = 2.0
PAGE = 1000
LEAP = 100
"""Fewer revisions than a compaction leaves, and more than usually lie between two changes of a busy feed."""


class Held(NamedTuple):
    """The value of a key, with its revision and lease."""

    value: str
    revision: int
    lease: str | None


class Change(NamedTuple):
    """One change of one key: its value before and now; `now` is None if the key was removed."""

    revision: int
    key: str
    before: Held | None
    now: Held | None


class Gone(Exception):
    """The requested changes are no longer available; `oldest` is the earliest number to continue from."""

    def __init__(self, oldest: int) -> None:
        super().__init__(str(oldest))
        self.oldest = oldest


def held_of(kv: dict[str, Any]) -> Held:
    """Convert a key-value of etcd."""
    return Held(decoded(kv.get("value", "")), int(kv["mod_revision"]), kv.get("lease"))


class Changes:
    """The latest changes by number, in memory."""

    def __init__(self, kept: int = KEPT) -> None:
        self._kept, self._count = kept, 0
        self._groups: deque[tuple[int, list[Change]]] = deque()
        self.floor = 0
        """All changes with a greater number are available."""
        self.overflowed = False
        """Whether a change was ever dropped to make room."""

    def begin(self, revision: int) -> None:
        """Remove all changes; the next one comes after `revision`."""
        self._groups.clear()
        self._count, self.floor = 0, revision

    def add(self, change: Change) -> None:
        """Append the next change."""
        if not self._groups or self._groups[-1][0] != change.revision:
            self._groups.append((change.revision, []))
        self._groups[-1][1].append(change)
        self._count += 1
        while self._count > self._kept and len(self._groups) > 1:
            self.floor, dropped = self._groups.popleft()
            self._count -= len(dropped)
            self.overflowed = True

    def after(
        self, revision: int, wanted: Callable[[Change], bool], limit: int
    ) -> tuple[list[Change], int | None]:
        """Return the `wanted` changes after a number; if `limit` is reached, also the number of the last one.

        Changes with the same number stay together, so there may be a few more than `limit`. Raises Gone.
        """
        if revision < self.floor:
            raise Gone(self.floor)
        later: list[tuple[int, list[Change]]] = []
        for group in reversed(self._groups):
            if group[0] <= revision:
                break
            later.append(group)
        matching: list[Change] = []
        for number, changes in reversed(later):
            matching += filter(wanted, changes)
            if len(matching) >= limit:
                return matching, number
        return matching, None


class Log:
    """The latest changes of the keys with one prefix; changes of other keys do not push them out."""

    def __init__(self, feed: Feed, prefix: str, kept: int) -> None:
        self._feed, self.prefix, self.changes = feed, prefix, Changes(kept)

    async def after(
        self, revision: int, wanted: Callable[[Change], bool], limit: int, wait_s: float
    ) -> tuple[list[Change], int]:
        """Return `wanted` changes after `revision`, and where to continue; waits for one. Raises Gone."""
        end = asyncio.get_running_loop().time() + wait_s
        while True:
            news = self._feed.news
            matching, reached = self.changes.after(revision, wanted, limit)
            left_s = end - asyncio.get_running_loop().time()
            if matching or left_s <= 0:
                return matching, max(self._feed.revision, revision) if reached is None else reached
            await _heard(news, left_s)


class Feed:
    """Follows every key under a prefix."""

    def __init__(
        self,
        gateway: Gateway,
        prefix: str,
        kept: int = KEPT,
        leaves_out: Callable[[int], bool] | None = None,
        *,
        ignores: Callable[[str], bool] = lambda _key: False,
    ) -> None:
        """Create it. The view omits the keys that `ignores` selects.

        `leaves_out` is a deliberate bug: revisions that it selects are missing in the logs.
        """
        self._ignores = ignores
        self._gateway, self._kept, self._leaves_out = gateway, kept, leaves_out
        self._keys = {"key": encoded(prefix), "range_end": encoded(after_prefix(prefix))}
        self.view: dict[str, Held] = {}
        self.revision = 0
        """The view is complete up to this revision."""
        self.news = asyncio.Event()
        """Set, and replaced, when the next change comes."""
        self.whole = Log(self, prefix, kept)
        self._logs = [self.whole]
        self._following = False

    def log(self, prefix: str) -> Log:
        """Return a separate log for the keys with a prefix; call this before `follow`."""
        log = Log(self, prefix, self._kept)
        self._logs.append(log)
        return log

    async def follow(self) -> None:
        """Follow the keys forever; a broken stream continues where it ended."""
        listed = False
        while True:
            try:
                if not listed:
                    await self._list()
                    listed = True
                await self._watch()
            except Compacted:
                listed = False
            except (TimeoutError, StoreError, aiohttp.ClientError, OSError) as error:
                if self._following:  # log each failure once, not each attempt
                    LOG.info("the watch on the store failed: %s %s", type(error).__name__, error)
                self._following = False
            await asyncio.sleep(AGAIN_S)

    async def _list(self) -> None:
        """Load an old view, so that the watch then fills the logs."""
        begin = max(await self._probe() - self._kept, 1)
        try:
            self.view = await self._view_at(begin)
        except Compacted:
            begin = await self._oldest_revision()
            self.view = await self._view_at(begin)
        self.revision = begin
        for log in self._logs:
            log.changes.begin(begin)
        self._tell()

    async def _view_at(self, revision: int) -> dict[str, Held]:
        """Read all keys in pages, because etcd holds several copies of an answer in memory."""
        view: dict[str, Held] = {}
        body = {**self._keys, "revision": str(revision), "limit": str(PAGE)}
        while True:
            answer = await self._range(body)
            page = {decoded(kv["key"]): kv for kv in answer.get("kvs", [])}
            view |= {key: held_of(kv) for key, kv in page.items() if not self._ignores(key)}
            if not answer.get("more"):
                return view
            body["key"] = encoded(max(page) + "\0")

    async def _probe(self, **at: str) -> int:
        """Return the member's current revision; raises Compacted if the given `revision` is gone."""
        return int((await self._range({"key": self._keys["key"], **at}))["header"]["revision"])

    async def _range(self, body: dict[str, str]) -> dict[str, Any]:
        local = {**body, "serializable": True}
        return await self._gateway.ask("/v3/kv/range", local, LIST_TIMEOUT_S, writes=False)

    def _stream(self, start: int) -> contextlib.aclosing[AsyncGenerator[dict[str, Any], None]]:
        create = {**self._keys, "start_revision": str(start), "progress_notify": True}
        return contextlib.aclosing(self._gateway.stream("/v3/watch", {"create_request": create}))

    async def _oldest_revision(self) -> int:
        """Return where a compacted history begins. Only a refused watch reports that."""
        async with asyncio.timeout(LIST_TIMEOUT_S), self._stream(1) as parts:
            async for part in parts:
                if oldest := part.get("result", {}).get("compact_revision"):
                    return int(oldest)
        raise OSError("the watch ended")

    async def _watch(self) -> None:
        async with self._stream(self.revision + 1) as parts:
            async for part in parts:
                result = result_of(part)
                if not self._following:
                    LOG.info("following the store from revision %d", self.revision)
                    self._following = True
                if leaps(result, self.revision):
                    await self._probe(revision=str(self.revision))
                self._take(result)

    def _take(self, result: dict[str, Any]) -> None:
        events = result.get("events", [])
        for event in events:
            change = change_of(event, self.view)
            if change.now is None:
                self.view.pop(change.key, None)
            elif not self._ignores(change.key):
                self.view[change.key] = change.now
            if self._leaves_out is None or not self._leaves_out(change.revision):
                self._keep(change)
            self.revision = max(self.revision, change.revision)
        if not events and not result.get("created"):  # a progress notification
            self.revision = max(self.revision, int(result["header"]["revision"]))
        if events:
            self._tell()

    def _keep(self, change: Change) -> None:
        for log in self._logs:
            if change.key.startswith(log.prefix):
                log.changes.add(change)

    def _tell(self) -> None:
        news, self.news = self.news, asyncio.Event()
        news.set()

    async def after(
        self, revision: int, wanted: Callable[[Change], bool], limit: int, wait_s: float
    ) -> tuple[list[Change], int]:
        """Same as `Log.after`, for all keys that the feed follows."""
        return await self.whole.after(revision, wanted, limit, wait_s)

    async def reached(self, revision: int, wait_s: float) -> bool:
        """Wait until the view includes a revision that changed one of its keys; return whether it does."""
        end = asyncio.get_running_loop().time() + wait_s
        while self.revision < revision:
            left_s = end - asyncio.get_running_loop().time()
            if left_s <= 0:
                return False
            await _heard(self.news, left_s)
        return True


async def _heard(news: asyncio.Event, wait_s: float) -> None:
    """Wait for news, at most `wait_s`."""
    with contextlib.suppress(asyncio.TimeoutError):
        async with asyncio.timeout(wait_s):  # wait_for can lose a cancellation that comes with the news
            await news.wait()


def result_of(part: dict[str, Any]) -> dict[str, Any]:
    """Return the content of a part of a watch; raises Compacted or OSError if it ends the watch."""
    result: dict[str, Any] | None = part.get("result")
    if result is None:
        raise OSError(str(part.get("error"))[:200])
    if "compact_revision" in result:
        raise Compacted("compacted")
    if result.get("canceled"):
        raise OSError(str(result.get("cancel_reason")))
    return result


def leaps(result: dict[str, Any], revision: int) -> bool:
    """Whether a watch continues so far after `revision` that it may have skipped compacted changes.

    etcd 3.4.23 does so in silence if the watch's buffer has no room for the cancellation.
    """
    if result.get("created"):
        return False
    events = result.get("events")
    return int(events[0]["kv"]["mod_revision"] if events else result["header"]["revision"]) > revision + LEAP


def change_of(event: dict[str, Any], view: dict[str, Held]) -> Change:
    """Convert an event of an etcd watch; the view has the keys as they were before."""
    kv = event["kv"]
    key, now = decoded(kv["key"]), None if event.get("type") == "DELETE" else held_of(kv)
    return Change(int(kv["mod_revision"]), key, view.get(key), now)
