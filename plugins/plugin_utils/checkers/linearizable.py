# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check linearizability: every key of a history behaves like one object that does one thing at a time.

A history is linearizable if each of its keys is. The modules `blocks` and `appends` decide most keys. The
others are searched in rounds with growing budgets, so that one expensive key cannot hide another's violation.
Keys that remain undecided are `unknown`, never `pass`.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any

from ...module_utils.model import Model, ValueModel
from ..records.anomaly_kinds import NOT_LINEARIZABLE
from ..records.history import Operation
from ..records.results import Anomaly, JudgedCheck, Verdict
from .anomaly import anomaly
from .appends import has_order
from .blocks import Contradiction
from .bounded import BoundsError, run_bounded
from .by_steps import check_by_steps
from .entries import Entry, entries_by_key
from .findings import anomaly_of, concluded
from .gaps import with_gaps
from .shrink import shrink
from .wgl import Search
from .witness import findings_of, general_sentence, prove

MAX_STEPS = 3_000_000
MAX_SECONDS = 60.0
FIRST_BUDGET = 2_000
SLICE = 5_000
GRACE_SECONDS = 5.0
EXPLAIN_SECONDS = 3.0
QUICK_STEPS = 100_000
QUICK_SECONDS = 0.5


@dataclass(slots=True)
class _Task:
    """The check of one key: its entries, its search and the result so far."""

    key: str
    entries: list[Entry]
    contradiction: Sequence[Entry] = ()
    search: Search | None = None
    steps: int = 0
    verdict: Verdict | None = None
    why: str = ""

    @property
    def evidence(self) -> Sequence[Entry]:
        """The operations that contain the violation."""
        return self.contradiction or self.entries

    def close(self, verdict: Verdict, why: str = "") -> None:
        """Set the verdict and free the memory of the search."""
        self.verdict, self.why, self.search = verdict, why, None


def check_linearizable(
    operations: Sequence[Operation],
    model: Model,
    *,
    max_steps: int = MAX_STEPS,
    max_seconds: float = MAX_SECONDS,
    clock_error_ns: int = 0,
    name: str = "linearizable",
) -> JudgedCheck:
    """Check a history in this process.

    It tries at most `max_steps` configurations per key and takes about `max_seconds` of CPU time in total.
    """
    *_, result = _results(operations, model, max_steps, max_seconds, clock_error_ns, name)
    return result


def _results(
    operations: Sequence[Operation],
    model: Model,
    max_steps: int,
    max_seconds: float,
    clock_error_ns: int,
    name: str,
) -> Iterator[JudgedCheck]:
    """Yield the result; if there are violations, yield it again with their explanations."""
    began = time.process_time()
    if not isinstance(model, ValueModel):
        yield check_by_steps(operations, model, name, clock_error_ns, began + max_seconds)
        return
    deadline = began + max_seconds
    tasks = _searched(operations, model, clock_error_ns, max_steps, deadline)
    failed = [task for task in tasks if task.verdict == "fail"]
    yield _result(name, tasks, [_unexplained(task) for task in failed], time.process_time() - began)
    if failed:
        anomalies = _explain_all(failed, model.initial, min(deadline, time.process_time() + EXPLAIN_SECONDS))
        yield _result(name, tasks, anomalies, time.process_time() - began)


def check_linearizable_bounded(
    operations: Sequence[Operation],
    model: Model,
    *,
    max_seconds: float = MAX_SECONDS,
    max_memory_bytes: int = 2 << 30,
    clock_error_ns: int = 0,
    name: str = "linearizable",
) -> JudgedCheck:
    """Check a history in a separate process with limited memory and time.

    Never raises and never hangs: if the check was killed, crashed or ran out of memory, the verdict is
    `unknown` with the reason.
    """
    began = time.monotonic()
    work = partial(_results, operations, model, MAX_STEPS, max_seconds, clock_error_ns, name)
    limit = max_seconds + GRACE_SECONDS
    try:
        return run_bounded(work, max_seconds=limit, max_memory_bytes=max_memory_bytes)
    except (BoundsError, OSError) as problem:
        reason = f"the check returned no verdict: {problem}"
    keys = {operation.key for operation in operations if operation.outcome != "drop"}
    seconds = round(time.monotonic() - began, 3)
    return concluded(name, len(keys), len(operations), [], len(keys), reason, seconds=seconds)


def is_refuted(operations: Sequence[Operation], model: Model, clock_error_ns: int = 0) -> bool:
    """Return whether a short history is certainly not linearizable, without an explanation."""
    deadline = time.process_time() + QUICK_SECONDS
    if not isinstance(model, ValueModel):
        return check_by_steps(operations, model, "", clock_error_ns, deadline).verdict == "fail"
    tasks = _searched(operations, model, clock_error_ns, QUICK_STEPS, deadline)
    return any(task.verdict == "fail" for task in tasks)


