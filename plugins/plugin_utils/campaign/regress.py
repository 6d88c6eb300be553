# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run each finding often enough that a bug which is still there is unlikely to be missed."""

from __future__ import annotations

import contextlib
import os
import shlex
import shutil
import time
from collections.abc import Sequence
from pathlib import Path

from ...module_utils.checks.sighting import SOMETIMES
from ...module_utils.cluster_view import ClusterView
from ...module_utils.linux.files import write_text
from ...module_utils.mistake import Mistake
from ...module_utils.values import not_among, quoted
from ..inputs.fields import share
from ..inputs.validation import InputError
from ..plan.compiler import compile_plan
from ..records.kind import Kind, Source, log_error_key
from ..records.plan import Plan
from ..report import junit
from ..report.markdown import MARKS, table, write_summary
from ..scenario.scenario import load_scenario, read_scenario_file
from ..strategy.findings.nearby_plans import nearby_plans
from ..strategy.findings.regression import Regression
from ..strategy.findings.statistics import Tally, runs_to_see
from ..strategy.outcome import Outcome
from .beginning import require_reset
from .job import Job
from .live import Live
from .publish import report_episode
from .summary import RECORDS, slug

MISS = "1%"


def _parse_miss(given: str) -> float:
    """Return the accepted chance of missing a bug; raises InputError."""
    with contextlib.suppress(ValueError):
        if 1e-9 <= (miss := share(given)) <= 0.5:
            return float(miss)
    raise InputError(
        Mistake("miss", given=quoted(given), allowed="a chance above 0 and up to 50%, such as 1% or 0.01")
    )


def choose(
    names: Sequence[str], folder: Path, cluster: ClusterView, miss: str
) -> tuple[list[Regression], list[str]]:
    """Return the named findings, or all for the cluster's systems and those left out; raises InputError."""
    files = {path.stem: path for path in sorted(folder.glob("*")) if path.suffix in (".yml", ".yaml")}
    for name in (name for name in names if name not in files and not Path(name).is_file()):
        raise InputError(not_among("finding", name, files, advice="or the path of a finding"))
    paths = [files.get(name, Path(name)) for name in dict.fromkeys(names or files)]
    every = [_read(path, cluster, _parse_miss(miss)) for path in paths]
    chosen = [each for each in every if names or each.parsed.system in cluster.workloads]
    if not chosen:
        systems = " or ".join(cluster.workloads)
        raise InputError(
            [f"{os.path.relpath(folder)}: has no finding for {systems}; `testbed search` writes them"]
        )
    for each in chosen:
        plan = Plan.model_validate(compile_plan(each.name, each.parsed, cluster))
        each.missing_check = missing_check(Kind.read(each.kind), plan)
        require_reset(each.parsed.system, cluster)
        each.add_versions(nearby_plans(each.data, cluster))
    return chosen, [each.name for each in every if each not in chosen]


def missing_check(kind: Kind, plan: Plan) -> str:
    """Return the check or the pattern that a finding needs, if a plan does not have it; else nothing. Pure.

    Only runs can tell whether an assertion, a test command or a test of the user's is still there.
    """
    if kind.is_of_check and not (plan.checks.assertions or plan.checks.verify.paths):
        names = [check.name for check in plan.checks.named if check.rule != SOMETIMES]
        return "" if kind.name in names else f'the check "{kind.name}"'
    if kind.source == Source.LOG and kind.key not in map(log_error_key, plan.logs.errors):
        return f"{quoted(kind.name.strip())} under log_errors"
    return ""


def _read(path: Path, cluster: ClusterView, miss: float) -> Regression:
    parsed, (data, source) = load_scenario(path, hosts=cluster), read_scenario_file(path, cluster)
    if parsed.finding is None:
        raise source.refused(
            Mistake(
                "finding",
                "is required but missing",
                allowed="a file that `testbed search` wrote into findings/, which says how often it fails",
                advice=f"for any other scenario, use `testbed run {shlex.quote(os.path.relpath(path))}`",
            )
        )
    if parsed.expect:
        raise source.refused(
            Mistake("expect", given="in a finding", allowed="none, as any anomaly fails a regression")
        )
    least_rate = Tally(parsed.finding.failed, parsed.finding.runs).interval[0]
    return Regression(path.stem, data, parsed, parsed.finding.kind, least_rate, runs_to_see(least_rate, miss))


class Regressions:
    """The work of `testbed regress`."""

    def __init__(self, regressions: Sequence[Regression], folder: Path, live: Live):
        self._all, self._folder, self._live, self._began_s = regressions, folder, live, time.monotonic()

    def left_s(self) -> float:
        """Return the duration of the load that is still to come."""
        return sum(
            max(version.runs - version.tally.runs, 1) * each.parsed.duration
            for each in self._all
            for version in each.versions
            if each.is_open and version.is_open
        )

    def next_job(self, running: Sequence[Job], needs_reset: bool = False) -> Job | None:
        """Return a run, with the next seed, of the first finding that needs one."""
        for each in self._all:
            if each.is_open and (version := each.next_version([job.about[1] for job in running])):
                scenario = version.scenario | {"seed": each.parsed.seed + each.started}
                each.started += 1
                name = f"{slug(each.name)}-{each.started}"
                return Job(name, scenario, (each, version))
        return None

    def record(self, job: Job, outcome: Outcome, records: Path | None) -> None:
        """Count a run, and keep the records of the first that fails, or else of an open hang."""
        regression, version = job.about
        had_failed, had_hung, kept = (
            regression.has_failed,
            version.hang,
            self._folder / RECORDS / regression.name,
        )
        regression.record(outcome, version)
        if had_failed:
            return
        if records and (regression.has_failed or (version.hang and not had_hung)):
            shutil.rmtree(kept, ignore_errors=True)
            shutil.copytree(records, kept)

    def show(self, labs: int) -> None:
        """Show the runs of the findings that are not decided."""
        self._live.show(
            [
                f"{each.name}: {sum(one.tally.runs for one in each.versions)} of "
                f"{sum(one.runs for one in each.versions)} runs"
                for each in self._all
                if each.is_open
            ]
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
