# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Many operations in one etcd transaction: pure functions that build the request and split the answer.

Each operation becomes one step of the transaction. A step with a comparison is a nested transaction, which
compares the state before the whole batch. So reads come first, and no other step touches a key that an
earlier one writes. The batch then has the same result as its operations one after the other.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable
from typing import Any, NamedTuple

from testbed_service.etcd import after_prefix, encoded

MAX_STEPS = 128
"""etcd's limit (--max-txn-ops) for the steps of a batch plus the longest list in any of its steps."""
MAX_BYTES = 1_000_000
"""Maximum bytes of all values in one batch. etcd allows 1.5 MiB (--max-request-bytes) per request."""


class Operation(NamedTuple):
    """A step of a transaction, with its encoded keys, the bytes of its values, and its longest list."""

    step: dict[str, Any]
    touches: set[str]
    writes: set[str]
    size: int
    width: int

    @classmethod
    def of(cls, step: dict[str, Any]) -> Operation:
        """Describe a read, a write of one key, or a transaction of requests on single keys."""
        nested = step.get("requestTxn", {})
        requests = nested["success"] + nested["failure"] if nested else [step]
        parts = [part for each in requests for part in each.items()]
        return cls(
            step,
            {each["key"] for each in nested.get("compare", ())} | {body["key"] for _kind, body in parts},
            {body["key"] for kind, body in parts if kind != "requestRange"},
            sum(len(body.get("value", "")) for _kind, body in parts),
            max(map(len, nested.values()), default=0),
        )


def get(key: str) -> Operation:
    """Return the operation that reads a key."""
    return Operation.of({"requestRange": {"key": encoded(key)}})


def get_all(prefix: str) -> Operation:
    """Return the operation that reads all keys with a prefix."""
    return Operation.of(
        {"requestRange": {"key": encoded(prefix), "range_end": encoded(after_prefix(prefix))}}
    )


def put(key: str, value: str, lease: str | None = None) -> dict[str, Any]:
    """Return the request that writes a key."""
    request: dict[str, Any] = {"key": encoded(key), "value": encoded(value)}
    if lease is not None:
        request["lease"] = lease
    return {"requestPut": request}


def absent(key: str) -> dict[str, Any]:
    """Return the comparison that holds while a key does not exist."""
    return {"key": encoded(key), "target": "CREATE", "result": "EQUAL", "create_revision": "0"}


def unchanged(key: str, revision: int) -> dict[str, Any]:
    """Return the comparison that holds while a key has not been written since `revision`."""
    return {"key": encoded(key), "target": "MOD", "result": "EQUAL", "mod_revision": str(revision)}


def create(key: str, value: str, lease: str | None = None) -> Operation:
    """Return the operation that creates a key, or reads it if it already exists."""
    return when([absent(key)], [put(key, value, lease)], [get(key).step])


def when(
    compare: list[dict[str, Any]], then: list[dict[str, Any]], otherwise: list[dict[str, Any]]
) -> Operation:
    """Return the operation that does `then` if all comparisons hold, else `otherwise`."""
    return Operation.of({"requestTxn": {"compare": compare, "success": then, "failure": otherwise}})


def remove(key: str) -> Operation:
    """Return the operation that removes a key and returns its last value."""
    return Operation.of({"requestDeleteRange": {"key": encoded(key), "prev_kv": True}})


class Step(NamedTuple):
    """The result of one step: whether its comparison held, what it read, and the revision of the batch."""

    succeeded: bool
    kvs: list[dict[str, Any]]
    revision: int


def fitting(waiting: Iterable[Operation], most: int = MAX_STEPS) -> list[int]:
    """Return the indexes of the operations that go into the next batch; reads of a key share one step."""
    chosen: list[int] = []
    read: set[str] = set()
    written: set[str] = set()
    writers = size = width = 0
    for place, operation in enumerate(waiting):
        if not operation.writes:
            read |= operation.touches
        elif written.isdisjoint(operation.touches):
            written |= operation.writes
            writers, size, width = writers + 1, size + operation.size, max(width, operation.width)
        else:
            continue
        if chosen and (len(read) + writers + width > most or size > MAX_BYTES):
            break
        chosen.append(place)
    return chosen


def request(batch: list[Operation]) -> tuple[dict[str, Any], list[int]]:
    """Return the transaction of a batch, and the index of each operation's step."""
    reads = {str(one.step): one.step for one in batch if not one.writes}
    of_read = {text: place for place, text in enumerate(reads)}
    steps, places = list(reads.values()), []
    for one in batch:
        if one.writes:
            places.append(len(steps))
            steps.append(one.step)
        else:
            places.append(of_read[str(one.step)])
    return {"success": steps}, places


def answers(answer: dict[str, Any], places: list[int]) -> list[Step]:
    """Return the result of each operation of a batch."""
    revision = int(answer["header"]["revision"])
    steps = [_step(response, revision) for response in answer["responses"]]
    return [steps[place] for place in places]


def _step(response: dict[str, Any], revision: int) -> Step:
    (kind, content) = next(iter(response.items()))
    if kind == "response_txn":
        inner = content.get("responses", [])
        kvs = [kv for each in inner for kv in each.get("response_range", {}).get("kvs", [])]
        return Step(bool(content.get("succeeded")), kvs, revision)
    if kind == "response_delete_range":
        return Step("deleted" in content, content.get("prev_kvs", []), revision)
    kvs = content.get("kvs", [])
    return Step(bool(kvs), kvs, revision)


def take(waiting: deque[Any], most: int = MAX_STEPS) -> list[Any]:
    """Remove the next batch from a queue of objects with an `operation`; the others keep their order."""
    chosen = set(fitting((one.operation for one in waiting), most))
    taken = [one for place, one in enumerate(waiting) if place in chosen]
    left = [one for place, one in enumerate(waiting) if place not in chosen]
    waiting.clear()
    waiting.extend(left)
    return taken
