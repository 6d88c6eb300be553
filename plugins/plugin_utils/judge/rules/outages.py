# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""No outage is longer than `longest_outage`, during a fault or after it."""

from __future__ import annotations

from collections.abc import Iterator

from ...records.judgement import OUTAGE, Judgement, note, undecided
from ...records.plan_criteria import LONGEST_OUTAGE
from ..evidence import RunEvidence
from ..thresholds import judge_criterion, planned


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield the criterion, if the plan has it."""
    wanted = planned(LONGEST_OUTAGE, evidence)
    if wanted is None:
        return
    judgement = judge_criterion(wanted, evidence)
    if judgement.verdict == "fail":
        judgement.kinds = [OUTAGE]
        judgement.at_s = max(evidence.outages.found, key=lambda outage: outage.proved_s).from_s
    yield judgement
    if evidence.plan.lacks_its_tail:
        ended = f"The load was ended at {evidence.plan.duration_s:g} s"
        if judgement.verdict == "fail":
            yield note(f"{ended}, as an outage had been too long and was over.")
        else:
            yield undecided(f"{ended}, for an outage that its history does not show.")
