# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What to fix, why, where and how: the diagnosis of a finding in an operator's words. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ..diagnosis.diagnosis import Diagnosis, Remedy, TriedFix
from ..diagnosis.remedies.packages import review_by_name
from ..diagnosis.remedies.tasks import file_name, remedy_words, warnings_of
from ..manual import MISTAKES_GUIDE
from ..records.judgement import COLD_START, NOT_RESTARTED
from .summary import Certificate

FIXES = "fixes"
"""The folder of a grid that has the tasks of the remedies which have passed."""
Row = tuple[str, str]
"""A label and its text. A row without a label continues the one before."""


class _Urgency(NamedTuple):
    """A finding's place in the list of what to fix; the lowest rank comes first."""

    is_unconfirmed: bool
    minus_lost: int
    minus_outage_s: float
    is_back_after_a_start: bool


def worst_first(findings: Sequence[Certificate]) -> list[Certificate]:
    """Return a grid's findings with lost writes first, then by the length of their outages."""

    def rank(finding: Certificate) -> _Urgency:
        is_confirmed = bool(finding.rate.failed) or finding.kind == COLD_START
        return _Urgency(not is_confirmed, -finding.lost, -finding.longest_s, finding.kind == NOT_RESTARTED)

    return sorted(findings, key=rank)


def problem_title(finding: Certificate) -> str:
    """Return what is wrong as a sentence, with the help of the diagnosis."""
    if finding.diagnosis and finding.diagnosis.title:
        return finding.diagnosis.title
    return finding.title


def safe_remedy(finding: Certificate) -> Remedy | None:
    """Return the remedy of a finding, unless an earlier release has stored one that is unsafe."""
    return review_by_name(finding.diagnosis).remedy if finding.diagnosis else None


def offered_remedy(finding: Certificate) -> Remedy | None:
    """Return the remedy of a finding if its cell has passed with that."""
    has_held = finding.fix is not None and finding.fix.has_held
    return safe_remedy(finding) if has_held else None


def diagnosis_rows(finding: Certificate, folder: str) -> Iterator[Row]:
    """Yield the rows of a finding that has a diagnosis; `folder` is the campaign's."""
    if finding.diagnosis is None:
        return
    diagnosis = review_by_name(finding.diagnosis)
    yield from explaining_rows(diagnosis)
    if finding.fix and diagnosis.remedy:
        yield from _fix_rows(finding.fix, diagnosis.remedy, folder)
    if diagnosis.objection:
        yield "no fix", diagnosis.objection
    if diagnosis.topic and not offered_remedy(finding):
        yield "fixes", f"{MISTAKES_GUIDE}#{diagnosis.topic.value}"


def explaining_rows(diagnosis: Diagnosis) -> Iterator[Row]:
    """Yield why something has failed, and where that is set."""
    yield from _labelled("why", diagnosis.why)
    if diagnosis.log:
        yield "log", diagnosis.log
    yield from _labelled("where", diagnosis.where)


def _fix_rows(fix: TriedFix, remedy: Remedy, folder: str) -> Iterator[Row]:
    if fix.has_held:
        parts = "lines" if remedy.definitions else "tasks"
        yield "fix", f"{remedy_words(remedy)}. The {parts} are in {folder}/{FIXES}/{file_name(remedy)}"
        yield (
            "",
            f"With them, {fix.cell} passed twice in a copy ({fix.text}). No other cell was tried with them.",
        )
        yield from _labelled("warning", warnings_of(remedy))
    elif fix.has_broken:
        yield "no fix", f"The usual fix does not help: {remedy_words(remedy)}. In a copy: {fix.text}."
    else:
        yield "no fix", f"The usual fix could not be tested: {fix.obstacle.removesuffix('.')}."


def _labelled(label: str, lines: Sequence[str]) -> Iterator[Row]:
    for place, line in enumerate(lines):
        yield "" if place else label, line
