# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The run was started, and carried out to its end."""

from __future__ import annotations

from collections.abc import Iterator

from ...records.judgement import (
    Judgement,
    undecided,
)
from ..evidence import RunEvidence


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield why the run was refused, or ended early."""
    yield from map(undecided, evidence.refusals)
    if evidence.aborted and not evidence.refusals:
        yield undecided(evidence.aborted)
