# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The results of a campaign in words, for the terminal and the reports. Pure."""

from __future__ import annotations

import math
import shlex
from collections.abc import Collection, Iterator, Sequence

from ...module_utils.checks.sighting import SOMETIMES
from ...module_utils.words import counted, listed
from ..judge.rules.lost_writes import NO_DATA
from ..judge.rules.named_checks import ONLY_CRASHES
from ..manual import guide_lines
from ..records.detection import Detection
from ..report.words import caught, took
from ..strategy.coverage import FREE_EPISODES, MOST_ATTEMPTS, minutes_needed, variants_needed
from ..strategy.findings.statistics import Tally, rate_ruled_out
from ..strategy.grid.grid_results import CellResult, CellState
from ..strategy.outcome import EXCUSED, as_failure
from ..strategy.profile import APPLICATION_GRID_SHARE
from . import grid_words
from .cause_words import Row, diagnosis_rows, problem_title, worst_first
from .summary import Certificate, CertifiedFault, OpenHang, Summary

RECORDS = "records"
SHOWN_HANGS = 5
SHOWN_CELLS = 5
UNKNOWN_NEEDS = "Which faults this needs is not known"
SHOWN_TITLES = 4


def headline(summary: Summary) -> str:
    """Return the episodes, their rate and their coverage in one line."""
    totals, variants = summary.totals, len(summary.variants)
    further = totals.episodes - totals.searched - totals.unreached
    line = f"{counted(totals.searched, 'episode')} searched, {totals.void.total():,} void"
    line += f", {further:,} {further_words(summary)}" if further else ""
    spent_s = summary.spent_s - summary.inherited.spent_s
    line += f"; {round(totals.episodes * 3600 / max(spent_s, 1), -1):,.0f} an hour"
    line += f"; {counted(totals.faults, 'fault')} proved" if totals.faults else ""
    pairs = f"; {len(totals.pairs)} of {counted(variants * (variants + 1) // 2, 'pair')} of faults tried"
    return line + (pairs if summary.max_faults > 1 else "")


def progress(summary: Summary) -> list[str]:
    """Return the lines on the episodes, the void ones and the crash points."""
    if summary.is_grid:
        return [f"{counted(summary.totals.episodes, 'run')} in {took(summary.spent_s)}."]
    void = f"void: {void_words(summary)}" * bool(summary.totals.void)
    targets = grid_words.progress(summary.grid) or _targets_line(summary)
    return [line for line in (headline(summary), targets, void, summary.sweep.headline) if line]


def _targets_line(summary: Summary) -> str:
    """Return how many services and connections of an application have had a fault of their own."""
    kinds = {"service": summary.totals.services, "connection": summary.totals.connections}
    parts = [f"{len(+counts)} of {counted(len(counts), kind)}" for kind, counts in kinds.items() if counts]
    return f"faults on {' and '.join(parts)}" if parts else ""


def further_words(summary: Summary) -> str:
    """Return what the episodes were for that did not search."""
    return "more for findings" if summary.findings else "more as repeats"


def inherited(summary: Summary) -> Iterator[str]:
    """Yield what became of the episodes that another release ran, if there are any."""
    if episodes := summary.inherited.episodes:
        yield (
            f"Release {summary.inherited.version} ran {counted(episodes, 'episode')} of this "
            f"{summary.command}. Its findings are kept, but its episodes do not count towards a pass."
        )


def notes(summary: Summary) -> list[str]:
    """Return what the search drew, and what it measured."""
    return [*summary.notes, *filter(None, [summary.measured])]


def void_words(summary: Summary) -> str:
    """Return the void episodes by cause."""
    return ", ".join(f"{count} {cause}" for cause, count in summary.totals.void.most_common())


