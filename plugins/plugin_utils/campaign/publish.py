# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Write the results of a campaign: a scenario for each finding, an HTML page, JUnit XML and Markdown."""

from __future__ import annotations

import os
import shlex
import shutil
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

from ...module_utils.linux.files import write_text
from ..diagnosis.remedies.tasks import file_name, tasks_text
from ..inputs.validation import InputError
from ..records.earlier_secrets import has_unhidden_secrets
from ..records.plan import Plan
from ..records.results import Results
from ..records.run_state import editing
from ..report import junit
from ..report.found_rows import FoundRows, found_rows
from ..report.map_drawing import BOX_HEIGHT, BOX_WIDTH, draw_map
from ..report.markdown import MARKS, bullets, plain, rows_table, table, with_code, write_summary
from ..report.page import AboutFinding, environment, write_report
from ..report.words import VERDICT_WORDS, took
from . import finding_words, search_words, words
from .cause_words import FIXES, diagnosis_rows, offered_remedies, problem_title
from .finding_file import write_finding
from .grid.display import grid_tables, grid_words, one_screen
from .grid.display.task_changes import change_lines
from .grid.summary import GridSummary
from .junit_cases import junit_cases
from .summary import RECORDS, Certificate, Summary, slug


def publish(
    summary: Summary, folder: Path, findings_dir: Path, show: Callable[[str], None], is_brief: bool = False
) -> dict[str, Any]:
    """Write and show the results, after the reports of the episodes; returns the result of the task."""
    summary.write(folder)  # first: an error in a report must not lose a campaign
    for finding in (each for each in summary.findings if each.rate.failed):
        write_finding(finding, summary, folder, findings_dir)
    summary.write(folder)
    _write_fixes(summary, folder / FIXES)
    for finding in summary.findings:
        finding.found_rows = _rows_of(finding, folder / RECORDS / finding.records)
    place = os.path.relpath(folder)
    write_text(folder / "report.html", page(summary, folder))
    write_text(folder / "junit.xml", junit_xml(summary, place))
    write_summary(folder, markdown(summary, place))
    if is_brief and isinstance(summary, GridSummary):
        show(f"\n{one_screen.terminal_text(summary, place)}")
    else:
        show(f"\n{words.terminal_text(summary, place)}")
    return {
        "changed": True,
        "failed": bool(summary.status),
        "msg": words.sentence(summary),
        "verdict": summary.verdict,
        "findings": [each.file for each in summary.findings if each.file],
        "report": str(folder / "report.html"),
        "testbed_exit": int(summary.status),
    }


def _write_fixes(summary: Summary, folder: Path) -> None:
    """Write one file for each finding whose fix has passed, and for no other."""
    shutil.rmtree(folder, ignore_errors=True)
    for remedies in filter(None, map(offered_remedies, summary.findings)):
        folder.mkdir(exist_ok=True)
        write_text(folder / file_name(*remedies), tasks_text(*remedies))


def _rows_of(finding: Certificate, records: Path) -> FoundRows | None:
    """Return the first rows that a finding's query returned in the run that was kept."""
    if not finding.is_of_check:
        return None
    try:
        found = found_rows(Results.read(records), Plan.read(records)).get(finding.failure.name)
    except InputError, OSError, ValueError, RecursionError:  # the finding still has them as one line
        return None
    return found.first() if found else None


def report_episodes(
    folder: Path,
    summary: Summary,
    is_in_a_hurry: Callable[[], bool] = lambda: False,
    show: Callable[[Sequence[str]], None] = lambda _lines: None,
) -> None:
    """Write the reports of the episodes whose records a campaign has kept; in a hurry, only of findings."""
    kept = list(folder.glob(f"{RECORDS}/[!.]*"))
    for number, records in enumerate(kept, 1):
        finding = about_finding(records, summary)
        if finding or not is_in_a_hurry():
            show([f"Writing report {number} of {len(kept)}"])
            report_episode(records, summary.inventory, finding)


def about_finding(records: Path, summary: Summary) -> AboutFinding | None:
    """Return what a campaign knows about the finding that an episode shows, if there is one."""
    for finding in (each for each in summary.findings if each.records == records.name):
        rows = [
            *diagnosis_rows(finding, os.path.relpath(records.parent.parent)),
            *finding_words.proof_rows(finding, summary),
        ]
        headline = finding_words.finding_headline(finding)
        return AboutFinding(finding.failure, headline, rows, finding.leads)
    return None


