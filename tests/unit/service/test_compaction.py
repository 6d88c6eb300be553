# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Compaction limits etcd's history, and leaves what the feeds keep for their readers."""

from __future__ import annotations

import asyncio
import time

import pytest
from ansible_collections.foundation.testbed.tests.support.fake_etcd import FakeEtcd
from ansible_collections.foundation.testbed.tests.support.waiting import SLOW_MACHINE_S
from testbed_service.batch import Operation, put
from testbed_service.compaction import KEPT_S, MARK, Compactor, Mark, is_due
from testbed_service.feed import Feed
from testbed_service.mode import Limits
from testbed_service.store import Store


async def write_and_compact(rounds, kept):
    """Write five changes a round, with two compactors; return the etcd."""
    etcd = FakeEtcd()
    store, feed = Store(etcd, SLOW_MACHINE_S, Limits(SLOW_MACHINE_S)), Feed(etcd, "/f/", kept)
    store._proved(time.monotonic())
    following, compactors = asyncio.ensure_future(feed.follow()), [Compactor(store, feed) for _ in range(2)]
    for turn in range(rounds):
        for i in range(5):
            await store.do_alone(Operation.of(put("/f/key", f"{turn}.{i}")))
        assert await feed.reached(etcd.revision, SLOW_MACHINE_S)
        for compactor in compactors:
            await compactor.step(turn * KEPT_S)
    following.cancel()
    return etcd


@pytest.mark.parametrize(("floor", "now_s", "due"), [(7, 30, True), (6, 30, False), (7, 29, False)])
def test_a_mark_is_due_when_it_is_old_and_the_feed_has_dropped_it(floor, now_s, due):
    assert is_due(Mark(7, 0), floor, now_s) is due


def test_a_quiet_store_is_left_alone():
    etcd = asyncio.run(write_and_compact(rounds=3, kept=100))
    assert not etcd.compacted and MARK not in etcd.kvs


def test_one_node_compacts_at_each_mark():
    etcd = asyncio.run(write_and_compact(rounds=3, kept=3))
    cuts = [body["revision"] for path, body in etcd.asked if path.endswith("compaction")]
    assert cuts == ["7", "13"] == [etcd.past[int(cut)][MARK]["mod_revision"] for cut in cuts]
