# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Split a plan into the part that each host carries out (`program.json`)."""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from hashlib import sha256
from typing import Any

from pydantic import BaseModel

from ...module_utils.agent.comeback import LONGEST_WAIT_S
from ...module_utils.linux.hosted_units import is_hosted
from ...module_utils.load.recovery import overtime_s
from ...module_utils.oci.installed import UNIT as CONTAINER_UNIT
from ..records.plan import Plan
from ..records.plan_checks import PlannedCheck
from ..records.plan_faults import PlannedFault, Program
from ..records.plan_load import PlannedLoad
from .cut_scope import CutScope


def program_of(plan: Plan, host: str, run: str, start_wall_ns: int | None, systems: Sequence[str]) -> Program:
    """Return the part of a host that runs `systems`; its start instant may follow later."""
    program: Program = {
        "run": run,
        "testbed_id": plan.testbed_id,
        **({} if start_wall_ns is None else {"start_wall_ns": start_wall_ns}),
        "duration_s": plan.duration_s,
        "sample_every_s": plan.sample_every_s,
        "node": host,
        "systems": sorted(systems, key=lambda name: name != plan.scenario.system),  # the first is sampled
        "faults": [_fault_part(fault, plan, host) for fault in plan.faults if host in fault.nodes],
        "load": [
            {**as_written(part), **_of_run(run, part), **_recovery(plan, part)}
            for part in plan.load
            if part.host == host
        ],
    }
    if containers := list(filter(is_hosted, plan.logs.units_on(host) if host in plan.logs.nodes else ())):
        program["containers"] = containers
    if CONTAINER_UNIT in plan.restarts.get(host, ()):
        program["restarts_by_itself"] = True
    if ends_s := [fault.end_s for fault in plan.faults if host in fault.power]:
        program["power_back_s"] = max(ends_s)
    if host == plan.observers[0].name:
        program.update(monitor=as_written(plan.monitor), provider_faults=provider_faults(plan))
        if plan.runs_commands:  # probes would pass for its traffic
            program["monitor"]["endpoints"] = {}
    if host in (*plan.checks.nodes, *plan.asking_hosts) or (plan.runs_commands and program["load"]):
        program["checks"] = checks_part(plan, host, run, plan.checks.named)
    return program


def _fault_part(fault: PlannedFault, plan: Plan, host: str) -> Program:
    part = {**as_written(fault, "nodes", "power", "targets", "params"), "node": _own_part(plan, fault, host)}
    if host in plan.logs.nodes and not fault.kind.acts_throughout(fault.params):
        part["own_units"] = plan.steady_units(host)
    return part


def _own_part(plan: Plan, fault: PlannedFault, host: str) -> Program:
    units = {node.name: plan.logs.units_on(node.name) for node in plan.nodes}
    scope = CutScope(units, [observer.name for observer in plan.observers])
    acts_alone = "peers" in fault.params or any((fault.when, fault.where, fault.until))
    return scope.complete(fault.nodes[host], host, acts_alone)


def checks_part(plan: Plan, host: str, run: str, checks: Sequence[PlannedCheck]) -> Program:
    """Return what a host needs to ask its share of some checks, and to run commands."""
    addresses, is_member = (
        {each.name: each.address for each in (*plan.nodes, *plan.observers)},
        host in plan.checks.nodes,
    )
    nodes = {addresses[name]: name for name in plan.checks.nodes}
    variables = {
        "TESTBED_NODE": host, "TESTBED_ADDRESS": addresses[host], "TESTBED_ADDRESSES": " ".join(nodes),
        "TESTBED_SEED": str(plan.seed), "TESTBED_DURATION": f"{plan.duration_s:g}",
    }  # fmt: skip
    return {
        "system": plan.scenario.system,
        "asked": [as_written(each) for each in checks if host in each.nodes and not each.log],
        "assertions": plan.checks.assertions and is_member,
        "nodes": nodes | plan.checks.further_addresses | ({"127.0.0.1": host} if is_member else {}),
        **({"floating": plan.checks.floating_addresses} if plan.checks.floating_addresses else {}),
        "variables": variables,
        "unique": sha256(f"{run}/{host}".encode()).hexdigest()[:8],
        "recovery_wait_s": min(plan.recovery_wait_s, LONGEST_WAIT_S),
        "calm_from_s": max((fault.end_s for fault in plan.faults), default=plan.duration_s / 2),
    }


