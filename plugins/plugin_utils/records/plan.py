# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The plan of a run: what every node and generator does, as in `plan.json` (docs/reference/records.md)."""

from __future__ import annotations

import json
from collections.abc import Iterator
from itertools import groupby
from pathlib import Path
from typing import Annotated, Any, Literal

from pydantic import BeforeValidator, Field, PrivateAttr, ValidationError, model_validator

from ...module_utils.fault import Fault, fault_class, fault_kinds
from ...module_utils.load.filler import MAX_VALUE_SIZE
from ...module_utils.load.schedule import total
from ...module_utils.mistake import Mistake
from ...module_utils.values import text
from ..inputs.fields import Figure, Query, Scalar, Strict
from ..inputs.printable import printable
from ..inputs.validation import InputError, problems_of
from .early_ends import EarlyEnds, levels_until
from .exit_rules import ExitRules
from .format_1 import converted_plan

Seconds = Annotated[float, Field(ge=0, le=365 * 24 * 3600)]
Name = Annotated[str, Field(pattern=r"^[^/\x00-\x1f]{1,255}$")]
"""The name of a host or a scenario, which becomes part of paths."""
# The id from the scenario, or the fault type and a number; repetitions and turns append to it.
planned_id = text(
    r"[a-z][a-z0-9_-]{0,63}",
    "a lower-case letter, then at most 63 lower-case letters, digits, hyphens, underscores",
)
RECOVERY_WINDOW_S = 5.0
"""Seconds for which requests must keep succeeding after a fault, unless the scenario sets another time."""
LONGEST_OUTAGE = "longest_outage"
FaultClass = type[Fault]
Program = dict[str, Any]
"""A host's part of a fault; its keys are those of the fault type."""


def value_words(value: Any) -> str:
    """Return a state's value as readable text."""
    if isinstance(value, bool):
        return str(value).lower()
    return f"{value:g}" if isinstance(value, float) else f"{value}"


class PlannedScenario(Strict):
    """The scenario that the plan was compiled from."""

    name: Name
    title: str
    description: str
    system: str
    options: dict[str, Scalar]
    time_scale: float = 1.0


class PlannedHost(Strict):
    """A node or an observer."""

    name: Name
    address: str


class PlannedLink(Strict):
    """A link, and the delay that each end adds to what it sends."""

    between: Annotated[list[Name], Field(min_length=2, max_length=2)]
    latency_ms: Annotated[float, Field(ge=0)]
    back_ms: Annotated[float, Field(ge=0)]


class PlannedTopology(Strict):
    """The links between nodes; none for a full mesh without latency."""

    kind: str | None = None
    hub: Name | None = None
    links: list[PlannedLink] = Field(default=[])


class Bounded(Strict):
    """A value that must be equal to something, or above or below a limit."""

    is_: Annotated[Any, Field(alias="is")] = None
    above: Figure = None
    below: Figure = None
    at_most: Figure = None
    at_least: Figure = None

    @property
    def bounds(self) -> dict[str, Any]:
        """The bounds that are set, by their names in the plan."""
        return self.model_dump(by_alias=True, exclude_none=True, include=set(Bounded.model_fields))

    @property
    def bound_words(self) -> str:
        """The bound in words, such as ``is true`` or ``at least 3``."""
        return " and ".join(
            f"{key.replace('_', ' ')} {value_words(bound)}" for key, bound in self.bounds.items()
        )


class PlannedState(Bounded):
    """A state of the system on which a fault depends: its value, or any change of it."""

    state: str
    system: str = ""
    changed: bool | None = None
    within_s: float | None = None


class PlannedPlaybook(Strict):
    """What the controller gives `ansible-playbook`."""

    files: Annotated[list[str], Field(min_length=1)]
    arguments: list[str]

    @property
    def title(self) -> str:
        """The names of its files."""
        return printable(" ".join(Path(file).name for file in self.files), 200)


class PlannedFault(Strict):
    """One fault, with each host's part of it."""

    id: Annotated[str, BeforeValidator(planned_id)]
    type: str
    start_s: Seconds
    end_s: Seconds
    for_s: Seconds
    targets: list[Name]
    params: dict[str, Any]
    takes_down: bool
    nodes: dict[str, Program]
    power: dict[str, Program] = Field(default={})
    when: PlannedState | None = None
    where: PlannedState | None = None
    until: PlannedState | None = None
    playbook: PlannedPlaybook | None = None
    """If set, no host has a part, and `for_s` is only a limit."""

    @property
    def kind(self) -> FaultClass:
        """The class of its type; `Fault` itself if an old plan names a type that was removed."""
        return fault_class(self.type) if self.type in fault_kinds() else Fault


