# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the parts of a valid scenario that can have no effect. Each line starts with its key."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping
from typing import Any

from ...module_utils.cluster_view import ClusterView
from ...module_utils.mistake import Mistake
from ...module_utils.words import listed
from ...module_utils.workload import workload_class
from ..inputs.validation import no_effect
from ..judge.criteria import GENERAL, all_criteria
from ..scenario.locustfile import load_shapes
from ..scenario.promises import is_built_in, threshold
from ..scenario.scenario import Scenario
from ..system.client_warnings import client_warnings
from ..system.system_warnings import template_warnings


def unused_parts(scenario: Scenario, cluster: ClusterView) -> Iterator[Mistake]:
    """Yield a warning for each such part."""
    for warning in (*_of_load(scenario, cluster), *_of_clients(scenario, cluster)):
        yield warning.under("workload")
    yield from _of_conditions(scenario, cluster)
    yield from _of_abort_conditions(scenario, cluster)
    yield from _of_criteria(scenario, cluster)


def _of_load(scenario: Scenario, cluster: ClusterView) -> Iterator[Mistake]:
    load = scenario.workload
    if load.runs_commands:
        return
    given, names = load.model_fields_set, [each.type for each in load.workloads]
    if load.types and "type" in given:
        yield no_effect("type", "types is given")
    for key, entries in (("types", load.types), ("clients", load.clients)):
        if len(entries) == 1 and entries[0].weight != 1:
            yield no_effect(f"{key}[0].weight", "there is no other entry")
    if load.mix and all(group.mix for group in load.clients):
        yield no_effect("mix", "every entry of clients has its own")
    for key in sorted(given):
        if all(key in workload_class(name, scenario.system).ignores for name in names):
            yield no_effect(key, f"it does not apply to {listed(names)}")
    for shape in load_shapes(scenario.locustfile):
        warning = no_effect(shape, "users and stages set the load, not a LoadTestShape")
        yield Mistake("locustfile", str(warning))
    if load.closed and "minimum_rate_share" in given:
        yield no_effect("minimum_rate_share", "the load has no rate")
    if load.closed and cluster.max_rate < math.inf:
        yield Mistake(
            "users" if "users" in given else "stages", "the cluster's max_rate does not limit users"
        )


def _of_clients(scenario: Scenario, cluster: ClusterView) -> Iterator[Mistake]:
    for i, group in enumerate(scenario.workload.clients):
        warnings = [*template_warnings(group.options), *_of_options(group.options, scenario, cluster)]
        yield from (warning.under(f"clients[{i}].options") for warning in warnings)


def _of_options(options: Mapping[str, Any], scenario: Scenario, cluster: ClusterView) -> Iterator[Mistake]:
    """Yield the warnings about those parts of a ready-made client that the options change."""
    if described := cluster.described.get(scenario.system):
        workloads = [workload_class(each.type, scenario.system) for each in scenario.workload.workloads]
        changed = [
            f"{key}.{name}" for key, value in options.items() if isinstance(value, dict) for name in value
        ]
        for warning in client_warnings(described.client_with(options), workloads):
            if warning.key in options or any(map(warning.is_within, changed)):
                yield warning


def _of_conditions(scenario: Scenario, cluster: ClusterView) -> Iterator[Mistake]:
    if "recovery_window" in scenario.model_fields_set and not scenario.conditions:
        yield no_effect("recovery_window", "there is no fault to recover from")
    for i, condition in enumerate(scenario.conditions):
        params = condition.resolved(cluster, scenario.system).params
        if condition.max_down is not None and not condition.kind.takes_down(params):
            yield no_effect(f"conditions[{i}].max_down", "this fault takes no node down")


def _of_abort_conditions(scenario: Scenario, cluster: ClusterView) -> Iterator[Mistake]:
    members = sum(scenario.system in systems for systems in cluster.systems.values())
    highest = {"error_rate": 1, "unhealthy_nodes": members, "throughput": math.inf}
    for i, abort in enumerate(each.planned() for each in scenario.abort_conditions):
        measure = abort["measure"]
        key = f"abort_conditions[{i}].{measure}"
        if abort.get("above", -math.inf) >= highest[measure]:
            yield no_effect(f"{key}.above", f"it is never above {highest[measure]}")
        if abort.get("below", math.inf) <= 0:
            yield no_effect(f"{key}.below", "it is never below 0")
        if abort["for_s"] > scenario.duration:
            yield no_effect(f"{key}.for", "it is longer than the duration")


def _of_criteria(scenario: Scenario, cluster: ClusterView) -> Iterator[Mistake]:
    timeout_ms = max(scenario.workload.operation_timeout, cluster.min_operation_timeout_s) * 1000
    for name, given in scenario.success_criteria.items():
        if is_built_in(name, given):
            criterion = all_criteria()[name]
            key, bound = f"success_criteria.{name}", threshold(name, given)
            at_least = criterion.comparison == ">="
            if (name == "data_consistency" and bound < 1) or (name not in GENERAL and bound > 0):
                yield no_effect(key, f"any violation fails the run, even with {bound:g}")
            elif (at_least and bound <= 0) or (not at_least and criterion.unit == "ratio" and bound >= 1):
                yield no_effect(key, f"every run meets {bound:g}")
            elif criterion.unit == "ms" and bound >= timeout_ms and not scenario.workload.runs_commands:
                yield Mistake(
                    key, f"requests that time out cannot fail it, as they count with {timeout_ms:g} ms"
                )
