# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Compile a scenario for a cluster into a plan. Pure: the same input gives the same bytes."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from typing import Any

from ...module_utils.agent.comeback import time_for_step_s
from ...module_utils.cluster_view import ClusterView
from ...module_utils.mistake import Mistake
from ...module_utils.record_format import FORMAT
from ...module_utils.values import not_among
from ..judge.criteria import GENERAL, all_criteria
from ..records.plan import RECOVERY_WINDOW_S
from ..records.plan_criteria import PlannedOutage
from ..scenario.promises import HEALTHY, planned_criterion
from ..scenario.scenario import Scenario
from ..scenario.workload import ClientGroup
from ..system.monitoring import at_interval, missing_metrics, monitor_program
from ..system.system_options import role_variables, wrong_options
from .attached_limits import plan_problems
from .client_options import operations_of, planned_options, wrong_client_options
from .faults import compile_faults
from .holders import named_holders, with_all_holders
from .load import compile_load, default_criteria, load_problems
from .outage_limits import inherited_criteria, planned_takeovers
from .own_load import own_load_problems
from .promises import (
    naming_problems,
    outage_of,
    planned_checks,
    promised_restarts,
    promises_of,
    single_points,
)
from .serving_again import planned_serving_again, with_time_to_serve
from .site import planned_site, site_problems
from .tolerance import damaged_systems, expected_steps, replica_groups
from .value_size import value_size_problems

OF_ERRORS = ("error_rate", "system_availability")
"""The criteria with which a scenario says itself how many requests may fail."""


