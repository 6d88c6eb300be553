# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Build the anomaly that a checker reports for a key: one sentence, and the operations that prove it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable
from typing import Any

from ..records.anomaly_kinds import UNNAMED, counted, gravest_first
from ..records.history import Operation
from ..records.results import Anomaly, ProofOperation


def anomaly(
    key: str,
    sentence: str,
    operations: Iterable[Operation],
    value_of: Callable[[Operation], Any] = lambda one: one.value,
    kinds: Iterable[str] = (),
) -> Anomaly:
    """Return an anomaly; the judge fills in the faults.

    `value_of` returns an operation's value, short enough for the diagram. `kinds` are the standard
    names of everything that is wrong with the key, once for each case; the sentence is about the gravest.
    """
    ordered = sorted(operations, key=lambda one: (one.invoke_ns, one.op))
    parts = [as_result(one, value_of(one)) for one in ordered]
    times = [time for one in parts for time in (one.invoke_s, one.complete_s) if time is not None]
    window_s = min(times, default=0.0), max(times, default=0.0)
    totals = gravest_first(Counter(kind or UNNAMED for kind in kinds)) or {UNNAMED: 1}
    kind = next(iter(totals))
    counts = "" if kind == UNNAMED else f" ({counted(totals)})"
    return Anomaly(
        key=key, kind=kind, kinds=totals, message=f"key {key}: {sentence}{counts}", counts=counts,
        window_s=window_s, operations=parts,
    )  # fmt: skip


def ended_ns(operation: Operation) -> int:
    """Return when an operation completed, or when it was invoked if it never did."""
    return operation.invoke_ns if operation.complete_ns is None else operation.complete_ns


def ended_at(operation: Operation) -> str:
    """Return the time of `ended_ns` as text, in seconds."""
    return f"{ended_ns(operation) / 1e9:.3f} s"


def who(operation: Operation) -> str:
    """Return the node or client of an operation, for a sentence."""
    return operation.node or operation.client or f"client {operation.process}"


def as_result(one: Operation, value: Any) -> ProofOperation:
    """Return an operation as the results have it, with this value."""
    open_end = one.outcome == "info" or one.complete_ns is None
    return ProofOperation(
        op=one.op, process=one.process, client=one.client, node=one.node, f=one.f,
        value=list(value) if isinstance(value, tuple) else value, invoke_s=one.invoke_ns / 1e9,
        complete_s=None if open_end else ended_ns(one) / 1e9, outcome=one.outcome,
    )  # fmt: skip
