# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How fast a system reacts, as seen in the records of an episode with one fault. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from pydantic import BaseModel

from ...module_utils.load.schedule import NS
from ...module_utils.words import listed
from ..judge.client_errors import read_only_operations
from ..records.history import Operation
from ..records.ledger_entry import number
from ..records.plan import Plan, PlannedFault
from ..records.run_records import RunRecords
from .limits import Amount

ENOUGH_ANSWERS = 30
"""The first fault of an episode waits for so many answers."""
# An operation that takes longer was held up by the fault.
SLOW_S = 0.5
# Clients that are still held up after this share of a fault have not seen a failover.
SETTLED_SHARE = 0.7


class Timing(BaseModel):
    """Seconds until enough operations are answered, another node takes over, and a killed server is back."""

    answers_s: Amount | None = None
    failover_s: Amount | None = None
    restart_s: Amount | None = None

    @property
    def words(self) -> str:
        """The times that are known, such as `a failover takes 1.2 s`."""
        parts = {
            "a failover takes": self.failover_s,
            "a restart takes": self.restart_s,
            f"the first {ENOUGH_ANSWERS} answers take": self.answers_s,
        }
        return listed([f"{what} {seconds:.1f} s" for what, seconds in parts.items() if seconds is not None])


def observe(records: RunRecords) -> Timing | None:
    """Return the times in an episode, if it had exactly one fault."""
    if not records.plan or len(records.plan.faults) != 1:
        return None
    (fault,), answered = records.plan.faults, [each for each in records.operations if each.answered]
    early_s = sorted(_end_s(each) for each in answered if _end_s(each) < fault.start_s)[:ENOUGH_ANSWERS]
    return Timing(
        answers_s=_rounded(early_s[-1] * ENOUGH_ANSWERS / len(early_s) if early_s else None),
        failover_s=_rounded(
            _new_leader_s(records.plan, records, fault) if fault.where else _held_up_s(records, fault)
        ),
        restart_s=_rounded(_restart_s(records, answered, fault)),
    )


def _new_leader_s(plan: Plan, records: RunRecords, fault: PlannedFault) -> float | None:
    """Return when another node than the former leader led, or acknowledged a write."""
    claims = sorted(_samples(records, "leader"))
    former = [node for at_s, node in claims if at_s < fault.start_s][-1:]
    reads = read_only_operations(plan)
    writes = [
        (_end_s(each), each.node)
        for each in records.operations
        if each.outcome == "ok" and each.f not in reads and each.invoke_ns / NS > fault.start_s + SLOW_S / 5
    ]
    return min(
        (
            at_s - fault.start_s
            for at_s, node in (*claims, *writes)
            if former and node not in (*former, None) and fault.start_s < at_s < fault.end_s
        ),
        default=None,
    )


def _held_up_s(records: RunRecords, fault: PlannedFault) -> float | None:
    """Return for how long the clients of a system without a leader were held up, on all nodes but one."""
    last_s = {each.node: 0.0 for each in records.operations if each.node}
    for each in records.operations:
        since_s = each.invoke_ns / NS - fault.start_s
        is_held_up = not each.answered or _end_s(each) - each.invoke_ns / NS > SLOW_S
        if each.node and is_held_up and 0 < since_s < fault.for_s:
            last_s[each.node] = max(
                last_s[each.node], _end_s(each) - fault.start_s if each.answered else since_s
            )
    others_s = sorted(last_s.values())[:-1]
    return others_s[-1] if others_s and others_s[-1] < SETTLED_SHARE * fault.for_s else None


def _restart_s(records: RunRecords, answered: list[Operation], fault: PlannedFault) -> float | None:
    """Return when the node of a fault was healthy or answered again."""
    signs = [*_samples(records, "healthy"), *((_end_s(each), each.node) for each in answered)]
    return min(
        (at_s - fault.end_s for at_s, node in signs if at_s > fault.end_s and [node] == fault.targets),
        default=None,
    )


def _samples(records: RunRecords, state: str) -> Iterator[tuple[float, str]]:
    """Yield when which node was in a state."""
    return (
        (number(each.get("t_s"), 0.0), str(each.get("node"))) for each in records.samples if each.get(state)
    )


def _end_s(operation: Operation) -> float:
    return (operation.complete_ns or 0) / NS


def _rounded(seconds: float | None) -> float | None:
    """Return a time within an hour; a node may report any."""
    return round(seconds, 2) if seconds is not None and 0 <= seconds <= 3600 else None