def sentence(summary: Summary) -> str:
    """Return the verdict's reason."""
    totals = summary.totals
    if summary.findings and summary.is_grid:
        return _to_fix_sentence(summary)
    if summary.findings:
        titles = [finding.title for finding in summary.findings]
        if any(finding.is_of_check for finding in summary.findings):
            kinds = dict.fromkeys(as_failure(finding.kind, finding.name) for finding in summary.findings)
            return f"{counted(len(titles), 'finding')} ({'; '.join(kinds)})."
        return f"{counted(len(titles), 'finding')}: {', '.join(titles)}."
    if summary.verdict == "pass" and summary.is_grid:
        return _grid_pass_sentence(summary)
    if summary.verdict == "pass":
        accepted = f"; {totals.accepted:,} more had accepted failures" if totals.accepted else ""
        return f"Nothing was found in {counted(totals.passed, 'episode')}{accepted}."
    if summary.ended_early:
        return summary.ended_early
    if summary.hangs:
        return f"The system hung in {counted(len(summary.hangs), 'plan')}, and a second wait decided nothing."
    if summary.has_undecided_failure:
        one = "A run" if summary.is_grid else "An episode"
        return f"{one} failed, and further runs have neither confirmed nor explained that."
    if summary.is_grid and summary.missing_cells:
        return f"No answer in {_cell_names(summary.missing_cells)}."
    if summary.is_grid and summary.grid.is_shallow:
        return next(iter(summary.grid.reach), "")
    if summary.grid.lack:
        return summary.grid.lack
    if not totals.searched:
        return "No run has ended." if summary.is_grid else "The budget ended before the first episode did."
    if summary.unseen and not (summary.is_mostly_void or summary.is_short):
        return _unseen_sentence(summary)
    return void_sentence(summary) if summary.is_mostly_void else _short_sentence(summary)


def _to_fix_sentence(summary: Summary) -> str:
    titles = [problem_title(finding) for finding in worst_first(summary.findings)]
    more = [f"{len(titles) - SHOWN_TITLES} more"] if len(titles) > SHOWN_TITLES else []
    sentence = f"{counted(len(titles), 'thing')} to fix: {'; '.join([*titles[:SHOWN_TITLES], *more])}."
    return f"{sentence} No broken cell has become worse." if summary.tolerates_findings else sentence


def _grid_pass_sentence(summary: Summary) -> str:
    cells = summary.grid.possible
    which = "" if summary.selection.is_whole else " of the selected"
    held = sum(cell.state == CellState.HELD for cell in cells)
    if held < len(cells):
        return f"{held}{which} cells held, and the failures of {len(cells) - held} are accepted."
    return f"All {held}{which} cells held."


def _cell_names(cells: Sequence[CellResult]) -> str:
    names = [cell.name for cell in cells[:SHOWN_CELLS]]
    more = f" and {len(cells) - SHOWN_CELLS} more" if len(cells) > SHOWN_CELLS else ""
    return f"the cells {', '.join(names)}{more}"


def _unseen_sentence(summary: Summary) -> str:
    names = [f'"{name.partition(": ")[2]}"' for name in summary.unseen]
    return f"Never seen: {', '.join(names[:10])}{f' and {len(names) - 10} more' * (len(names) > 10)}."


def void_sentence(summary: Summary) -> str:
    """Return how many episodes were void, with the reason of the most common cause."""
    totals = summary.totals
    ((cause, _count),) = totals.void.most_common(1)
    return f"{totals.void.total()} of {totals.searched} episodes were void. {totals.void_reasons[cause]}"


def _short_sentence(summary: Summary) -> str:
    if cells := summary.missing_cells:
        return f"Too little was tried: a pass needs {_cell_names(cells)}."
    if summary.unjudged:
        return f"Too little was tried: longest_outage was not judged under {listed(summary.unjudged)}."
    if summary.grid.needed:
        judged = counted(summary.totals.passed, "judged episode")
        return f"Too little was tried: {judged}; a pass needs {summary.min_episodes:,}."
    count = len(summary.variants)
    has = f"{counted(summary.totals.passed, 'judged episode')} with {count - len(summary.untried)} of"
    needs = f"{summary.min_episodes:,} with {variants_needed(summary.min_episodes, count)}"
    return f"Too little was tried: {has} {counted(count, 'variant')}; a pass needs {needs}."


