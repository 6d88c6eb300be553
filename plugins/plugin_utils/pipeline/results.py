# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The results of a pipeline, as in `pipeline.json`, and what they mean."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Literal

from pydantic import BaseModel

from ...module_utils.record_format import FORMAT, UnknownFormat, require_known_format
from ...module_utils.words import duration, listed
from ..inputs.validation import InputError
from ..records.judgement import gravest
from ..records.results import JudgedCriterion, Verdict
from ..records.run_records import write_json
from .job import Job

NAME = "pipeline.json"
Outcome = Literal["pass", "fail", "timeout", "unknown", "not run"]
# Why a stage ended before its last step.
Ended = Literal["", "timeout", "interrupted"]


class StepResult(BaseModel):
    """What became of one scenario, command or set of tests; `report` is relative to the stage's folder."""

    kind: str
    name: str
    verdict: Verdict
    reason: str = ""
    wall_s: float = 0.0
    report: str = ""
    missed: list[JudgedCriterion] = []
    output: list[str] = []
    """The last lines of a failed step without a report."""


class StageResult(BaseModel):
    """What became of a stage; `run` is the pipeline run that has its folder, empty if it has not started."""

    name: str
    required: bool
    time_limit_s: float
    folder: str
    run: str = ""
    outcome: Outcome = "not run"
    reason: str = ""
    interrupted: bool = False
    started_s: float = 0.0
    wall_s: float = 0.0
    steps: list[StepResult] = []

    @property
    def stops(self) -> bool:
        """Whether no further stage may start after this one."""
        return (self.required or self.interrupted) and self.outcome != "pass"


class PipelineResult(BaseModel):
    """The results of all stages of one pipeline run."""

    run: str
    title: str
    context: str
    started_at: str
    command: str = ""
    wall_s: float = 0.0
    stages: list[StageResult]
    left_over: list[str] = []
    """Inventories of clusters that could not be removed."""

    @property
    def verdict(self) -> Verdict:
        """The worst verdict of the stages that stop it; never a pass if a cluster is left over."""
        words = {"timeout": "fail", "not run": "unknown"}
        verdicts = [words.get(stage.outcome, stage.outcome) for stage in self.stages if stage.stops]
        verdicts += ["unknown"] if self.left_over else []
        return next((word for word in ("fail", "unknown") if word in verdicts), "pass")

    @property
    def stopped_at(self) -> StageResult | None:
        """The stage that stopped the pipeline; None if there is none."""
        return next((stage for stage in self.stages if stage.stops and stage.outcome != "not run"), None)

    @property
    def to_resume(self) -> str:
        """What to give as `-e from=`; empty if all required stages have passed."""
        return next((stage.folder.partition("-")[2] for stage in self.stages if stage.stops), "")

    @classmethod
    def read(cls, folder: Path) -> PipelineResult:
        """Return the results of a pipeline run; raises OSError or ValueError."""
        data = json.loads((folder / NAME).read_text(encoding="utf-8"))
        require_known_format(data, folder / NAME)
        return cls.model_validate(data)

    def write(self, folder: Path) -> None:
        """Write the results into the folder of the pipeline run."""
        write_json(folder / NAME, {"format": FORMAT, **self.model_dump()})


def judged(stage: StageResult, ended: Ended, problem: str = "") -> StageResult:
    """Return a stage with its outcome; `problem` says why its cluster could not be created, if so."""
    limit = f"It was stopped after its time limit of {duration(stage.time_limit_s)}."
    reasons = [{"timeout": limit, "interrupted": "It was interrupted."}.get(ended, ""), problem]
    reasons += [
        f"{step.name}: {step.reason}" for step in stage.steps if step.verdict != "pass" and step.reason
    ]
    verdicts: list[Verdict] = [
        *(step.verdict for step in stage.steps),
        "unknown" if ended or problem else "pass",
    ]
    outcome = "timeout" if ended == "timeout" else gravest(verdicts)
    return stage.model_copy(update={"outcome": outcome, "reason": " ".join(filter(None, reasons))})


def sentence(result: PipelineResult) -> str:
    """Describe the result of a pipeline in one or two sentences."""
    passed = sum(stage.outcome == "pass" for stage in result.stages)
    counted = f"{passed} of {len(result.stages)} stages passed."
    counted += "".join(f" The cluster {cluster} could not be removed." for cluster in result.left_over)
    stage = result.stopped_at
    if stage:
        return f"{stage.name} {_words(stage)}. {counted}"
    failed = [stage.name for stage in result.stages if stage.outcome not in ("pass", "not run")]
    if failed:
        return f"{counted} {listed(failed)} did not pass, but {'is' if len(failed) == 1 else 'are'} optional."
    return counted


def _words(stage: StageResult) -> str:
    words = {"fail": "failed", "timeout": f"took longer than {duration(stage.time_limit_s)}"}
    return words.get(stage.outcome, "is inconclusive")


def missed(stages: Sequence[StageResult]) -> Iterator[tuple[str, str, JudgedCriterion]]:
    """Yield the stage, the scenario and the criterion for every threshold that was missed."""
    for stage in stages:
        for step in stage.steps:
            for criterion in step.missed:
                yield stage.name, step.name, criterion


def planned(jobs: Sequence[Job], first: int, earlier: Mapping[str, StageResult]) -> list[StageResult]:
    """Return the results of a run that starts with job `first`; those before it are from an `earlier` run."""
    return [
        earlier[job.name] if place < first and job.name in earlier else not_run(job)
        for place, job in enumerate(jobs)
    ]


def not_run(job: Job) -> StageResult:
    """Return the result of a stage that has not started."""
    return StageResult(name=job.name, required=job.required, time_limit_s=job.time_limit_s, folder=job.folder)


def newest(runs_dir: Path, title: str, context: str) -> dict[str, StageResult]:
    """Return the stages that ran in the newest run of a pipeline in a context; raises InputError."""
    for file in sorted(runs_dir.glob(f"*/{NAME}"), reverse=True):
        try:
            result = PipelineResult.read(file.parent)
        except UnknownFormat as error:  # it may be the newest run of this pipeline
            raise InputError([str(error)]) from None
        except OSError, ValueError:
            continue
        if (result.title, result.context) == (title, context):
            return {stage.name: stage for stage in result.stages if stage.run}
    return {}
