# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A starved machine has not slowed a failing unit down so much that it may have escaped its start limit."""

from __future__ import annotations

import math
from collections.abc import Iterator

from ....module_utils.quantities import SECONDS
from ....module_utils.services import short_name
from ...records.exits import NodeExits
from ...records.host_facts import UnitFacts
from ...records.judgement import SERVER_DOWN, Doubt, Judgement
from ..disturbed import disturbances
from ..evidence import RunEvidence
from ..machine import MAX_WAITING_SHARE, is_starved
from ..outage_periods import Period


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield each unit that might have stayed down on an idle machine, unless the run fails anyway."""
    has_failed = any(judgement.verdict == "fail" for judgement in evidence.judged)
    if has_failed or not evidence.plan.excuse_starvation:
        return
    for node, record in evidence.records.exits.items():
        for unit, facts in record.failing.items():
            needed_s = quickest_giving_up_s(facts)
            periods = (
                period for period in _failing_periods(unit, record, evidence) if period.length_s > needed_s
            )
            if starved := next((period for period in periods if _was_starved(period, evidence)), None):
                yield Judgement(
                    verdict="unknown",
                    doubt=Doubt.UNDECIDED,
                    summary=f"{short_name(unit)} on {node} exited with an error at {starved.from_s:.1f} s, "
                    "and quicker starts might have reached its start limit.",
                    evidence="The machine was starved during the rest of the fault.",
                    subject=unit,
                    nodes=[node],
                    at_s=starved.from_s,
                    kinds=[SERVER_DOWN],
                )


def quickest_giving_up_s(facts: UnitFacts) -> float:
    """Return when a unit whose starts fail at once reaches its start limit; infinity if it never does."""
    if facts.restart == "no":
        return math.inf
    if container := facts.container:
        return 0.0 if container.max_retries else math.inf
    if program := facts.program:  # supervisor's pause grows by a second with each retry
        return program.start_retries * (program.start_retries + 1) / 2 if program.start_s else math.inf
    starts = int(facts.start_limit) if facts.start_limit.isdecimal() else 0
    if not starts or facts.start_limit_interval == "0":
        return math.inf
    pauses_s = starts * (SECONDS.read(facts.restart_pause) or 0.0)
    interval_s = SECONDS.read(facts.start_limit_interval) or math.inf
    return pauses_s if pauses_s < interval_s else math.inf


def _failing_periods(unit: str, record: NodeExits, evidence: RunEvidence) -> Iterator[Period]:
    """Yield the time from a unit's first error under each fault until the site has recovered from that."""
    errors_s = [one.at_s for one in record.exits if one.unit == unit and one.is_own_error]
    for disturbed in disturbances(evidence):
        if during := [at_s for at_s in errors_s if disturbed.from_s <= at_s <= disturbed.to_s]:
            watched_until_s = max(evidence.plan.duration_s, *during)
            yield Period(min(during), min(disturbed.to_s, watched_until_s))


def _was_starved(period: Period, evidence: RunEvidence) -> bool:
    if evidence.waiting:
        return evidence.waiting.share_of(period) > MAX_WAITING_SHARE
    return is_starved(evidence.machine)