def _budget_advice(summary: Summary) -> str:
    """Return the budget with which a search that is short would reach its minimum, at its pace so far."""
    totals, shards = summary.totals, len(summary.shards)
    episodes = (summary.min_episodes - totals.passed) / shards
    for_cells = len(summary.missing_cells) / APPLICATION_GRID_SHARE  # no profile gives its grid less
    episodes = max(episodes, (for_cells + len(summary.unjudged)) / shards)
    if summary.missing_variants:
        episodes = max(episodes, max(FREE_EPISODES - totals.searched / shards, 0) + summary.missing_variants)
    episode_s = shards * (summary.spent_s - summary.inherited.spent_s) / max(totals.passed, 1)
    was_forced = bool(summary.missing_variants) and totals.searched >= FREE_EPISODES + MOST_ATTEMPTS
    minutes = minutes_needed(max(summary.spent_s, summary.budget_s), episode_s, max(episodes, 1))
    return (
        f"It needs a budget of {'about' if totals.passed else 'at least'} {minutes:,} min"
        f"{' for each shard' * (shards > 1)}: go on with --resume --budget {minutes}m, "
        "or lower --min-episodes."
    ) + " If a variant is always void, leave it out of search.faults." * was_forced


def hang_text(hang: OpenHang, folder: str) -> str:
    """Return an open hang as lines of text."""
    lines = [f"hang: {hang.reason}", f"  plan      {hang.plan or 'no fault'}"]
    lines += [f"  records   {folder}/{RECORDS}/{hang.records}", f"  to do     {hang.advice}"]
    return "\n".join(lines)


def _is_folded(topic: str, summary: Summary) -> bool:
    return summary.is_grid and topic.startswith(EXCUSED)


def _counted_remarks(summary: Summary, topics: Collection[str]) -> Iterator[str]:
    totals = summary.totals
    for topic, count in totals.remarks.most_common():
        if topic in topics:
            runs = counted(count, "run" if summary.is_grid else "episode")
            yield f"{topic} in {runs}, such as: {totals.remark_examples.get(topic, '')}"


def excuses(summary: Summary) -> list[str]:
    """Return one line on the excuses of a grid, and then those that it stands for; nothing without any."""
    topics = [topic for topic in summary.totals.remarks if _is_folded(topic, summary)]
    line = f"{counted(len(topics), 'kind')} of symptom did not count, as a fault explains them."
    return [line, *_counted_remarks(summary, topics)] if topics else []


def remarks(summary: Summary) -> Iterator[str]:
    """Yield why a campaign with findings ended early, or what one without any is worth."""
    totals = summary.totals
    if summary.unseen and sentence(summary) != _unseen_sentence(summary):
        yield _unseen_sentence(summary)
    yield from (line for line in summary.grid.reach if line != sentence(summary))
    yield from (suspect.words for suspect in summary.suspects)
    yield from (entry.words for entry in summary.accepted)
    yield from _counted_remarks(
        summary, [topic for topic in totals.remarks if not _is_folded(topic, summary)]
    )
    if not summary.checks_data:
        yield NO_DATA
    if summary.findings:
        yield from filter(None, [summary.ended_early])
        return
    if summary.is_grid:
        if _has_only_crashes_to_find(summary):
            yield ONLY_CRASHES
        return
    if summary.is_short and summary.min_episodes and not (summary.is_mostly_void or summary.hangs):
        yield _budget_advice(summary)
    if summary.explained_hangs:
        yield (
            f"{counted(summary.explained_hangs, 'episode')} hung on a busy machine, but answered while the "
            "other labs were idle."
        )
    if totals.passed and not (summary.hangs or summary.has_undecided_failure):
        percent = math.ceil(1000 * rate_ruled_out(totals.chains)) / 10
        units = "chains" if totals.continued else "plans"
        otherwise = " in a way that is not accepted" if totals.accepted else ""
        if totals.continued:
            yield f"The episodes formed {counted(totals.chains, 'chain')}, with a reset before each."
        yield (
            f"With 95 % confidence, fewer than {percent:g} % of such {units} fail{otherwise}. "
            "That says nothing about void plans, other faults, longer ones, or another load."
        )
        if untried := [*summary.untried, *(each for each in summary.workloads if not totals.workloads[each])]:
            yield f"Not in any judged episode: {', '.join(untried)}."
        if unhit := [name for name, count in totals.services.items() if not count]:
            yield f"These services had no fault of their own: {'; '.join(unhit)}."
        if uncut := [name for name, count in totals.connections.items() if not count]:
            yield f"These connections were never cut: {'; '.join(uncut)}."
        if summary.not_drawn:
            yield f"Apart from the grid: {summary.not_drawn}" if summary.grid.cells else summary.not_drawn
        if summary.grid.gap and not summary.grid.cells:  # a grid has it in its legend
            yield summary.grid.gap
        yield from summary.sweep.gaps()
        if summary.promised:
            yield f"longest_outage was judged under: {', '.join(totals.outages) or 'no fault'}."
        if totals.unchecked and summary.runs_commands:
            yield f"In {counted(totals.unchecked, 'episode')}, the load was too long to be tried again."
        elif totals.unchecked:
            yield (
                f"In {counted(totals.unchecked, 'episode')}, the recovery of some nodes was not checked, "
                "mostly as they could not be read before the faults."
            )
        if totals.exits:
            yield f"Servers exited {counted(totals.exits, 'time')} although no fault had hit their nodes."
        shares = [
            f"{name} {caught(Detection(violation=name, planted=planted, caught=totals.caught[name]))}"
            for name, planted in totals.planted.items()
        ]
        if shares:
            yield f"An episode would have caught: {', '.join(shares)}."
        elif not summary.runs_commands:
            yield "No violation could be planted."
        elif _has_only_crashes_to_find(summary):
            yield ONLY_CRASHES