Mix = dict[str, Annotated[float, Field(ge=0)]]


class PlannedClient(Strict):
    """A group of clients."""

    name: Name
    pinned: bool
    endpoints: dict[str, str]
    weight: Annotated[float, Field(gt=0)]
    options: dict[str, Any]
    connections: Annotated[int, Field(ge=1)]
    mix: Mix | None = None
    follows_leader: bool = False


Level = Annotated[float, Field(ge=0, le=20000)]
Point = Annotated[list[Annotated[float, Field(ge=0)]], Field(min_length=2, max_length=2)]
"""Seconds and level."""


class PlannedLocustfile(Strict):
    """A locustfile: its module's name, the text of its files by path, and the system's port."""

    module: str
    files: dict[Annotated[str, Field(pattern=r"^([\w-]+/)*[\w-]+\.py$")], str]
    port: int


class PlannedRequest(Strict):
    """The request of a URL load; without a `status`, any of 2xx is a success."""

    tls: bool
    host: str
    port: int
    authority: str
    path: str
    method: str
    headers: dict[str, str]
    body: str
    status: list[int]


class PlannedOutage(Strict):
    """An outage lasts while more than `failing` of the due requests fail, or take longer than `slow_s`."""

    failing: Annotated[float, Field(ge=0, lt=1)] = 0.1
    slow_s: Seconds = 1.0


class PlannedLoad(Strict):
    """What one generator does."""

    host: Name
    generator: Name
    system: str
    workload: str
    seed: Annotated[int, Field(ge=0)]
    index: Annotated[int, Field(ge=0)]
    generators: Annotated[int, Field(ge=1)]
    closed: bool
    levels: Annotated[list[Point], Field(min_length=2)]
    requested_peak: Level
    think_time_s: Seconds
    duration_s: Seconds
    operation_timeout_s: Seconds
    requested_timeout_s: Seconds
    keys: Annotated[int, Field(ge=1)]
    operations_per_key: Annotated[int, Field(ge=1)]
    mix: Mix
    final_read_timeout_s: Seconds
    step_s: Seconds | None = None
    """The part of that time which is for a `recovery_step`, and ends when all nodes answer."""
    clients: Annotated[list[PlannedClient], Field(min_length=1)]
    locustfile: PlannedLocustfile | None = None
    command: list[str] | None = None
    """What the users run instead of operations; empty for a `request`, and for an image's test commands."""
    request: PlannedRequest | None = None
    endless: bool = False
    promise: str | None = None
    replicas: dict[str, str] | None = None
    """The nodes that are read at the end until they agree, if the promise asks for that."""
    value_size: Annotated[int, Field(ge=1, le=MAX_VALUE_SIZE)] | None = None

    @property
    def has_workload(self) -> bool:
        """Whether it sends the operations of a workload through the system's client."""
        return not self.locustfile and self.command is None

    @property
    def peak(self) -> float:
        """The highest rate, or number of users, of all generators of this workload together."""
        return max(level for _at_s, level in self.levels)


class PlannedCriterion(Strict):
    """A success criterion; one with a `query` is measured by PromQL, and has its own unit."""

    name: str
    threshold: float
    comparison: Literal[">=", "<=", ">", "<", "=="]
    query: Query = None
    unit: str = ""


class PlannedSteadyState(Bounded):
    """A state of the system, or a PromQL expression, that must hold before and after the run."""

    state: str | None = None
    promql: Query = None
    nodes: Literal["any", "all"] | None = None

    @property
    def words(self) -> str:
        """The condition in words, such as `healthy is true on all nodes` or `up{...} above 3`."""
        where = f" on {self.nodes} nodes" if self.nodes else ""
        return f"{self.state or self.promql} {self.bound_words}{where}"


class PlannedAbort(Bounded):
    """A measure that ends the run early if it stays above or below a bound for `for_s`."""

    measure: str
    for_s: Seconds


class MinimumLoad(Strict):
    """The minimum load for a run to be judged."""

    operations: int
    rate_share: float


class PlannedSeries(Strict):
    """One Prometheus series to store with the run."""

    name: str
    title: str
    unit: str
    query: str
    criterion: str | None


class PlannedMonitor(Strict):
    """The endpoints that the first observer probes, and the series it fetches from Prometheus."""

    system: str
    endpoints: dict[str, str]
    probe_every_s: Annotated[float, Field(gt=0)] | None = None
    prometheus: str
    series: list[PlannedSeries]


