# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""No record is missing or damaged."""

from __future__ import annotations

from collections.abc import Iterator

from ...records.judgement import (
    Doubt,
    Judgement,
    undecided,
)
from ..evidence import RunEvidence


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield the records that could not be read; a run that ended early lacks some anyway."""
    if evidence.is_whole:
        for problem in evidence.records.problems:
            yield undecided(problem, Doubt.BAD_RECORD)
