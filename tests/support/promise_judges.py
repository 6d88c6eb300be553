# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Tiny random histories of systems with weaker promises, and judges that try everything that these allow."""

from __future__ import annotations

import random
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from itertools import chain, combinations
from typing import Any

from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.tests.support.subjects import SUBJECTS, value_step
from ansible_collections.foundation.testbed.tests.support.tiny_histories import SECOND, Subject, history


def last_round(f: str, *values: Any, phase: str = "overdue") -> list[Operation]:
    """Return the answers of the nodes n1, n2 and so on, long after the load."""
    reads = history(*((f, value, 50, 51) for value in values))
    return [
        replace(one, op=100 + one.op, process=100 + one.op, client=one.node, phase=phase) for one in reads
    ]


def _subsets(items: Sequence[Operation]) -> Iterator[tuple[Operation, ...]]:
    return chain.from_iterable(combinations(items, size) for size in range(len(items) + 1))


def _state(name: str, writes: Sequence[Operation]) -> Any:
    return sorted(one.value for one in writes) if name == "set" else len(writes)


def eventual_history(name: str, rng: random.Random) -> list[Operation]:
    """Return a history of a set or a counter, at whose end a node may miss some writes."""
    operations = SUBJECTS[name].spoilt(rng)
    writes = [one for one in operations if one.f in ("add", "increment")]
    kept = [one for one in writes if rng.random() < {"ok": 0.95, "info": 0.5, "fail": 0.2}[one.outcome]]
    other = [one for one in kept if rng.random() < 0.95]
    f = "elements" if name == "set" else "count"
    return operations + last_round(f, _state(name, kept), _state(name, other))


def is_eventual(name: str, operations: Sequence[Operation]) -> bool:
    """Whether each read saw some writes that had begun, and the last reads the same, with all certain."""
    writes = [one for one in operations if one.f in ("add", "increment")]
    reads = [one for one in operations if one not in writes and one.outcome == "ok"]
    certain = [one for one in writes if one.outcome == "ok"]

    def saw_some(read: Operation) -> bool:
        begun = [one for one in writes if one.outcome != "fail" and one.invoke_ns <= read.complete_ns]
        return any(_state(name, view) == read.value for view in _subsets(begun))

    return all(map(saw_some, reads)) and any(
        all(read.value == _state(name, [*certain, *some]) for read in reads if read.phase != "main")
        for some in _subsets([one for one in writes if one.outcome == "info"])
    )


def queue_history(rng: random.Random) -> list[Operation]:
    """Return a history of a queue that ends with some deliveries, and a final read that finds nothing."""
    operations = SUBJECTS["queue"].spoilt(rng)
    got = {one.value for one in operations if one.f == "dequeue" and one.outcome == "ok"}
    sent = [one.value for one in operations if one.f == "enqueue" and one.outcome == "ok"]
    rest = [value for value in sent if rng.random() < (0.3 if value in got else 0.85)]
    rest.sort(key=lambda value: value + 6 * rng.random())
    rows = [("dequeue", value, 20 + at, 20.5 + at) for at, value in enumerate(rest)]
    rows += [("dequeue", None, at, at, "info") for at in rng.choices(range(25), k=rng.choice([0, 0, 1, 2]))]
    late = [replace(one, op=50 + one.op) for one in history(*rows)]
    return operations + late + last_round("dequeue", None, phase="final")


def _next(operations: Sequence[Operation]) -> Iterator[tuple[Operation, list[Operation]]]:
    """Yield each operation that can take effect next, and the others."""
    first_end_ns = min(one.complete_ns for one in operations if one.answered)
    for one in operations:
        if one.invoke_ns <= first_end_ns and (one.answered or one.outcome == "info"):
            yield one, [other for other in operations if other is not one]


def delivers_all(operations: Sequence[Operation], ordered: bool) -> bool:
    """Whether each dequeue can have got a new message, an old one or nothing; at the end none is new."""
    tried = set()

    def search(todo: Sequence[Operation], new: tuple[int, ...], old: frozenset[int]) -> bool:
        if not any(one.answered for one in todo):
            return True
        if (state := (tuple(map(id, todo)), new, old)) in tried:
            return False
        tried.add(state)
        for one, rest in _next(todo):
            if one.f == "enqueue":
                states = [((*new, one.value), old)]
            else:
                heads = [
                    each
                    for each in (new[:1] if ordered else new)
                    if one.outcome == "info" or each == one.value
                ]
                states = [(tuple(each for each in new if each != head), old | {head}) for head in heads]
                if one.value in old or (one.value is None and not (new and one.phase == "final")):
                    states.append((new, old))
            if any(search(rest, *state) for state in states):
                return True
        return False

    return search(operations, (), frozenset())


REGISTER = Subject(
    value_step,
    None,
    lambda rng, number: rng.choice(
        [("write", number), ("cas", (rng.randint(number - 2, number - 1), number))]
    ),
    lambda rng, one: one.value,
)


def register_history(rng: random.Random) -> list[Operation]:
    """Return writes, two connections that read mostly newer and newer values, and the last reads."""
    writes = REGISTER.spoilt(rng)[:5]
    written = [one for one in writes if one.outcome in ("ok", "info")]
    values = [None, *(one.value[1] if one.f == "cas" else one.value for one in written)]
    reads = []
    for process in (20, 30):
        places = sorted(
            rng.choices(range(len(values)), k=rng.randrange(4)), key=lambda at: at + 2 * rng.random()
        )
        start = rng.randrange(10)
        own = history(
            *(("read", values[place], start + at, start + at + 0.5) for at, place in enumerate(places))
        )
        reads += [replace(one, op=process + one.op, process=process, node="n1") for one in own]
    last = rng.choice([*values[-2:], values[-1]])
    return writes + reads + last_round("read", last, last if rng.random() < 0.95 else values[0])


def has_linearizable_writes(operations: Sequence[Operation]) -> bool:
    """Whether there is an order in which a read of the load may come early, but after its process's last."""

    def search(todo: Sequence[Operation], state: Any) -> bool:
        if not any(one.answered for one in todo):
            return True
        for one, rest in _next(todo):
            after, answer = value_step(state, one.f, one.value)
            right = one.outcome == "info" or answer == (one.error if one.refused else one.value)
            waits = any(other.process == one.process and other.op < one.op for other in rest)
            if right and not waits and search(rest, after):
                return True
        return False

    early = -99 * SECOND
    agreed = len({one.value for one in operations if one.phase != "main"}) == 1
    return agreed and search(
        [
            replace(one, invoke_ns=early) if (one.f, one.phase) == ("read", "main") else one
            for one in operations
        ],
        None,
    )


JUDGES = {
    ("set", "eventual"): (partial(eventual_history, "set"), partial(is_eventual, "set")),
    ("counter", "eventual"): (partial(eventual_history, "counter"), partial(is_eventual, "counter")),
    ("queue", "at least once"): (queue_history, partial(delivers_all, ordered=False)),
    ("queue", "at least once in order"): (queue_history, partial(delivers_all, ordered=True)),
    ("register", "linearizable writes"): (register_history, has_linearizable_writes),
}
"""By workload and promise: what makes a history, and its judge."""
