# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Compare the checkers with judges that try every order of a tiny random history."""

from __future__ import annotations

import random
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from itertools import combinations, permutations

from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.linearizable import (
    check_linearizable,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.workloads.cycles import LEVELS
from ansible_collections.foundation.testbed.plugins.plugin_utils.histories.file import MODELS
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import JudgedCheck
from ansible_collections.foundation.testbed.tests.support import (
    bank_histories,
    list_histories,
    promise_judges,
)
from ansible_collections.foundation.testbed.tests.support.isolation_judge import strongest_level
from ansible_collections.foundation.testbed.tests.support.subjects import SUBJECTS
from ansible_collections.foundation.testbed.tests.support.tiny_histories import has_order, history


def check(name: str, operations: Sequence[Operation], promise: str | None = None) -> JudgedCheck:
    """Check a history of a workload in this process; a failed check counts before the others."""
    workload = MODELS[name].promising(promise)
    if not workload.checkers():
        return check_linearizable(operations, workload.model)
    return max(
        (each(operations) for each in workload.checkers().values()), key=lambda one: one.verdict == "fail"
    )


def _object(name: str, seed: int) -> tuple[bool, bool]:
    subject = SUBJECTS[name]
    operations = subject.spoilt(random.Random(seed))
    setup = history(("create", [1, 1], -20, -19)) if name == "auctions" else []
    return check(name, setup + operations).verdict != "fail", has_order(
        operations, subject.step, subject.initial
    )


def _bank(seed: int) -> tuple[str, str]:
    operations = bank_histories.small_history(seed)
    return check("bank", operations).verdict, "pass" if bank_histories.has_serial_order(
        operations
    ) else "fail"


def _lists(seed: int) -> tuple[str, str]:
    operations = list_histories.small_history(seed)
    return check("list_append", operations).detail.reached, strongest_level(operations)


def _level(level: str, seed: int) -> tuple[bool, bool]:
    operations = list_histories.small_history(seed)
    kept = LEVELS.index(strongest_level(operations)) >= LEVELS.index(level)
    return check("list_append", operations, level).verdict != "fail", kept


def _promised(
    name: str, promise: str, make: Callable[..., list[Operation]], judge: Callable[..., bool], seed: int
) -> tuple[str, str]:
    operations = make(random.Random(seed))
    return check(name, operations, promise).verdict, "pass" if judge(operations) else "fail"


def _events(seed: int) -> tuple[bool, bool]:
    """Two subscribers read a topic long after the last publication."""
    rng, outcomes = random.Random(seed), ["ok"] * 4 + ["info", "info", "fail"]
    events = history(
        *(("publish", at, at, at + rng.randrange(3), rng.choice(outcomes)) for at in range(rng.randint(1, 4)))
    )
    log = [one.value for one in events if one.outcome == "ok" or rng.random() < 0.5]
    log.sort(key=lambda event: event + 2 * rng.random())
    reads = [log if rng.random() < 0.7 else rng.choices(range(len(events)), k=rng.randrange(4)) for _ in "ab"]
    rows = []
    for name, read in zip("ab", reads, strict=True):
        value = {"subscriber": name, "after": 0, "events": read, "revision": len(read)}
        rows += [("subscribe", value, -2, -1), ("poll", value, 50, 51)]
    final = [replace(one, phase="final") for one in history(*rows)]
    return check("events", events + final).verdict != "fail", _has_log(events, reads)


def _has_log(events: Sequence[Operation], reads: Sequence[list[int]]) -> bool:
    """Whether all reads are the start of one order of the events, and have the acknowledged ones."""
    return all(one.value in read for one in events if one.outcome == "ok" for read in reads) and any(
        all(read == [one.value for one in order[: len(read)]] for read in reads)
        and not any(b.outcome == "ok" and b.complete_ns < a.invoke_ns for a, b in combinations(order, 2))
        for order in permutations(one for one in events if one.outcome != "fail")
    )


COMPARISONS: dict[str, Callable[[int], tuple[object, object]]] = {
    **{name: partial(_object, name) for name in SUBJECTS},
    "bank": _bank,
    "events": _events,
    "list_append": _lists,
    **{f"list_append, {level}": partial(_level, level) for level in LEVELS[1:-1]},
    **{
        f"{name}, {promise}": partial(_promised, name, promise, *functions)
        for (name, promise), functions in promise_judges.JUDGES.items()
    },
}
"""By workload: takes a seed, and returns what the checker and the judge conclude."""
