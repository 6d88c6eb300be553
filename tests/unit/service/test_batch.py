# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A batch gives the same results as its operations one by one, reads first; none is lost or repeated."""

from __future__ import annotations

import asyncio
import json
from collections import deque
from typing import NamedTuple

from ansible_collections.foundation.testbed.tests.support.fake_etcd import FakeEtcd
from hypothesis import given
from hypothesis import strategies as st
from testbed_service.batch import (
    MAX_BYTES,
    MAX_STEPS,
    Operation,
    absent,
    answers,
    create,
    fitting,
    get,
    put,
    remove,
    request,
    take,
    unchanged,
    when,
)
from testbed_service.etcd import encoded
from testbed_service.events import PREFIX, Publisher
from testbed_service.feed import held_of

KEYS = st.sampled_from(["a", "b", "c"])
VALUES = st.integers(0, 99).map(str)
ON_ONE_KEY = st.builds(get, KEYS) | st.builds(create, KEYS, VALUES) | st.builds(remove, KEYS)
ON_SEVERAL_KEYS = st.builds(
    when,
    st.lists(KEYS.map(absent), max_size=2),
    st.dictionaries(KEYS, VALUES, min_size=1).map(lambda values: [put(*each) for each in values.items()]),
    st.lists(KEYS.map(lambda key: get(key).step), max_size=2),
)
OPERATIONS = st.lists(ON_ONE_KEY | ON_SEVERAL_KEYS, max_size=12)


class Waiting(NamedTuple):
    number: int
    operation: Operation


def line(operations):
    return deque(Waiting(number, operation) for number, operation in enumerate(operations))


@given(st.lists(ON_ONE_KEY, max_size=12), st.integers(1, 5))
def test_taking_batches_empties_the_line_and_keeps_the_order_of_the_writes_of_a_key(operations, most):
    waiting, taken = line(operations), []
    while waiting:
        batch = take(waiting, most)
        writes = [key for one in batch for key in one.operation.writes]
        assert batch and len(set(writes)) == len(writes)
        assert len(request([one.operation for one in batch])[0]["success"]) <= most
        taken += batch
    assert sorted(taken) == sorted(line(operations))
    for key in "abc":
        numbers = [one.number for one in taken if encoded(key) in one.operation.writes]
        assert numbers == sorted(numbers)


def test_a_batch_is_never_larger_than_etcd_takes():
    assert len(fitting([create(f"k{i}", "v") for i in range(500)])) == MAX_STEPS - 1
    wide = [when([absent(f"other{j}") for j in range(60)], [put(f"k{i}", "v")], []) for i in range(200)]
    assert len(fitting(wide)) == MAX_STEPS - 60
    assert len(fitting([get("k")] * 500)) == 500  # equal reads share one step
    large = [create(f"k{i}", "v" * (MAX_BYTES // 5)) for i in range(9)]
    assert len(fitting(large)) == 3 and len(fitting([create("k", "v" * 2 * MAX_BYTES)])) == 1


async def outcome_of(batches):
    """Return whether each operation succeeded and what it found, and the values at the end."""
    etcd, steps = FakeEtcd(), []
    for body, places in map(request, batches):
        steps += answers(await etcd.ask("/v3/kv/txn", json.loads(json.dumps(body)), 1.0, True), places)
    found = [(step.succeeded, [kv["value"] for kv in step.kvs]) for step in steps]
    return found, {key: kv["value"] for key, kv in etcd.kvs.items()}


@given(OPERATIONS)
def test_a_batch_answers_as_if_its_operations_came_alone(operations):
    waiting, batches = line(operations), []
    while waiting:
        batches.append(sorted((one.operation for one in take(waiting)), key=lambda each: bool(each.writes)))
    alone = [[operation] for batch in batches for operation in batch]
    assert asyncio.run(outcome_of(batches)) == asyncio.run(outcome_of(alone))


def test_several_writes_hang_on_all_comparisons():
    """A change and its event are either both stored or both missing."""

    async def go():
        etcd, publisher = FakeEtcd(), Publisher("service", "n1")

        async def do(revision, value):
            answer = publisher.event("changed", {"to": value})
            operation = when([unchanged("a", revision)], [put("a", value), answer], [get("a").step])
            body, places = request([operation])
            return answers(await etcd.ask("/v3/kv/txn", body, 1.0, True), places)[0]

        first = await do(0, "one")
        late = await do(0, "two")
        second = await do(first.revision, "three")
        assert [step.succeeded for step in (first, late, second)] == [True, False, True]
        assert held_of(late.kvs[0]).value == "one"
        answer = [kv for key, kv in etcd.kvs.items() if key.startswith(PREFIX)]
        assert [json.loads(held_of(kv).value)["payload"] for kv in answer] == [{"to": "one"}, {"to": "three"}]

    asyncio.run(go())