def _has_only_crashes_to_find(summary: Summary) -> bool:
    has_no_checks = all(name.startswith(SOMETIMES) for name in summary.totals.seen)
    return (
        summary.runs_commands
        and summary.longest_outage_s is None
        and has_no_checks
        and not summary.reads_back
    )


def rate_words(tally: Tally) -> str:
    """Return a tally such as `17 of 20 runs (62 to 97 %)`."""
    low, high = tally.interval
    void = f", {tally.void} more void" if tally.void else ""
    return f"{tally.failed} of {counted(tally.runs, 'run')} ({100 * low:.0f} to {100 * high:.0f} %){void}"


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
    yield from proof_rows(finding, summary)
    if (leads := finding.leads) and leads.is_clear:
        without = ", which lack a fault" * (not leads.is_same_plan)
        yield "lead", f'"{leads.lines[0].template}" {leads.words(leads.lines[0])}{without}'
    yield from (("secret", line) for line in finding.secrets)
    if not finding.records:
        yield "run it", f"testbed reset {summary.inventory}".strip()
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
    if not finding.records:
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
    if finding.chained > 1:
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


def finding_text(finding: Certificate, summary: Summary, folder: str) -> str:
    """Return a finding as lines of text."""
    separator = "\n  " if finding.is_of_check else ": "
    table = finding.found_rows.lines() if finding.found_rows else []
    found = [("" if place else "found", line) for place, line in enumerate(table)]
    lines = (f"  {label:<10}{text}" for label, text in (*found, *rows(finding, summary, folder)))
    head = f"✗ {problem_title(finding)}" if summary.is_grid else f"{finding.title}{separator}{_what(finding)}"
    return "\n".join([head, *lines])


def in_order(summary: Summary) -> list[Certificate]:
    """Return the findings of a grid with the worst first, and those of a search as they were found."""
    return worst_first(summary.findings) if summary.is_grid else summary.findings


def terminal_text(summary: Summary, folder: str) -> str:
    """Return the results for a terminal."""
    verdict = f"{summary.scenario}  seed {summary.seed}  verdict {summary.verdict.upper()}"
    findings = [finding_text(finding, summary, folder) for finding in in_order(summary)]
    grid = grid_words.terminal_text(summary)
    counts = "\n".join(progress(summary))
    main = [grid, counts, *findings]
    if summary.is_grid:
        changes = "\n  ".join(grid_words.comparison(summary))
        main = [*findings, changes, grid, "\n".join(grid_words.way_lines(summary)), counts]
    passed = [sentence(summary)] if summary.verdict == "pass" else []
    excused = [f"{line} The report lists them." for line in excuses(summary)[:1]]
    parts = [
        *main,
        *(hang_text(each, folder) for each in summary.hangs[:SHOWN_HANGS]),
        "\n".join([*passed, *remarks(summary), *excused, *inherited(summary)]),
        "\n".join([verdict, *guide_lines(summary.verdict), f"report  {folder}/report.html"]),
    ]
    return "\n\n".join(filter(None, parts))
