# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plan the load and the checks that a `system.yml` brings along. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from ...module_utils.agent.comeback import LONGEST_WAIT_S
from ...module_utils.checks.sighting import EVENTUALLY
from ...module_utils.checks.templates import LONGEST_S
from ...module_utils.cluster_view import ClusterView
from ...module_utils.mistake import Mistake, mistakes_in
from ..images.shared_volumes import sharing_notes
from ..inputs.seeds import sub_seed
from ..inputs.validation import as_duration
from ..records.plan_criteria import PlannedOutage
from ..scenario.scenario import Scenario
from ..system.outage import planned_outage
from ..system.own_tests import ACKNOWLEDGED, MAX_URL_RATE, MAX_URL_TIMEOUT_S, URL, Check, OwnLoad, OwnTests
from ..system.system_model import System

PARALLEL_DRIVERS = 3


def tests_of(system: str, cluster: ClusterView) -> OwnTests:
    """Return the load and the checks of a system."""
    tests: OwnTests = cluster.own_tests.get(system) or OwnTests()
    return tests


def system_caveats(cluster: ClusterView) -> list[str]:
    """Return what every verdict states about the systems: shell syntax without effect, shared volumes."""
    caveats = []
    for system in (tests for tests in cluster.own_tests.values() if isinstance(tests, System)):
        caveats += system.shell_warnings
        if system.containers:
            caveats += sharing_notes(system.containers)
    return caveats


def is_application(system: str, cluster: ClusterView) -> bool:
    """Return whether a system consists of different services, and is not mainly a replicated server."""
    if system in cluster.tiers:
        return True
    servers = len(cluster.endpoints(system))
    others = len(set(cluster.members(system)) - cluster.jobs) - servers
    return others > 0 and (servers < 3 or others >= servers)


def load_hosts(system: str, cluster: ClusterView) -> list[str]:
    """Return the hosts that run a system's own load; raises ValueError."""
    tests = tests_of(system, cluster)
    key, names = ("load.in", tests.load.in_) if tests.load else ("antithesis", tests.antithesis or ())
    return cluster.layout(system).nodes_named(key, names) or list(cluster.observers)[:1]


def naming_problems(system: str, cluster: ClusterView) -> Iterator[Mistake]:
    """Yield the first service or node of a `system.yml` that the cluster does not have."""
    try:
        cluster.layout(system).nodes_named("no_faults_on", tests_of(system, cluster).no_faults_on)
        load_hosts(system, cluster)
        promised_restarts(system, cluster)
        exempt_units(system, cluster)
        planned_checks(system, cluster)
    except ValueError as error:
        yield from mistakes_in(error)


def promised_restarts(system: str, cluster: ClusterView) -> dict[str, list[str]]:
    """Return, by node, the units that must come back by themselves after a crash; raises ValueError."""
    restarts = tests_of(system, cluster).restarts
    if restarts is None:
        return {}
    layout = cluster.layout(system)
    return layout.units_named("restarts", restarts or layout.running)


def exempt_units(system: str, cluster: ClusterView) -> dict[str, list[str]]:
    """Return, by node, the units whose loss may exceed `longest_outage`; raises ValueError."""
    return cluster.layout(system).units_named("outage.exempt", tests_of(system, cluster).outage.exempt)


def planned_checks(system: str, cluster: ClusterView) -> dict[str, Any] | None:
    """Return the `checks` of a plan; None if its hosts have nothing to ask or to watch. Raises ValueError."""
    tests = tests_of(system, cluster)
    has_own = tests.checks or tests.verify or tests.load or tests.antithesis is not None
    if not (has_own or cluster.floating_addresses or is_application(system, cluster)):
        return None
    nodes = list(cluster.layout(system).service_names())
    checks = {
        "named": [_planned(*each, system, cluster) for each in tests.checks],
        "assertions": tests.antithesis is not None,
        "nodes": nodes,
    }
    if further := {address: node for node in nodes for address in cluster.further_addresses.get(node, ())}:
        checks["further_addresses"] = further
    if cluster.floating_addresses:
        checks["floating_addresses"] = list(cluster.floating_addresses)
    if verify := tests.verify:
        given = verify.model_dump(exclude={"within", "timeout"}, exclude_defaults=True)
        checks["verify"] = {**given, "within_s": verify.within, "timeout_s": verify.timeout}
    return checks


