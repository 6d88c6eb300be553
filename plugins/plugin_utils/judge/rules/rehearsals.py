# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Jobs run, certificates are renewed, hosts can be replaced, alerts arrive, and an overload ends."""

from __future__ import annotations

from collections.abc import Iterator

from ...records.judgement import Judgement, note, undecided
from ...records.rehearsal import Status
from ..evidence import RunEvidence


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield each item of a rehearsal that has failed or is undecided, and the others as notes."""
    rehearsal = evidence.records.rehearsal
    if rehearsal is None:
        return
    for item in rehearsal.having(Status.FAILED):
        yield Judgement(
            verdict="fail",
            summary=item.sentence,
            evidence=" ".join(filter(None, [*item.why, item.log])),
            title=item.name,
            subject=item.name,
            nodes=item.hosts,
            at_s=item.periods_s[0][0] if item.periods_s else None,
            kinds=[item.kind],
        )
    for item in rehearsal.having(Status.UNDECIDED):
        yield undecided(item.sentence)
    for item in rehearsal.having(Status.NOT_CHECKED, Status.PASSED, Status.LISTED):
        yield note(item.sentence)
