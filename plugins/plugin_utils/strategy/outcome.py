# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What an episode showed: it passed, failed in some kinds of ways, or was void for a cause. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator

from pydantic import BaseModel

from ..inputs.exit_status import ExitStatus
from ..inputs.printable import printable
from ..judge.checks import as_sentence
from ..judge.comeback import may_not_have_ended
from ..judge.earlier_keys import SUFFIX
from ..judge.load_proof import overloaded
from ..judge.machine import WAS_STARVED, starvation
from ..records.anomaly_kinds import KINDS, UNNAMED
from ..records.detection import Detection
from ..records.results import JudgedCheck, JudgedFault, Results
from ..records.run_records import RunRecords
from ..records.run_state import RunState
from .timing import Timing, observe
from .traced import Traced, traced_in

SERVER_CRASHED, SERVER_DOWN, NO_ANSWER, LOG_ERROR = "crashed", "server down", "no answer", "log error"
"""Kinds of failures besides those of anomalies. `NO_ANSWER` is void, and a failure only if it recurs."""
CHECK = "check: "
"""The start of the kind of a violated check, before its name."""
UNHEALTHY, REFUSED, CRASHED = "unhealthy start", "run refused", "error in the testbed"
"""Causes of void episodes that have nothing to do with their plans."""
STARVED = "starved machine"
"""The cause of an episode that hung while the machine had no CPU time left."""
UNREACHED = "crash point not reached"
"""The cause of an episode that has nothing else wrong with it."""
# A machine is starved with less than this share of idle CPU time.
STARVED_SHARE = 0.02
MOST_VIOLATED = 10


class Outcome(BaseModel):
    """An episode has passed if it has no failures and is not void."""

    failures: dict[str, str] = {}
    """The gravest kind that each check found, with its sentence."""
    also: dict[str, str] = {}
    """The other kinds; a lost write, for one, also causes stale reads."""
    void: str = ""
    reason: str = ""
    caught: list[Detection] = []
    busy: float = 0.0
    """The share of the machine's CPU time that was in use."""
    timing: Timing | None = None
    """How fast the system reacted, if the episode was run to measure that."""
    unanswered: bool = False
    """Whether the system gave no answer at the end, even if a fault that did not end explains that."""
    unchecked: bool = False
    """Whether a part of the recovery, such as a replica's reads, could not be checked."""
    exits: int = 0
    """How often servers exited without a fault as the cause, and without failing the episode."""
    follows: str = ""
    """The name of the episode just before it in the same chain; empty after a reset."""
    traced: dict[str, Traced] = {}
    refused: list[str] = []
    """The ids of the faults that the system gave no chance to act."""
    seen: dict[str, bool] = {}
    """By `RULE: NAME`, whether each named check had an answer, or found what it must `sometimes` find."""
    connections: list[tuple[str, str]] = []
    """The pairs of nodes that talked to each other."""

    @property
    def hung(self) -> bool:
        """Whether the system had answered, but did not after all faults had ended."""
        return NO_ANSWER in self.failures or self.void == STARVED

    @property
    def was_answered(self) -> bool:
        """Whether the plan was carried out, and the system answered at the end."""
        return not (self.void or self.hung or self.unanswered)

    def shows(self, kind: str) -> bool | None:
        """Return whether it failed in this way; None if it did not, but was void."""
        return kind in self.failures or kind in self.also or (None if self.void else False)


def title_of(kind: str) -> str:
    """Return a kind of failure in plain words."""
    if kind.startswith(CHECK):
        return kind.removeprefix(CHECK)
    name, of, check = kind.partition(" of ")
    return f"{KINDS.get(name, name)}{of}{check}"


def unstarted(state: RunState) -> Outcome | None:
    """Return the outcome of an episode that did not start; None if it did."""
    if state.refused:
        unhealthy = state.refused.status == ExitStatus.CLUSTER_NOT_HEALTHY
        return Outcome(void=UNHEALTHY if unhealthy else REFUSED, reason=state.refused.reasons[0])
    return Outcome(void="host not armed", reason=state.aborted[0]) if state.aborted else None


