# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Judge a history alone, without a run."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from ...module_utils.clock_reading import MAX_CLOCK_OFFSET_MS
from ..checkers.bounded import BoundsError, run_bounded
from ..checkers.explain import explain
from ..checkers.findings import Checker
from ..histories.file import History
from ..histories.repetition import repetition
from ..records.columns import columns_of
from ..records.judgement import gravest
from ..records.results import JudgedCheck, Latency, LoadResults, Results
from .checks import checkers_of, full_reason, judgement_of
from .load_proof import summarized

MAX_SECONDS = 120.0
MAX_MEMORY_BYTES = 3 << 30
CLOCK_ERROR_NS = int(2 * MAX_CLOCK_OFFSET_MS * 1e6)
"""Possible error of the clocks of several generators."""
CONDITIONAL = ("cas", "release")
"""Operations that return nothing, but whose success depends on the state."""
IN_PAIRS = ("acquire", "new_id")
"""Operations of which only two can contradict each other."""


def judge_history(name: str, run: str, history: History) -> Results:
    """Return the results of a history. A check that takes too much time or memory is unknown."""
    checks = [_checked(check, checker, history) for check, checker in checkers_of(history.workload).items()]
    judgements = [
        judgement_of(check).model_copy(update={"rule": "history", "part": None}) for check in checks
    ]
    return Results(
        run=run, scenario=name, verdict=gravest(check.verdict for check in checks),
        judgements=judgements,
        reasons=[check.reason for check in checks if check.verdict != "pass"], checks=checks,
        load=_load(history),
    )  # fmt: skip


def _checked(name: str, checker: Checker, history: History) -> JudgedCheck:
    """Run one checker in a process of its own; the history may be larger or stranger than any run's."""
    clock_error_ns = CLOCK_ERROR_NS if len({one.generator for one in history.operations}) > 1 else 0

    def work() -> Iterator[JudgedCheck]:
        if doubt := history.remarks.contradiction or repetition(history.operations):
            yield JudgedCheck(name=name, verdict="unknown", reason=doubt)
        else:
            yield checker(history.operations, clock_error_ns)

    try:
        check = run_bounded(work, max_seconds=MAX_SECONDS, max_memory_bytes=MAX_MEMORY_BYTES)
    except (BoundsError, OSError) as problem:
        check = JudgedCheck(name=name, verdict="unknown", reason=f"{name} gave no verdict: {problem}")
    if check.verdict == "pass" and (doubt := history.remarks.doubt or _untested(history)):
        check.verdict, check.reason = "unknown", doubt
    explain(check, checker, history.operations, clock_error_ns)
    return check.model_copy(update={"reason": full_reason(check)})


def _untested(history: History) -> str:
    """Return why no answer could have shown a violation; an empty string if one could."""
    workload, counts = history.workload, Counter[str]()
    revealing = {*workload.returns_value, *CONDITIONAL}.difference(IN_PAIRS)
    for one in history.operations:
        if one.outcome == "ok":
            if one.f in IN_PAIRS:
                counts[one.key] += 1
            if one.f in revealing or counts[one.key] > 1:
                return ""
        elif one.refused and workload.model:
            return ""
    answered = sum(one.answered and one.invoke_ns >= 0 for one in history.operations)
    return f"no answer could have shown a violation ({answered} operations were answered)"


def _load(history: History) -> LoadResults:
    """Summarize the operations; without times, only count them."""
    duration_s = history.duration_s
    load = summarized(history.operations, columns_of(history.operations, duration_s), duration_s)
    if not history.timed:
        load.rate, load.latency_ms, load.by_operation = 0.0, Latency(), []
    return load
