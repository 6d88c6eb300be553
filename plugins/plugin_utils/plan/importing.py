# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Compile a scenario file, a Chaos Toolkit experiment, a playbook or a saved plan."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from typing import Any

import yaml

from ...module_utils.cluster_view import ClusterView
from ...module_utils.mistake import Mistake
from ...module_utils.values import not_among, quoted
from ..chaos_toolkit.experiment import is_experiment, translate
from ..chaos_toolkit.words import Surroundings
from ..inputs.source_file import read_source
from ..inputs.text import read_text
from ..inputs.validation import InputError, Source, as_duration, parse_model
from ..records.plan import Plan
from ..scenario.scenario import Scenario, load_scenario
from ..scenario.workload import Workload
from .compiler import compile_plan, plan_text
from .playbook_scenario import NamedPlaybook, named_playbook, scenario_of
from .promises import promises_of
from .saved import load_plan
from .warnings import plan_warnings, scenario_warnings


@dataclass(frozen=True)
class Importing:
    """Options for a scenario, and for importing an experiment."""

    allow_unmapped: bool = False
    # Nodes for commands without ssh.
    nodes: Sequence[str] = ()
    # Keys that replace those of a scenario.
    overrides: Mapping[str, Any] = field(default_factory=dict)


@dataclass(frozen=True)
class Compiled:
    """A plan, also as JSON data and as text; for an experiment, its scenario and the unmapped parts."""

    data: dict[str, Any]
    text: str
    imported: str | None = None
    unmapped: Sequence[str] = ()
    warnings: Sequence[str] = ()

    @cached_property
    def plan(self) -> Plan:
        """The plan, as every later step reads it from its text."""
        return Plan.model_validate_json(self.text)


def compiled(path: Path, cluster: ClusterView, how: Importing) -> Compiled:
    """Compile a scenario, experiment or saved plan; raises InputError with one line for each mistake."""
    if is_saved_plan(path):
        for key, value in how.overrides.items():
            raise InputError(
                Mistake(key, given=f"{quoted(value)} for a saved plan", allowed="only for a scenario")
            )
        plan, text = load_plan(path, cluster)
        return Compiled(plan, text, warnings=list(plan_warnings(plan, cluster)))
    if named := named_playbook(path, cluster):
        return _of_playbook(path, named, how)
    data, source = read_source(path, path.name)
    if not is_experiment(data):
        return _compiled(path, load_scenario(path, how.overrides, cluster), cluster)
    return _imported(path, data, source, cluster, how)


def _of_playbook(path: Path, named: NamedPlaybook, how: Importing) -> Compiled:
    plain = json.loads(json.dumps(scenario_of(named)))  # PyYAML cannot dump Ansible's string types
    scenario = parse_model(Scenario, {**plain, **how.overrides}, Source(path.name))
    text = "---\n" + yaml.safe_dump(plain, sort_keys=False, width=100, default_flow_style=None)
    return replace(_compiled(path, scenario, named.cluster), imported=text)


def _imported(path: Path, data: Any, source: Source, cluster: ClusterView, how: Importing) -> Compiled:
    """Compile an experiment; errors and warnings refer to its activities."""
    for name in how.nodes:
        if name not in cluster.nodes:
            raise InputError(not_among("experiment_nodes", name, cluster.nodes))
    system = next(iter(sorted(cluster.workloads)), "")
    around = Surroundings(
        cluster.nodes,
        list(cluster.observers),
        list(how.nodes),
        floating_addresses=list(cluster.floating_addresses),
        further_addresses=cluster.further_addresses,
    )
    try:
        done = translate(data, system, around)
    except InputError as error:
        raise source.refused(error.mistakes) from None
    if done.unmapped and not how.allow_unmapped:
        hint = "nothing was run; -e allow_unmapped=true skips the items above"
        raise source.refused([*done.unmapped, Mistake(reason=hint)])
    fitted = _with_load_of_system(done.scenario, cluster)
    plain = json.loads(json.dumps(fitted))  # PyYAML cannot dump Ansible's string types
    imported = "---\n" + yaml.safe_dump(plain, sort_keys=False, width=100, allow_unicode=True)
    try:
        scenario = parse_model(Scenario, {**plain, **how.overrides}, Source(path.name))
        read = _compiled(path, scenario, cluster)
    except InputError as error:
        system_file = promises_of(system, cluster).source.name
        if all(mistake.file == system_file for mistake in error.mistakes):
            raise  # the experiment has no such keys
        raise source.refused(map(done.in_experiment, error.mistakes)) from None
    warnings = [*source.warnings, *map(source.located, done.warnings), *read.warnings]
    return replace(read, imported=imported, unmapped=list(map(str, done.unmapped)), warnings=warnings)


def _with_load_of_system(scenario: dict[str, Any], cluster: ClusterView) -> dict[str, Any]:
    """Return the scenario of an experiment with a load that its system has, as an experiment names none."""
    system = scenario["system"]
    workloads = cluster.workloads.get(system, ())
    if Workload.model_fields["type"].default in workloads:
        return scenario
    promises = promises_of(system, cluster)
    if workloads and not promises.has_load:
        return {**scenario, "workload": {**scenario["workload"], "type": workloads[0]}}
    criteria = dict(scenario["success_criteria"])
    del criteria["data_consistency"]  # it needs a client's history; the checks of system.yml still apply
    if promises.longest_outage is not None:
        criteria["longest_outage"] = as_duration(promises.longest_outage)
    without_workload = {key: value for key, value in scenario.items() if key != "workload"}
    return {**without_workload, "success_criteria": criteria}


def is_saved_plan(path: Path) -> bool:
    """Whether a file is a plan: JSON, but no scenario or experiment. `load_plan` reports invalid JSON."""
    if path.suffix != ".json":
        return False
    try:
        data = json.loads(read_text(path, path.name))
    except ValueError, RecursionError:
        return True
    is_scenario = isinstance(data, dict) and not data.keys().isdisjoint({"system", "duration", "workload"})
    return not (is_scenario or is_experiment(data))


def _compiled(path: Path, scenario: Scenario, cluster: ClusterView) -> Compiled:
    plan = compile_plan(path.stem, scenario, cluster)
    source = scenario.source(path.stem)
    warnings = [*source.warnings, *map(source.located, scenario_warnings(scenario, cluster))]
    return Compiled(plan, plan_text(plan), warnings=[*warnings, *plan_warnings(plan, cluster)])