def _of_run(run: str, part: PlannedLoad) -> Program:
    """Return the names that set a generator's data apart from that of other runs and generators."""
    own: Program = {"namespace": namespace_of(run, part)}
    if part.is_url:
        own["unique"] = sha256(f"{run}/{part.generator}".encode()).hexdigest()[:8]
    if part.store:
        own["store"] = store_of(run, part)
    return own


def store_of(run: str, part: PlannedLoad) -> Program:
    """Return a generator's store with the table, key or queue that its load has on its host in a run."""
    place = "testbed_" + sha256(f"{run}/{part.host}/{part.name}".encode()).hexdigest()[:12]
    return {**as_written(part)["store"], "system": part.system, "place": place}


def namespace_of(run: str, part: PlannedLoad) -> str:
    """Return the start of a generator's keys. The cluster may still hold those of earlier runs."""
    return f"{run}/{part.workload}/"


def after_outage(plan: Plan, host: str, step: str) -> Program:
    """Return when and how a member helps its server after an outage; empty if it does not."""
    if not (plan.recovery_step_in_run and step and host in plan.members):
        return {}
    recovery = {
        "from_s": max((fault.end_s for fault in plan.faults), default=0.0),
        "system": plan.scenario.system,
        "units": plan.steady_units(host),
        "wait_s": min(plan.recovery_wait_s, LONGEST_WAIT_S),
        "step": shlex.split(step),
    }
    return {"after_outage": recovery}


def _recovery(plan: Plan, part: PlannedLoad) -> Program:
    """Return the probes of the recovery, which the first generator of each workload sends."""
    if not plan.faults or part.index or not part.has_workload or not part.peak:
        return {}
    step_s = part.final_read_timeout_s if plan.recovery_step_in_run else 0.0
    probes = {
        "nodes": plan.monitor.endpoints,
        "first_fault_s": min(fault.start_s for fault in plan.faults),
        "from_s": max(plan.duration_s, *(fault.end_s for fault in plan.faults)),
        "wait_s": max(min(plan.recovery_wait_s, LONGEST_WAIT_S), step_s),
        "overtime_s": overtime_s(part.operation_timeout_s, part.final_read_timeout_s),
    }
    return {"recovery": probes}


def as_episode(program: Program, plan: Plan, earlier: Sequence[Any] = ()) -> Program:
    """Return a host's part without the monitor; its records are synced only if a node may lose power.

    The first generator reads the keys of `earlier` episodes again.
    """
    reader = {part.generator: {"earlier": earlier} for part in plan.active_load[:1] if earlier}
    return {
        **{key: value for key, value in program.items() if key != "monitor"},
        "episode": True,
        "load": [part | reader.get(part["generator"], {}) for part in program["load"]],
        "durable": bool(provider_faults(plan) or plan.replacement),
        "faults": [fault | {"episode": True} for fault in program["faults"]],
    }


def with_extended_fault(program: Program, plan: Plan) -> Program:
    """Return a host's part in which the controller may end the plan's last fault early."""
    last = plan.last_fault.id
    faults = [fault | {"extended": True} if fault["id"] == last else fault for fault in program["faults"]]
    return {**program, "faults": faults}


def provider_faults(plan: Plan) -> list[Program]:
    """Return the faults that the provider applies from outside, one for each fault and node."""
    return [
        {**fault.model_dump(include={"id", "type", "start_s", "end_s"}), "node": node, **program}
        for fault in plan.faults
        for node, program in fault.power.items()
    ]


def queries_of(plan: Plan) -> dict[str, str]:
    """Return the scenario's own PromQL expressions, by their key in the scenario."""
    criteria = {f"success_criteria.{one.name}.promql": one.query for one in plan.criteria if one.query}
    states = {
        f"steady_state[{i}].promql": one.promql for i, one in enumerate(plan.steady_state) if one.promql
    }
    return criteria | states


def faults_to_check(plan: Plan, host: str) -> list[Program]:
    """Return the id, type and own part of a host's faults, to ask before a run whether it supports them."""
    return [
        {"id": fault.id, "type": fault.type, "node": programs[host]}
        for fault in plan.faults
        for programs in (fault.nodes, fault.power)
        if host in programs
    ]


def as_written(part: BaseModel, *without: str) -> dict[str, Any]:
    """Return a part of the plan as it is in `plan.json`."""
    return part.model_dump(by_alias=True, exclude_unset=True, exclude=set(without))
