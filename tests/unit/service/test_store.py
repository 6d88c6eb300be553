# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The store: operations are sent in batches, and each is done, certainly not done, or of unknown outcome."""

from __future__ import annotations

import asyncio
import time

import aiohttp
import pytest
from ansible_collections.foundation.testbed.tests.support.fake_etcd import FakeEtcd
from ansible_collections.foundation.testbed.tests.support.waiting import SLOW_MACHINE_S, eventually
from testbed_service.batch import create, get, get_all
from testbed_service.etcd import Indeterminate, LeaseNotFound, Refused, failure, failure_of, word_of
from testbed_service.mode import Limits
from testbed_service.store import NoMajority, Outdated, Store, pace_s


async def outcome(awaitable):
    """Return an operation's outcome as a word."""
    try:
        step = await awaitable
    except (Refused, Indeterminate) as error:
        return type(error).__name__
    return "done" if step.succeeded else "not"


def with_store(scenario, timeout_s=SLOW_MACHINE_S, proved=True, **of_etcd):
    etcd = FakeEtcd()
    vars(etcd).update(of_etcd)
    store = Store(etcd, timeout_s, Limits())
    if proved:
        store._proved(time.monotonic())
    return asyncio.run(scenario(store, etcd))


def test_what_comes_while_one_is_under_way_goes_together():
    async def scenario(store, etcd):
        result = await asyncio.gather(*(outcome(store.do(create(f"k{i}", "v"))) for i in range(50)))
        assert set(result) == {"done"}
        return [len(body["success"]) for _, body in etcd.asked]

    # all of these arrive in one turn of the event loop, before anything is sent
    assert with_store(scenario, delay_s=0.01) == [50]


def test_a_second_write_of_a_key_waits_for_the_next_batch():
    async def scenario(store, etcd):
        result = await asyncio.gather(*(outcome(store.do(create("k", str(i)))) for i in range(3)))
        return result, len(etcd.asked)

    assert with_store(scenario) == (["done", "not", "not"], 3)


def test_a_failed_batch_leaves_writes_in_doubt_but_never_reads():
    async def scenario(store, etcd):
        etcd.fail(Indeterminate("timeout"))
        first = await asyncio.gather(outcome(store.do(create("a", "1"))), outcome(store.do(get("b"))))
        etcd.fail(Refused("no-leader"))
        second = await asyncio.gather(outcome(store.do(create("a", "1"))), outcome(store.do(get("b"))))
        return first, second, await outcome(store.do(create("a", "1")))

    assert with_store(scenario) == (["Indeterminate", "Refused"], ["Refused", "Refused"], "done")


def test_an_answer_that_makes_no_sense_leaves_writes_in_doubt_and_the_next_ones_unharmed():
    async def scenario(store, etcd):
        right, etcd._txn = etcd._txn, lambda body: {"header": {}}
        broken = await asyncio.gather(outcome(store.do(create("a", "1"))), outcome(store.do(get("b"))))
        etcd._txn = right
        return broken, await outcome(store.do(create("a", "1")))

    assert with_store(scenario) == (["Indeterminate", "Refused"], "done")


def test_what_waited_too_long_was_certainly_not_sent():
    async def scenario(store, etcd):
        return await outcome(store.do(create("k", "1"))), len(etcd.asked)

    assert with_store(scenario, timeout_s=0) == ("Refused", 0)


def test_an_outdated_operation_is_not_sent_and_its_replacement_joins_the_same_batch():
    async def scenario(store, etcd):
        async def replaced():
            with pytest.raises(Outdated):
                await store.do(create("old", "1"), outdated=lambda: True)
            await store.do(create("new", "1"))

        await asyncio.gather(replaced(), store.do(create("other", "1")))
        return set(etcd.kvs), len(etcd.asked)

    assert with_store(scenario) == ({"new", "other"}, 1)


def test_a_snapshot_has_none_of_the_writes_of_its_batch():
    async def scenario(store, etcd):
        await store.do(create("a/1", "1"))
        _, snapshot = await asyncio.gather(store.do(create("a/2", "1")), store.do(get_all("a/")))
        return len(snapshot.kvs), len(etcd.asked)

    assert with_store(scenario) == (1, 2)


