# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The results of a campaign in words, for the terminal and the reports. Pure."""

from __future__ import annotations

import math
from collections.abc import Collection, Iterator, Sequence

from ...module_utils.checks.sighting import SOMETIMES
from ...module_utils.words import counted, listed
from ..judge.rules.lost_writes import NO_DATA
from ..judge.rules.named_checks import ONLY_CRASHES
from ..manual import guide_lines
from ..records.detection import Detection
from ..report.words import caught, took
from ..strategy.coverage import FREE_EPISODES, MOST_ATTEMPTS, minutes_needed, variants_needed
from ..strategy.findings.statistics import rate_ruled_out
from ..strategy.grid.grid_results import CellResult, CellState
from ..strategy.outcome import EXCUSED, as_failure
from ..strategy.profile import APPLICATION_GRID_SHARE
from . import grid_words
from .cause_words import problem_title, worst_first
from .finding_words import SHOWN_CELLS, finding_text, in_order
from .summary import RECORDS, OpenHang, Summary

SHOWN_HANGS = 5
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