def compile_plan(scenario_id: str, scenario: Scenario, cluster: ClusterView) -> dict[str, Any]:
    """Return the plan (docs/reference/records.md); raises InputError with a line for each problem."""
    if not scenario.locustfile:
        promises_of(scenario.system, cluster).require_load()
    if misnamed := [*naming_problems(scenario.system, cluster), *site_problems(scenario.system, cluster)]:
        raise promises_of(scenario.system, cluster).source.refused(misnamed)
    scenario = _with_default_clients(scenario, cluster)
    cluster = with_all_holders(scenario.conditions, cluster)
    holders = {address: cluster.holders[address] for address in named_holders(scenario.conditions, cluster)}
    site = planned_site(scenario.system, scenario.conditions, cluster)
    if site.get("roles"):  # a role often moves with an address, whose moves the nodes record
        holders |= cluster.holders
    faults, wrong = compile_faults(scenario, cluster)
    problems = [*_misfits(scenario, cluster), *wrong]
    if problems:
        tests = promises_of(scenario.system, cluster)
        raise scenario.source(scenario_id).refused(map(tests.with_advice_on_units, problems))
    scenario = with_time_to_serve(scenario, faults, single_points(scenario.system, cluster, has_limit=True))
    logs = _judged_logs(scenario.system, cluster)
    load = compile_load(scenario, cluster, cluster.endpoints(scenario.system))
    for client in (client for part in load for client in part["clients"]):
        client["options"] = planned_options(client["options"], scenario.system, cluster)
    steps = expected_steps(faults, cluster)
    needs_step = scenario.system in steps
    for part in load if needs_step else ():
        part["step_s"] = time_for_step_s(scenario.recovery_wait)
        part["final_read_timeout_s"] += part["step_s"]
    criteria = dict(
        scenario.success_criteria or ({} if scenario.workload.runs_commands else default_criteria(load))
    )
    limit = scenario.workload.find_limit and scenario.workload.find_limit.criterion
    if limit:
        bound = criteria.pop(limit, default_criteria(load).get(limit, 0.99))
        criteria = {
            "highest_rate": load[0]["levels"][0][1],
            **(criteria if scenario.success_criteria else {}),
        }
    if logs["errors"] and logs["nodes"]:
        criteria.setdefault("log_errors", 0)
    # A search for the limit goes beyond it, where requests fail.
    if not (faults or limit) and _sends_requests(scenario, cluster) and criteria.keys().isdisjoint(OF_ERRORS):
        criteria["error_rate"] = default_criteria(load)["error_rate"]
    planned_criteria = [planned_criterion(name, given) for name, given in criteria.items()]
    planned_criteria += inherited_criteria(scenario, faults, cluster)
    window_s = scenario.recovery_window
    outage = outage_of(scenario, cluster)
    plan = {
        "format": FORMAT,
        "scenario": {
            "name": scenario_id,
            "title": scenario.name,
            "description": scenario.description,
            "system": scenario.system,
            "options": scenario.options,
            "time_scale": scenario.time_scale,
        },
        "seed": scenario.seed,
        "duration_s": scenario.duration,
        "sample_every_s": cluster.scrape_interval_s,
        "testbed_id": cluster.testbed_id,
        "role_variables": role_variables(scenario.options, cluster.options.get(scenario.system, {})),
        "topology": dict(cluster.topology),
        "nodes": [{"name": name, "address": address} for name, address in cluster.nodes.items()],
        "observers": [{"name": name, "address": address} for name, address in cluster.observers.items()],
        "faults": faults,
        "load": load,
        "find_limit": planned_criterion(limit, bound) if limit else None,
        "criteria": at_interval(planned_criteria, "query", cluster.scrape_interval_s),
        "steady_state": at_interval(
            (state.planned() for state in scenario.steady_state), "promql", cluster.scrape_interval_s
        ),
        "logs": logs,
        **({"checks": checks} if (checks := planned_checks(scenario.system, cluster)) else {}),
        **({"exits": rules} if (rules := cluster.exit_rules.get(scenario.system)) else {}),
        "recovery_wait_s": scenario.recovery_wait,
        **({"recovery_step_in_run": True} if needs_step else {}),
        **({"expected_steps": steps} if steps else {}),
        **({"damaged_systems": owners} if (owners := damaged_systems(faults, cluster)) else {}),
        **({"replica_groups": groups} if (groups := replica_groups(scenario.system, cluster)) else {}),
        **({} if window_s == RECOVERY_WINDOW_S else {"recovery_window_s": window_s}),
        **({} if outage.model_dump() == PlannedOutage().model_dump() else {"outage": outage.model_dump()}),
        **({"holders": holders} if holders else {}),
        **({"site": site} if site else {}),
        **({"restarts": restarts} if (restarts := promised_restarts(scenario.system, cluster)) else {}),
        **({"takeovers": ids} if (ids := planned_takeovers(scenario, faults, cluster)) else {}),
        **({} if scenario.excuse_starvation else {"excuse_starvation": False}),
        **({"expect": scenario.expect} if scenario.expect else {}),
        **({"jobs": sorted(cluster.jobs)} if cluster.jobs else {}),
        "abort_conditions": [condition.planned() for condition in scenario.abort_conditions],
        "minimum_load": {
            "operations": _least_operations(scenario, cluster),
            "rate_share": scenario.workload.minimum_rate_share,
        },
    }
    times_s = single_points(scenario.system, cluster, has_limit=scenario.outage.longest is not None)
    if promise := planned_serving_again(plan, times_s):
        plan["serving_again"] = promise
    if problems := [*plan_problems(plan, cluster), *missing_metrics(plan, cluster)]:
        raise scenario.source(scenario_id).refused(problems)
    endpoints = cluster.endpoints(scenario.system)
    monitor = monitor_program(plan, endpoints, cluster.series, cluster.max_rate, cluster.scrape_interval_s)
    if not cluster.has_metrics:
        monitor["series"] = []
    backends = [name for name in cluster.members(scenario.system) if name not in endpoints]
    return {**plan, "monitor": monitor, **({"backends": backends} if backends else {})}


def _sends_requests(scenario: Scenario, cluster: ClusterView) -> bool:
    """Return whether the load is the system's own URLs. A command may fail as part of its work."""
    loads = promises_of(scenario.system, cluster).named_loads.values()
    return scenario.workload.runs_commands and any(load.url for load in loads)


def _with_default_clients(scenario: Scenario, cluster: ClusterView) -> Scenario:
    if scenario.system not in cluster.sends_to_leader or "clients" in scenario.workload.model_fields_set:
        return scenario
    workload = scenario.workload.model_copy(update={"clients": [ClientGroup(to="leader")]})
    return scenario.model_copy(update={"workload": workload})


def _judged_logs(system: str, cluster: ClusterView) -> dict[str, Any]:
    """Return the nodes, units and errors of the log check."""
    layout = cluster.layout(system)
    logs: dict[str, Any] = {
        "nodes": layout.running,
        "units": list(layout.units),
        "errors": list(cluster.log_errors.get(system, ())),
    }
    if layout.tiers is not None:
        logs["units_by_node"] = {node: layout.units_on(node) for node in layout.members}
    return logs


def plan_text(plan: dict[str, Any]) -> str:
    """Return the text of `plan.json`, with one line for each key and each list item."""
    return "{\n" + ",\n".join(f' "{key}": {_value_text(plan[key])}' for key in sorted(plan)) + "\n}\n"


