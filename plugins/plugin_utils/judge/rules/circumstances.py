# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Nothing: it notes the warnings of the start, the episode before, and a busy machine."""

from __future__ import annotations

from collections.abc import Iterator

from ...inputs.printable import printable
from ...records.judgement import (
    Judgement,
    note,
)
from ..evidence import RunEvidence
from ..machine import is_busy


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield the warnings of the start, the episode before, and a busy machine unless all is well."""
    run = evidence.records.run
    for warning in run.get("warnings") or ():
        yield note(printable(warning, 1000))
    if follows := printable(run.get("follows") or "", 200):
        yield note(f"This episode followed {follows} without a reset.")
    has_trouble = any(judgement.verdict in ("fail", "unknown") for judgement in evidence.judged)
    if has_trouble and (load := evidence.machine) and is_busy(load):
        others = load.outside + load.steal
        shares = f"the lab used {load.lab:.0%} of them, others {others:.0%}"
        words = f"The machine's processors were busy: {shares}."
        if load.waited is not None:
            words += f" Others kept the lab waiting {load.waited:.0%} of the time."
        yield note(words)
