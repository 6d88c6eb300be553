# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which stages run, in which order, and the steps of each. Pure."""

from __future__ import annotations

import shlex
import sys
from collections.abc import Iterator, Sequence
from itertools import groupby
from pathlib import Path

from ...module_utils.mistake import Mistake
from ...module_utils.values import not_among, quoted
from ...module_utils.words import duration
from ..inputs.validation import InputError, as_duration
from ..scenario.scenario import ALL
from .file import CONTEXTS, Stage
from .job import Job, Step


def selected(stages: Sequence[Stage], context: str) -> list[Stage]:
    """Return the stages that run in a context; raises InputError."""
    if context not in CONTEXTS:
        raise InputError(not_among("context", context, CONTEXTS))
    chosen = [stage for stage in stages if context in stage.contexts]
    if not chosen:
        raise InputError(Mistake("context", given=quoted(context), allowed="a context with a stage"))
    return chosen


def place_of(stages: Sequence[Stage], name: str) -> int:
    """Return the place of a stage, given by its name or slug; raises InputError."""
    for place, stage in enumerate(stages):
        if name in (stage.name, stage.slug):
            return place
    raise InputError(not_among("from", name, [stage.name for stage in stages]))


def job(
    number: int, stage: Stage, context: str, home: Path, scenarios: Sequence[Path], testbed_id: str
) -> Job:
    """Return the job of a stage."""
    return Job(
        name=stage.name, folder=f"{number}-{stage.slug}", home=str(home), time_limit_s=stage.time_limit,
        parallel=stage.parallel, required=context in stage.required, variables=stage.variables,
        cluster=str(home / stage.cluster) if stage.cluster else "", testbed_id=testbed_id,
        steps=[*steps(stage, scenarios), *campaign_steps(stage, home)],
    )  # fmt: skip


def steps(stage: Stage, scenarios: Sequence[Path]) -> Iterator[Step]:
    """Yield what a stage runs, in order."""
    if stage.contracts:
        only = {} if ALL in stage.contracts else {"contract": ",".join(stage.contracts)}
        yield Step(kind="contracts", name=", ".join(stage.contracts), playbook="contracts", variables=only)
    for path in scenarios:
        variables = {"scenario": str(path)}
        yield Step(kind="scenario", name=path.stem, playbook="run_scenario", variables=variables)
    if stage.tests:
        pytest = [sys.executable, "-m", "pytest", "-p", "no:pytest-ansible", *stage.tests]
        yield Step(kind="tests", name=" ".join(stage.tests), command=pytest)
    for command in stage.commands:
        yield Step(kind="command", name=command, command=shlex.split(command))


def campaign_steps(stage: Stage, home: Path) -> Iterator[Step]:
    """Yield the steps that come last, because they erase the cluster's data."""
    if stage.regress:
        names = [] if ALL in stage.regress else [_near(home, name) for name in stage.regress]
        variables = {"findings": names, "testbed_findings_dir": str(home / "findings")}
        yield Step(kind="regress", name=", ".join(stage.regress), playbook="regress", variables=variables)
    for search in stage.searches:
        variables = {"scenario": _near(home, search.scenario), "budget": as_duration(search.budget)}
        variables |= {"min_episodes": str(search.min_episodes)} if search.min_episodes else {}
        yield Step(kind="search", name=search.scenario, playbook="search", variables=variables)


def _near(home: Path, name: str) -> str:
    """Return the path of a file from the pipeline's folder, and a plain name unchanged."""
    return str(home / name) if Path(name).suffix in (".yml", ".yaml", ".json") else name


def groups(jobs: Sequence[Job]) -> list[list[Job]]:
    """Return groups that run one after another; the jobs of a group run at the same time."""
    alone = {job.name: 0 if job.parallel else place for place, job in enumerate(jobs, 1)}
    return [list(group) for _key, group in groupby(jobs, key=lambda job: alone[job.name])]


def overview(jobs: Sequence[Job]) -> str:
    """Describe what would run, and how long it would take at most."""
    lines, longest_s = [], 0.0
    for number, group in enumerate(groups(jobs), 1):
        longest_s += max(job.longest_s for job in group)
        for job in group:
            needed = "required" if job.required else "optional"
            together = ", in parallel" if len(group) > 1 else ""
            lines.append(f"{number}. {job.name}: {needed}, at most {duration(job.time_limit_s)}{together}")
            lines += [f"     cluster: {job.cluster}"] if job.cluster else []
            lines += [f"     {step.kind}: {step.name}" for step in job.steps]
    return "\n".join([*lines, f"At most {duration(longest_s)} in all, including the removal of clusters."])