def _value_text(value: Any) -> str:
    if not isinstance(value, list) or not value:
        return json.dumps(value, sort_keys=True)
    return "[\n" + ",\n".join(f"  {json.dumps(item, sort_keys=True)}" for item in value) + "\n ]"


def _misfits(scenario: Scenario, cluster: ClusterView) -> Iterator[Mistake]:
    """Yield what the scenario needs but the cluster does not have."""
    if scenario.node_count not in (None, len(cluster.nodes)):
        yield Mistake(
            "node_count", given=str(scenario.node_count), allowed=f"{len(cluster.nodes)}, as the cluster has"
        )
    if scenario.system not in cluster.workloads:
        yield not_among("system", scenario.system, cluster.workloads)
    elif scenario.workload.runs_commands:
        yield from _command_misfits(scenario, cluster)
    elif not cluster.workloads[scenario.system] and not scenario.locustfile:
        yield Mistake("workload", given="for a system without a client", allowed="none, or `engine: command`")
    elif scenario.locustfile:
        if "client" not in cluster.ports[scenario.system]:
            yield Mistake(
                "workload.engine", f"Locust needs `ports.client` in the system.yml of {scenario.system}"
            )
    else:
        for each in scenario.workload.workloads:
            if each.type not in cluster.workloads[scenario.system]:
                yield not_among("workload.type", each.type, cluster.workloads[scenario.system])
            else:
                yield from dict.fromkeys(_missing_operations(scenario, each.shares, cluster))
                if scenario.workload.value_size:
                    groups = [group.options for group in scenario.workload.clients]
                    for problem in value_size_problems(scenario.system, each.type, groups, cluster):
                        yield problem.under("workload")
    if "log_errors" in scenario.success_criteria and not cluster.log_errors.get(scenario.system):
        yield Mistake("success_criteria.log_errors", f"{scenario.system} has no log_errors in its system.yml")
    for problem in wrong_options(scenario.options, cluster.options.get(scenario.system, {})):
        yield problem.under("options")
    states = [HEALTHY, *cluster.states.get(scenario.system, ())]
    for i, steady in enumerate(scenario.steady_state):
        if steady.state is not None and steady.state not in states:
            yield not_among(f"steady_state[{i}].state", steady.state, states)
    runs_system = cluster.endpoints(scenario.system)
    yield from load_problems(scenario.workload, cluster, runs_system)
    targets = {"each", "any", *runs_system} | {"leader"} & set(states)
    for i, group in enumerate(scenario.workload.clients):
        if group.to not in targets:
            advice = "leader needs `states: [leader]` in system.yml" if group.to == "leader" else ""
            yield not_among(f"workload.clients[{i}].to", group.to, targets, advice=advice)
        for problem in wrong_client_options(group.options, scenario.system, cluster):
            yield problem.under(f"workload.clients[{i}].options")


def _command_misfits(scenario: Scenario, cluster: ClusterView) -> Iterator[Mistake]:
    if not promises_of(scenario.system, cluster).has_load:
        advice = f"the system.yml of {scenario.system} has no `load`"
        if "workload" in scenario.model_fields_set:
            yield Mistake("workload.engine", given="'command'", advice=advice)
        else:
            yield Mistake("workload", "is required but missing", advice=advice)
        return
    yield from own_load_problems(scenario, cluster)
    of_histories = {
        "data_consistency",
        "detection_power",
        "highest_rate",
        *all_criteria().keys() - GENERAL.keys(),
    }
    for name in sorted(of_histories & scenario.success_criteria.keys()):
        yield Mistake(
            f"success_criteria.{name}", given="with a command as the load", allowed="checks in system.yml"
        )


def _missing_operations(
    scenario: Scenario, mix: Mapping[str, float], cluster: ClusterView
) -> Iterator[Mistake]:
    for group in scenario.workload.clients:
        if operations := operations_of(group.options, scenario.system, cluster):
            for f in sorted({f for f, share in (group.mix or mix).items() if share} - set(operations)):
                yield not_among("workload.mix", f, operations, ", the operations in system.yml")


def _least_operations(scenario: Scenario, cluster: ClusterView) -> int:
    """Return how many operations must be answered: the scenario's minimum, but at most half of `max_rate`."""
    if scenario.workload.runs_commands and "minimum_operations" not in scenario.workload.model_fields_set:
        return 1
    half = cluster.max_rate * scenario.duration / 2
    return max(1, int(min(scenario.workload.minimum_operations, half)))
