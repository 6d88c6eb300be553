# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run each finding often enough that a bug which is still there is unlikely to be missed."""

from __future__ import annotations

import os
import shutil
import time
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ...module_utils.fault import ClusterView
from ...module_utils.values import not_allowed, quoted
from ..inputs.fields import share
from ..inputs.source_file import read_source
from ..inputs.validation import InputError
from ..plan.compiler import compile_plan
from ..records.results import Verdict
from ..records.run_records import write_text
from ..report import junit
from ..report.markdown import MARKS, table, write_summary
from ..scenario.scenario import Scenario, load_scenario
from .beginning import require_reset
from .finding import ENOUGH_FAILURES
from .labs import Job
from .live import Live
from .outcome import NO_ANSWER, Outcome, title_of
from .publish import report_episode
from .statistics import Tally, runs_to_see
from .summary import slug
from .words import RECORDS, counted

MISS = "1%"


@dataclass
class Regression:
    """A finding, and its runs so far; `least_rate` is the lower bound of its certificate."""

    name: str
    data: dict[str, Any]
    parsed: Scenario
    kind: str
    least_rate: float
    runs: int
    tally: Tally = field(default_factory=Tally)
    started: int = 0
    unanswered: int = 0
    reason: str = ""
    void_causes: Counter[str] = field(default_factory=Counter)

    @property
    def is_open(self) -> bool:
        """Whether it needs more runs."""
        return self.verdict == "unknown" and not self.tally.is_mostly_void

    @property
    def verdict(self) -> Verdict:
        """Any failure fails it; only enough runs that were not void pass it."""
        return "fail" if self.tally.failed else "pass" if self.tally.runs >= self.runs else "unknown"

    def record(self, outcome: Outcome) -> None:
        """Count a run. As in a search, a system that stops answering fails only if it does so again."""
        self.unanswered += NO_ANSWER in outcome.failures
        is_stuck = self.kind == NO_ANSWER or self.unanswered >= ENOUGH_FAILURES
        kinds = [kind for kind in outcome.failures if kind != NO_ANSWER or is_stuck]
        self.tally.add(True if kinds else None if outcome.void else False)
        if kinds:
            what = "seen again" if self.kind in (*kinds, *outcome.also) else f"{title_of(kinds[0])} instead"
            self.reason = f"{what} in run {self.tally.runs}: {outcome.failures[kinds[0]]}"
        elif outcome.void:
            self.reason = outcome.reason
            self.void_causes[outcome.void] += 1

    @property
    def words(self) -> str:
        """Its result in a sentence."""
        tally = self.tally
        if tally.failed:
            return self.reason
        causes = ", ".join(f"{count} {cause}" for cause, count in self.void_causes.most_common())
        void = f"; {tally.void} more were void ({causes})" * bool(tally.void)
        if self.verdict == "unknown":
            return f"only {tally.runs} of {counted(self.runs, 'run')}{void}. {self.reason}".strip()
        chance = 100 * (1 - self.least_rate) ** tally.runs
        return (
            f"not seen in {counted(tally.runs, 'run')}, with a chance of {chance:.2g} % of missing it{void}"
        )


def _parse_miss(given: str) -> float:
    """Return the accepted chance of missing a bug; raises InputError."""
    try:
        if 1e-9 <= (miss := share(given)) <= 0.5:
            return float(miss)
    except ValueError:
        pass
    raise InputError(
        [f"miss: given {quoted(given)}; allowed: a chance above 0 and up to 50%, such as 1% or 0.01"]
    )


def choose(
    names: Sequence[str], folder: Path, cluster: ClusterView, miss: str
) -> tuple[list[Regression], list[str]]:
    """Return the named findings, or all for the cluster's systems and those left out; raises InputError."""
    files = {path.stem: path for path in sorted(folder.glob("*")) if path.suffix in (".yml", ".yaml")}
    for name in (name for name in names if name not in files and not Path(name).is_file()):
        raise InputError([f"finding: {not_allowed(name, files)}; or the path of a finding"])
    every = [_read(files.get(name, Path(name)), _parse_miss(miss)) for name in dict.fromkeys(names or files)]
    chosen = [each for each in every if names or each.parsed.system in cluster.workloads]
    if not chosen:
        systems = " or ".join(cluster.workloads)
        raise InputError(
            [f"{os.path.relpath(folder)}: has no finding for {systems}; `testbed search` writes them"]
        )
    for each in chosen:
        compile_plan(each.name, each.parsed, cluster)
        require_reset(each.parsed.system)
    return chosen, [each.name for each in every if each not in chosen]


def _read(path: Path, miss: float) -> Regression:
    parsed, (data, source) = load_scenario(path), read_source(path, path.name)
    if parsed.finding is None:
        raise source.refused(
            ["finding: is required but missing; allowed: a scenario that `testbed search` wrote"]
        )
    if parsed.expect:
        raise source.refused(["expect: given in a finding; allowed: none, as any anomaly fails a regression"])
    least_rate = Tally(parsed.finding.failed, parsed.finding.runs).interval[0]
    return Regression(path.stem, data, parsed, parsed.finding.kind, least_rate, runs_to_see(least_rate, miss))


class Regressions:
    """The work of `testbed regress`."""

    def __init__(self, regressions: Sequence[Regression], folder: Path, live: Live):
        self._all, self._folder, self._live, self._began_s = regressions, folder, live, time.monotonic()

    def left_s(self) -> float:
        """Return the duration of the load that is still to come."""
        return sum((each.runs - each.tally.runs) * each.parsed.duration for each in self._all if each.is_open)

    def next_job(self, running: Sequence[Job]) -> Job | None:
        """Return a run, with the next seed, of the first finding that needs one."""
        for each in self._all:
            if each.is_open and each.tally.runs + sum(job.about is each for job in running) < each.runs:
                scenario = each.data | {"seed": each.parsed.seed + each.started}
                each.started += 1
                return Job(f"{slug(each.name)}-{each.started}", scenario, each)
        return None

    def record(self, job: Job, outcome: Outcome, records: Path | None) -> None:
        """Count a run, and keep the records of the first that fails."""
        if not job.about.tally.failed:
            job.about.record(outcome)
            if job.about.tally.failed and records:
                shutil.copytree(records, self._folder / RECORDS / job.about.name, dirs_exist_ok=True)

    def show(self, labs: int) -> None:
        """Show the runs of the findings that are not decided."""
        self._live.show(
            [f"{each.name}: {each.tally.runs} of {each.runs} runs" for each in self._all if each.is_open]
        )

    def publish(self, left_out: Sequence[str], inventory: str) -> None:
        """Write and show the results."""
        cases: list[junit.Case] = [(each.name, each.verdict, each.words) for each in self._all]
        cases += [(name, "skipped", "the cluster does not run its system") for name in left_out]
        suite = junit.suite("regress", cases, self._folder.name, time.monotonic() - self._began_s, {}, "")
        write_text(self._folder / "junit.xml", junit.document([suite]))
        rows = ((name, MARKS.get(verdict, verdict), text) for name, verdict, text in cases)
        write_summary(self._folder, f"## Findings\n\n{table(('finding', 'verdict', 'result'), rows)}\n")
        width = max(len(name) for name, _verdict, _text in cases)
        lines = [f"{name:<{width}}  {verdict:<7}  {text}" for name, verdict, text in cases]
        for records in self._folder.glob(f"{RECORDS}/*"):
            report_episode(records, inventory)
            lines.append(f"report  {os.path.relpath(records / 'report.html')}")
        self._live.say("\n".join(["", *lines, ""]))
