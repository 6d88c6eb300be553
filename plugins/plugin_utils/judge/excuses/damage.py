# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Data that was damaged on purpose explains that its node stays down.

It explains the failures of other nodes only if too few intact ones remain.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator

from ....module_utils.words import listed
from ...records.judgement import Doubt, Excuse, Symptom
from ...records.plan import Plan
from ..evidence import RunEvidence

NAME = "damaged data"
DOWN = [Symptom.STAYS_DOWN, Symptom.NOT_RECOVERED, Symptom.NEEDED_STEP]


def excuses(evidence: RunEvidence) -> Iterator[Excuse]:
    """Yield an excuse for the nodes of each fault, and one for the others if they cannot do without them.

    Excuses: **Damaged data**, from a `storage` fault that truncates a file or flips bits, explains the
    failures of its node. Of several systems, it excuses only the one whose `data_paths` hold the file. With
    [too few intact nodes](#too-few-intact-nodes), it excuses all nodes. A missing answer at the end becomes
    `unknown`.
    """
    plan = evidence.plan
    system = plan.scenario.system
    damaged: list[str] = []
    for fault in evidence.faults:
        planned = plan.fault(fault.id)
        nodes = list(fault.evidence.nodes)
        if nodes and planned.kind.corrupts_data(planned.params):
            owners = plan.damaged_systems.get(fault.id)
            if owners is None or system in owners:
                damaged += [node for node in nodes if node not in damaged]
            yield Excuse(
                name=NAME, sentence=f"That is excused, as fault {fault.id} damaged data on purpose.",
                covers=DOWN, nodes=nodes, subjects=owners, from_s=planned.start_s,
            )  # fmt: skip
    if not damaged:
        return
    affected = damaged
    if _is_too_few_without(damaged, plan):
        affected = plan.members
        sentence = f"That is excused, as too few intact nodes remain after the damage to {listed(damaged)}."
        yield Excuse(name=NAME, sentence=sentence, covers=DOWN, nodes=affected, subjects=[system])
    yield Excuse(
        name=NAME, sentence=f"The damage to {listed(damaged)} may be the cause.", covers=[Symptom.UNANSWERED],
        nodes=affected, verdict="unknown", doubt=Doubt.UNDECIDED,
    )  # fmt: skip


def _is_too_few_without(damaged: Collection[str], plan: Plan) -> bool:
    groups = plan.replica_groups or [plan.members]
    return any(2 * len(set(group) - set(damaged)) <= len(group) for group in groups)
