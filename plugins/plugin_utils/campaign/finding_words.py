# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""One finding of a campaign in words, for the terminal and the reports. Pure."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Sequence

from ...module_utils.words import counted, listed
from ..diagnosis.diagnosis import Diagnosis
from ..records.judgement import FAILED_AFTER_DEPLOYMENT, OUTAGE, TWO_HOLDERS
from ..report.words import took
from ..strategy.findings.statistics import Tally
from .cause_words import Row, diagnosis_rows, explaining_rows, labelled, problem_title, worst_first
from .summary import RECORDS, Certificate, CertifiedFault, Summary

SHOWN_CELLS = 5
UNKNOWN_NEEDS = "Which faults this needs is not known"


def rate_words(tally: Tally) -> str:
    """Return a tally such as `17 of 20 runs (62 to 97 %)`."""
    low, high = tally.interval
    more = f", {tally.inconclusive} more inconclusive" if tally.inconclusive else ""
    return f"{tally.failed} of {counted(tally.runs, 'run')} ({100 * low:.0f} to {100 * high:.0f} %){more}"


def fault_words(fault: CertifiedFault) -> str:
    """Return a fault with its times."""
    length = f" for {fault.for_s:.2f} s" if fault.has_length else ""
    return f"{fault.words}{length}, at {fault.at_s:.2f} s"


def plan_words(finding: Certificate) -> str:
    """Return all faults of a finding."""
    return "; ".join(map(fault_words, finding.faults)) or "no fault"


def rows(finding: Certificate, summary: Summary, folder: str) -> Iterator[Row]:
    """Yield what is known about a finding; `folder` is the campaign's."""
    if finding.cells and summary.is_grid:
        yield "cells" if len(finding.cells) > 1 else "cell", _some_cells(finding.cells)
    if finding.found and not finding.found_rows:
        yield "found", finding.found
    if summary.is_grid and not (finding.diagnosis and finding.diagnosis.why):
        yield "why", finding.headline if finding.is_of_check else finding.sentence
    yield from diagnosis_rows(finding, folder)
    if summary.guessed_limit and finding.kind in (OUTAGE, TWO_HOLDERS):
        yield "limit", f"It is still the guess of `testbed new`. Set your own in {summary.guessed_limit}."
    yield from proof_rows(finding, summary)
    if (leads := finding.leads) and leads.is_clear:
        without = ", which lack a fault" * (not leads.is_same_plan)
        yield "lead", f'"{leads.lines[0].template}" {leads.words(leads.lines[0])}{without}'
    if not finding.is_of_check:
        yield "kind", finding.failure.slug
    yield from (("secret", line) for line in finding.secrets)
    if not finding.records:
        command = "up" if finding.kind == FAILED_AFTER_DEPLOYMENT else "grid --only 'cold start'"
        yield "run it", f"testbed {command} {summary.inventory}".strip()
        return
    file = finding.file or f"{folder}/{RECORDS}/{finding.records}/scenario.yml"
    yield "run it", f"testbed run {shlex.quote(file)} {summary.inventory}".strip()
    yield "read it", f"{folder}/{RECORDS}/{finding.records}/report.html"


def _some_cells(cells: Sequence[str]) -> str:
    more = [f"{len(cells) - SHOWN_CELLS} more"] if len(cells) > SHOWN_CELLS + 1 else []
    return "; ".join([*cells[:SHOWN_CELLS], *more] if more else cells)


def finding_headline(finding: Certificate) -> str:
    """Return what went wrong, and only those faults that were shown to be needed for it."""
    if finding.cells:
        return f"{_what(finding)}."
    if needed := [fault.words for fault in finding.faults if finding.needs(fault)]:
        return f"{_what(finding)}. This needs {listed(needed)}."
    needs = "This needs no fault" if finding.rate.failed and not finding.faults else UNKNOWN_NEEDS
    return f"{_what(finding)}. {needs}."


def _what(finding: Certificate) -> str:
    return finding.headline.removesuffix(".")