def _planned(rule: str, name: str, check: Check, system: str, cluster: ClusterView) -> dict[str, Any]:
    layout = cluster.layout(system)
    keys = {"sql", "log", "database", "user", "port", "violated_status"}
    own, key, names = check.model_dump(include=keys, exclude_defaults=True), "in", check.in_
    if check.arguments:
        own = {"command": check.arguments, **own}
    if url := URL.fullmatch(check.http or ""):
        own["http"] = {
            "host": url["host"],
            "port": int(url["port"] or 80),
            "path": "/" + (url["path"] or "").removeprefix("/"),
        }
        key, names = "http", [url["service"]]
    elif check.log:
        names = names or list(layout.service_names())
    judged_as = {"rule": EVENTUALLY, "lists_ids": True} if rule == ACKNOWLEDGED else {"rule": rule}
    return {
        "name": name, **judged_as, **own,
        "nodes": layout.nodes_named(f"{rule}.{name}.{key}", names) or list(cluster.observers)[:1],
        "every_s": check.every, "timeout_s": check.timeout, "within_s": check.within,
    }  # fmt: skip


def outage_of(scenario: Scenario, cluster: ClusterView) -> PlannedOutage:
    """Return what counts as an outage in a scenario."""
    return planned_outage(scenario.outage, tests_of(scenario.system, cluster).outage)


def own_load_problems(scenario: Scenario, cluster: ClusterView) -> Iterator[Mistake]:
    """Yield the keys of a scenario's `workload` that do not fit the load of `system.yml`."""
    own = tests_of(scenario.system, cluster).load
    workload = scenario.workload
    if not (own and own.url):
        if workload.rate is not None:
            yield Mistake(
                "workload.rate", "given, but the load of system.yml is a command", allowed="with a URL"
            )
        return
    for key in sorted({"users", "think_time"} & workload.model_fields_set):
        yield Mistake(f"workload.{key}", "given, but the load of system.yml is a URL", allowed="rate")
    if workload.rate is not None and not 1 <= workload.rate <= MAX_URL_RATE:
        yield Mistake(
            "workload.rate", given=f"{workload.rate:g}", allowed=f"from 1 to {MAX_URL_RATE} for a URL"
        )
    if workload.operation_timeout > MAX_URL_TIMEOUT_S:
        yield Mistake(
            "workload.operation_timeout",
            given=as_duration(workload.operation_timeout),
            allowed=f"at most {as_duration(MAX_URL_TIMEOUT_S)} for a URL",
        )


def own_load(scenario: Scenario, cluster: ClusterView) -> list[dict[str, Any]]:
    """Return the generators of a system's own load."""
    generators = _command_load(scenario, cluster)
    own = tests_of(scenario.system, cluster).load
    if own and own.url:
        return [generator | _as_url_load(own, scenario, cluster) for generator in generators]
    return generators


def _as_url_load(own: OwnLoad, scenario: Scenario, cluster: ClusterView) -> dict[str, Any]:
    """Return the keys in which the generator of a URL differs from that of a command."""
    workload = scenario.workload
    requested = workload.rate or own.rate
    rate = min(requested, cluster.max_rate)
    timeout_s = own.timeout or 2 * max(outage_of(scenario, cluster).slow_s, 1.0)
    if "operation_timeout" in workload.model_fields_set:
        timeout_s = workload.operation_timeout
    return {
        "request": own.request,
        "closed": False,
        "levels": [[0.0, rate], [scenario.duration, rate]],
        "requested_peak": requested,
        "operation_timeout_s": max(timeout_s, cluster.min_operation_timeout_s),
        "requested_timeout_s": timeout_s,
    }


def _command_load(scenario: Scenario, cluster: ClusterView) -> list[dict[str, Any]]:
    own, workload = tests_of(scenario.system, cluster).load, scenario.workload
    hosts, each = (
        load_hosts(scenario.system, cluster),
        workload.users or (own.users if own else PARALLEL_DRIVERS),
    )
    has_timeout, users = "operation_timeout" in workload.model_fields_set, float(each * len(hosts))
    # A command of the load may finish, and is then tried again.
    after_s = 2 * min(scenario.recovery_wait, LONGEST_WAIT_S) if own else LONGEST_S
    timeout_s = workload.operation_timeout if has_timeout else scenario.duration + after_s + LONGEST_S
    clients = {"name": "command", "pinned": False, "endpoints": {}, "weight": 1.0, "options": {}}
    return [
        {
            "host": host, "generator": f"{host}-0", "index": index, "generators": len(hosts),
            "system": scenario.system, "workload": workload.engine, "command": own.arguments if own else [],
            "seed": sub_seed(scenario.seed, host), "duration_s": scenario.duration,
            "closed": True, "levels": [[0.0, users], [scenario.duration, users]], "requested_peak": users,
            "think_time_s": workload.think_time, "keys": 1, "operations_per_key": 1, "mix": {},
            "operation_timeout_s": timeout_s, "requested_timeout_s": timeout_s,
            "final_read_timeout_s": after_s, "endless": bool(own and own.endless),
            "clients": [{**clients, "connections": each}],
        }
        for index, host in enumerate(hosts)
    ]  # fmt: skip
