# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Write the results of a campaign: a scenario for each finding, an HTML page, JUnit XML and Markdown."""

from __future__ import annotations

import itertools
import os
import shutil
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import yaml

from ..records.run_records import write_text
from ..records.run_state import editing
from ..report import junit
from ..report.markdown import MARKS, bullets, plain, write_summary
from ..report.page import environment, write_report
from ..report.words import VERDICT_WORDS, took
from . import words
from .episode import scenario_text
from .outcome import title_of
from .summary import Certificate, Summary, slug
from .words import RECORDS


def publish(
    summary: Summary, folder: Path, findings_dir: Path, show: Callable[[str], None]
) -> dict[str, Any]:
    """Write and show the results; returns those of the task."""
    summary.write(folder)  # first: an error in a report must not lose a campaign
    for records in folder.glob(f"{RECORDS}/[!.]*"):
        report_episode(records, summary.inventory)
    for finding in (each for each in summary.findings if each.rate.failed):
        finding.file = os.path.relpath(_write_finding(finding, summary, folder, findings_dir))
    summary.write(folder)
    place = os.path.relpath(folder)
    write_text(folder / "report.html", page(summary, folder))
    write_text(folder / "junit.xml", junit_xml(summary, place))
    write_summary(folder, markdown(summary, place))
    show(f"\n{words.terminal_text(summary, place)}\n")
    return {
        "changed": True,
        "failed": bool(summary.status),
        "msg": words.sentence(summary),
        "verdict": summary.verdict,
        "findings": [each.file for each in summary.findings if each.file],
        "report": str(folder / "report.html"),
        "testbed_exit": int(summary.status),
    }


def report_episode(records: Path, inventory: str) -> None:
    """Write the report of an episode that was judged, unless it has one."""
    if (records / "results.json").exists() and not (records / "report.html").exists():
        with editing(records) as state:
            state.command = f"testbed run {os.path.relpath(records / 'scenario.yml')} {inventory}".strip()
        write_report(records)


def _write_finding(finding: Certificate, summary: Summary, folder: Path, findings_dir: Path) -> Path:
    """Write the scenario of a failing run with its report; only this finding's own file is ever replaced."""
    records, mark = folder / RECORDS / finding.records, f"# {finding.kind!r}, found by {summary.run!r}\n"
    endings = itertools.chain([""], (f"-{number}" for number in itertools.count(2)))
    paths = (findings_dir / f"{summary.scenario}-{finding.name}{ending}.yml" for ending in endings)
    path = next(each for each in paths if not each.exists() or each.read_bytes().startswith(mark.encode()))
    scenario = yaml.safe_load((records / "scenario.yml").read_bytes())
    about = {
        "name": f"{scenario['system']}: {title_of(finding.kind)}"[:100],
        "description": f"Failed in {words.rate_words(finding.rate)} with {words.plan_words(finding)}.",
        "finding": {"kind": finding.kind, "failed": finding.rate.failed, "runs": finding.rate.runs},
    }
    findings_dir.mkdir(parents=True, exist_ok=True)
    write_text(path, mark + scenario_text(about | scenario | about))
    shutil.copyfile(records / "report.html", path.with_suffix(".html"))
    return path


def page(summary: Summary, folder: Path) -> str:
    """Return the results as one HTML page."""
    reports = {path.parent.name for path in folder.glob(f"{RECORDS}/*/report.html")}
    template = environment().get_template("campaign.html.j2")
    return template.render(
        summary=summary, folder=os.path.relpath(folder), reports=reports, words=words, slug=slug, took=took,
        verdict=VERDICT_WORDS[summary.verdict],
    )  # fmt: skip


def junit_xml(summary: Summary, folder: str) -> str:
    """Return a JUnit document with a failed case for each finding, or else one case for the search."""
    cases: list[junit.Case] = [
        (each.name, "fail", words.finding_text(each, summary, folder)) for each in summary.findings
    ]
    cases = cases or [("search", summary.verdict, words.sentence(summary))]
    properties = {"run": summary.run, "seed": summary.seed, "verdict": summary.verdict}
    output = words.terminal_text(summary, folder)
    return junit.document(
        [junit.suite(summary.scenario, cases, summary.run, summary.spent_s, properties, output)]
    )


def markdown(summary: Summary, folder: str) -> str:
    """Return the results for the page of a CI job."""
    return "\n\n".join(_paragraphs(summary, folder)) + "\n"


def _paragraphs(summary: Summary, folder: str) -> Iterator[str]:
    mark = MARKS[summary.verdict].split()[0]
    yield f"## {mark} {VERDICT_WORDS[summary.verdict]}: search of {plain(summary.title)}"
    yield f"**{plain(words.sentence(summary))}**"
    void = [f"void: {words.void_words(summary)}"] * bool(summary.totals.void)
    yield bullets([words.headline(summary), *void, *words.remarks(summary), *summary.notes])
    for finding in summary.findings:
        yield f"### {finding.name}\n\n{plain(finding.sentence)}"
        yield bullets([f"{label}: {text}" for label, text in words.rows(finding, summary, folder)])
