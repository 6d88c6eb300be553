# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What to fix, why, where and how: the diagnosis of a finding in an operator's words. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import PurePath
from typing import NamedTuple

from ...module_utils.words import counted, listed
from ..diagnosis.diagnosis import Diagnosis, Remedy, TriedFix
from ..diagnosis.remedies.packages import review_by_name
from ..diagnosis.remedies.tasks import file_name, remedies_words, remedy_words, warnings_of
from ..manual import usual_fix
from ..records.judgement import NOT_RESTARTED
from .summary import Certificate, Part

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
        return _Urgency(
            not finding.is_confirmed, -finding.lost, -finding.longest_s, finding.kind == NOT_RESTARTED
        )

    return sorted(findings, key=rank)


def problem_title(finding: Certificate) -> str:
    """Return what is wrong as a sentence, which no other finding of its grid has."""
    title = _plain_title(finding)
    return f"{title} ({finding.distinction})" if finding.distinction else title


def _plain_title(finding: Certificate) -> str:
    if finding.diagnosis and finding.diagnosis.title:
        return finding.diagnosis.title
    return finding.title


def tell_titles_apart(findings: Sequence[Certificate]) -> None:
    """Give the findings that share a title their cells, or else their names, which all differ."""
    by_title: dict[str, list[Certificate]] = {}
    for finding in findings:
        finding.distinction = ""
        by_title.setdefault(_plain_title(finding), []).append(finding)
    for alike in (alike for alike in by_title.values() if len(alike) > 1):
        have_own_cells = len({finding.first_cell for finding in alike if finding.first_cell}) == len(alike)
        for finding in alike:
            finding.distinction = finding.first_cell if have_own_cells else finding.name


def safe_remedy(part: Part) -> Remedy | None:
    """Return the remedy of a finding's part, unless it is unsafe; a stored one may come from a shard."""
    return review_by_name(part.diagnosis).remedy


def offered_remedies(finding: Certificate) -> list[Remedy]:
    """Return the remedies of a finding if a cell has passed with them, except those that have not helped."""
    if not _passed_trials(finding):
        return []
    parts = (part for part in finding.parts if not (part.fix and part.fix.has_failed))
    return list(filter(None, map(safe_remedy, parts)))


def _passed_trials(finding: Certificate) -> list[TriedFix]:
    return [part.fix for part in finding.parts if part.fix and part.fix.has_passed and safe_remedy(part)]


def diagnosis_rows(finding: Certificate, folder: str) -> Iterator[Row]:
    """Yield the rows of a finding that has a diagnosis; `folder` is the campaign's."""
    if finding.diagnosis is None:
        return
    yield from explaining_rows(finding.diagnosis)
    remedies = offered_remedies(finding)
    reasons = list(dict.fromkeys(filter(None, map(_why_no_fix, finding.parts))))
    if remedies:
        yield from _fix_rows(finding, remedies, folder)
    if finding.diagnosis.topic and not remedies and not any(map(_rules_out_usual_fix, finding.parts)):
        advice = [*usual_fix(finding.diagnosis.topic), *(reasons or ["This was not tried on your site."])]
        yield from labelled("fix", advice)
    else:
        yield from labelled("no fix", reasons)
    yield from _accepting_rows(finding)


def _rules_out_usual_fix(part: Part) -> bool:
    return bool(review_by_name(part.diagnosis).objection or (part.fix and part.fix.has_failed))


def explaining_rows(diagnosis: Diagnosis) -> Iterator[Row]:
    """Yield why something has failed, and where that is set."""
    yield from labelled("why", diagnosis.why)
    if diagnosis.log:
        yield "log", diagnosis.log
    yield from labelled("where", diagnosis.where)


def _fix_rows(finding: Certificate, remedies: Sequence[Remedy], folder: str) -> Iterator[Row]:
    content = "lines" if all(remedy.definitions for remedy in remedies) else "tasks"
    file = PurePath(folder, FIXES, file_name(*remedies))
    yield "fix", f"{remedies_words(remedies)}. The tested {content} are in {file}"
    passed = _passed_trials(finding)
    result = f"{passed[0].cell} passed in a copy ({passed[0].text})"
    if len(passed) > 1:
        result = f"{counted(len(passed), 'cell')} passed in a copy: {listed([fix.cell for fix in passed])}"
    are_all_named = not any(part.fix and part.fix.has_failed for part in finding.parts)
    yield "", f"With them, {result}.{' No other cell was tried with them.' if are_all_named else ''}"
    warnings = (warning for remedy in remedies for warning in warnings_of(remedy))
    yield from labelled("warning", list(dict.fromkeys(warnings)))


def _why_no_fix(part: Part) -> str:
    """Return why the usual remedy of a part is not offered; empty if it is, or if it has not been tried."""
    diagnosis = review_by_name(part.diagnosis)
    if diagnosis.remedy is None or part.fix is None or part.fix.has_passed:
        return diagnosis.objection
    if part.fix.has_failed:
        return f"The usual fix does not help: {remedy_words(diagnosis.remedy)}. In a copy: {part.fix.text}."
    return f"The usual fix could not be tested: {part.fix.obstacle.removesuffix('.')}."


def _accepting_rows(finding: Certificate) -> Iterator[Row]:
    """Yield the line that accepts the units whose packages want no restarts; of others, one is an example."""
    units = (part.diagnosis.unrestarted for part in finding.parts)
    names = [name for unit in units if unit and unit.was_crashed for name in _in_each_tier(unit.name)]
    if not names:
        return
    is_on_purpose = finding.diagnosis is not None and bool(finding.diagnosis.objection)
    entries = ", ".join(f"{name}: REASON" for name in (names if is_on_purpose else names[:1]))
    advice = "To accept that" if is_on_purpose else "If a unit is meant to stay down"
    yield "accept", f"{advice}, add to system.yml: `may_stay_down: {{{entries}}}`"


def _in_each_tier(group: str) -> list[str]:
    """Return TIER/UNIT for each tier of a group such as `lb+web/nginx`; a Compose service has no tier."""
    tiers, slash, unit = group.partition("/")
    return [f"{tier}/{unit}" for tier in tiers.split("+")] if slash else [group]


def labelled(label: str, lines: Sequence[str]) -> Iterator[Row]:
    """Yield a row for each line; only the first has the label."""
    for place, line in enumerate(lines):
        yield "" if place else label, line
