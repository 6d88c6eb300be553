# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check linearizability against any model with a `step`: Wing and Gong's search with Lowe's cache."""

from __future__ import annotations

import math
import time
from collections import defaultdict
from collections.abc import Sequence

from ...module_utils.model import IMPOSSIBLE, Model
from ..records.anomaly_kinds import NOT_LINEARIZABLE
from ..records.history import Operation
from ..records.results import JudgedCheck
from .anomaly import ended_at, ended_ns, who
from .findings import MOST_OPERATIONS, Finding, result_of
from .prefixes import first_wrong


def has_order(
    operations: Sequence[Operation], model: Model, clock_error_ns: int = 0, deadline_s: float = math.inf
) -> bool | None:
    """Return whether the operations of one key have an order that the model allows; None if time ran out.

    Each takes effect between its invocation and its completion; an unanswered one may also do so later or
    never.
    """
    calls = sorted(
        (one for one in operations if one.answered or one.outcome == "info"), key=lambda one: one.invoke_ns
    )
    begins = [one.invoke_ns - clock_error_ns for one in calls]
    ends = [ended_ns(one) + clock_error_ns if one.answered else math.inf for one in calls]
    todo = [(0, model.initial)]  # a bit for each call placed so far, and the state after them
    seen = set(todo)
    while todo:
        if time.process_time() > deadline_s:
            return None
        placed, state = todo.pop()
        waiting, first_end = [], math.inf
        for i in range(((placed + 1) & ~placed).bit_length() - 1, len(calls)):
            if begins[i] > first_end:
                break
            if not placed >> i & 1:
                waiting.append(i)
                first_end = min(first_end, ends[i])
        if first_end == math.inf:
            return True  # the calls that are left may never have taken effect
        for i in reversed(waiting):
            after = model.step(state, calls[i]) if begins[i] <= first_end else IMPOSSIBLE
            following = (placed | 1 << i, after)
            if after is not IMPOSSIBLE and following not in seen:
                seen.add(following)
                todo.append(following)
    return False


def check_by_steps(
    operations: Sequence[Operation], model: Model, name: str, clock_error_ns: int, deadline_s: float
) -> JudgedCheck:
    """Check every key of a history."""
    keys: defaultdict[str, list[Operation]] = defaultdict(list)
    for one in operations:
        if one.outcome != "drop":
            keys[one.key].append(one)
    findings, undecided = [], {}
    for key, own in sorted(keys.items()):
        ordered = has_order(own, model, clock_error_ns, deadline_s)
        if ordered is None:
            undecided[key] = "when time ran out"
        elif not ordered:
            findings.append(_explained(key, own, model, clock_error_ns, deadline_s))
    count = sum(map(len, keys.values()))
    return result_of(
        name, len(keys), count, findings, undecided, "" if count else "there was no operation to check"
    )


def _explained(
    key: str, operations: Sequence[Operation], model: Model, clock_error_ns: int, deadline_s: float
) -> Finding:
    """Find the first answer that fits no order of the operations invoked until then."""
    wrong, _ = first_wrong(
        operations, lambda some: has_order(some, model, clock_error_ns, deadline_s) is False
    )
    sentence = (
        f"the answer that {who(wrong)} got to {wrong.f} at {ended_at(wrong)} fits no order of the operations"
    )
    begun = [one for one in operations if one.invoke_ns <= ended_ns(wrong)]
    return Finding(key, sentence, begun[-MOST_OPERATIONS:], kind=NOT_LINEARIZABLE)