class PlannedLogs(Strict):
    """The logs that the judge searches for errors, and the patterns that match an error."""

    nodes: list[Name]
    units: list[Name]
    errors: list[str]
    units_by_node: dict[Name, list[Name]] = Field(default={})
    """Only for a system with tiers; otherwise, each node has all `units`."""

    def units_on(self, node: str) -> list[str]:
        """Return the units that a node has."""
        return self.units_by_node.get(node, []) if self.units_by_node else self.units


class PlannedCheck(Strict):
    """A named check, which each of its nodes asks; `http` has a `host`, a `port` and a `path`."""

    name: str
    rule: Literal["always", "eventually", "sometimes"]
    nodes: list[Name]
    command: list[str] = Field(default=[])
    sql: str = ""
    http: dict[str, str | int] = Field(default={})
    log: str = ""
    database: str = ""
    user: str = ""
    port: int = 0
    violated_status: int = 0
    lists_ids: bool = False
    """Whether it lists the stored ids of the load's commands, and not violations."""
    every_s: Seconds
    timeout_s: Seconds
    within_s: Seconds


class PlannedVerify(Strict):
    """The user's tests and playbooks, which the controller runs; without `paths`, there are none."""

    paths: list[str] = Field(default=[])
    arguments: list[str] = Field(default=[])
    python: str = ""
    allow_failing: bool = False
    within_s: Seconds = 0.0
    timeout_s: Seconds = 0.0


class PlannedChecks(Strict):
    """The named checks, and the `nodes` that note their connections and read `assertions`."""

    named: list[PlannedCheck] = Field(default=[])
    assertions: bool = False
    nodes: list[Name] = Field(default=[])
    further_addresses: dict[str, Name] = Field(default={})
    """The node that has each address, besides its first one."""
    floating_addresses: list[str] = Field(default=[])
    verify: PlannedVerify = PlannedVerify()

    @property
    def listing_ids(self) -> list[PlannedCheck]:
        """The checks that `system.yml` has under `acknowledged`."""
        return [check for check in self.named if check.lists_ids]