def test_slower_transactions_are_further_apart_within_bounds():
    assert [pace_s(took_s) for took_s in (0.001, 0.03, 5)] == [0.02, 0.06, 0.1]


def test_a_slow_transaction_does_not_hold_up_the_next():
    async def scenario(store, etcd):
        slow = asyncio.ensure_future(store.do(create("a", "1")))
        await eventually(lambda: etcd.asked, "the first transaction")
        etcd.delay_s = 0
        return await outcome(store.do(create("b", "1"))), slow.done()

    assert with_store(scenario, delay_s=SLOW_MACHINE_S) == ("done", False)


def test_reads_go_through_the_log_only_while_earlier_transactions_are_slow(monkeypatch):
    monkeypatch.setattr("testbed_service.store.SLOW_UNDER_WAY", 1)

    async def scenario(store, etcd):
        slow = asyncio.ensure_future(store.do(get("a")))
        await eventually(lambda: etcd.asked, "the first transaction")
        etcd.delay_s = 0
        await store.do(get("b"))
        return ["failure" in body for _, body in etcd.asked], slow.done(), etcd.kvs

    assert with_store(scenario, delay_s=SLOW_MACHINE_S) == ([False, True], False, {})


@pytest.mark.parametrize(("count", "size", "admitted"), [(1010, 1, 1000), (60, 60_000, 50)])
def test_too_many_or_too_large_operations_are_refused_until_there_is_room_again(count, size, admitted):
    async def scenario(store, etcd):
        result = await asyncio.gather(*(outcome(store.do(create(f"k{i}", "v" * size))) for i in range(count)))
        assert result == ["done"] * admitted + ["Refused"] * (count - admitted)
        assert len(etcd.kvs) == admitted
        return await outcome(store.do(create("later", "v" * size)))

    assert with_store(scenario) == "done"


def test_a_stalled_member_gets_a_limited_number_of_unbatched_requests():
    async def scenario(store, etcd):
        asked = [asyncio.ensure_future(outcome(store.do_alone(create(f"k{i}", "v")))) for i in range(70)]
        await asyncio.wait(asked[64:], timeout=SLOW_MACHINE_S / 2)
        assert len(etcd.asked) == 64
        return {each.result() for each in asked[64:]}

    assert with_store(scenario, timeout_s=0.05, delay_s=SLOW_MACHINE_S) == {"Refused"}


def test_without_a_majority_nothing_is_sent_and_a_proof_lets_it_through_again():
    async def scenario(store, etcd):
        with pytest.raises(NoMajority):
            await store.do(create("k", "1"))
        assert not etcd.asked and store.mode == "safe_mode"
        watching = asyncio.ensure_future(store.watch_majority())
        await eventually(lambda: store.mode == "normal", "normal mode")
        watching.cancel()
        return await outcome(store.do(create("k", "1")))

    assert with_store(scenario, proved=False) == "done"


@pytest.mark.parametrize(
    ("error", "kind"),
    [
        (failure("refused", writes=True), Refused),
        (failure("timeout", writes=True), Indeterminate),
        (failure("connection-lost", writes=True), Indeterminate),
        (failure("timeout", writes=False), Refused),
        (failure_of("etcdserver: no leader", writes=True), Refused),
        (failure_of("etcdserver: request timed out", writes=True), Indeterminate),
        (failure_of("never heard of", writes=True), Indeterminate),
        (failure_of("etcdserver: requested lease not found", writes=True), LeaseNotFound),
    ],
)
def test_in_doubt_it_is_in_doubt(error, kind):
    assert type(error) is kind


@pytest.mark.parametrize(
    ("error", "word", "of_a_write"),
    [
        (aiohttp.ClientConnectorError(None, ConnectionRefusedError()), "refused", Refused),
        (aiohttp.ClientConnectorError(None, OSError(113, "no route")), "unreachable", Refused),
        (aiohttp.ServerDisconnectedError(), "connection-lost", Indeterminate),
        (ConnectionResetError(), "connection-lost", Indeterminate),
        (TimeoutError(), "timeout", Indeterminate),
    ],
)
def test_only_a_request_that_never_left_has_certainly_done_nothing(error, word, of_a_write):
    assert word_of(error) == word
    assert type(failure(word_of(error), True)) is of_a_write
    assert type(failure(word_of(error), False)) is Refused
