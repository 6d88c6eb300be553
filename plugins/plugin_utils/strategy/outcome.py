# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What an episode showed: it passed, failed in some kinds of ways, or was void for a cause. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from pydantic import BaseModel

from ..diagnosis.diagnosis import Diagnosis
from ..inputs.exit_status import ExitStatus
from ..inputs.printable import printable
from ..judge.checks import summary_of_kind
from ..judge.excuses.starvation import STARVED_MACHINE
from ..judge.faults import may_not_have_ended
from ..judge.holdings import overlaps, unexplained
from ..judge.machine import cannot_carry, starvation_words
from ..judge.outages import longest
from ..judge.rules.floating_addresses import WORTH_A_NOTE_S
from ..records.anomaly_kinds import KINDS
from ..records.detection import Detection
from ..records.judgement import CHECK, HANGS, NO_ANSWER, SERVER_DOWN, Doubt, Judgement
from ..records.outage import FaultCost
from ..records.read_back import Loss
from ..records.results import Results
from ..records.run_records import RunRecords
from ..records.run_state import RunState
from ..records.site_map import SiteMap, Takeover
from .calls import CountedCall, calls_in
from .grid.cold_start import ColdStart
from .real_times import Window, real_times
from .redeploying import Redeployed
from .timing import Timing, observe
from .traced import Traced, traced_in

UNHEALTHY, REFUSED, CRASHED = "unhealthy start", "run refused", "error in the testbed"
"""Causes of void episodes that have nothing to do with their plans; the others are doubts of the judge."""
MISSED_CRITERION = "missed criterion"
"""The kind of any other failure: a finding's file may have been given further criteria."""
OF_THE_PLAN = (
    Doubt.NO_TARGET,
    Doubt.NO_HOLDER,
    Doubt.NO_ROLE,
    Doubt.UNPROVED_FAULT,
    Doubt.OUT_OF_ORDER,
    Doubt.UNREACHED,
)
"""The doubts that make even a failed episode void, as it did not run its plan."""
REDEPLOYED = "The playbooks ran again"
"""The topic of the remark on an episode for which a restore of its twin was not enough."""
EXCUSED = "Excused by"
"""The start of the topic of each remark on an excuse."""
MOST_VIOLATED = 10
MAX_HOLDINGS = 50
MAX_LOSSES = 3
LONGEST_SENTENCE = 400
LONGEST_LIST = 8000


class Description(NamedTuple):
    """A failure in words: all of it, its first sentence, what a named check has found, and its cause."""

    sentence: str
    headline: str
    found: str = ""
    diagnosis: Diagnosis | None = None


