# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Tiny histories of a stream, and a judge that tries every order. It shares no code with the checker."""

from __future__ import annotations

import random
from dataclasses import replace
from functools import partial
from itertools import product
from typing import Any

from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.tests.support.tiny_histories import SECOND, has_order, history

WRITES = ("append", "delete")
Log = tuple[list[Any], ...]
"""The events that have happened, each as a watch returns it."""


def items_of(log: Log) -> list[int]:
    deleted = {item for _position, f, item in log if f == "delete"}
    return sorted(item for _position, _f, item in log if item not in deleted)


def step(log: Log, f: str, value: Any, may_repeat: bool) -> tuple[Log, Any]:
    """Return the next log, and the given answer if it is possible."""
    if f == "items":
        return log, items_of(log)
    if f in WRITES:
        if log and value["position"] <= log[-1][0]:
            return log, None
        return (*log, [value["position"], f, value["item"]]), value
    passed = [event for event in log if event[0] <= value["after"]]
    due = log[len(passed) :]
    for event in value["events"]:
        if may_repeat and event in passed:
            continue
        while due and due[0] != event and due[0][0] <= value.get("compacted", 0):
            due = due[1:]
        if not due or due[0] != event:
            return log, None
        passed.append(event)
        due = due[1:]
    return log, value


def is_possible(operations: list[Operation], may_repeat: bool = False) -> bool:
    """Whether some order explains all answers, with some positions for the unanswered writes."""
    watches = [one.value for one in operations if one.f == "watch" and one.outcome == "ok"]
    choices = []
    for one in operations:
        if one.outcome == "ok":
            choices.append([one])
        elif one.outcome == "info" and one.f in WRITES:
            event = [one.f, one.value["item"]]
            seen = {position for watch in watches for position, *got in watch["events"] if got == event}
            positions = seen | {one.value["position"]}
            choices.append([replace(one, value={**one.value, "position": at}) for at in positions])
    return any(has_order(chosen, partial(step, may_repeat=may_repeat), ()) for chosen in product(*choices))


def correct(rng: random.Random, with_items: bool = False) -> list[Operation]:
    """Return the history of a correct stream. Requests overlap; some fail, and some get no answer."""
    rows = []
    log: Log = ()
    deletable: list[int] = []
    for number in range(1, rng.randint(4, 9)):
        f = rng.choice(["append", "append", "delete", "watch", "watch", "items" if with_items else "watch"])
        outcome = rng.choice(["ok"] * 6 + ["info", "fail"])
        value: Any = items_of(log)
        if f == "watch":
            value = _watch(rng, log, number)
        elif f in WRITES:
            f = f if deletable else "append"
            value = {"item": deletable.pop() if f == "delete" else number, "position": number}
            if outcome == "ok" or (outcome == "info" and rng.random() < 0.5):
                log = (*log, [number, f, value["item"]])
                deletable += [number] if f == "append" else []
        rows.append((f, value, number - rng.randrange(3), number + rng.randrange(3), outcome))
    return history(*rows)


def _watch(rng: random.Random, log: Log, now: int) -> dict[str, Any]:
    after = rng.choice([0, rng.randrange(now)])
    compacted = rng.choice([0, 0, rng.randrange(now)])
    due = [event for event in log if event[0] > max(after, compacted)]
    return {"session": "a", "after": after, "compacted": compacted, "events": due[: rng.randrange(6)]}


def spoilt(rng: random.Random, with_items: bool = False) -> list[Operation]:
    """Return such a history with some other times and answers."""
    return [_spoil(rng, one) if rng.random() < 0.3 else one for one in correct(rng, with_items)]


def _spoil(rng: random.Random, one: Operation) -> Operation:
    if rng.random() < 0.3 or one.outcome != "ok":
        by_ns = rng.randint(-4, 4) * SECOND
        return replace(one, invoke_ns=one.invoke_ns + by_ns, complete_ns=(one.complete_ns or 0) + by_ns)
    if one.f in WRITES:
        return replace(one, value={**one.value, "position": rng.randint(1, 8)})
    other = rng.randint(1, 8)
    if one.f == "items":
        return replace(one, value=sorted(set(one.value) ^ {other}))
    events = one.value["events"]
    edits = [events[1:], events[::-1], events + events[:1], [[other, "append", other], *events]]
    return replace(one, value={**one.value, "events": rng.choice(edits)})
