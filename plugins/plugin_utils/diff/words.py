# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The result of a diff for the terminal, for the page of a CI job, and as JUnit. Pure."""

from __future__ import annotations

import json
import textwrap
from collections.abc import Iterator

from ...module_utils.words import counted
from ..report import junit
from ..report.markdown import MARKS, bullets, plain
from ..report.words import took
from .difference import Difference, Grade
from .own_files import ACCEPTED
from .result import DiffResult

WIDTH = 110
LABELS = {"deploying": "deploying", "site": "site", "base": "base"}
"""Any other subject is shown in its plural."""
Row = tuple[str, str]


def _line(label: str, text: str, width: int = 13) -> str:
    return textwrap.fill(
        text,
        WIDTH,
        initial_indent=label.ljust(width),
        subsequent_indent=" " * width,
        break_long_words=False,
        break_on_hyphens=False,
    )


def first_rows(result: DiffResult) -> Iterator[Row]:
    """Yield what the change itself has made easier to pass."""
    yield from (("loosened", words) for words in result.loosened)
    yield from (("accepts", f"{key}: {reason}") for key, reason in result.accepted.items())


def rows_text(rows: Iterator[Row]) -> str:
    """Return some rows for the terminal."""
    return "\n".join(_line(label, text) for label, text in rows)


def _title(difference: Difference) -> str:
    return f"{difference.title} ({difference.stage})" if difference.stage else difference.title


def _problem_rows(problem: Difference) -> Iterator[Row]:
    yield from (("why", line) for line in problem.why)
    if problem.log:
        yield "log", problem.log
    yield from (("where", line) for line in problem.where)
    if problem.may_be_meant:
        yield "meant?", f"{ACCEPTED}: {{{json.dumps(problem.key, ensure_ascii=False)}: REASON}}"


def problem_text(problem: Difference) -> str:
    """Return a problem with its cause, and with the line for `system.yml` that accepts it."""
    lines = [_line("✗", _title(problem), 2)]
    earlier = ""
    for label, text in _problem_rows(problem):
        lines.append(_line(f"  {label}" if label != earlier else "", text, 9))
        earlier = label
    return "\n".join(lines)


def other_rows(result: DiffResult) -> Iterator[Row]:
    """Yield all that is no problem. What the base gets wrong too is left out if nothing else differs."""
    by_label: dict[str, list[str]] = {}
    for difference in sorted(result.having(Grade.SHOWN), key=lambda one: one.subject != "deploying"):
        label = LABELS.get(difference.subject, f"{difference.subject}s")
        by_label.setdefault(label, []).append(_title(difference))
    yield from ((label, "; ".join(titles)) for label, titles in by_label.items())
    yield from (("accepted", _title(one)) for one in result.having(Grade.ACCEPTED))
    if (old := result.having(Grade.OF_BASE)) and len(old) < len(result.differences):
        yield "base too", "; ".join(one.title for one in old)
    for grade in (Grade.NOT_CHECKED, Grade.UNDECIDED):
        yield from ((grade.value, _title(one)) for one in result.having(grade))


def sentence(result: DiffResult) -> str:
    """Return the verdict, with what was compared."""
    compared = f"{result.base} → {result.change}" if result.base else result.change
    unchecked = len(result.having(Grade.NOT_CHECKED))
    open_words = f", {unchecked} not checked" if unchecked else ""
    if result.verdict == "fail":
        verdict = f"Not safe to deploy: {counted(len(result.having(Grade.PROBLEM)), 'problem')}{open_words}"
    elif result.verdict == "unknown":
        verdict = "Not known to be safe: no problem was found, but the comparison is not complete"
    elif len(result.having(Grade.OF_BASE)) == len(result.differences):
        verdict = "Safe to deploy: nothing differs"
    else:
        verdict = f"Safe to deploy{' as far as checked' if unchecked else ''}: no problem{open_words}"
    return f"{verdict} ({compared}, {took(result.spent_s)})"


def markdown(result: DiffResult) -> str:
    """Return the result for the page of a CI job."""

    def listed_rows(rows: Iterator[Row]) -> str:
        return bullets([f"{label}: {text}" for label, text in rows])

    paragraphs = [f"## {MARKS[result.verdict].split()[0]} {plain(sentence(result))}"]
    paragraphs.append(listed_rows(first_rows(result)))
    for problem in result.having(Grade.PROBLEM):
        paragraphs += [f"**✗ {plain(_title(problem))}**", listed_rows(_problem_rows(problem))]
    paragraphs.append(listed_rows(other_rows(result)))
    return "\n\n".join(filter(None, paragraphs)) + "\n"


def junit_xml(result: DiffResult) -> str:
    """Return a JUnit document with a case for the verdict, and one for each thing that has not passed."""
    cases: list[junit.Case] = [("safe to deploy", result.verdict, sentence(result))]
    cases += [(one.key, "fail", problem_text(one)) for one in result.having(Grade.PROBLEM)]
    cases += [(one.title, "unknown", one.title) for one in result.having(Grade.UNDECIDED)]
    cases += [(one.title, "skipped", one.title) for one in result.having(Grade.NOT_CHECKED)]
    properties = {"run": result.run, "base": result.commit, "verdict": result.verdict}
    output = "\n".join([rows_text(first_rows(result)), rows_text(other_rows(result))]).strip()
    return junit.document(
        [junit.suite(f"diff {result.system}", cases, result.run, result.spent_s, properties, output)]
    )
