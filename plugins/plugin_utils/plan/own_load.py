# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plan the load that a `system.yml` brings along. Pure."""

from __future__ import annotations

import math
from collections.abc import Iterator
from typing import Any

from ...module_utils.agent.comeback import LONGEST_WAIT_S
from ...module_utils.checks.templates import LONGEST_S
from ...module_utils.cluster_view import ClusterView
from ...module_utils.mistake import Mistake
from ..inputs.seeds import sub_seed
from ..inputs.validation import as_duration
from ..scenario.scenario import Scenario
from ..system.own_load import MAX_URL_RATE, MAX_URL_TIMEOUT_S, OwnLoad
from ..system.sent_load import what_is_sent
from .promises import load_hosts, outage_of, promises_of

PARALLEL_DRIVERS = 3
KEPT_TIMEOUT_S = 30.0
"""Applications wait long for an answer on a connection that has worked, and most drivers wait for ever.

One that fails over by itself cannot: only its timeout ends a session with a server that is paused.
"""
MIN_POOL = 4
MAX_POOL = 50


def own_load_problems(scenario: Scenario, cluster: ClusterView) -> Iterator[Mistake]:
    """Yield the keys of a scenario's `workload` that do not fit the load of `system.yml`."""
    workload = scenario.workload
    if not any(load.url for load in promises_of(scenario.system, cluster).users_loads):
        for key in sorted({"rate", "stages", "find_limit"} & workload.model_fields_set):
            yield Mistake(
                f"workload.{key}", "given, but the load of system.yml is a command", allowed="with a URL"
            )
        return
    for key in sorted({"users", "think_time"} & workload.model_fields_set):
        yield Mistake(f"workload.{key}", "given, but the load of system.yml is a URL", allowed="rate")
    if workload.rate is not None and not 1 <= workload.rate <= MAX_URL_RATE:
        yield Mistake(
            "workload.rate", given=f"{workload.rate:g}", allowed=f"from 1 to {MAX_URL_RATE} for a URL"
        )
    for place, stage in enumerate(workload.stages):
        if stage.rate is None or stage.rate > MAX_URL_RATE:
            given = "users" if stage.rate is None else f"a rate of {stage.rate:g}"
            yield Mistake(
                f"workload.stages[{place}]", given=given, allowed=f"a rate up to {MAX_URL_RATE} for a URL"
            )
    if workload.operation_timeout > MAX_URL_TIMEOUT_S:
        yield Mistake(
            "workload.operation_timeout",
            given=as_duration(workload.operation_timeout),
            allowed=f"at most {as_duration(MAX_URL_TIMEOUT_S)} for a URL",
        )


def own_load(scenario: Scenario, cluster: ClusterView) -> list[dict[str, Any]]:
    """Return the generators of a system's own loads.

    Without a fault, no load only checks data: the map of such a run must show the way of the users' requests.
    """
    tests = promises_of(scenario.system, cluster)
    generators: list[dict[str, Any]] = []
    if not any(load.url for load in tests.users_loads):
        generators += _command_load(tests.load, load_hosts(scenario.system, cluster, ""), scenario)
    for name, load in tests.named_loads.items():
        if not load.url or (load.only_data and not scenario.conditions):
            continue
        for generator in _url_load(name, load, scenario, cluster):
            number = sum(other["host"] == generator["host"] for other in generators)
            generators.append({**generator, "generator": f"{generator['host']}-{number}"})
    return generators


def _url_load(name: str, load: OwnLoad, scenario: Scenario, cluster: ClusterView) -> Iterator[dict[str, Any]]:
    """Yield a generator for each host of a load and each kind of connection. They share its rate evenly."""
    workload = scenario.workload
    requested_levels = _levels(load, scenario)
    levels = [[at_s, min(level, cluster.max_rate)] for at_s, level in requested_levels]
    requested = max(level for _at_s, level in requested_levels)
    rate = min(requested, cluster.max_rate)
    slow_s = max(outage_of(scenario, cluster).slow_s, 1.0)
    given_timeout_s = load.timeout
    if "operation_timeout" in workload.model_fields_set:
        given_timeout_s = workload.operation_timeout
    by_host = _command_load(load, load_hosts(scenario.system, cluster, name), scenario)
    shares = [(generator, is_kept) for generator in by_host for is_kept in load.halves]
    for index, (generator, is_kept) in enumerate(shares):
        waits_long = is_kept and not (load.fails_over or load.only_data)
        timeout_s = given_timeout_s or max(2 * slow_s, KEPT_TIMEOUT_S if waits_long else 0.0)
        clients = {**generator["clients"][0], "name": name or "command"}
        own = {
            **what_is_sent(scenario.system, name, load),
            "index": index,
            "generators": len(shares),
            "closed": False,
            "levels": levels,
            "requested_peak": requested,
            "operation_timeout_s": max(timeout_s, cluster.min_operation_timeout_s),
            "requested_timeout_s": timeout_s,
        }
        if name:
            own["name"] = name
        if load.only_data:
            own["only_data"] = True
        if load.longest_loss is not None:
            own["longest_loss_s"] = load.longest_loss
        if is_kept or load.store:
            own["connect_timeout_s"] = max(min(timeout_s, 2 * slow_s), cluster.min_operation_timeout_s)
        if is_kept:
            own["keeps_connections"] = True
            clients["name"] += ":kept"
            # So many carry the rate as long as no request is slow.
            clients["connections"] = min(max(math.ceil(rate / len(shares) * slow_s), MIN_POOL), MAX_POOL)
        yield {**generator, **own, "clients": [clients]}


def _levels(load: OwnLoad, scenario: Scenario) -> list[list[float]]:
    """Return the rate of a URL over time. A load that only checks data keeps its own."""
    workload = scenario.workload
    if (workload.stages or workload.find_limit) and not load.only_data:
        return workload.levels(scenario.duration, highest=MAX_URL_RATE)
    rate = load.usual_rate if load.only_data else workload.rate or load.usual_rate
    return [[0.0, rate], [scenario.duration, rate]]


def _command_load(own: OwnLoad | None, hosts: list[str], scenario: Scenario) -> list[dict[str, Any]]:
    workload = scenario.workload
    per_host = workload.users or (own.users if own else PARALLEL_DRIVERS)
    has_timeout = "operation_timeout" in workload.model_fields_set
    users = float(per_host * len(hosts))
    sent = what_is_sent(scenario.system, "", own) if own and not own.url else {"command": []}
    # A command of the load may finish, and is then tried again.
    after_s = 2 * min(scenario.recovery_wait, LONGEST_WAIT_S) if own else LONGEST_S
    timeout_s = workload.operation_timeout if has_timeout else scenario.duration + after_s + LONGEST_S
    clients = {"name": "command", "pinned": False, "endpoints": {}, "weight": 1.0, "options": {}}
    return [
        {
            "host": host, "generator": f"{host}-0", "index": index, "generators": len(hosts),
            "system": scenario.system, "workload": workload.engine, **sent,
            "seed": sub_seed(scenario.seed, host), "duration_s": scenario.duration,
            "closed": True, "levels": [[0.0, users], [scenario.duration, users]], "requested_peak": users,
            "think_time_s": workload.think_time, "keys": 1, "operations_per_key": 1, "mix": {},
            "operation_timeout_s": timeout_s, "requested_timeout_s": timeout_s,
            "final_read_timeout_s": after_s, "endless": bool(own and own.endless),
            "clients": [{**clients, "connections": per_host}],
        }
        for index, host in enumerate(hosts)
    ]  # fmt: skip
