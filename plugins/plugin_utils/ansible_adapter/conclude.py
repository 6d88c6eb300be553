# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The end of a run: verdict, report, and what the playbook returns."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

from ...module_utils.linux.files import write_text
from ..inputs.exit_status import STATUS_OF_VERDICT, ExitStatus
from ..inputs.printable import printable
from ..inputs.secrets import withhold_quotes
from ..judge.verdict import judge
from ..manual import guide_lines
from ..records import run_folder
from ..records.earlier_results import earlier_verdicts, stored_verdict
from ..records.earlier_secrets import NOT_QUOTED, has_unhidden_secrets
from ..records.results import Results
from ..records.run_records import RunRecords
from ..records.run_state import RunState, editing
from ..report.index import write_index
from ..report.junit import junit_xml
from ..report.markdown import summary, write_summary
from ..report.page import write_report
from ..report.sentence import sentence
from ..report.summary import missing_metrics, verdict_table


def conclude_run(folder: Path, show: Callable[[str], None] = print) -> dict[str, Any]:
    """Merge the records of a run and judge it, also if it was refused or could not start."""
    if (folder / "nodes").is_dir():
        run_folder.merge(folder)
    state = RunState.read(folder)
    if state.wall_s is None:
        state.begin_step("judge")
        state.write(folder)
    if state.refused:
        return conclude(folder, state.refused.reasons, ExitStatus(state.refused.status), show)
    if state.aborted:
        status = ExitStatus.VERDICT_UNKNOWN if state.stopped else ExitStatus.TESTBED_FAILED
        return conclude(folder, state.aborted, status, show)
    return conclude(folder, show=show)


def conclude(
    folder: Path,
    preflight: Sequence[str] = (),
    status: ExitStatus | None = None,
    show: Callable[[str], None] = print,
) -> dict[str, Any]:
    """Judge a run, write its reports, show the table and return the task's result.

    `preflight` holds the reasons why nothing was started; `status` replaces the verdict's exit status.
    The task fails unless the exit status is 0.
    """
    keeps_reports = has_unhidden_secrets(folder)
    if keeps_reports:
        withhold_quotes()
        results, records = judge(folder, preflight=preflight, writes=False)
        keeps_reports = results.verdict == stored_verdict(folder)
    if keeps_reports:  # they say the same, and quote more
        return announce(folder, results, records, status, [NOT_QUOTED], show, writes=False)
    results, records = judge(folder, preflight=preflight)
    if RunState.read(folder).wall_s is None:
        with editing(folder) as state:
            state.begin_step(None)
            state.wall_s = round((time.time_ns() - state.began_wall_ns) / 1e9, 3)
        if records.plan and not preflight:
            results.overhead_s = round(state.wall_s - records.plan.duration_s, 3)
            results.write(folder)
    records.run = run_folder.read(folder)
    notes = [*missing_metrics(records.metrics), *earlier_verdicts(folder)]
    return announce(folder, results, records, status, notes, show)


def announce(
    folder: Path,
    results: Results,
    records: RunRecords,
    status: ExitStatus | None,
    notes: Sequence[str],
    show: Callable[[str], None],
    writes: bool = True,
) -> dict[str, Any]:
    """Write all reports, show the table and some notes, and return the task's result."""
    status = STATUS_OF_VERDICT[results.verdict] if status is None else status
    problems = publish(folder, results, records) if writes else []
    lines = [verdict_table(results, records.plan), "", *notes, *guide_lines(results.verdict)]
    lines += [f"report  {folder / 'report.html'}", *problems]
    show("\n" + "\n".join(lines) + "\n")
    return {
        "changed": True,
        "verdict": results.verdict,
        "reasons": results.reasons,
        "report": str(folder / "report.html"),
        "problems": problems,
        "failed": status != ExitStatus.PASS,
        "testbed_exit": int(status),
        "msg": printable(sentence(results, records.plan), 2000),
    }


def publish(folder: Path, results: Results, records: RunRecords) -> list[str]:
    """Write all reports; returns one sentence for each that could not be written.

    The verdict is already in results.json: an error in a report must not lose a run.
    """
    writers: dict[str, Callable[[], object]] = {
        "junit.xml": lambda: write_text(folder / "junit.xml", junit_xml(results, records.run)),
        "summary.md": lambda: write_summary(folder, summary(results, records.plan, records.run)),
        "report.html": lambda: write_report(folder, records),
        "index.html": lambda: write_index(folder.resolve().parent),
    }
    problems = []
    for name, write in writers.items():
        try:
            write()
        except Exception as error:
            problems.append(f"{name} could not be written: {type(error).__name__}: {error}")
    return problems
