# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Operations on sets, queues, counters, locks and sources of ids in etcd."""

from __future__ import annotations

import base64
from collections.abc import Callable
from typing import Any

from ansible_collections.foundation.testbed.roles.etcd.files.client_steps import (
    PUT,
    RANGE,
    TXN,
    Steps,
    encode,
    members,
)


def add(key: str, element: int) -> Steps:
    """Add an element to a set, as a key of its own."""
    yield PUT, {"key": encode(f"{key}/{element}")}
    return "ok", element, None


def elements(key: str, _value: None) -> Steps:
    """Read all elements of a set."""
    answer = yield RANGE, {**members(key), "keys_only": True}
    return "ok", [_number(each) for each in answer.get("kvs", [])], None


def enqueue(key: str, message: int) -> Steps:
    """Enqueue a message, as a key of its own. Its revision is its place in the queue."""
    yield PUT, {"key": encode(f"{key}/{message}")}
    return "ok", message, None


def dequeue(key: str, _value: None) -> Steps:
    """Delete the message with the lowest revision, unless another client has just done so."""
    first = {"sort_target": "CREATE", "sort_order": "ASCEND", "limit": "1"}
    entries = (yield RANGE, {**members(key), **first}).get("kvs")
    if not entries:
        return "ok", None, None
    name, revision = entries[0]["key"], entries[0]["create_revision"]
    there = {"key": name, "target": "CREATE", "result": "EQUAL", "create_revision": revision}
    answer = yield TXN, {"compare": [there], "success": [{"requestDeleteRange": {"key": name}}]}
    return ("ok", _number(entries[0]), None) if answer.get("succeeded") else ("fail", None, "conflict")


def increment(key: str, _value: None) -> Steps:
    """Add 1 to a counter, unless another client changes it in the meantime."""
    name = encode(key)
    held = (yield RANGE, {"key": name}).get("kvs")
    revision = held[0]["mod_revision"] if held else "0"
    unchanged = {"key": name, "target": "MOD", "result": "EQUAL", "mod_revision": revision}
    put = {"requestPut": {"key": name, "value": encode(_held(held) + 1)}}
    answer = yield TXN, {"compare": [unchanged], "success": [put]}
    return ("ok", None, None) if answer.get("succeeded") else ("fail", None, "conflict")


def count(key: str, _value: None) -> Steps:
    """Read a counter."""
    return "ok", _held((yield RANGE, {"key": encode(key)}).get("kvs")), None


def new_id(key: str, _value: None) -> Steps:
    """Return the revision of a write as an id."""
    answer = yield PUT, {"key": encode(key)}
    return "ok", int(answer["header"]["revision"]), None


def acquire(key: str, holder: int) -> Steps:
    """Create the key of a lock, if it does not exist."""
    name = encode(key)
    free = {"key": name, "target": "CREATE", "result": "EQUAL", "create_revision": "0"}
    put = {"requestPut": {"key": name, "value": encode(holder)}}
    answer = yield TXN, {"compare": [free], "success": [put]}
    return ("ok", holder, None) if answer.get("succeeded") else ("fail", holder, "held")


def release(key: str, holder: int) -> Steps:
    """Delete the key of a lock, if it names the holder."""
    name = encode(key)
    own = {"key": name, "target": "VALUE", "result": "EQUAL", "value": encode(holder)}
    answer = yield TXN, {"compare": [own], "success": [{"requestDeleteRange": {"key": name}}]}
    return ("ok", holder, None) if answer.get("succeeded") else ("fail", holder, "not_held")


def _held(kvs: Any) -> int:
    """Return the number that a key holds; 0 if it does not exist."""
    return int(base64.b64decode(kvs[0]["value"])) if kvs else 0


def _number(member: dict[str, str]) -> int:
    return int(base64.b64decode(member["key"]).decode().rpartition("/")[2])


OBJECTS: dict[str, Callable[[str, Any], Steps]] = {
    each.__name__: each
    for each in (add, elements, enqueue, dequeue, increment, count, new_id, acquire, release)
}
