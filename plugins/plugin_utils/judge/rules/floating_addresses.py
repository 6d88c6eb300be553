# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""No two nodes hold one floating address for longer than `longest_outage`, unless a fault explains it."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils.words import duration
from ...records.judgement import TWO_HOLDERS, Doubt, Judgement, Symptom, left_open, note, undecided
from ...records.plan_criteria import LONGEST_OUTAGE
from ..evidence import RunEvidence
from ..holdings import Overlap, overlaps, unexplained
from ..outage_periods import Period
from ..thresholds import planned

WORTH_A_NOTE_S = 2.0
EDGE_S = 0.5


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield the longest time with two holders of each address; without the criterion, as a note."""
    if not evidence.is_whole:
        return
    yield from _wrong_targets(evidence)
    longest: dict[str, Overlap] = {}
    for overlap in overlaps(evidence.holdings):
        period = unexplained(overlap, evidence.plan, evidence.faults)
        known = longest[overlap.address].period if overlap.address in longest else Period(0.0, 0.0)
        if period.length_s > known.length_s:
            longest[overlap.address] = overlap._replace(period=period)
    wanted = planned(LONGEST_OUTAGE, evidence)
    for overlap in longest.values():
        period = overlap.period
        least = "at least " if period.to_s >= evidence.plan.duration_s else ""
        if wanted and round(period.length_s, 1) <= wanted.threshold < period.length_s:
            least = "more than "
        words = (
            f"{overlap.old} and {overlap.new} both had {overlap.address} "
            f"for {least}{period.length_s:.1f} s, from {period.from_s:.1f} s"
        )
        if wanted and period.length_s > wanted.threshold:
            yield Judgement(
                verdict="fail",
                summary=f"{words}; allowed {duration(wanted.threshold)}.",
                title=f"one holder of {overlap.address}",
                subject=overlap.address,
                nodes=[overlap.old, overlap.new],
                at_s=period.from_s,
                kinds=[TWO_HOLDERS],
                symptom=Symptom.SLOW,
            )
        elif wanted and _was_ended_by_a_heal(period, evidence):
            yield undecided(
                f"{words}, until the testbed started what had stayed down. Make the fault longer."
            )
        elif period.length_s > WORTH_A_NOTE_S:
            yield note(f"{words}.") if wanted else left_open(f"{words}. Only `longest_outage` judges that.")


def _was_ended_by_a_heal(period: Period, evidence: RunEvidence) -> bool:
    heals_s = (fault.reverted_s for fault in evidence.faults if fault.stayed_down)
    return any(at_s is not None and period.from_s < at_s <= period.to_s + EDGE_S for at_s in heals_s)


def _wrong_targets(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield each node that the plan took for a holder, but that was none when the faults began."""
    start_s = min((fault.start_s for fault in evidence.plan.faults), default=0.0)
    for address, node in evidence.plan.holders.items():
        own = [one for one in evidence.holdings if (one.address, one.node) == (address, node)]
        if not any(one.from_s <= start_s + EDGE_S and start_s - EDGE_S <= one.to_s for one in own):
            summary = f"The plan takes {node} for the holder of {address}, but it was not at {start_s:g} s."
            yield undecided(summary, Doubt.NO_HOLDER)
