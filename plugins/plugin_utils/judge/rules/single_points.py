# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""After a fault, a single point of failure serves again by itself, within its time."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils.words import duration, listed
from ...records.judgement import LATE_RETURN, Judgement, Symptom, note, undecided
from ..evidence import RunEvidence


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield the time that the hosts took, if the plan promises one."""
    promise = evidence.plan.serving_again
    if promise is None or not evidence.is_whole:
        return
    hosts = listed(promise.nodes)
    served = evidence.serving_again
    if served is None:
        reason = evidence.outages.unmeasured or "its return was not watched"
        yield undecided(f"It is not known when {hosts} served again: {reason}.")
        return
    summary = (
        f"After fault {promise.fault}, {hosts} was {served.words}; {duration(promise.within_s)} is allowed."
    )
    if served.least_s > promise.within_s:
        yield Judgement(
            verdict="fail",
            summary=summary,
            evidence=f"Until then, {served.missing}." if served.missing else "Requests failed for that long.",
            title=f"{hosts} serves again in time",
            subject=LATE_RETURN,
            nodes=promise.nodes,
            at_s=served.from_s + promise.within_s,
            kinds=[LATE_RETURN],
            symptom=Symptom.SLOW,
        )
    elif served.most_s is None:
        yield undecided(f"{summary} The load ended before that time was over.")
    elif served.most_s > promise.within_s:
        yield undecided(f"{summary} That is too close to tell.")
    else:
        yield note(summary)