@dataclass(frozen=True, slots=True)
class Linearizability:
    """The checker of a workload whose keys must be linearizable."""

    name: str
    model: Model

    def __call__(
        self, operations: Sequence[Operation], clock_error_ns: int = 0, gaps: bool = False
    ) -> JudgedCheck:
        """Check a history; operations may be missing if `gaps`."""
        model = self._model(operations, gaps)
        result = check_linearizable_bounded(operations, model, clock_error_ns=clock_error_ns, name=self.name)
        if gaps and model is self.model and result.verdict == "fail":
            reason = "missing operations may explain it"
            return result.model_copy(update={"verdict": "unknown", "anomalies": [], "reason": reason})
        return result

    def without_proof(
        self, operations: Sequence[Operation], clock_error_ns: int = 0, gaps: bool = False
    ) -> JudgedCheck:
        """Check a history in this process, and do not look for the operations that matter."""
        model = self._model(operations, gaps)
        return next(_results(operations, model, MAX_STEPS, MAX_SECONDS, clock_error_ns, self.name))

    def _model(self, operations: Sequence[Operation], gaps: bool) -> Model:
        return (
            with_gaps(self.model, operations) if gaps and isinstance(self.model, ValueModel) else self.model
        )


def _searched(
    operations: Sequence[Operation], model: ValueModel, clock_error_ns: int, max_steps: int, deadline: float
) -> list[_Task]:
    """Return the finished check of each key."""
    keys = entries_by_key((one for one in operations if one.outcome != "drop"), model, clock_error_ns)
    tasks = [_Task(key, entries) for key, entries in sorted(keys.items())]
    _search_all(tasks, model.initial, max_steps, deadline)
    return tasks


def _search_all(tasks: list[_Task], initial: Any, max_steps: int, deadline: float) -> None:
    """Search the keys in rounds until all are decided, the budget is spent, or a violation is found."""
    budget = min(FIRST_BUDGET, max_steps)
    waiting = tasks
    while waiting:
        for task in waiting:
            _advance(task, initial, budget, deadline)
        waiting = [task for task in waiting if task.verdict is None and not _proven(task, initial)]
        failed = any(task.verdict == "fail" for task in tasks)
        if failed or budget >= max_steps:
            for task in waiting:
                task.close("unknown", f"after {task.steps} steps")
            return
        budget = min(budget * 4, max_steps)


def _advance(task: _Task, initial: Any, budget: int, deadline: float) -> None:
    """Continue the search of one key until it has used `budget` steps in total."""
    try:
        while task.verdict is None and task.steps < budget:
            if time.process_time() > deadline:
                task.close("unknown", "when time ran out")
                return
            if task.search is None:
                if has_order(task.entries, initial):
                    task.close("pass")
                    return
                task.search = Search(task.entries, initial)
            ordered = task.search.run(min(SLICE, budget - task.steps))
            task.steps = task.search.steps
            if ordered is not None:
                task.close("pass" if ordered else "fail")
    except Contradiction as problem:
        task.contradiction = problem.entries
        task.close("fail")
    except MemoryError:
        task.close("unknown", f"out of memory after {task.steps} steps")


def _proven(task: _Task, initial: Any) -> bool:
    """Look once, after the first round of the search, for a pattern that proves a violation."""
    if task.steps > FIRST_BUDGET:
        return False
    if prove(task.entries, initial):
        task.close("fail")
    return task.verdict == "fail"


def _explain_all(failed: list[_Task], initial: Any, deadline: float) -> list[Anomaly]:
    """Return the anomaly of each key that failed; the keys share the time equally."""
    anomalies = []
    for left, task in zip(range(len(failed), 0, -1), failed, strict=True):
        share = max(deadline - time.process_time(), 0.0) / left
        anomalies.append(_explain(task, initial, share))
    return anomalies


def _explain(task: _Task, initial: Any, max_seconds: float) -> Anomaly:
    """Return the anomaly of one key: a pattern that proves it, else the smallest set without an order."""
    kept, smallest = list(task.evidence), False
    with contextlib.suppress(MemoryError):
        for entries in (task.entries, task.contradiction):
            if findings := list(findings_of(task.key, entries, initial)):
                return anomaly_of(findings)
        kept, smallest = shrink(task.evidence, initial, max_seconds)
    return _anomaly(task.key, kept, general_sentence(kept, smallest))


def _unexplained(task: _Task) -> Anomaly:
    """Return the anomaly of one key, without looking for the operations that matter."""
    return _anomaly(task.key, task.evidence, general_sentence(task.evidence, smallest=False))


def _anomaly(key: str, entries: Sequence[Entry], sentence: str) -> Anomaly:
    return anomaly(key, sentence, [entry.operation for entry in entries], kinds=[NOT_LINEARIZABLE])


def _result(name: str, tasks: list[_Task], anomalies: list[Anomaly], seconds: float) -> JudgedCheck:
    undecided = [task for task in tasks if task.verdict == "unknown"]
    operations = sum(len(task.entries) for task in tasks)
    doubt = "" if operations else "there was no operation to check"
    if undecided:
        first = undecided[0]
        doubt = f"{len(undecided)} of {len(tasks)} keys undecided; key {first.key} {first.why}"
    writes = sum(entry.writes and not entry.open for task in tasks for entry in task.entries)
    return concluded(
        name, len(tasks), operations, anomalies, len(undecided), doubt, acknowledged_writes=writes,
        seconds=round(seconds, 3),
    )  # fmt: skip
