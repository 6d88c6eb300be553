# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The scenario's steady state holds before the run, and returns after it."""

from __future__ import annotations

from collections.abc import Iterator

from ...records.judgement import (
    Judgement,
    Symptom,
    undecided,
)
from ...records.plan import Plan
from ...records.results import JudgedSteadyState
from ..evidence import RunEvidence


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield each condition before and after the run."""
    plan = evidence.plan
    states = evidence.steady_states
    for entry in states.before:  # one that did not hold has refused the run
        judgement = Judgement(verdict="pass") if entry.held else undecided(entry.reason)
        yield judgement.model_copy(update={"title": f"steady state before: {entry.words}"})
    if evidence.is_whole and plan.steady_state and not states.after:
        yield undecided("The steady state was not checked after the run.")
    for entry in states.after if evidence.is_whole else ():
        yield _after(entry, plan).model_copy(update={"title": f"steady state after: {entry.words}"})


def _after(entry: JudgedSteadyState, plan: Plan) -> Judgement:
    within = f"within {plan.recovery_wait_s:g} s of the end"
    if entry.held:
        return Judgement(verdict="pass")
    if entry.held is None:
        return undecided(f"The steady state could not be checked {within}: {entry.reason}.")
    return Judgement(
        verdict="fail", summary=f"The system did not return to its steady state {within}: {entry.reason}.",
        symptom=Symptom.NOT_RECOVERED, nodes=plan.hosts, at_s=plan.duration_s,
    )  # fmt: skip
