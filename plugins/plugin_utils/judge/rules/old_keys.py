# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""After the faults, the replicas hold the load's own keys, and those keys take writes again."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from pydantic import BaseModel

from ....module_utils.load.recovery import NOT_RECOVERED, UNSETTLED, UNSUPPORTED
from ....module_utils.words import duration, listed
from ...inputs.printable import printable
from ...records.judgement import LOCKED_KEYS, NO_READS, REFUSES_WRITES, REPLICA_DIFFERS, Judgement
from ...records.plan import Plan
from ..evidence import RunEvidence
from ..recovered import is_worth_probing, not_recovered, unchecked

SKIPPED_BECAUSE = {
    UNSUPPORTED: "the workload has no `rewrite` for this load",
    UNSETTLED: "the final read was incomplete, or the nodes did not agree",
    NOT_RECOVERED: "the system took no writes, or a node served no reads or had not caught up",
}


class _Keys(BaseModel):
    """Some keys that have the same problem."""

    keys: int
    example: str
    error: str = ""
    difference: str = ""

    def out_of(self, total: int) -> str:
        """Return their number and an example, with the error or the difference if there is one."""
        keys = f"{self.keys} of {total} keys of the load"
        example = printable(self.example, 100)
        if self.difference:
            return f"{keys}; most on {example}, where it {printable(self.difference, 200)}"
        error = f" ({printable(self.error, 200)})" if self.error else ""
        return f"{keys}, such as {example}{error}"


class _Comparison(BaseModel):
    keys: int
    open: int
    differing: dict[str, _Keys]
    silent: dict[str, _Keys]


class _Rewrite(BaseModel):
    keys: int
    open: int
    refusing: dict[str, str]
    unchecked: list[str]
    locked: _Keys | None = None


class _Report(BaseModel):
    """What `load/recovery.py` reports about the load's keys; runs of 0.15.0 have none of it."""

    waited_s: float
    comparison: _Comparison | None = None
    rewrite: _Rewrite | None = None
    skipped: str | None = None


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield the nodes and keys that have not recovered, and what was not checked."""
    plan = evidence.plan
    if plan.runs_commands or not is_worth_probing(evidence):
        return
    for own in evidence.records.load:
        if own.get("recovery") is None:
            continue
        report = _Report.model_validate(own["recovery"])
        after = f"{duration(report.waited_s)} after the end"
        if report.comparison:
            yield from _judge_comparison(report.comparison, after, plan)
        if report.rewrite:
            yield from _judge_rewrite(report.rewrite, after, plan)
        if report.skipped:
            what = "written again" if report.comparison else "compared or written again"
            yield unchecked(
                f"The load's keys were not {what} after the faults: {SKIPPED_BECAUSE[report.skipped]}."
            )


def _judge_comparison(comparison: _Comparison, after: str, plan: Plan) -> Iterator[Judgement]:
    system = plan.scenario.system
    differing = _of_plan(comparison.differing, plan)
    silent = _of_plan(comparison.silent, plan)
    for node in differing:
        keys = comparison.differing[node].out_of(comparison.keys)
        summary = f"{system} on {node} still differed from the other nodes {after}, on {keys}."
        yield not_recovered(REPLICA_DIFFERS, summary, [node], plan)
    for node in silent:
        keys = comparison.silent[node].out_of(comparison.keys)
        yield not_recovered(
            NO_READS, f"{system} on {node} still served no reads {after} for {keys}.", [node], plan
        )
    if comparison.open and not differing and not silent:
        yield unchecked(
            f"{comparison.open} of {comparison.keys} keys of the load were not compared between the nodes: "
            "recovery_wait was too short."
        )


def _judge_rewrite(rewrite: _Rewrite, after: str, plan: Plan) -> Iterator[Judgement]:
    system = plan.scenario.system
    for node in _of_plan(rewrite.refusing, plan):
        error = printable(rewrite.refusing[node], 200)
        summary = (
            f"{system} on {node} still took no writes {after}, as nodes in its role did before ({error})."
        )
        yield not_recovered(REFUSES_WRITES, summary, [node], plan)
    if rewrite.locked:
        summary = f"{system} still took no writes {after} to {rewrite.locked.out_of(rewrite.keys)}."
        yield not_recovered(LOCKED_KEYS, summary, plan.members, plan)
    elif rewrite.open:
        yield unchecked(
            f"{rewrite.open} of {rewrite.keys} keys of the load were not written again: "
            "recovery_wait was too short."
        )
    if nodes := _of_plan(rewrite.unchecked, plan):
        yield unchecked(
            f"Writes through {listed(nodes)} were not checked after the faults: "
            "not all nodes in that role had taken writes before the first one."
        )


def _of_plan(nodes: Iterable[str], plan: Plan) -> list[str]:
    """Return those of the nodes that the plan has; a record may name anything."""
    named = set(nodes)
    return [node for node in plan.served_by if node in named]
