# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The outcome of a scenario that ran in another process."""

from __future__ import annotations

import signal
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ..inputs.exit_status import ExitStatus
from ..records.judgement import gravest
from ..records.results import Results, Verdict
from ..records.run_state import RunState


@dataclass
class Run:
    """The outcome of one scenario; `run` is the name of its folder, if it has one."""

    scenario: str
    verdict: Verdict = "unknown"
    run: str | None = None
    exit_status: int | None = None
    wall_s: float | None = None
    reasons: list[str] = field(default_factory=list)


def ended_by_itself(exit_status: int) -> bool:
    """Whether a playbook ran to its end; if not, its run may still be active on the nodes."""
    return exit_status in set(ExitStatus)


def how_it_ended(exit_status: int) -> str:
    """Describe how the process of a run without a verdict ended."""
    if exit_status < 0:
        return f"its process was killed by {signal.Signals(-exit_status).name}"
    return f"its process ended with status {exit_status}"


def outcome_of(made: Collection[Path], scenario: str, exit_status: int) -> Run:
    """Return the outcome of a scenario from the run folders that it made; a refused one made none."""
    if made:
        return run_of(max(made), scenario, exit_status)
    reason = f"It was refused or stopped: {how_it_ended(exit_status)}."
    return Run(scenario, exit_status=exit_status, reasons=[reason])


def run_of(folder: Path, scenario: str, exit_status: int) -> Run:
    """Return the outcome of a scenario, read from the folder of its run."""
    try:
        results, about = Results.read(folder), RunState.read(folder)
    except OSError, ValueError:
        reason = f"It was not judged: {how_it_ended(exit_status)}."
        return Run(scenario, "unknown", folder.name, exit_status, reasons=[reason])
    return Run(scenario, results.verdict, folder.name, exit_status, about.wall_s, results.reasons)


def may_have_broken(folder: Path) -> bool:
    """Whether a run may have left its system broken: it started, and did not end with healthy servers."""
    try:
        if RunState.read(folder).refused:
            return False
        results = Results.read(folder)
    except OSError, ValueError:
        return True
    return bool(results.down or results.not_recovered or results.aborted)


def worst(runs: Sequence[Run]) -> Verdict:
    """Return the worst verdict; `unknown` if there are no runs."""
    return gravest(run.verdict for run in runs) if runs else "unknown"


def report_path(run: Mapping[str, Any]) -> str:
    """Return the path of a run's report; empty if the run was not judged."""
    return "" if run["wall_s"] is None else f"{run['run']}/report.html"
