# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Circumstances under which the testbed or its machine may be the cause. They never lead to a pass."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ....module_utils.agent.comeback import LONGEST_WAIT_S
from ...records.judgement import Doubt, Excuse, Symptom
from ..checks import SUFFIX
from ..evidence import RunEvidence
from ..faults import may_not_have_ended
from ..load_proof import may_have_measured_itself

LATE = [Symptom.NOT_RECOVERED, Symptom.UNANSWERED]
UNHEALTHY = [Symptom.NOT_RECOVERED, Symptom.NEEDED_STEP]
AFTER_FAULTS = [*LATE, Symptom.STAYS_DOWN, Symptom.NEEDED_STEP, Symptom.UNSETTLED]
STILL_ARRIVING = "Writes were still arriving at final_read_timeout; give the system more time."


def leftover_faults(evidence: RunEvidence) -> Iterator[Excuse]:
    """Yield each fault that may not have ended.

    Excuses: **A fault that may not have ended** makes the failure `unknown`.
    """
    for fault in filter(may_not_have_ended, evidence.faults):
        sentence = f"Fault {fault.id} may not have ended."
        yield _maybe(evidence, "a fault left over", sentence, AFTER_FAULTS, Doubt.UNPROVED_FAULT)


def short_wait(evidence: RunEvidence) -> Iterator[Excuse]:
    """Yield that the testbed waited less than the scenario asks for.

    Excuses: **A `recovery_wait` above the limit** of 10 minutes makes the failure `unknown`.
    """
    wait_s = evidence.plan.recovery_wait_s
    if wait_s > LONGEST_WAIT_S:
        sentence = f"The testbed waits no longer, although recovery_wait is {wait_s:g} s."
        excuse = _maybe(evidence, "a short wait", sentence, UNHEALTHY, Doubt.HANG)
        yield excuse.model_copy(update={"subjects": _systems(evidence)})


def arriving_writes(evidence: RunEvidence) -> Iterator[Excuse]:
    """Yield the checks whose writes were still arriving when the final read gave up.

    Excuses: **Writes that were still arriving** under `promise: eventual` make the failure `unknown`.
    """
    if checks := _checks_with_arriving_writes(evidence):
        excuse = _maybe(
            evidence, "arriving writes", STILL_ARRIVING, [Symptom.MISSING_WRITES], Doubt.UNDECIDED
        )
        yield excuse.model_copy(update={"subjects": checks})


def overloaded_generator(evidence: RunEvidence) -> Iterator[Excuse]:
    """Yield that a generator may have measured itself.

    Excuses: **An [overloaded generator](criteria.md#incomplete-data)** makes the failure `unknown`.
    """
    if may_have_measured_itself(evidence.plan, evidence.records):
        sentence = "The generator was overloaded and may be the cause."
        yield _maybe(evidence, "an overloaded generator", sentence, [Symptom.SLOW], Doubt.OVERLOADED)


def single_wait(evidence: RunEvidence) -> Iterator[Excuse]:
    """Yield that a system without an answer was not asked again.

    Excuses: **A single wait** makes the failure `unknown`: unlike a [search](search-reference.md#hangs), a
    run does not ask again.
    """
    if evidence.asked_again is None:
        yield _maybe(evidence, "a single wait", "", [Symptom.UNANSWERED], Doubt.HANG)


def _maybe(
    evidence: RunEvidence, name: str, sentence: str, covers: Sequence[Symptom], doubt: Doubt
) -> Excuse:
    hosts = evidence.plan.hosts
    return Excuse(
        name=name, sentence=sentence, covers=list(covers), nodes=hosts, verdict="unknown", doubt=doubt
    )


def _systems(evidence: RunEvidence) -> list[str]:
    named = (entry.get("system") for entry in evidence.records.ledger)
    return sorted({evidence.plan.scenario.system, *map(str, filter(None, named))})


def _checks_with_arriving_writes(evidence: RunEvidence) -> list[str]:
    def is_arriving(read: str) -> bool:
        return any((own.get(read) or {}).get("still_arriving") for own in evidence.records.load)

    names = [check.name for check in evidence.checks]
    own = names if is_arriving("final_read") else []
    earlier = [name + SUFFIX for name in names] if is_arriving("earlier") else []
    return [*own, *earlier]
