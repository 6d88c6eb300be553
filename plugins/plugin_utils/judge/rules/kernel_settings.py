# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Nothing: it notes the kernel settings of a twin's playbooks that have no effect in containers."""

from __future__ import annotations

from collections.abc import Iterator

from ...records.judgement import Judgement, note
from ...records.without_effect import describe_settings
from ..evidence import RunEvidence


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield one note with all settings that had no effect when the run began."""
    if text := describe_settings(evidence.records.run.get("without_effect")):
        yield note(text)
