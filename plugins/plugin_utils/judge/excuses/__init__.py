# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The only place where a failure is excused. Each module lists the excuses that one type of cause gives."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from ...records.judgement import Excuse, Judgement, gravest
from ..evidence import RunEvidence
from . import check_errors, damage, faults, recovery_step, uncertainty

# The first excuse that fits is used, so those that explain come before those that only may.
SOURCES = (faults, check_errors, damage, recovery_step, uncertainty)


def all_excuses(evidence: RunEvidence) -> list[Excuse]:
    """Return every excuse that a run offers."""
    return [excuse for source in SOURCES for excuse in source.excuses(evidence)]


def apply_excuses(judgements: Iterable[Judgement], evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield the judgements, each with the first excuse that covers it, and the verdict that this leaves."""
    excuses = None
    for judgement in judgements:
        if judgement.symptom is None or judgement.excuse:
            yield judgement
            continue
        if excuses is None:  # a damaged record of an excuse must not touch what has no symptom
            excuses = all_excuses(evidence)
        excuse = next((excuse for excuse in excuses if covers(excuse, judgement)), None)
        if excuse is None:
            yield judgement
        else:
            yield judgement.model_copy(
                update={"verdict": excuse.verdict, "doubt": excuse.doubt, "excuse": excuse}
            )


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
