# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A host that is replaced loses its servers. If they do not come back, the rehearsal itself reports that."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils.words import listed
from ...records.judgement import Excuse, Symptom
from ..evidence import RunEvidence

NAME = "a replaced host"
MEANWHILE = [Symptom.EXIT, Symptom.LOG_LINE]
AFTERWARDS = [*MEANWHILE, Symptom.STAYS_DOWN, Symptom.NOT_RECOVERED]


def excuses(evidence: RunEvidence) -> Iterator[Excuse]:
    """Yield what the loss of a disk explains on its host.

    Excuses: **A [replaced host](rehearsals.md#a-host-is-replaced)** explains the exits on that host until it
    is set up. If it does not rejoin its peers, only the rule `rehearsals` judges that.
    """
    fault = evidence.plan.replacement
    rehearsal = evidence.records.rehearsal
    if not (fault and rehearsal and rehearsal.replaced_s is not None):
        return
    sentence = f"That is excused, as fault {fault.id} has replaced {listed(fault.targets)}."
    excuse = Excuse(
        name=NAME, sentence=sentence, covers=MEANWHILE, nodes=fault.targets, from_s=rehearsal.from_s
    )
    yield excuse.model_copy(update={"covers": AFTERWARDS} if rehearsal.left_out else {"to_s": rehearsal.to_s})
