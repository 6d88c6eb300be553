# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The scenario: the description of a run, checked before any host is touched."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from difflib import get_close_matches
from pathlib import Path
from typing import Annotated, Any

from pydantic import AfterValidator, BeforeValidator, Field, PrivateAttr, ValidationInfo, model_validator

from ...module_utils.values import not_allowed
from ..cluster.outage import OutageDefinition
from ..inputs.fields import Duration, Instant, Scalar, short_name
from ..inputs.hand_written import HandWritten
from ..inputs.source_file import read_source
from ..inputs.validation import InputError, Mistakes, Source, parse_model, reasons_of
from ..records.plan import RECOVERY_WINDOW_S
from .conditions import Broken, Condition
from .expectation import expected_kind
from .locustfile import read_locustfile
from .promises import AbortCondition, Criteria, SteadyState
from .schedule import schedule_problems
from .search import Certified, Search
from .short_forms import translated
from .surprises import surprises
from .workload import Workload

SCENARIOS_DIR = Path(__file__).resolve().parents[3] / "scenarios"
# Used to check the conditions if the given duration is invalid.
_SOME_DURATION_S = 3600.0
# Not the name of a scenario: it means all scenarios of a folder.
ALL = "all"


def _with_types(entries: Any, info: ValidationInfo) -> Any:
    """Translate the short forms among the conditions."""
    duration_s = info.data.get("duration", _SOME_DURATION_S)
    return [_translated(entry, duration_s) for entry in entries] if isinstance(entries, list) else entries


def _translated(entry: Any, duration_s: float) -> Any:
    try:
        return translated(entry, duration_s)
    except ValueError as error:
        return Broken(tuple(reasons_of(error)))


class Scenario(HandWritten):
    """One scenario file."""

    name: Annotated[str, Field(min_length=1, max_length=100, description="Title in the report.")]
    description: Annotated[str, Field(description="Shown in the report.")] = ""
    system: Annotated[str, AfterValidator(short_name), Field(description="The system under test.")]
    options: Annotated[dict[str, Scalar], Field(description="Options that the system declares.")] = Field(
        default={}
    )
    node_count: (
        Annotated[int, Field(ge=2, description="Number of nodes that the cluster must have.")] | None
    ) = None
    seed: Annotated[int, Field(ge=0, description="Seed of all random choices.")] = 1
    duration: Annotated[Duration, Field(description="Duration of the load.")]
    time_scale: Annotated[
        float, Field(gt=0, le=100, description="Factor for the duration, the stages and the faults' times.")
    ] = 1.0
    workload: Annotated[Workload, Field(description="The load; by default the `load` of system.yml.")] = (
        Field(default_factory=lambda: Workload.model_validate({"engine": "command"}))
    )
    conditions: Annotated[list[Condition], BeforeValidator(_with_types), Field(description="The faults.")] = (
        Field(default=[])
    )
    steady_state: Annotated[
        list[SteadyState],
        Field(description="State that the system must be in before the run, and again after it."),
    ] = Field(default=[])
    recovery_wait: Annotated[
        Instant, Field(description="How long to wait after the end for the servers and the steady state.")
    ] = 30.0
    recovery_window: Annotated[
        Duration, Field(description="How long requests must keep succeeding to count as a recovery.")
    ] = RECOVERY_WINDOW_S
    outage: OutageDefinition = Field(default_factory=OutageDefinition)
    abort_conditions: Annotated[
        list[AbortCondition], Field(description="Limits that end the run early; all faults are reverted.")
    ] = Field(default=[])
    success_criteria: Criteria = Field(default={})
    expect: Annotated[str, Field(description="The kind of anomaly that must be found for a pass.")] = ""
    excuse_starvation: Annotated[
        bool, Field(description="Whether a timing criterion that is missed on a starved machine is unknown.")
    ] = True
    search: Annotated[Search, Field(description="What `testbed search` may draw.")] = Field(
        default_factory=Search
    )
    finding: Certified | None = Field(None, description="Written by `testbed search`, for `testbed regress`.")

    _source: Source | None = PrivateAttr(default=None)
    _locustfile: dict[str, Any] = PrivateAttr(default={})

    @property
    def locustfile(self) -> dict[str, Any]:
        """The content of its locustfile; empty without one."""
        return self._locustfile

    @model_validator(mode="after")
    def _sound(self) -> Scenario:
        if self.time_scale != 1.0:
            self._scale_times()
        if self.expect and self.workload.runs_commands:
            raise ValueError("expect: given with a command as the load; allowed: with a workload")
        if self.expect:
            self.expect = expected_kind(self.expect, self.workload)
            if "detection_power" in self.success_criteria:
                raise ValueError(
                    "expect: given with detection_power, which needs no anomaly; allowed: one of them"
                )
            self.success_criteria = self.success_criteria or {"data_consistency": 1.0}
        if not self.success_criteria and self.conditions and not self.workload.runs_commands:
            raise ValueError("success_criteria: is required but missing; only a load test has defaults")
        problems = [
            *schedule_problems(self.conditions, self.duration),
            *self.workload.stage_problems(self.duration),
        ]
        if problems:
            raise Mistakes(problems)
        return self

    def _scale_times(self) -> None:
        """Multiply all times by `time_scale`; those of faults are rounded to whole seconds."""
        self.duration *= self.time_scale
        for stage in self.workload.stages:
            stage.for_ *= self.time_scale
        for condition in self.conditions:
            condition.scale_times(self.time_scale)

    def source(self, scenario_id: str) -> Source:
        """Return the file that it was read from, for errors and warnings."""
        return self._source or Source(f"{scenario_id}.yml")


def own_scenarios() -> Path:
    """Return `scenarios/` of the current folder, or else that of this collection."""
    return Path("scenarios").resolve() if Path("scenarios").is_dir() else SCENARIOS_DIR


def find_scenario(name: str, folder: Path | None = None) -> Path:
    """Return the file of a scenario given by name or by path; raises InputError with the available names."""
    path = Path(name)
    if path.suffix in (".yml", ".yaml", ".json") and path.is_file():
        return path.resolve()
    gallery = sorted(SCENARIOS_DIR.parent.glob("gallery/*/scenarios"))
    folders = [folder] if folder else [*gallery, SCENARIOS_DIR, own_scenarios()]
    files = {file.stem: file for each in folders for file in sorted(each.glob("*.yml")) if file.stem != ALL}
    if name not in files:
        nearby = [each for each, file in files.items() if file.parent == folders[-1]]
        listed = {*nearby, *get_close_matches(name, files, n=1)} if nearby else files
        allowed = f"{not_allowed(name, listed)}; or the path of a .yml, plan.json or experiment's file"
        raise InputError([f"scenario: {allowed}"])
    return files[name]


def load_scenario(path: Path, overrides: Mapping[str, Any] | None = None) -> Scenario:
    """Read and check a scenario file, of which `overrides` replaces some keys; raises InputError."""
    data, source = read_source(path, path.name)
    if isinstance(data, Mapping):
        data = {**data, **(overrides or {})}
    scenario = parse_model(Scenario, data, source)
    unexpected = map(source.located, surprises(data.get("conditions", []), scenario.conditions))
    scenario._source = replace(source, warnings=[*source.warnings, *unexpected])
    if scenario.workload.engine == "locust":
        try:
            scenario._locustfile = read_locustfile(path.parent / scenario.workload.locustfile)
        except (OSError, ValueError) as error:
            raise source.refused([f"workload.locustfile: {error}"]) from None
    return scenario