def outcome_of(results: Results, records: RunRecords) -> Outcome:
    """Return the outcome of a judged episode."""
    failures, also = dict[str, str](), dict[str, str]()
    named = sum(not check.name.endswith(SUFFIX) for check in results.checks) > 1
    groups = [_anomalies(check, named) for check in results.checks]
    violated = [one for one in results.named_checks if one.verdict == "fail"]
    groups += [[(CHECK + one.name, one.reason)] for one in violated[:MOST_VIOLATED]]
    for (gravest, sentence), *others in filter(None, [*groups, list(_crashes(results, records))]):
        failures.setdefault(gravest, printable(sentence, 400))
        also |= {
            kind: printable(f"Seen together with {title_of(gravest)}. {own}", 400) for kind, own in others
        }
    if results.verdict == "fail" and not failures:  # a finding's file may have been given further criteria
        failures["missed criterion"] = printable(results.reasons[0], 400)
    void, reason = ("", "") if SERVER_DOWN in failures else next(_causes(results, records), ("", ""))
    if void == NO_ANSWER:
        failures[NO_ANSWER] = printable(f"The system stopped answering. {reason}", 400)
    return Outcome(
        failures=failures, also=also, void=void, reason=printable(reason, 300),
        timing=observe(results, records), caught=results.would_have_caught,
        busy=round(1 - results.machine.idle, 2) if results.machine else 0.0,
        unanswered=any(_silences(results)), unchecked=any(one.verdict == "pass" for one in results.recovery),
        exits=sum(one.count for one in results.exits if one.verdict == "pass"),
        traced=traced_in(results, records), connections=_connections(records),
        seen={f"{one.rule}: {one.name}": one.is_seen for one in results.named_checks},
        refused=[
            fault.id for fault in results.faults
            if any("missed" in each.figures for each in fault.evidence.nodes.values())
        ],
    )  # fmt: skip


def _connections(records: RunRecords) -> list[tuple[str, str]]:
    members = records.plan.members if records.plan else []
    pairs = (
        (each.get("node"), each.get("to")) for each in records.ledger if each.get("event") == "connection"
    )
    known = [
        (str(one), str(other)) for one, other in pairs if one in members and other in members and one != other
    ]
    return sorted({(min(pair), max(pair)) for pair in known})


def _anomalies(check: JudgedCheck, named: bool) -> list[tuple[str, str]]:
    kinds = (check.kinds or [UNNAMED]) if check.verdict == "fail" else []
    return [
        (f"{kind} of {check.name.removesuffix(SUFFIX)}" if named else kind, check.reason) for kind in kinds
    ]


def _crashes(results: Results, records: RunRecords) -> Iterator[tuple[str, str]]:
    yield from ((SERVER_DOWN, server.reason) for server in results.down if server.verdict == "fail")
    yield from ((SERVER_CRASHED, one.reason) for one in results.exits if one.verdict == "fail")
    if records.plan and any(one.name == "log_errors" and one.verdict == "fail" for one in results.criteria):
        for pattern in records.plan.logs.errors:
            if line := next((each for each in records.log_errors if re.search(pattern, each["text"])), None):
                kind = printable(f"{LOG_ERROR} {pattern}", 2000)
                yield kind, as_sentence(f"the log of {line['node']} has: {line['text']}")
    yield from ((one.kind, one.reason) for one in results.recovery if one.verdict == "fail")


def _silences(results: Results) -> Iterator[str]:
    """Yield each sign that an episode hung. Whatever is yielded here is repeated, and prevents a pass."""
    yield from (each for each in results.reasons if each.startswith("The final read is"))
    yield from (
        each.reason for each in results.checks if each.verdict == "unknown" and WAS_STARVED in each.reason
    )
    yield from (each.reason for each in results.named_checks if each.verdict == "unknown" and each.is_own)
    yield from (each.reason for each in results.down if each.verdict == "unknown")
    yield from (each.reason for each in results.recovery if each.verdict == "unknown")


def _causes(results: Results, records: RunRecords) -> Iterator[tuple[str, str]]:
    """Yield why an episode says nothing about its plan, the root causes first."""
    if results.verdict == "unknown" and results.load.ok and not any(map(may_not_have_ended, results.faults)):
        is_full = results.machine and results.machine.idle < STARVED_SHARE
        cause = (
            STARVED if is_full or (records.plan and starvation(records.plan, results.machine)) else NO_ANSWER
        )
        yield from ((cause, each) for each in _silences(results))
    unreached = [fault.reason for fault in results.faults if _is_unreached(fault)]
    for fault in results.faults:
        if not fault.proved and fault.reason not in unreached:
            idle = fault.evidence.idle and not fault.evidence.nodes
            yield "no leader to hit" if idle else "unproved fault", fault.reason
    if results.verdict == "unknown":
        yield from (("incomplete records", each) for each in records.problems)
        if records.plan:
            yield from (("overloaded generator", each) for each in overloaded(records.plan, records))
        little = re.compile("Too little load|No operation was|Nothing was written|none succeeded")
        yield from (("too little load", each) for each in results.reasons if little.search(each))
        yield from (("host out of memory", one.reason) for one in results.exits if one.verdict == "unknown")
        yield from (("undecided", each) for each in results.reasons if each not in unreached)
    yield from (("faults out of order", fault.out_of_order) for fault in results.faults if fault.out_of_order)
    yield from ((UNREACHED, each) for each in unreached)


def _is_unreached(fault: JudgedFault) -> bool:
    """Return whether the proof of a crash point lacks only the point."""
    nodes = [each for each in fault.evidence.nodes.values() if each.lacks]
    return bool(nodes) and all(
        "occurred" in each.figures and each.lacks == [each.figures.get("missed")] for each in nodes
    )
