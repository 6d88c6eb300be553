# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Nothing: it notes the outside services that a twin has stood in for."""

from __future__ import annotations

from collections.abc import Iterator

from ...records.judgement import Judgement, note
from ...records.stood_in import checked_stood_in, describe_stood_in
from ..evidence import RunEvidence


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield one note with all that the twin has stood in for, in its deployment and in playbooks."""
    if text := describe_stood_in(checked_stood_in(evidence.records.run.get("stood_in"))):
        yield note(text)
