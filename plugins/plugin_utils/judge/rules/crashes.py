# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""No server crashes, or exits with an error while no fault is active."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils.fault import PROGRAM_ERRORS
from ...records.exits import Exit, NodeExits
from ...records.judgement import (
    SERVER_CRASHED,
    Doubt,
    Judgement,
    Symptom,
    of_part,
)
from ...records.last_lines import quotable
from ...records.results import ServerExit
from ..disturbed import disturbed_periods, is_disturbed
from ..evidence import RunEvidence
from ..excuses import apply_excuses
from ..exit_causes import HOST_KILLER, Cause, by_rules, cause_of, killer_of, signal_of

SHOWN_LINES = 4


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield the exits of servers, the earliest first; those that are alike are counted as one."""
    judgements = [
        judgement
        for node, record in evidence.records.exits.items()
        for judgement in _of_node(node, record, evidence)
    ]
    yield from sorted(judgements, key=lambda judgement: judgement.at_s or 0.0)


def _of_node(node: str, record: NodeExits, evidence: RunEvidence) -> Iterator[Judgement]:
    killers = [(kills, killer_of(kills, evidence.records.run.get("provider"))) for kills in record.oom_kills]
    disturbed = disturbed_periods(evidence) if record.exits else []
    ends = []
    for server_exit in record.exits:
        if _is_orderly_stop(server_exit):
            continue
        if cause := cause_of(server_exit, killers):
            is_calm = not is_disturbed(server_exit.at_s, disturbed)
            ends.append((server_exit, by_rules(cause, server_exit, evidence.plan.exits, is_calm)))
    singles = apply_excuses((_single(node, one, cause) for one, cause in ends), evidence)
    alike: dict[object, list[tuple[Judgement, Exit, Cause]]] = {}
    for judgement, (one, cause) in zip(singles, ends, strict=True):
        excuse = judgement.excuse.name if judgement.excuse else ""
        alike.setdefault((one.unit, cause, excuse), []).append((judgement, one, cause))
    judgements = [_counted(*group[0], len(group)) for group in alike.values()]
    yield from judgements
    by_host = [kills.to_s for kills, killer in killers if killer == "host"]
    if by_host and not any(judgement.doubt == Doubt.HOST_MEMORY for judgement in judgements):
        reason = f"A process on {node} was killed by {HOST_KILLER}."
        part = ServerExit(node=node, server="", at_s=by_host[0], verdict="unknown", reason=reason)
        title = f"a process on {node} keeps running"
        yield of_part(part, title, nodes=[node], at_s=by_host[0], doubt=Doubt.HOST_MEMORY)


def _is_orderly_stop(one: Exit) -> bool:
    """Return whether systemd was told to stop the server, and the server did not crash on the way."""
    return one.asked and signal_of(one) not in PROGRAM_ERRORS


def _single(node: str, one: Exit, cause: Cause) -> Judgement:
    judgement = Judgement(
        verdict=cause.verdict, kinds=[SERVER_CRASHED], subject=one.unit, nodes=[node], at_s=one.at_s,
        signal=signal_of(one), symptom=Symptom.EXIT,
    )  # fmt: skip
    if cause.verdict == "unknown" and one.is_hidden and one.result != "oom-kill":
        return judgement.model_copy(update={"doubt": Doubt.UNDECIDED})
    if cause.verdict == "unknown":
        return judgement.model_copy(update={"doubt": Doubt.HOST_MEMORY})
    return judgement


def _counted(judgement: Judgement, first: Exit, cause: Cause, count: int) -> Judgement:
    """Return the judgement of the first of some exits, with their number and its sentences."""
    (node,) = judgement.nodes
    server = first.unit.removesuffix(".service")
    when = f"at {first.at_s:.1f} s" if first.at_s >= 0 else f"{-first.at_s:.1f} s before this episode"
    if count > 1:
        when = f"{count} times, first {when}"
    what = cause.words if judgement.excuse else cause.words + cause.remark
    if judgement.verdict == "fail":
        what = f"crashed: it {what}"
    result = judgement.model_copy(update={"summary": f"{server} on {node} {what} {when}.", "count": count})
    if judgement.excuse:
        return result
    lines = [quotable(line) for line in first.lines[-SHOWN_LINES:]]
    if lines:
        result.evidence = f"Its last log {'line' if len(lines) == 1 else 'lines'}: {' | '.join(lines)}"
    result.title = f"{server} on {node} keeps running"
    result.part = ServerExit(
        node=node,
        server=server,
        at_s=first.at_s,
        count=count,
        lines=lines,
        is_error=cause.is_error,
        verdict=judgement.verdict,
        reason="",
    )
    return result
