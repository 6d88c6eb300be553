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

from ...module_utils.mistake import Mistake, Mistakes, mistakes_in
from ...module_utils.record_format import UnknownFormat
from ...module_utils.values import not_among
from ..inputs.fields import Duration, Instant, Scalar, short_name
from ..inputs.hand_written import HandWritten
from ..inputs.source_file import read_source
from ..inputs.validation import InputError, Source, parse_model
from ..migrations.findings import Hosts, migrate_finding
from ..records.plan import RECOVERY_WINDOW_S
from ..system.outage import ScenarioOutage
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
        return Broken(tuple(mistakes_in(error)))


class Scenario(HandWritten):
    """One scenario file."""

    name: Annotated[str, Field(min_length=1, max_length=100)]
    """The title in the report."""
    description: str = ""
    """A text for the report."""
    system: Annotated[str, AfterValidator(short_name)]
    """The system under test. At least one node must run it."""
    options: dict[str, Scalar] = Field(default={})
    """[Settings of the system](scenarios.md#options) for this run."""
    node_count: Annotated[int, Field(ge=2)] | None = None
    """The number of nodes that the cluster must have.
    Default: any
    """
    seed: Annotated[int, Field(ge=0)] = 1
    """The seed of every random choice. `testbed run --seed` replaces it."""
    duration: Duration
    """How long the load lasts."""
    time_scale: Annotated[float, Field(gt=0, le=100)] = 1.0
    """A factor for `duration`, `stages` and the times of faults. `-e time_scale=0.1` makes a short run of any
    scenario.
    """
    workload: Workload = Field(default_factory=lambda: Workload.model_validate({"engine": "command"}))
    """The load.
    Default: the system's [`load`](system.md#load)
    """
    conditions: Annotated[list[Condition], BeforeValidator(_with_types)] = Field(default=[])
    """The faults."""
    steady_state: list[SteadyState] = Field(default=[])
    """What must hold before the run, and again after it."""
    recovery_wait: Instant = 30.0
    """The time after the end for the [servers](criteria.md#a-server-that-does-not-come-back) and the steady
    state to return. By default, it also lasts until the `single_points` that were hit must serve again.
    """
    recovery_window: Duration = RECOVERY_WINDOW_S
    """How long requests must keep succeeding after a fault, for
    [`recovery_time`](criteria.md#how-they-are-measured).
    """
    outage: ScenarioOutage = Field(default_factory=ScenarioOutage)
    """What counts as an outage, and how long one may last.
    Default: that of `system.yml`
    """
    abort_conditions: list[AbortCondition] = Field(default=[])
    """Limits that end the run early."""
    success_criteria: Criteria = Field(default={})
    """[The criteria](scenarios.md#success_criteria) and their thresholds.
    Required with `conditions`, except with `expect` or the system's `load`
    """
    expect: str = ""
    """A [kind of anomaly](anomalies.md#expecting-one) that must be found for a pass."""
    excuse_starvation: bool = True
    """Whether a verdict that a [starved machine](criteria.md#a-starved-machine) may have changed becomes
    `unknown`.
    """
    search: Search = Field(default_factory=Search)
    """What `testbed search` may draw."""
    finding: Certified | None = None
    """What a search or a grid has found with this scenario, for `testbed regress`."""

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
            raise Mistake("expect", given="with a command as the load", allowed="with a workload")
        if self.expect:
            self.expect = expected_kind(self.expect, self.workload)
            if "detection_power" in self.success_criteria:
                raise Mistake(
                    "expect", given="with detection_power, which needs no anomaly", allowed="one of them"
                )
            self.success_criteria = self.success_criteria or {"data_consistency": 1.0}
        if not self.success_criteria and self.conditions and not self.workload.runs_commands:
            raise Mistake("success_criteria", "is required but missing; only a load test has defaults")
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
        advice = "or the path of a .yml, plan.json or experiment's file"
        raise InputError(not_among("scenario", name, listed, advice=advice))
    return files[name]


def read_scenario_file(path: Path, hosts: Hosts | None = None) -> tuple[Any, Source]:
    """Return the unchecked data of a scenario or a stored finding, and its lines; raises InputError."""
    data, source = read_source(path, path.name)
    try:
        return migrate_finding(data, hosts), source
    except UnknownFormat as error:
        raise source.refused(error.mistake.under("finding")) from None
    except Mistake as mistake:
        raise source.refused(mistake) from None


def load_scenario(
    path: Path, overrides: Mapping[str, Any] | None = None, hosts: Hosts | None = None
) -> Scenario:
    """Read and check a scenario file, of which `overrides` replaces some keys; raises InputError."""
    data, source = read_scenario_file(path, hosts)
    if isinstance(data, Mapping):
        data = {**data, **(overrides or {})}
    scenario = parse_model(Scenario, data, source)
    unexpected = map(source.located, surprises(data.get("conditions", []), scenario.conditions))
    scenario._source = replace(source, warnings=[*source.warnings, *unexpected])
    if scenario.workload.engine == "locust":
        try:
            scenario._locustfile = read_locustfile(path.parent / scenario.workload.locustfile)
        except (OSError, ValueError) as error:
            raise source.refused(mistakes_in(error, "workload.locustfile")) from None
    return scenario