def report_episode(records: Path, inventory: str, finding: AboutFinding | None = None) -> None:
    """Write the report of an episode that was judged. Only that of a finding is ever written again."""
    is_due = not (records / "report.html").exists() or (finding and not has_unhidden_secrets(records))
    if (records / "results.json").exists() and is_due:
        with editing(records) as state:
            scenario = shlex.quote(os.path.relpath(records / "scenario.yml"))
            state.command = f"testbed run {scenario} {inventory}".strip()
        write_report(records, finding=finding)


def page(summary: Summary, folder: Path) -> str:
    """Return the results as one HTML page. It may be read anywhere, so it has no path of this machine."""
    reports = {path.parent.name for path in folder.glob(f"{RECORDS}/*/report.html")}
    template = environment(Path(grid_tables.__file__).parent).get_template("campaign.html.j2")
    return template.render(
        summary=summary, folder=Path(*folder.parts[-2:]), reports=reports, words=words, slug=slug, took=took,
        verdict=VERDICT_WORDS[summary.verdict], grid_words=grid_words, grid_tables=grid_tables,
        search_words=search_words, change_lines=change_lines,
        finding_words=finding_words, records_folder=RECORDS, problem_title=problem_title,
        fix_texts=_fix_texts(summary),
        drawing=draw_map(summary.site_map) if summary.site_map else None, box_size=(BOX_WIDTH, BOX_HEIGHT),
    )  # fmt: skip


def _fix_texts(summary: Summary) -> dict[str, str]:
    """Return the tasks of each remedy that has passed, by the name of its finding."""
    offered = {finding.name: offered_remedies(finding) for finding in summary.findings}
    return {name: tasks_text(*remedies) for name, remedies in offered.items() if remedies}


def junit_xml(summary: Summary, folder: str) -> str:
    """Return a JUnit document with the cases of a grid or a search."""
    cases = junit_cases(summary, folder)
    properties = {"run": summary.run, "seed": summary.seed, "verdict": summary.verdict}
    output = words.terminal_text(summary, folder)
    return junit.document(
        [junit.suite(summary.scenario, cases, summary.run, summary.spent_s, properties, output)]
    )


def markdown(summary: Summary, folder: str) -> str:
    """Return the results for the page of a CI job."""
    return "\n\n".join(filter(None, _paragraphs(summary, folder))) + "\n"


def _paragraphs(summary: Summary, folder: str) -> Iterator[str]:
    mark = MARKS[summary.verdict].split()[0]
    yield f"## {mark} {VERDICT_WORDS[summary.verdict]}: {summary.command} of {plain(summary.title)}"
    if isinstance(summary, GridSummary) and (changes := grid_words.comparison(summary)):
        yield f"**{plain(changes[0])}**"
        yield bullets(changes[1:])
    yield f"**{plain(words.sentence(summary))}**"
    if summary.is_grid:
        yield from _finding_paragraphs(summary, folder)
    if summary.grid.cells:
        yield f"### {plain(grid_tables.title(summary))}"
        for head, *rows in map(grid_tables.text_rows, grid_tables.tables(summary.grid)):
            yield table([plain(column) for column in head], rows)
        yield bullets(grid_tables.legend(summary.grid))
        yield bullets(list(grid_tables.marks(summary.grid)))
    yield bullets([*words.progress(summary), *words.remarks(summary), *words.notes(summary)])
    if excuses := words.excuses(summary):
        yield f"<details><summary>{excuses[0]}</summary>\n\n{bullets(excuses[1:])}\n\n</details>"
    if summary.hangs:
        yield "### Hangs"
        yield bullets([f"{each.plan}: {each.reason} {each.advice}" for each in summary.hangs])
    if not summary.is_grid:
        yield from _finding_paragraphs(summary, folder)


def _finding_paragraphs(summary: Summary, folder: str) -> Iterator[str]:
    for finding in finding_words.in_order(summary):
        yield f"### {plain(problem_title(finding) if summary.is_grid else finding.title)}"
        if not summary.is_grid:
            yield with_code(finding.headline if finding.found_rows else finding.sentence)
        if finding.found_rows:
            yield rows_table(finding.found_rows)
        lines: list[str] = []
        for label, text in finding_words.rows(finding, summary, folder):
            lines.append(f"{label}: {text}" if label else f"{lines.pop().removesuffix('.')}. {text}")
        yield bullets(lines)
