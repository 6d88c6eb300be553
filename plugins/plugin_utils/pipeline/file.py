# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Pipeline files (`pipeline.yml`), their validation and their JSON Schema."""

from __future__ import annotations

import math
import re
import shlex
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path
from typing import Annotated, Any, Literal, get_args

from pydantic import AfterValidator, Field, PlainValidator, WithJsonSchema, model_validator

from ...module_utils.mistake import Mistake, Mistakes
from ...module_utils.values import quoted
from ..inputs.fields import Duration, Scalar, Strict
from ..inputs.key_schema import plain_schema
from ..inputs.source_file import read_source
from ..inputs.validation import InputError, Source, no_effect, parse_model
from ..strategy.coverage import MIN_EPISODES, MOST_MIN_EPISODES

Context = Literal["feature", "main", "release"]
CONTEXTS: tuple[Context, ...] = get_args(Context)


def _required(value: object) -> list[str]:
    """Return the contexts in which a stage must pass."""
    if isinstance(value, bool):
        return list(CONTEXTS) if value else []
    if isinstance(value, list) and all(context in CONTEXTS for context in value):
        return value
    raise Mistake(given=quoted(value), allowed=f"true, false or a list of contexts ({', '.join(CONTEXTS)})")


def _command(text: str) -> str:
    try:
        words = shlex.split(text)
    except ValueError as error:
        raise Mistake(given=quoted(text), allowed=f"a command with its arguments ({error})") from None
    if not words:
        raise Mistake(given=quoted(text), allowed="a command with its arguments")
    return text


Required = Annotated[
    list[str],
    PlainValidator(_required),
    WithJsonSchema({"anyOf": [{"type": "boolean"}, {"type": "array", "items": {"enum": list(CONTEXTS)}}]}),
]
Text = Annotated[str, Field(min_length=1)]
Command = Annotated[str, Field(min_length=1), AfterValidator(_command)]


class StageSearch(Strict):
    """A search for failures."""

    scenario: Annotated[Text, Field(description="A scenario, or the name of a system.")]
    budget: Annotated[Duration, Field(description="For searching, shrinking and certifying.")]
    min_episodes: Annotated[int, Field(ge=1, le=MOST_MIN_EPISODES)] | None = Field(
        default=None, description=f"Judged episodes that a pass needs; by default {MIN_EPISODES}."
    )


class Stage(Strict):
    """A stage, and what it runs."""

    name: Annotated[str, Field(max_length=60, pattern=r"[A-Za-z0-9]", description="Unique name.")]
    time_limit: Annotated[
        Duration,
        Field(description="The stage is stopped after this time, cluster creation included."),
    ]
    parallel: Annotated[
        bool, Field(description="Whether it runs at the same time as the parallel stages next to it.")
    ] = False
    contexts: list[Context] = Field(default=list(CONTEXTS), min_length=1, description="Where the stage runs.")
    required: Required = Field(
        default=list(CONTEXTS),
        description="Whether a failure stops the pipeline; or the contexts where it does.",
    )
    cluster: Annotated[
        Text | None,
        Field(description="Folder of the inventory from which the stage creates its own cluster."),
    ] = None
    contracts: list[Text] = Field(default=[], description="Contracts to check, or `all`.")
    scenarios: list[Text] = Field(default=[], description="Scenarios to run, or `all`.")
    regress: list[Text] = Field(default=[], description="Findings to run again, or `all`.")
    searches: list[StageSearch] = Field(default=[], description="Searches for failures.")
    tests: list[Text] = Field(default=[], description="Files or folders for pytest.")
    commands: list[Command] = Field(default=[], description="Other commands, without a shell.")
    variables: dict[str, Scalar] = Field(default={}, description="Variables for all of its playbooks.")

    @property
    def slug(self) -> str:
        """The name as `-e from=` and folders have it: lower-case words with hyphens."""
        return re.sub(r"[^a-z0-9]+", "-", self.name.lower()).strip("-")


class Pipeline(Strict):
    """A pipeline file."""

    name: Annotated[Text, Field(max_length=100, description="Title of the report.")]
    stages: Annotated[list[Stage], Field(min_length=1, description="The stages, in order.")]

    @model_validator(mode="after")
    def _sound(self) -> Pipeline:
        problems = [*_repeated(self.stages), *_incomplete(self.stages)]
        if problems:
            raise Mistakes(problems)
        return self


def _repeated(stages: list[Stage]) -> Iterator[Mistake]:
    first: dict[str, int] = {}
    for number, stage in enumerate(stages):
        before = first.setdefault(stage.slug, number)
        if before != number:
            yield Mistake(
                f"stages[{number}].name",
                given=f"{quoted(stage.name)}, the name of stages[{before}]",
                allowed="a different name for each stage",
            )


def _incomplete(stages: list[Stage]) -> Iterator[Mistake]:
    for number, stage in enumerate(stages):
        has_episodes = stage.regress or stage.searches
        if not (stage.contracts or stage.scenarios or stage.tests or stage.commands or has_episodes):
            allowed = "contracts, scenarios, regress, searches, tests or commands"
            yield Mistake(f"stages[{number}]", given="nothing to run", allowed=allowed)
        if (stage.contracts or stage.scenarios) and not stage.cluster:
            yield Mistake(f"stages[{number}].cluster", "is required for contracts and scenarios but missing")
        elif has_episodes and not stage.cluster:
            yield Mistake(f"stages[{number}].cluster", "is required for regress and searches but missing")


def unused_parts(stages: list[Stage]) -> Iterator[Mistake]:
    """Yield a warning for each key of a stage that can have no effect."""
    for number, stage in enumerate(stages):
        if stage.variables and not stage.cluster:
            yield no_effect(f"stages[{number}].variables", "a stage without a cluster runs no playbook")
        if len(stage.required) < len(CONTEXTS):
            for context in (each for each in stage.required if each not in stage.contexts):
                yield no_effect(f"stages[{number}].required", f"the stage does not run in {context}")
        if stage.parallel and not any(_next_to_parallel(stage, stages, each) for each in stage.contexts):
            yield no_effect(f"stages[{number}].parallel", "no stage next to it is parallel")


def _next_to_parallel(stage: Stage, stages: list[Stage], context: str) -> bool:
    pairs = pairwise(each for each in stages if context in each.contexts)
    return any(stage in pair and all(each.parallel for each in pair) for pair in pairs)


def load_pipeline(path: Path, limit_scale: float = 1.0) -> tuple[Pipeline, Source]:
    """Read and check a pipeline file, and multiply its time limits; raises InputError."""
    if not 0 < limit_scale < math.inf:
        raise InputError(Mistake("limit_scale", given=f"{limit_scale:g}", allowed="a factor above 0"))
    data, source = read_source(path, path.name)
    pipeline = parse_model(Pipeline, data, source)
    for stage in pipeline.stages:
        stage.time_limit *= limit_scale
    return pipeline, source


def pipeline_schema() -> dict[str, Any]:
    """Return the schema of a whole file."""
    return plain_schema(Pipeline, "A CI pipeline of the Foundation Testbed")
