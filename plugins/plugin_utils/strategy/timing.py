# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How fast a system reacts, as seen in the records of an episode with one fault. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from pydantic import BaseModel

from ...module_utils.load.schedule import NS
from ...module_utils.words import listed
from ..judge.client_errors import read_only_operations
from ..records.history import Operation
from ..records.ledger_entry import number
from ..records.plan import Plan
from ..records.results import Results
from ..records.run_records import RunRecords
from .limits import Amount

ENOUGH_ANSWERS = 30
"""The first fault of an episode waits for so many answers."""
# An operation that takes longer was held up by the fault.
SLOW_S = 0.5
# An operation that starts so soon after a fault may still get past it.
SETTLING_S = 0.1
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


class _Hit(NamedTuple):
    """When a fault really started and ended, and the nodes that took part."""

    from_s: float
    to_s: float
    nodes: list[str]


def observe(results: Results, records: RunRecords) -> Timing | None:
    """Return the times in an episode, if it had exactly one fault, and that was proved."""
    if not records.plan or [each.proved for each in results.faults] != [True]:
        return None
    (fault,), (planned,) = results.faults, records.plan.faults
    hit, answered = (
        _Hit(*fault.window(planned), list(fault.evidence.nodes)),
        [each for each in records.operations if each.answered],
    )
    early_s = sorted(_end_s(each) for each in answered if _end_s(each) < hit.from_s)[:ENOUGH_ANSWERS]
    failover_s = _new_leader_s(records.plan, records, hit) if planned.where else _held_up_s(records, hit)
    return Timing(
        answers_s=_rounded(
            early_s[-1] * ENOUGH_ANSWERS / len(early_s)
            if early_s and not records.plan.runs_commands
            else None
        ),
        failover_s=_rounded(failover_s),
        restart_s=_rounded(_restart_s(records, answered, hit)),
    )


def _new_leader_s(plan: Plan, records: RunRecords, hit: _Hit) -> float | None:
    """Return when another node than the former leader led, or acknowledged a write."""
    reads, settled_s = read_only_operations(plan), hit.from_s + SETTLING_S
    writes = (
        (_end_s(each), each.node)
        for each in records.operations
        if each.outcome == "ok" and each.f not in reads and each.invoke_ns / NS > settled_s
    )
    signs = (*_samples(records, "leader"), *writes)
    others_s = (at_s for at_s, node in signs if node and node not in hit.nodes)
    return min((at_s - hit.from_s for at_s in others_s if settled_s < at_s < hit.to_s), default=None)


def _held_up_s(records: RunRecords, hit: _Hit) -> float | None:
    """Return for how long the clients of a system without a leader were held up, on all nodes but one."""
    last_s, for_s = {each.node: 0.0 for each in records.operations if each.node}, hit.to_s - hit.from_s
    for each in records.operations:
        since_s, took_s = each.invoke_ns / NS - hit.from_s, _end_s(each) - each.invoke_ns / NS
        if each.node and 0 < since_s < for_s and (not each.answered or took_s > SLOW_S):
            last_s[each.node] = max(last_s[each.node], since_s + took_s * each.answered)
    others_s = sorted(last_s.values())[:-1]
    return others_s[-1] if others_s and others_s[-1] < SETTLED_SHARE * for_s else None


def _restart_s(records: RunRecords, answered: list[Operation], hit: _Hit) -> float | None:
    """Return when the node of a fault was healthy or answered again."""
    signs = [*_samples(records, "healthy"), *((_end_s(each), each.node) for each in answered)]
    return min(
        (at_s - hit.to_s for at_s, node in signs if at_s > hit.to_s and [node] == hit.nodes), default=None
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
