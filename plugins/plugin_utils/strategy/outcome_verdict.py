# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The outcome of an episode, from the judgements of its run. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ..inputs.exit_status import ExitStatus
from ..inputs.printable import printable
from ..judge.checks import summary_of_kind
from ..judge.excuses.starvation import STARVED_MACHINE
from ..judge.faults import may_not_have_ended
from ..records.judgement import (
    HANGS,
    MISSED_CRITERION,
    NO_ANSWER,
    PROGRAM_MISSING,
    SERVER_DOWN,
    Doubt,
    Judgement,
)
from ..records.kind import Kind, check_key
from ..records.results import Results
from ..records.run_records import RunRecords
from ..records.run_state import RunState
from .outcome import LONGEST_SENTENCE, REFUSED, UNHEALTHY, Outcome
from .outcome_facts import machine_facts, search_facts, site_facts

OF_THE_PLAN = (
    Doubt.NO_TARGET,
    Doubt.NO_HOLDER,
    Doubt.NO_ROLE,
    Doubt.UNPROVED_FAULT,
    Doubt.OUT_OF_ORDER,
    Doubt.UNREACHED,
)
"""The doubts that make even a failed episode inconclusive, as it did not run its plan."""
MOST_VIOLATED = 10
MOST_OPEN = 10
LONGEST_LIST = 8000


def unstarted(state: RunState) -> Outcome | None:
    """Return the outcome of an episode that did not start; None if it did."""
    if state.refused:
        unhealthy = state.refused.status == ExitStatus.CLUSTER_NOT_HEALTHY
        return Outcome(inconclusive=UNHEALTHY if unhealthy else REFUSED, reason=state.refused.reasons[0])
    return Outcome(inconclusive="host not armed", reason=state.aborted[0]) if state.aborted else None


def outcome_of(results: Results, records: RunRecords) -> Outcome:
    """Return the outcome of a judged episode."""
    may_stray = bool(records.run.get("exploring"))
    outcome = Outcome(
        suspected=_suspected(results.judgements),
        site=site_facts(results, records),
        search=search_facts(results, records, may_stray),
        machine=machine_facts(results, records),
    )
    open_notes = (judgement.summary for judgement in results.judgements if judgement.is_open)
    outcome.left_open = [printable(summary, LONGEST_SENTENCE) for summary in open_notes][:MOST_OPEN]
    _add_failures(outcome, results)
    _add_remarks(outcome, results.judgements)
    # A server that stays down also keeps later faults from being proved. Its failure still counts.
    if SERVER_DOWN not in outcome.failures:
        outcome.inconclusive, reason = _inconclusive_cause(results, may_stray)
        outcome.reason = printable(reason, 300)
    return outcome


def _add_failures(outcome: Outcome, results: Results) -> None:
    """Add the gravest failure of each source to the `failures` of an outcome, and the others to `also`."""
    headlines = outcome.explanations.headlines
    separate: set[str] = set()
    for (gravest, first), *others in _failures_by_source(results.judgements):
        outcome.failures.setdefault(gravest, printable(first.reason, LONGEST_SENTENCE))
        headlines.setdefault(gravest, printable(first.summary, LONGEST_SENTENCE))
        for kind, judgement in others:
            if kind == gravest:
                continue
            together = f"Seen together with {Kind.read(gravest).standard_name}. {judgement.reason}"
            outcome.also.setdefault(kind, printable(together, LONGEST_SENTENCE))
            headlines.setdefault(kind, printable(summary_of_kind(judgement, kind), LONGEST_SENTENCE))
            if judgement is not first:
                separate.add(kind)
    outcome.separate = sorted(separate)
    if results.verdict == "fail" and not outcome.failures:
        outcome.failures[MISSED_CRITERION] = printable(results.reasons[0], LONGEST_SENTENCE)
    for check in results.named_checks:
        if check_key(check.name) in outcome.failures:
            one_line = " / ".join(filter(None, check.output.splitlines()))
            outcome.explanations.found[check_key(check.name)] = printable(one_line, 200)


def _suspected(judgements: Sequence[Judgement]) -> dict[str, str]:
    return {
        judgement.kinds[0]: printable(judgement.summary, LONGEST_SENTENCE)
        for judgement in judgements
        if judgement.kinds and _needs_idle_machine(judgement)
    }


def _needs_idle_machine(judgement: Judgement) -> bool:
    """Return whether starvation may have caused a failure, or may have hidden one."""
    is_excused = judgement.excuse is not None and judgement.excuse.name == STARVED_MACHINE
    return is_excused or judgement.rule == "start_limits"


def _failures_by_source(judgements: Sequence[Judgement]) -> Iterator[list[tuple[str, Judgement]]]:
    """Yield the kinds of failures of each check, and then those of the servers, the gravest first."""
    failed = [judgement for judgement in judgements if judgement.verdict == "fail" and judgement.kinds]
    of_histories = [judgement for judgement in failed if judgement.rule in ("history", "lost_writes")]
    violated = [judgement for judgement in failed if Kind.read(judgement.kinds[0]).is_of_check]
    rehearsed = [judgement for judgement in failed if Kind.read(judgement.kinds[0]).is_rehearsed]
    of_programs = [judgement for judgement in failed if PROGRAM_MISSING in judgement.kinds]
    of_others = (*of_histories, *violated, *rehearsed, *of_programs)
    of_servers = [judgement for judgement in failed if judgement not in of_others]
    # Whatever else went wrong is the likelier cause of missing answers.
    of_servers.sort(key=lambda judgement: NO_ANSWER in judgement.kinds)
    groups = [[judgement] for judgement in (*of_histories, *violated[:MOST_VIOLATED], *rehearsed)]
    for group in filter(None, [*groups, of_servers, of_programs]):
        failures = []
        for judgement in group:
            failures += [(kind, judgement) for kind in judgement.kinds]
        yield failures


def _inconclusive_cause(results: Results, may_stray: bool) -> tuple[str, str]:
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


def _add_remarks(outcome: Outcome, judgements: Sequence[Judgement]) -> None:
    """Add the notes on what was excused, was not checked or had no effect to an outcome, by their topics."""
    notes = [judgement for judgement in judgements if judgement.is_note]
    sentences: dict[str, list[str]] = {}
    for note in notes:
        if note.excuse:
            topic = f"Excused by {note.excuse.name} ({note.symptom})"
            if topic not in sentences:  # one example of each is enough
                sentences[topic] = [note.summary]
                outcome.excuses.append(topic)
        elif note.doubt == Doubt.NOT_CHECKED:
            sentences.setdefault(f"Not checked ({note.rule.replace('_', ' ')})", []).append(note.reason)
    for topic, of_topic in sentences.items():
        outcome.remarks[topic] = printable(" ".join(of_topic), LONGEST_SENTENCE)
    for note in notes:
        if note.rule == "kernel_settings":
            outcome.remarks["Settings had no effect"] = printable(note.summary, LONGEST_LIST)
        elif note.rule == "stand_ins":
            outcome.remarks["Outside services had stand-ins"] = printable(note.summary, LONGEST_LIST)