class Outcome(BaseModel):
    """An episode has passed if it has no failures and is not void."""

    failures: dict[str, str] = {}
    """The gravest kind that each check found, with its sentence."""
    also: dict[str, str] = {}
    """The other kinds; a lost write, for one, also causes stale reads."""
    separate: list[str] = []
    """The kinds in `also` that another judgement has found, and that may have another cause."""
    headlines: dict[str, str] = {}
    found: dict[str, str] = {}
    """By kind, the first sentence of each failure, and the output of a violated check."""
    diagnoses: dict[str, Diagnosis] = {}
    """By kind, what the facts say about the failures of a site or an application."""
    suspected: dict[str, str] = {}
    """The gravest kind of each failure that a starved machine has excused, with its first sentence."""
    real_times: dict[str, Window] = {}
    """By id, when the faults were active, if they strayed from a plan that allows this."""
    void: str = ""
    reason: str = ""
    caught: list[Detection] = []
    busy: float = 0.0
    """The share of the machine's CPU time that was in use."""
    lab_share: float = 0.0
    """The share of the machine's CPU time that the episode's own lab has used."""
    starvation: str = ""
    """If the machine could not carry the lab, a sentence on that."""
    was_asked_again: bool = False
    """Whether the system hung, and got a second wait while the other labs were idle."""
    remarks: dict[str, str] = {}
    """By topic, what was excused or could not be checked."""
    timing: Timing | None = None
    """How fast the system reacted, if the episode was run to measure that."""
    unanswered: bool = False
    unchecked: bool = False
    """Only releases up to 0.15.0 set these two; `void` and `remarks` have taken their place."""
    exits: int = 0
    """How often servers exited without a fault as the cause, and without failing the episode."""
    follows: str = ""
    """The name of the episode just before it in the same chain; empty after a reset."""
    traced: dict[str, Traced] = {}
    calls: list[CountedCall] = []
    refused: list[str] = []
    """The ids of the faults that the system gave no chance to act."""
    seen: dict[str, bool] = {}
    """By `RULE: NAME`, whether each named check had an answer, or found what it must `sometimes` find."""
    connections: list[tuple[str, str]] = []
    """The pairs of nodes that talked to each other."""
    holders: dict[str, str] = {}
    """The first holder of each floating address."""
    roles: dict[str, str] = {}
    """The node that each name such as `active-db-patroni` stood for."""
    site_map: SiteMap | None = None
    """The map under its load, if the episode was asked for one."""
    takeover: Takeover | None = None
    cost: FaultCost | None = None
    """The longest outages and the failed requests of all its faults; None if they were not measured."""
    losses: list[Loss] = []
    """The largest losses of acknowledged writes."""
    lost: int = 0
    """The number of all lost writes."""
    stayed_down: bool = False
    """Whether a unit had not come back by itself before a heal."""
    two_holders_s: float = 0.0
    """For how long two hosts held one floating address, if that was worth a note."""
    was_still_stopping: bool = False
    """Whether systemd was still stopping a unit at a heal, so that its outage may come later."""
    late_s: float = 0.0
    """By how much an unproved fault began late, at most. A reboot begins once its host has shut down."""
    redeployed: Redeployed | None = None
    began_in_outage: bool = False
    """Whether the site was already down when the first fault came."""
    cold_start: ColdStart | None = None
    """The boot of a twin's hosts before the episode, if there was one."""

    @property
    def hung(self) -> bool:
        """Whether the system had answered, but did not after all faults had ended."""
        return self.void in HANGS

    def describe(self, kind: str) -> Description:
        """Return one of its failures in words."""
        sentence = (self.also | self.failures)[kind]
        headline = self.headlines.get(kind, sentence)
        return Description(sentence, headline, self.found.get(kind, ""), self.diagnoses.get(kind))

    def shows(self, kind: str) -> bool | None:
        """Return whether it failed in this way; None if it did not, but was void."""
        return kind in self.failures or kind in self.also or (None if self.void else False)


def title_of(kind: str) -> str:
    """Return a kind of failure in plain words."""
    if kind.startswith(CHECK):
        return kind.removeprefix(CHECK)
    name, of, check = kind.partition(" of ")
    return f"{KINDS.get(name, name)}{of}{check}"


def as_failure(kind: str, name: str = "") -> str:
    """Return the title of a kind of failure, or another `name` for it, so that it reads as bad news.

    The name of a check says what should be true, so it always stands after "violated".
    """
    return f"violated: {title_of(kind)}" if kind.startswith(CHECK) else name or title_of(kind)


def finding_name(kind: str) -> str:
    """Return a kind of failure as a part of a file's name, in the letters of any language."""
    words = re.sub(r"\W+", "-", title_of(kind).lower())
    return words.encode()[:100].decode(errors="ignore")[:50].strip("-_") or "unnamed"


def unstarted(state: RunState) -> Outcome | None:
    """Return the outcome of an episode that did not start; None if it did."""
    if state.refused:
        unhealthy = state.refused.status == ExitStatus.CLUSTER_NOT_HEALTHY
        return Outcome(void=UNHEALTHY if unhealthy else REFUSED, reason=state.refused.reasons[0])
    return Outcome(void="host not armed", reason=state.aborted[0]) if state.aborted else None


