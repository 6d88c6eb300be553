# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the times at which a node that calls itself healthy refused every write, as a replica does."""

from __future__ import annotations

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ..judge.client_errors import read_only_operations
from ..records.history import Operation
from ..records.ledger_entry import number
from ..records.plan import Plan

REFUSES = "refuses writes"


def with_refusals(
    samples: Iterable[Mapping[str, Any]], plan: Plan, operations: Iterable[Operation]
) -> list[Mapping[str, Any]]:
    """Return the samples, marked if the node refused all writes of their interval and the two next to it."""
    reads, writes = read_only_operations(plan), defaultdict[Any, list[Operation]](list)
    for one in operations:  # in order of invocation
        if one.f not in reads and one.outcome != "drop" and one.phase == "main":
            writes[one.node].append(one)
    return [
        {**sample, REFUSES: _refused(writes[sample.get("node")], sample, plan.sample_every_s)}
        for sample in samples
    ]


def _refused(writes: Sequence[Operation], sample: Mapping[str, Any], every_s: float) -> bool:
    at_s = number(sample.get("t_s"), 0.0)
    first, end = (bisect_left(writes, s * 1e9, key=lambda one: one.invoke_ns) for s in (at_s, at_s + every_s))
    near = writes[max(first - 1, 0) : end + 1]
    return len(near) > 1 and all(one.outcome == "fail" and not one.refused for one in near)