def proof_rows(finding: Certificate, summary: Summary) -> Iterator[Row]:
    """Yield how often a finding was seen, what it needs, and how often its plan fails."""
    if summary.is_grid:
        yield from _cell_rows(finding, summary)
        return
    times = "once" if finding.seen == 1 else f"{finding.seen:,} times"
    seen = f"{times}, {'first ' * (finding.seen > 1)}after {took(finding.first_s)}"
    retried = finding.retried
    if retried.runs and not finding.rate.runs:
        seen += f"; again in {retried.failed} of" if retried.failed else "; not reproduced in"
        seen += f" {counted(retried.runs, 'run')}"
    if len(finding.faults) < finding.drawn_faults:
        seen += f"; shrunk from {counted(finding.drawn_faults, 'fault')}"
    yield "seen", seen
    if finding.unexplained:
        others = counted(finding.unexplained, "more failure")
        yield "also", f"{others} of this kind with other faults; search again after the fix"
    if finding.replayed > 1:
        yield "chain", f"its last episode alone did not fail; the plan comes from the last {finding.replayed}"
    elif finding.chained > 1 and not retried.failed:
        yield "chain", f"it failed after {counted(finding.chained - 1, 'episode')} without a reset"
    if finding.load:
        yield "load", finding.load
    for fault in finding.faults:
        tally = fault.without
        without = f"; {tally.failed} of {tally.runs} runs failed without it" if tally.runs else ""
        yield "needs" if finding.needs(fault) else "may need", fault_words(fault) + without
    if not finding.faults:
        yield "needs", "no fault"
    if finding.rate.runs:
        yield "fails in", rate_words(finding.rate)
        yield from _timer_rows(finding)
    if not finding.is_done:
        what = "its certificate is not complete" if finding.is_shrunk else "its plan may shrink further"
        whose = "let its shard " * (len(summary.shards) > 1)
        yield "not done", f"{what}: {whose}go on with --resume and a larger --budget"


def _cell_rows(finding: Certificate, summary: Summary) -> Iterator[Row]:
    """Yield how often a grid's finding came back, and its faults unless its cells name them."""
    if finding.kind == FAILED_AFTER_DEPLOYMENT:
        yield "seen", "before any fault"
        return
    if not finding.records:
        boots = finding.retried
        if boots.runs:
            yield "seen", f"after {boots.failed} of {counted(boots.runs, 'boot')}"
        else:
            yield "seen", f"in {counted(finding.seen, 'reset')}"
        return
    if finding.faults and not finding.cause:
        yield "fault", f"{plan_words(finding)}; not its cause"
    elif not finding.cells:
        yield "fault", plan_words(finding)
    fresh = finding.rate if finding.rate.runs else finding.retried
    runs = f"in {fresh.failed} of {counted(fresh.runs, 'run')}"
    if summary.resets_system:
        runs += " from a fresh state"
    if finding.rate.runs == 1 and finding.diagnosis and finding.diagnosis.is_recorded_setting:
        yield "seen", "once; the setting explains it"
    elif finding.chained > 1:
        yield "seen", f"after other cells, and {runs}" if fresh.runs else "once, after other cells"
    else:
        yield "seen", runs if fresh.runs else "once"
    if not finding.is_done:
        yield "not done", "it has not had its repeats: go on with --resume"


def _timer_rows(finding: Certificate) -> Iterator[Row]:
    if tally := finding.default_timers:
        slower = f", with the plan {finding.stretch:.3g} times as slow" * (finding.stretch > 1)
        result = "also fails" if tally.failed else f"not seen in {counted(tally.runs, 'run')}"
        yield "timers", f"{result} at the defaults{slower}" if tally.runs else "not tried at the defaults"


def all_rows(finding: Certificate, summary: Summary, folder: str) -> list[Row]:
    """Return the rows of a finding for a terminal, after the table that its query has returned."""
    table = finding.found_rows.lines() if finding.found_rows else []
    return [*labelled("found", table), *rows(finding, summary, folder)]


def finding_text(finding: Certificate, summary: Summary, folder: str) -> str:
    """Return a finding as lines of text."""
    lines = (f"  {label:<10}{text}" for label, text in all_rows(finding, summary, folder))
    head = f"✗ {problem_title(finding)}" if summary.is_grid else f"{finding.title}\n  {_what(finding)}"
    return "\n".join([head, *lines])


def early_text(finding: Certificate) -> str:
    """Return a grid's finding when it is first seen: its cause, without a proof or a fix."""
    own = [("cell", finding.cells[0])] if finding.cells else []
    diagnosis = finding.diagnosis or Diagnosis()
    own += explaining_rows(diagnosis.model_copy(update={"why": diagnosis.why or [finding.sentence]}))
    lines = (f"  {label:<10}{text}" for label, text in own)
    title = problem_title(finding)
    return "\n".join(
        [f"✗ {title}" if diagnosis.is_recorded_setting else f"✗? {title} (not yet repeated)", *lines]
    )


def in_order(summary: Summary) -> list[Certificate]:
    """Return the findings of a grid with the worst first, and those of a search as they were found."""
    return worst_first(summary.findings) if summary.is_grid else summary.findings
