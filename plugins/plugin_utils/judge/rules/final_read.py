# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Every key can be read at the end."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from ....module_utils.words import counted
from ...inputs.printable import printable
from ...records.judgement import (
    NO_ANSWER,
    Judgement,
    Symptom,
    undecided,
)
from ...records.ledger_entry import number
from ...records.plan import Plan
from ..checks import SUFFIX
from ..earlier_keys import earlier_reads
from ..evidence import RunEvidence
from ..load_proof import by_generator

SHOWN_KEYS = 5


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield the keys that got no answer, also those of earlier episodes."""
    if not evidence.is_whole:
        return
    reports = by_generator(evidence.records)
    for name in (part.generator for part in evidence.plan.active_load if part.generator in reports):
        final = reports[name].get("final_read")
        if not isinstance(final, Mapping):
            yield undecided(f"Generator {name} did not read every key at the end.")
            continue
        keys = int(number(final.get("keys"), 0.0))
        read = int(number(final.get("read"), 0.0))
        unread = [str(key) for key in final.get("unread") or []]
        if unread or read < keys:
            silent = [node for node in evidence.plan.members if node in (final.get("silent_nodes") or ())]
            yield _incomplete(evidence.plan, f"generator {name} read {read} of {keys} keys", unread, silent)
    reads = earlier_reads(evidence.records)
    if reads and reads.unread:
        unread = sorted({one.name for one in reads.unread})
        yield _incomplete(evidence.plan, f"it missed {counted(len(unread), 'key')}{SUFFIX}", unread)


def _incomplete(plan: Plan, what: str, unread: Sequence[str], silent: Sequence[str] = ()) -> Judgement:
    """Return that keys were not read; `silent` are the nodes at fault, if the final read asked each one."""
    shown = [*unread[:SHOWN_KEYS], "…"] if unread[SHOWN_KEYS:] else unread
    named = f"; not read: {printable(', '.join(shown), 500)}" if shown else ""
    return Judgement(
        verdict="fail", summary=f"The final read is incomplete: {what}{named}.", kinds=[NO_ANSWER],
        symptom=Symptom.UNANSWERED, nodes=[*silent] or plan.members or plan.hosts, at_s=plan.duration_s,
    )  # fmt: skip
