# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Results of rule-based checkers: a sentence for each key that breaks a rule, and the operations as proof."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Protocol

from ..records.anomaly_kinds import gravest_first, rank
from ..records.history import Operation
from ..records.read_back import Write
from ..records.results import Anomaly, CheckDetail, JudgedCheck
from .anomaly import anomaly, ended_ns

MOST_OPERATIONS = 12
"""The most operations that one anomaly lists."""
LOST_UNACKNOWLEDGED = "lost_unacknowledged"
"""The figure of a check that counts the lost writes that had only been read."""


class Checker(Protocol):
    """Judges the operations of one workload."""

    def __call__(
        self, operations: Sequence[Operation], clock_error_ns: int = 0, gaps: bool = False
    ) -> JudgedCheck:
        """Check a history; clocks may be off by `clock_error_ns`, operations may be missing if `gaps`."""


@dataclass(frozen=True, slots=True)
class Finding:
    """What is wrong with one key, and the operations that show it."""

    key: str
    sentence: str
    operations: Sequence[Operation]
    explained_by_gaps: bool = False
    """Whether a missing operation could explain it."""
    kind: str = ""
    """The standard name of the anomaly, such as `lost` (`records/anomaly_kinds.py`)."""
    count: int = 1
    """How many cases it adds to the total of its kind."""
    unacknowledged: int = 0
    """How many of these cases are writes that got no answer, and were only read."""
    difference: int = 0
    """By how much the nodes differ, if they have diverged."""
    lost_write: Write | None = None
    """The write that is gone. A checker that names it must also take the argument `allows_losses`."""


def concluded(
    name: str,
    keys: int,
    operations: int,
    anomalies: Sequence[Anomaly],
    undecided: int = 0,
    doubt: str = "",
    **figures: Any,
) -> JudgedCheck:
    """Return the result of a check: fail if there is an anomaly, unknown if there is a doubt, else pass.

    There is one anomaly for each key that failed. `figures` are the checker's own; one such as
    `acknowledged_writes` says of how many the lost ones are.
    """
    failed = [one.key for one in anomalies]
    detail = CheckDetail(keys=keys, operations=operations, undecided=undecided, failed_keys=failed, **figures)
    if anomalies:
        anomalies = sorted(anomalies, key=lambda one: one.order)
        more = f" (and {len(failed) - 1} more of {keys} keys)" if len(failed) > 1 else ""
        reason = anomalies[0].message + more
        return JudgedCheck(name=name, verdict="fail", anomalies=anomalies, detail=detail, reason=reason)
    return JudgedCheck(name=name, verdict="unknown" if doubt else "pass", detail=detail, reason=doubt)


def result_of(
    name: str,
    keys: int,
    operations: int,
    findings: Iterable[Finding],
    doubts: Mapping[str, str],
    why_empty: str,
    value_of: Callable[[Operation], Any] = lambda one: one.value,
    **figures: Any,
) -> JudgedCheck:
    """Return the result of a check, with the gravest finding of each key and the number of each kind.

    `doubts` has the reason for each undecided key. `why_empty` is the reason if there was nothing to check.
    `value_of` returns an operation's value, short enough for the diagram.
    """
    by_key: defaultdict[str, list[Finding]] = defaultdict(list)
    for finding in findings:
        by_key[finding.key].append(finding)
    anomalies = [anomaly_of(own, value_of) for _key, own in sorted(by_key.items())]
    losses = [finding for own in by_key.values() for finding in own if finding.kind == "lost"]
    if unacknowledged := sum(loss.unacknowledged for loss in losses):
        figures[LOST_UNACKNOWLEDGED] = unacknowledged
    undecided = {key: why for key, why in doubts.items() if key not in by_key}
    if undecided:
        key, why = min(undecided.items())
        why_empty = f"{len(undecided)} of {keys} keys undecided; {key}: {why}"
    check = concluded(name, keys, operations, anomalies, len(undecided), why_empty, **figures)
    check.lost_writes = [loss.lost_write for loss in losses if loss.lost_write]
    return check


def under_promise(check: JudgedCheck, promise: str, allowed: Iterable[Finding]) -> JudgedCheck:
    """Return a result with the promise that was checked, and the totals of the findings that it allows."""
    totals = Counter(one.kind for one in allowed for _ in range(one.count))
    return check.model_copy(update={"promise": promise, "allowed": gravest_first(totals)})


def anomaly_of(
    findings: Sequence[Finding], value_of: Callable[[Operation], Any] = lambda one: one.value
) -> Anomaly:
    """Return the anomaly of one key; its example is the earliest finding of the gravest kind."""
    ordered = sorted(findings, key=lambda one: (rank(one.kind), sorted(map(ended_ns, one.operations))[::-1]))
    example = ordered[0]
    proof = sorted(example.operations, key=lambda one: one.invoke_ns)
    if len(proof) > MOST_OPERATIONS:
        proof = [*proof[: MOST_OPERATIONS - 1], proof[-1]]
    kinds = (one.kind for one in ordered for _ in range(one.count))
    result = anomaly(example.key, example.sentence, proof, value_of, kinds)
    result.difference = example.difference
    return result
