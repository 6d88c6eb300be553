# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Explain the failure of any checker by the first answer that it cannot accept."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Sequence

from ..records.anomaly_kinds import NOT_LINEARIZABLE
from ..records.history import Operation
from ..records.results import Anomaly, Explanation, JudgedCheck
from .anomaly import as_result
from .bounded import BoundsError, run_bounded
from .findings import Checker
from .linearizable import Linearizability
from .prefixes import first_wrong

MOST_KEYS = 20
MAX_SECONDS = 20.0
MAX_MEMORY_BYTES = 2 << 30


def explain(
    check: JudgedCheck,
    checker: Checker,
    operations: Sequence[Operation],
    clock_error_ns: int,
    gaps: bool = False,
) -> None:
    """Add an explanation to the gravest anomalies of a check, as time allows. The verdict never changes.

    Afterwards the first anomaly is the earliest of the gravest kind, and the reason quotes it.
    """
    anomalies = sorted(check.anomalies, key=lambda one: one.order)[:MOST_KEYS]
    if not anomalies:
        return

    def work() -> Iterator[list[Explanation]]:
        done = []
        for one in anomalies:
            done.append(explanation_of(one.key, checker, operations, clock_error_ns, gaps))
            yield done

    with contextlib.suppress(BoundsError, OSError):
        explanations = run_bounded(
            work, max_seconds=MAX_SECONDS, max_memory_bytes=MAX_MEMORY_BYTES, slowest=1
        )
        for one, explanation in zip(anomalies, explanations, strict=False):
            one.explanation = _of_example(one, explanation)
    quoted = check.anomalies[0].message
    check.anomalies.sort(key=lambda one: one.order)
    check.reason = check.reason.replace(quoted, check.anomalies[0].message, 1)


def _of_example(anomaly: Anomaly, earliest: Explanation) -> Explanation:
    """Return the explanation of an anomaly's example; a key's first wrong answer may be another one."""
    answers = [one for one in anomaly.operations if one.complete_s is not None]
    if earliest.cause == anomaly.cause or anomaly.kind == NOT_LINEARIZABLE or not answers:
        return earliest
    same = [one for one in answers if (one.op, one.invoke_s) == (earliest.first.op, earliest.first.invoke_s)]
    wrong = max(same or answers, key=lambda one: one.complete_s or 0.0)
    others = [one for one in anomaly.operations if one is not wrong]
    return Explanation(first=wrong, cause=anomaly.cause, others=others, earliest=bool(same))


def explanation_of(
    key: str, checker: Checker, operations: Sequence[Operation], clock_error_ns: int = 0, gaps: bool = False
) -> Explanation:
    """Explain a key that failed. Other keys are left out, unless it fails only together with them."""
    quick = checker.without_proof if isinstance(checker, Linearizability) else checker

    def anomalies(check: Checker, history: Sequence[Operation]) -> list[Anomaly]:
        return [one for one in check(history, clock_error_ns, gaps).anomalies if one.key == key]

    own = [one for one in operations if one.key == key]
    history = own if anomalies(quick, own) else operations
    wrong, prefix = first_wrong(history, lambda some: bool(anomalies(quick, some)))
    proof, first = anomalies(checker, prefix)[0], as_result(wrong, wrong.value)
    first = next(
        (one for one in proof.operations if (one.op, one.invoke_s) == (first.op, first.invoke_s)), first
    )
    return Explanation(
        first=first, cause=proof.cause, others=[one for one in proof.operations if one != first]
    )
