# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The parts of an outcome that change no verdict, from the results of a judged episode. Pure."""

from __future__ import annotations

from ..inputs.printable import printable
from ..judge.holdings import overlaps, unexplained
from ..judge.machine import cannot_carry, starvation_words
from ..judge.outages import longest
from ..judge.rules.floating_addresses import WORTH_A_NOTE_S
from ..records.ledger_entry import number
from ..records.outage import FaultCost
from ..records.read_back import Loss
from ..records.rehearsal import Status
from ..records.results import Results
from ..records.run_records import RunRecords
from .calls import calls_in
from .outcome import LONGEST_SENTENCE, MachineFacts, Rehearsed, SearchFacts, SeenCheck, SiteFacts
from .real_times import real_times
from .redeploying import Redeployed
from .timing import observe
from .traced import traced_in
from .unit_returns import slowest_back_s, troubled_units, unit_returns

MAX_HOLDINGS = 50
MAX_LOSSES = 3
MAX_NOTES = 100


def shown_losses(losses: list[Loss]) -> list[Loss]:
    """Return the losses that fail a run, or else the allowed ones: a cache's must not add to a database's."""
    return [loss for loss in losses if not loss.is_allowed] or losses


def site_facts(results: Results, records: RunRecords) -> SiteFacts:
    """Return what an episode showed about the site."""
    facts = SiteFacts(
        connections=_connections(records),
        cost=_cost(results),
        serving_again=results.serving_again,
        losses=sorted(shown_losses(results.losses), key=lambda loss: -loss.count)[:MAX_LOSSES],
        lost=sum(loss.count for loss in shown_losses(results.losses)),
        back_s=slowest_back_s(results, records),
        units=unit_returns(results, records),
        troubled_units=troubled_units(results, records),
        stayed_down=any(fault.stayed_down for fault in results.faults),
        two_holders_s=_two_holders_s(results, records),
        slow_stop_s=_slow_stop_s(results, records),
        has_tolerated_errors=any(one.is_error and one.verdict == "pass" for one in results.exits),
        late_s=max((fault.late_ms or 0.0 for fault in results.faults if not fault.proved), default=0) / 1000,
        redeployed=Redeployed.of(results),
        rehearsed=_rehearsed(results),
        began_in_outage=any(outage.began_before for outage in results.outages),
        changed_answers=_changed_answers(results),
    )
    for holding in reversed(results.holdings[:MAX_HOLDINGS]):  # so that the first holder stays
        facts.holders[holding.address] = holding.node
    if records.plan:
        facts.roles = {name: role.node for name, role in records.plan.site.roles.items()}
    if records.maps:
        facts.site_map = records.maps.loaded
        facts.takeover = records.maps.takeover
    return facts


def search_facts(results: Results, records: RunRecords, may_stray: bool) -> SearchFacts:
    """Return what an episode has covered; its faults `may_stray` from their planned times."""
    return SearchFacts(
        real_times=real_times(results.faults) if may_stray else {},
        timing=observe(results, records),
        traced=traced_in(results, records),
        calls=calls_in(results),
        refused=_missed_faults(results),
        caught=results.would_have_caught,
        seen={SeenCheck(check.rule, check.name).key: check.is_seen for check in results.named_checks},
        exits=sum(exit_.count for exit_ in results.exits if exit_.verdict == "pass"),
    )


def machine_facts(results: Results, records: RunRecords) -> MachineFacts:
    """Return how well the machine has carried the lab."""
    facts = MachineFacts(was_asked_again=bool(records.run.get("asked_again")))
    if machine := results.machine:
        facts.busy = round(1 - machine.idle, 2)
        facts.lab_share = machine.lab
        facts.waited = machine.waited or 0.0
        if cannot_carry(machine):
            facts.starvation = starvation_words(machine)
    return facts


def _rehearsed(results: Results) -> Rehearsed | None:
    rehearsal = results.rehearsal
    if rehearsal is None:
        return None
    notes = [item.sentence for item in rehearsal.having(Status.NOT_CHECKED)]
    caveats = [line for item in rehearsal.having(Status.PASSED) for line in item.why]
    has_restored = rehearsal.unsaved_s is not None
    return Rehearsed(
        words=rehearsal.words,
        kinds=[item.kind for item in rehearsal.having(Status.FAILED)],
        notes=[*notes, *caveats][:MAX_NOTES],
        is_checked=not notes,
        has_restored=has_restored,
        has_passed_parts=bool(rehearsal.having(Status.PASSED)),
    )


def _changed_answers(results: Results) -> str:
    sentences = [one.summary for one in results.judgements if one.rule == "answer_shapes"]
    return printable(" ".join(sentences), LONGEST_SENTENCE)


def _two_holders_s(results: Results, records: RunRecords) -> float:
    plan = records.plan
    periods = (unexplained(overlap, plan, results.faults) for overlap in overlaps(results.holdings) if plan)
    longest_s = max((period.length_s for period in periods), default=0.0)
    return round(longest_s, 1) if longest_s > WORTH_A_NOTE_S else 0.0


def _slow_stop_s(results: Results, records: RunRecords) -> float:
    lengths_s = [0.0]
    for fault in results.faults:
        # The load of a single point of failure goes on until its units have stopped, and run again.
        was_watched = fault.proved and results.serving_again is not None
        if any(node.figures.get("stopping") for node in fault.evidence.nodes.values()) and not was_watched:
            own = (entry for entry in records.ledger if entry.get("fault") == fault.id)
            last_s = max((number(entry.get("t_s"), 0.0) for entry in own), default=0.0)
            lengths_s.append(last_s - (fault.applied_s or 0.0))
    return round(max(lengths_s), 3)


def _missed_faults(results: Results) -> list[str]:
    """Return the ids of the faults that a node has reported as missed."""
    missed = []
    for fault in results.faults:
        if any("missed" in node.figures for node in fault.evidence.nodes.values()):
            missed.append(fault.id)
    return missed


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