class Plan(Strict):
    """The whole plan. Parts with a default are missing from plans of earlier versions."""

    format: Literal[1, 2]
    scenario: PlannedScenario
    seed: Annotated[int, Field(ge=0)]
    duration_s: Annotated[float, Field(gt=0, le=365 * 24 * 3600)]
    sample_every_s: Annotated[float, Field(gt=0)] = 1.0
    testbed_id: str
    role_variables: dict[str, int | str | list[str]] = Field(default={})
    topology: PlannedTopology = PlannedTopology()
    nodes: Annotated[list[PlannedHost], Field(min_length=1)]
    observers: Annotated[list[PlannedHost], Field(min_length=1)]
    faults: list[PlannedFault]
    load: list[PlannedLoad]
    find_limit: PlannedCriterion | None = None
    criteria: list[PlannedCriterion]
    steady_state: list[PlannedSteadyState]
    recovery_wait_s: Seconds
    recovery_step_in_run: bool = False
    """Whether the system may need the operator's step, so that the final read waits for it."""
    expected_steps: dict[str, str] = Field(default={})
    """By system, the cause for which it may need its `recovery_step`, such as `an outage`."""
    damaged_systems: dict[str, list[str]] = Field(default={})
    """By the id of a fault that damages a file, the systems whose data that is; only if there are several."""
    replica_groups: list[list[Name]] = Field(default=[])
    """The system works only while a majority of each group does; by default, the members are one group."""
    recovery_window_s: Annotated[Seconds, Field(gt=0)] = RECOVERY_WINDOW_S
    outage: PlannedOutage = PlannedOutage()
    holders: dict[str, Name] = Field(default={})
    """By floating address, the node that the scenario's name for its holder was taken to mean."""
    restarts: dict[Name, list[Name]] = Field(default={})
    """By node, the units that must come back by themselves after a crash."""
    excuse_starvation: bool = True
    expect: str = ""
    backends: list[str] = Field(default=[])
    """The members that clients do not talk to."""
    jobs: list[str] = Field(default=[])
    """The nodes whose containers run once, and have ended before the run."""
    abort_conditions: list[PlannedAbort]
    minimum_load: MinimumLoad
    logs: PlannedLogs = PlannedLogs(nodes=[], units=[], errors=[])
    exits: ExitRules = ExitRules()
    checks: PlannedChecks = PlannedChecks()
    monitor: PlannedMonitor

    _is_shortened: bool = PrivateAttr(default=False)

    @model_validator(mode="after")
    def _judges_something(self) -> Plan:
        if not (self.criteria or self.runs_commands):
            raise Mistake("criteria", given="none", allowed="at least one")
        return self

    @classmethod
    def read(cls, folder: Path) -> Plan:
        """Return the plan of a run, compiled by any version; raises InputError with one sentence.

        What has ended early has its real end, so that every reader sees the run as it was carried out.
        """
        try:
            data = json.loads((folder / "plan.json").read_text(encoding="utf-8"))
            return cls.model_validate(converted_plan(data), extra="ignore").ended(EarlyEnds.read(folder))
        except FileNotFoundError:
            raise InputError(["plan.json is missing."]) from None
        except ValidationError as error:
            raise InputError([f"plan.json cannot be read: {problems_of(cls, error)[0]}."]) from None
        except (InputError, OSError, ValueError, RecursionError) as error:
            raise InputError([f"plan.json cannot be read: {error}."]) from None

    def ended(self, ends: EarlyEnds) -> Plan:
        """Return the plan with earlier ends of its playbooks and of its load."""
        if ends == EarlyEnds():
            return self
        plan = self.model_copy(deep=True)
        for fault, _playbook in plan.playbooks:
            fault.end_s = min(fault.end_s, ends.faults_s.get(fault.id, fault.end_s))
            fault.start_s = min(fault.start_s, fault.end_s)  # it was left out
        if ends.load_s and ends.load_s < plan.duration_s:
            plan.duration_s = ends.load_s
            plan._is_shortened = True
            for part in plan.load:
                part.duration_s = ends.load_s
                part.levels = levels_until(part.levels, ends.load_s)
        return plan

    @property
    def lacks_its_tail(self) -> bool:
        """Whether the load after the last fault was cut short; the end of a playbook only moves it."""
        return self._is_shortened and not self.playbooks

    @property
    def playbooks(self) -> list[tuple[PlannedFault, PlannedPlaybook]]:
        """The faults that are playbooks, in the order of their starts."""
        by_start = sorted(self.faults, key=lambda fault: fault.start_s)
        return [(fault, fault.playbook) for fault in by_start if fault.playbook]

    @property
    def hosts(self) -> list[str]:
        """Names of all nodes and observers; an attached host can be both."""
        return list(dict.fromkeys(host.name for host in (*self.nodes, *self.observers)))

    @property
    def members(self) -> list[str]:
        """Names of the nodes that run the system."""
        return [node.name for node in self.nodes if node.name in (*self.monitor.endpoints, *self.backends)]

    @property
    def served_by(self) -> list[str]:
        """Names of the members that clients talk to; only these have states."""
        return [node.name for node in self.nodes if node.name in self.monitor.endpoints]

    @property
    def runs_commands(self) -> bool:
        """Whether the load is the one that `system.yml` brings along."""
        return any(part.command is not None for part in self.load)

    @property
    def has_checks(self) -> bool:
        """Whether there are named checks or assertions to judge."""
        return bool(self.checks.named or self.checks.assertions)

    @property
    def asking_hosts(self) -> list[str]:
        """Names of the hosts that ask checks or read assertions."""
        asking = {node for each in self.checks.named if not each.log for node in each.nodes}
        return sorted(asking.union(self.checks.nodes * self.checks.assertions))

    @property
    def active_load(self) -> list[PlannedLoad]:
        """The generators that send anything."""
        return [part for part in self.load if part.peak]

    @property
    def closed(self) -> bool:
        """Whether users decide how many operations are sent, by waiting for each answer."""
        return any(part.closed for part in self.load)

    @property
    def operations(self) -> float | None:
        """Number of operations that all generators together send; None in a closed loop."""
        if self.closed:
            return None
        return sum(total(part.levels) / part.generators for part in self.load)

    def workloads(self) -> Iterator[tuple[PlannedLoad, list[str]]]:
        """Yield the first generator of each workload, and the hosts of all its generators."""
        for _name, parts in groupby(self.load, key=lambda part: part.workload):
            first, *others = parts
            yield first, list(dict.fromkeys(part.host for part in (first, *others)))

    @property
    def peak_rate(self) -> float | None:
        """The highest planned rate, in operations per second; None in a closed loop."""
        if self.closed:
            return None
        return sum(part.peak / part.generators for part in self.load)

    def clients(self, *, pinned: bool) -> set[str]:
        """Return the names of client groups that are pinned to one node, or of those that are not."""
        return {client.name for part in self.load for client in part.clients if client.pinned is pinned}

    def fault(self, name: str) -> PlannedFault:
        """Return the fault with this id."""
        return next(fault for fault in self.faults if fault.id == name)