def outcome_of(results: Results, records: RunRecords) -> Outcome:
    """Return the outcome of a judged episode."""
    failures: dict[str, str] = {}
    also: dict[str, str] = {}
    headlines: dict[str, str] = {}
    separate: set[str] = set()
    for (gravest, first), *others in _failures_by_source(results.judgements):
        failures.setdefault(gravest, printable(first.reason, LONGEST_SENTENCE))
        headlines.setdefault(gravest, printable(first.summary, LONGEST_SENTENCE))
        for kind, judgement in (other for other in others if other[0] != gravest):
            together = f"Seen together with {title_of(gravest)}. {judgement.reason}"
            also.setdefault(kind, printable(together, LONGEST_SENTENCE))
            headlines.setdefault(kind, printable(summary_of_kind(judgement, kind), LONGEST_SENTENCE))
            if judgement is not first:
                separate.add(kind)
    if results.verdict == "fail" and not failures:
        failures[MISSED_CRITERION] = printable(results.reasons[0], LONGEST_SENTENCE)
    may_stray = bool(records.run.get("exploring"))
    void, reason = ("", "") if SERVER_DOWN in failures else _void_cause(results, may_stray)
    return Outcome(
        failures=failures, also=also, headlines=headlines, void=void, reason=printable(reason, 300),
        found={
            CHECK + check.name: printable(" / ".join(filter(None, check.output.splitlines())), 200)
            for check in results.named_checks if CHECK + check.name in failures
        },
        timing=observe(results, records), caught=results.would_have_caught,
        busy=round(1 - results.machine.idle, 2) if results.machine else 0.0,
        was_asked_again=bool(records.run.get("asked_again")), remarks=_remarks(results.judgements),
        exits=sum(one.count for one in results.exits if one.verdict == "pass"),
        traced=traced_in(results, records), connections=_connections(records),
        seen={f"{one.rule}: {one.name}": one.is_seen for one in results.named_checks},
        holders={holding.address: holding.node for holding in reversed(results.holdings[:MAX_HOLDINGS])},
        cost=_cost(results), stayed_down=any(fault.stayed_down for fault in results.faults),
        redeployed=Redeployed.of(results), suspected=_suspected(results.judgements),
        real_times=real_times(results.faults) if may_stray else {}, separate=sorted(separate),
        calls=calls_in(results), began_in_outage=any(outage.began_before for outage in results.outages),
        lab_share=results.machine.lab if results.machine else 0.0,
        starvation=_starvation(results), was_still_stopping=_was_still_stopping(results),
        late_s=max((fault.late_ms or 0.0 for fault in results.faults if not fault.proved), default=0) / 1000,
        refused=_missed_faults(results), site_map=records.maps.loaded if records.maps else None,
        lost=sum(loss.count for loss in results.losses),
        losses=sorted(results.losses, key=lambda loss: -loss.count)[:MAX_LOSSES],
        two_holders_s=_two_holders_s(results, records),
        takeover=records.maps.takeover if records.maps else None,
        roles={name: role.node for name, role in records.plan.site.roles.items()} if records.plan else {},
    )  # fmt: skip


def _two_holders_s(results: Results, records: RunRecords) -> float:
    plan = records.plan
    periods = (unexplained(overlap, plan, results.faults) for overlap in overlaps(results.holdings) if plan)
    longest_s = max((period.length_s for period in periods), default=0.0)
    return round(longest_s, 1) if longest_s > WORTH_A_NOTE_S else 0.0


def _was_still_stopping(results: Results) -> bool:
    nodes = (node for fault in results.faults for node in fault.evidence.nodes.values())
    return any(node.figures.get("stopping") for node in nodes)


def _starvation(results: Results) -> str:
    machine = results.machine
    return starvation_words(machine) if machine and cannot_carry(machine) else ""


def _missed_faults(results: Results) -> list[str]:
    """Return the ids of the faults that a node has reported as missed."""
    missed = []
    for fault in results.faults:
        if any("missed" in node.figures for node in fault.evidence.nodes.values()):
            missed.append(fault.id)
    return missed


def _suspected(judgements: Sequence[Judgement]) -> dict[str, str]:
    return {
        judgement.kinds[0]: printable(judgement.summary, LONGEST_SENTENCE)
        for judgement in judgements
        if judgement.kinds and judgement.excuse and judgement.excuse.name == STARVED_MACHINE
    }


