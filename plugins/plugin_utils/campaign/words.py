# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The results of a campaign in words, as far as a grid and a search have them in common. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import Any, Protocol

from ...module_utils.checks.sighting import SOMETIMES
from ...module_utils.words import counted
from ..judge.rules.lost_writes import NO_DATA
from ..judge.rules.named_checks import ONLY_CRASHES
from ..manual import guide_lines
from ..strategy.outcome import HELPED, SeenCheck
from ..strategy.space import Space
from ..twin.failed_units import sentences_on
from . import search_words
from .finding_words import finding_text, in_order
from .grid.display import grid_tables, grid_words
from .grid.summary import GridSummary
from .search_summary import SearchSummary
from .summary import RECORDS, OpenHang, Summary

SHOWN_HANGS = 5
SHOWN_CHECKS = 10


class _OwnWords(Protocol):
    """What `grid_words` and `search_words` each say in their own way, about their own summary."""

    RUN: str

    def progress(self, summary: Any) -> list[str]: ...

    def fail_sentence(self, summary: Any) -> str: ...

    def pass_sentence(self, summary: Any) -> str: ...

    def too_little_sentence(self, summary: Any) -> str: ...

    def blocks(self, summary: Any, findings: list[str]) -> list[str]: ...


def _own_words(summary: Summary) -> _OwnWords:
    if summary.is_grid:
        return grid_words
    return search_words


def effect(space: Space) -> str:
    """Return what a user must know before a campaign begins."""
    return (
        "This erases the data." if space.profile.resets_system else "It stops if the site does not recover."
    )


def progress(summary: Summary) -> list[str]:
    """Return the lines on how much was run."""
    return _own_words(summary).progress(summary)


def inherited(summary: Summary) -> Iterator[str]:
    """Yield what became of the episodes that another release ran, if there are any."""
    if episodes := summary.inherited.episodes:
        run = _own_words(summary).RUN
        yield (
            f"Release {summary.inherited.version} ran {counted(episodes, run)} of this "
            f"{summary.command}. Its findings are kept, but its {run}s do not count towards a pass."
        )


def notes(summary: Summary) -> list[str]:
    """Return what the campaign drew, and what it measured."""
    return [*summary.notes, *filter(None, [summary.measured])]


def sentence(summary: Summary) -> str:
    """Return the verdict's reason. That of a grid ends with the counts of its cells."""
    return f"{_reason(summary)} {grid_tables.counts(summary.grid)}" if summary.is_grid else _reason(summary)


def _reason(summary: Summary) -> str:
    own = _own_words(summary)
    if summary.findings:
        return own.fail_sentence(summary)
    if summary.verdict == "pass":
        return own.pass_sentence(summary)
    if summary.ended_early:
        return summary.ended_early
    if summary.hangs:
        return f"The system hung in {counted(len(summary.hangs), 'plan')}, and a second wait decided nothing."
    if summary.has_undecided_failure:
        return f"One {own.RUN} failed, and further runs have neither confirmed nor explained that."
    return own.too_little_sentence(summary) or _unseen_sentence(summary)


def _unseen_sentence(summary: Summary) -> str:
    names = [f'"{SeenCheck.read(key).name}"' for key in summary.unseen]
    more = f" and {len(names) - SHOWN_CHECKS} more" if len(names) > SHOWN_CHECKS else ""
    return f"Never seen: {', '.join(names[:SHOWN_CHECKS])}{more}."


def hang_text(hang: OpenHang, folder: str) -> str:
    """Return an open hang as lines of text."""
    lines = [f"hang: {hang.reason}", f"  plan      {hang.plan or 'no fault'}"]
    lines += [f"  records   {folder}/{RECORDS}/{hang.records}", f"  to do     {hang.advice}"]
    return "\n".join(lines)


def _folded_topics(summary: Summary) -> list[str]:
    """Return the remarks that are shown only on request. Nearly every cell of a grid needs some excuse."""
    return list(summary.totals.excuses) if summary.is_grid else []


def _counted_remarks(summary: Summary, topics: Collection[str]) -> Iterator[str]:
    totals = summary.totals
    for topic, count in totals.remarks.most_common():
        if topic in topics:
            runs = counted(count, _own_words(summary).RUN)
            yield f"{topic} in {runs}, such as: {totals.remark_examples.get(topic, '')}"


def excuses(summary: Summary) -> list[str]:
    """Return one line on the excuses of a grid, and then those that it stands for; nothing without any."""
    topics = _folded_topics(summary)
    line = f"{counted(len(topics), 'kind')} of symptom did not count, as a fault explains them."
    return [line, *_counted_remarks(summary, topics)] if topics else []


def caveats(summary: Summary) -> Iterator[str]:
    """Yield what a campaign has left out, left open or accepted."""
    if summary.findings and summary.ended_early:  # otherwise that is the verdict's reason
        yield summary.ended_early
    if summary.unseen and _reason(summary) != _unseen_sentence(summary):
        yield _unseen_sentence(summary)
    yield from (line for line in summary.grid.reach if line != _reason(summary))
    if isinstance(summary, GridSummary):
        yield from summary.boot_notes
        yield from _counted_remarks(summary, [HELPED])  # a narrow cell has no room for that
    yield from sentences_on(summary.failed_units)
    yield from (suspect.words for suspect in summary.suspects)
    yield from (entry.words for entry in summary.accepted)


def remarks(summary: Summary) -> Iterator[str]:
    """Yield the caveats, what the runs have noted, and what a campaign without findings is worth."""
    yield from caveats(summary)
    yield from _counted_remarks(summary, summary.totals.remarks.keys() - {HELPED, *_folded_topics(summary)})
    if not summary.checks_data:
        yield NO_DATA
    if summary.findings:
        return
    if isinstance(summary, SearchSummary):
        yield from search_words.worth(summary)
        if not search_words.has_evidence(summary):
            return
    if _has_only_crashes_to_find(summary):
        yield ONLY_CRASHES


def _has_only_crashes_to_find(summary: Summary) -> bool:
    has_checks = any(SeenCheck.read(key).rule != SOMETIMES for key in summary.totals.seen)
    has_promise = summary.longest_outage_s is not None
    return summary.runs_commands and not (has_checks or has_promise or summary.reads_back)


def verdict_text(summary: Summary, folder: str) -> str:
    """Return the last lines for a terminal."""
    verdict = f"{summary.scenario}  seed {summary.seed}  verdict {summary.verdict.upper()}"
    # A command that fails ends with this sentence anyway, as its error.
    last = [sentence(summary)] if summary.is_grid and not summary.status else []
    return "\n".join([verdict, *guide_lines(summary.verdict), f"report  {folder}/report.html", *last])


def terminal_text(summary: Summary, folder: str) -> str:
    """Return all results for a terminal."""
    findings = [finding_text(finding, summary, folder) for finding in in_order(summary)]
    passed = [sentence(summary)] if summary.verdict == "pass" and not summary.is_grid else []
    excused = [f"{line} The report lists them." for line in excuses(summary)[:1]]
    parts = [
        *_own_words(summary).blocks(summary, findings),
        *(hang_text(hang, folder) for hang in summary.hangs[:SHOWN_HANGS]),
        "\n".join([*passed, *remarks(summary), *excused, *inherited(summary)]),
        verdict_text(summary, folder),
    ]
    return "\n\n".join(filter(None, parts))
