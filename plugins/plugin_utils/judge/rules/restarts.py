# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""After a crash, the units come back by themselves, before the testbed starts them."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils.services import short_name
from ....module_utils.words import listed
from ...inputs.printable import printable
from ...records.judgement import NOT_RESTARTED, Judgement, left_open, note, undecided
from ...records.results import JudgedFault
from ..before_heal import Look, looks_of
from ..evidence import RunEvidence


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield each unit that stayed down; without the promise, as a note."""
    plan = evidence.plan
    is_episode = bool(evidence.records.run.get("episode"))
    for fault in evidence.faults:
        planned = plan.fault(fault.id)
        if fault.proved and planned.kind.crashes(planned.params):
            for look in looks_of(fault, plan, evidence.faults, evidence.records.ledger):
                promised = plan.restarts.get(look.node, [])
                ends = (one for one in evidence.events("gone") if one.get("fault") == fault.id)
                is_unaided = any(one.get("node") == look.node and one.get("restarts_unaided") for one in ends)
                yield from _of_node(look, promised, fault.id, is_unaided)
                yield from _unproved_restart(look, promised, fault, is_episode)


def _of_node(look: Look, promised: list[str], fault: str, is_unaided: bool) -> Iterator[Judgement]:
    """Judge one node. A restart that `is_unaided` by the heal is left to the rules on time and on health."""

    def words(units: list[str]) -> str:
        return f"{listed([short_name(unit) for unit in units])} on {look.node}"

    if broken := [unit for unit in look.down if unit in promised]:
        yield Judgement(
            verdict="fail",
            summary=f"{words(broken)} stayed down after the crash of fault {fault}, until its end.",
            title=f"restart of {words(broken)}",
            subject=broken[0],
            nodes=[look.node],
            at_s=look.t_s,
            kinds=[NOT_RESTARTED],
        )
    if others := [unit for unit in look.down if unit not in promised]:
        sentence = f"{words(others)} stayed down after the crash of fault {fault}, until its end."
        yield left_open(f"{sentence} No promise of system.yml covers that.")
    slow = [unit for unit in look.starting if unit in promised]
    if slow and not is_unaided:
        yield undecided(f"{words(slow)} had yet to restart when fault {fault} ended; make it longer.")


def _unproved_restart(
    look: Look, promised: list[str], fault: JudgedFault, is_episode: bool
) -> Iterator[Judgement]:
    """Yield a restart that may be due to systemd taking an OOM kill for a plain signal, as on cgroup v1."""
    evidence = fault.evidence.nodes.get(look.node)
    misled = evidence.figures.get("misled_policy") if evidence else None
    for unit, policy in misled.items() if isinstance(misled, dict) else ():
        if unit not in look.down:
            sentence = (
                f"On {look.node}, systemd cannot see an OOM kill as one. Restart={printable(policy, 20)} "
                f"has restarted {short_name(printable(unit, 255))} after fault {fault.id}, "
                "but does not cover an OOM kill on a server with cgroup v2."
            )
            if unit not in promised:
                yield note(sentence)
            else:  # no repeat could decide it, so it must not keep a whole campaign from passing
                yield left_open(sentence) if is_episode else undecided(sentence)