def _cost(results: Results) -> FaultCost | None:
    if results.outages_unknown:
        return None
    costs = [fault.cost for fault in results.faults if fault.cost]
    own = [outage for outage in results.outages if not outage.began_before]
    unanswered = results.load.operations - results.load.answered
    return FaultCost(
        during=longest([outage for outage in own if not outage.after]),
        after=longest([outage for outage in own if outage.after]),
        failed=sum(cost.failed for cost in costs) if results.faults else unanswered,
        failed_after=sum(cost.failed_after for cost in costs),
    )


def _connections(records: RunRecords) -> list[tuple[str, str]]:
    """Return the pairs of members that talked to each other.

    The load's requests to a floating address do not count: cutting them would only take the load away.
    """
    if not (records.plan and records.maps and records.maps.loaded):
        return []
    flows = (flow for flow in records.maps.loaded.flows if not (flow.is_load and flow.via))
    pairs = {(flow.caller.host, flow.callee.host) for flow in flows if flow.caller.host != flow.callee.host}
    return sorted({(min(pair), max(pair)) for pair in pairs if set(pair) <= set(records.plan.members)})


def _failures_by_source(judgements: Sequence[Judgement]) -> Iterator[list[tuple[str, Judgement]]]:
    """Yield the kinds of failures of each check, and then those of the servers, the gravest first."""
    failed = [judgement for judgement in judgements if judgement.verdict == "fail" and judgement.kinds]
    of_histories = [judgement for judgement in failed if judgement.rule in ("history", "lost_writes")]
    violated = [judgement for judgement in failed if judgement.kinds[0].startswith(CHECK)]
    of_servers = [judgement for judgement in failed if judgement not in (*of_histories, *violated)]
    # Whatever else went wrong is the likelier cause of missing answers.
    of_servers.sort(key=lambda judgement: NO_ANSWER in judgement.kinds)
    groups = [[judgement] for judgement in (*of_histories, *violated[:MOST_VIOLATED])]
    for group in filter(None, [*groups, of_servers]):
        failures = []
        for judgement in group:
            failures += [(kind, judgement) for kind in judgement.kinds]
        yield failures


def _void_cause(results: Results, may_stray: bool) -> tuple[str, str]:
    """Return the root cause for which an episode says nothing about its plan, and its reason; or nothing."""
    can_hang = results.load.ok and not any(map(may_not_have_ended, results.faults))
    doubts = []
    for judgement in results.judgements:
        doubt = judgement.doubt
        if doubt == Doubt.OUT_OF_ORDER and may_stray:
            continue
        if doubt in HANGS and not can_hang:
            doubt = Doubt.UNDECIDED
        if doubt in OF_THE_PLAN or results.verdict == judgement.verdict == "unknown":
            doubts.append((doubt or Doubt.UNDECIDED, judgement.reason))
    if doubts:
        doubt, reason = min(doubts, key=lambda pair: list(Doubt).index(pair[0]))
        return doubt.value, reason
    return (Doubt.UNDECIDED.value, " ".join(results.reasons)) if results.verdict == "unknown" else ("", "")


def _remarks(judgements: Sequence[Judgement]) -> dict[str, str]:
    """Return, by topic, the notes on what was excused, was not checked or had no effect."""
    notes: dict[str, list[str]] = {}
    for judgement in (judgement for judgement in judgements if judgement.is_note):
        if judgement.excuse:
            notes.setdefault(f"{EXCUSED} {judgement.excuse.name} ({judgement.symptom})", [judgement.summary])
        elif judgement.doubt == Doubt.NOT_CHECKED:
            notes.setdefault(f"Not checked ({judgement.rule.replace('_', ' ')})", []).append(judgement.reason)
    remarks = {topic: printable(" ".join(sentences), LONGEST_SENTENCE) for topic, sentences in notes.items()}
    for judgement in judgements:
        if judgement.rule == "kernel_settings" and judgement.is_note:
            remarks["Settings had no effect"] = printable(judgement.summary, LONGEST_LIST)
    return remarks
