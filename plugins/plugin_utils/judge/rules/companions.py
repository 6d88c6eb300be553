# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""After the faults, each unit of a site again has the programs that start with it."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils.words import duration
from ...records.judgement import PROGRAM_MISSING, Judgement, Symptom, left_open, note
from ..evidence import RunEvidence
from ..whole_site import demands_full_recovery, lost_programs


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield each missing program, also if another unit has not come back."""
    plan = evidence.plan
    maps = evidence.records.maps
    if maps is None or maps.after is None or not evidence.is_whole:
        return
    for missing in lost_programs(plan, maps, maps.after):
        if reason := missing.accepted_by(plan.site.accepted):
            yield left_open(f"{missing.words}. That is accepted: {reason}")
        elif not plan.faults:
            yield note(f"{missing.words}. It has ended without a fault.")
        elif not demands_full_recovery(plan):
            yield left_open(f"{missing.words}. An action may have meant that.")
        else:
            yield Judgement(
                verdict="fail",
                summary=f"{missing.words}, {duration(maps.waited_s)} after the end.",
                evidence=f"If it need not run, list {missing.name} under accepted_differences.",
                title=f"{missing.name} runs again",
                subject=plan.scenario.system,
                nodes=missing.nodes,
                at_s=plan.duration_s + maps.waited_s,
                kinds=[PROGRAM_MISSING],
                symptom=Symptom.NOT_RECOVERED,
            )
