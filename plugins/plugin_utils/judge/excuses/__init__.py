# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The only place where a failure is excused. Each module lists the excuses that one type of cause gives."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cache

from ...records.judgement import Excuse, Judgement, Symptom, gravest
from ..evidence import RunEvidence
from . import check_errors, damage, faults, recovery_step, replacement, starvation, uncertainty

Source = Callable[[RunEvidence], Iterable[Excuse]]
# Each source with the symptoms for which it is asked, so that a damaged record of one source cannot touch
# other failures. The first excuse that fits is used: those that explain come before those that only may.
SOURCES: dict[Source, Sequence[Symptom]] = {
    faults.excuses: [Symptom.EXIT, Symptom.LOG_LINE],
    check_errors.excuses: [Symptom.CHECK_ERROR],
    damage.excuses: [*damage.DOWN, Symptom.UNANSWERED],
    replacement.excuses: replacement.AFTERWARDS,
    recovery_step.excuses: [Symptom.NEEDED_STEP, Symptom.EXIT, Symptom.NOT_RECOVERED],
    uncertainty.leftover_faults: uncertainty.AFTER_FAULTS,
    uncertainty.short_wait: uncertainty.UNHEALTHY,
    uncertainty.arriving_writes: [Symptom.MISSING_WRITES],
    starvation.excuses: starvation.SYMPTOMS,  # it also overloads generators
    uncertainty.overloaded_generator: [Symptom.SLOW],
    uncertainty.single_wait: [Symptom.UNANSWERED],
}


def apply_excuses(judgements: Iterable[Judgement], evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield the judgements, each with the first excuse that covers it, and the verdict that this leaves."""

    @cache
    def offered(symptom: Symptom | None) -> list[Excuse]:
        sources = (source for source, symptoms in SOURCES.items() if symptom in symptoms)
        return [excuse for source in sources for excuse in source(evidence)]

    for judgement in judgements:
        fitting = (excuse for excuse in offered(judgement.symptom) if covers(excuse, judgement))
        if judgement.excuse is None and (excuse := next(fitting, None)):
            changes = {"verdict": excuse.verdict, "doubt": excuse.doubt, "excuse": excuse}
            yield judgement.model_copy(update=changes)
        else:
            yield judgement


def covers(excuse: Excuse, judgement: Judgement) -> bool:
    """Return whether an excuse names the symptom, the subject, the time and all nodes of a judgement.

    A judgement whose time is unknown may be about any.
    """
    return (
        judgement.symptom in excuse.covers
        and judgement.signal not in excuse.except_signals
        and (excuse.subjects is None or judgement.subject in excuse.subjects)
        and bool(judgement.nodes)
        and set(judgement.nodes) <= set(excuse.nodes)
        and (judgement.at_s is None or _is_within(judgement.at_s, excuse))
        and gravest([judgement.verdict, excuse.verdict]) == judgement.verdict
    )


def _is_within(at_s: float, excuse: Excuse) -> bool:
    return excuse.from_s <= at_s and (excuse.to_s is None or at_s <= excuse.to_s)
