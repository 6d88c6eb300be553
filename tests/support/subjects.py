# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What each type of object answers, written without the code of its workload or checker."""

from __future__ import annotations

from typing import Any

from ansible_collections.foundation.testbed.plugins.module_utils.workload import Refusal
from ansible_collections.foundation.testbed.tests.support.tiny_histories import Subject


def set_step(state: frozenset[int], f: str, value: Any) -> tuple[frozenset[int], Any]:
    return (state | {value}, value) if f == "add" else (state, sorted(state))


def queue_step(state: tuple[int, ...], f: str, value: Any) -> tuple[tuple[int, ...], Any]:
    return ((*state, value), value) if f == "enqueue" else (state[1:], state[0] if state else None)


def counter_step(state: int, f: str, value: Any) -> tuple[int, Any]:
    return (state + 1, None) if f == "increment" else (state, state)


def lock_step(state: int | None, f: str, value: Any) -> tuple[int | None, Any]:
    if f == "acquire":
        return (value, value) if state is None else (state, Refusal("fail"))
    return (None, value) if state == value else (state, Refusal("not_held"))


def value_step(state: Any, f: str, value: Any) -> tuple[Any, Any]:
    if f == "cas":
        return (value[1], value) if state == value[0] else (state, Refusal("mismatch"))
    if f in ("read", "read_record", "get"):
        return state, state
    return state + value if f == "append" else value, value


def id_step(state: frozenset[int], f: str, value: Any) -> tuple[frozenset[int], Any]:
    return state | {value}, Refusal("fail") if value in state else value


def registry_step(state: int | None, f: str, value: Any) -> tuple[int | None, Any]:
    if f == "register":
        return (value, value) if state is None else (state, Refusal("already_registered", state))
    if f == "unregister":
        return None, Refusal("not_found") if state is None else state
    return state, state


def auction_step(state: tuple[bool, Any], f: str, value: Any) -> tuple[tuple[bool, Any], Any]:
    closed, best = state
    if f == "close":
        return (True, best), best
    return (state, Refusal("fail")) if closed or (best and value[1] <= best[1]) else ((False, value), value)


SUBJECTS = {
    "set": Subject(
        set_step,
        frozenset(),
        lambda rng, number: rng.choice([("add", number), ("elements", None)]),
        lambda rng, one: (
            one.value
            if one.f == "add"
            else sorted(rng.choices([*one.value, rng.randrange(8)], k=len(one.value)))
        ),
    ),
    "queue": Subject(
        queue_step,
        (),
        lambda rng, number: rng.choice([("enqueue", number), ("dequeue", None)]),
        lambda rng, one: one.value if one.f == "enqueue" else rng.choice([None, *range(8)]),
    ),
    "counter": Subject(
        counter_step,
        0,
        lambda rng, number: rng.choice([("increment", None), ("count", None)]),
        lambda rng, one: one.value if one.f == "increment" else max(0, one.value + rng.choice([-1, 1])),
    ),
    "lock": Subject(
        lock_step,
        None,
        lambda rng, number: rng.choice([("acquire", number), ("release", rng.randrange(number + 1))]),
        lambda rng, one: one.value if one.f == "acquire" else rng.randrange(8),
    ),
    "unique_ids": Subject(
        id_step, frozenset(), lambda rng, number: ("new_id", number), lambda rng, one: rng.randrange(8)
    ),
    "register": Subject(
        value_step,
        None,
        lambda rng, number: rng.choice(
            [
                ("read", None),
                ("write", number % rng.choice([3, 8])),
                ("cas", (rng.randint(0, number), number)),
            ]
        ),
        lambda rng, one: rng.choice([None, *range(8)]) if one.f == "read" else one.value,
    ),
    "ycsb": Subject(
        value_step,
        None,
        lambda rng, number: rng.choice([("read_record", None), ("update", number)]),
        lambda rng, one: rng.randrange(8),
    ),
    "key_value": Subject(
        value_step,
        "",
        lambda rng, number: (rng.choice(["get", "put", "append"]), rng.choice("abc")),
        lambda rng, one: "".join(rng.choices("abc", k=rng.randint(1, 2))),
    ),
    "registry": Subject(
        registry_step,
        None,
        lambda rng, number: rng.choice([("lookup", None), ("register", number), ("unregister", None)]),
        lambda rng, one: one.value if one.f == "register" else rng.randrange(8),
    ),
    "auctions": Subject(
        auction_step,
        (False, None),
        lambda rng, number: (
            ("close", None) if rng.randrange(9) < number else ("bid", (number, rng.randint(1, 6)))
        ),
        lambda rng, one: (one.op - 1 if one.f == "bid" else rng.randrange(4), rng.randint(1, 6)),
    ),
}
