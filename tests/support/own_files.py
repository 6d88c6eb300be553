# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""From the files of a project to their effect: a system and a scenario are compiled, and their load runs."""

from __future__ import annotations

import json
import time
from pathlib import Path
from types import ModuleType
from typing import Any

import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.fault import ClusterView
from ansible_collections.foundation.testbed.plugins.module_utils.load.main import run_load
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.systems import client_source
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.view import cluster_view
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.importing import (
    Compiled,
    Importing,
    compiled,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.programs import program_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan import Plan

SYSTEM = "own"


def write_system(**keys: Any) -> None:
    """Write the `system.yml` of a role in the current folder."""
    role = Path("roles", SYSTEM)
    role.mkdir(parents=True, exist_ok=True)
    system = {"title": "Own", "units": ["own.service"], "ports": {"client": 1}, "workloads": ["register"]}
    (role / "system.yml").write_text(yaml.safe_dump(system | keys, sort_keys=False))


def view_of(system: str = SYSTEM, nodes: int = 2) -> ClusterView:
    """Return a cluster with one observer, whose hosts all have the address of this machine."""
    groups = {"nodes": [f"n{number + 1}" for number in range(nodes)], "observers": ["observer1"]}
    host = {
        "testbed_id": "t", "testbed_provider": "container", "testbed_partition_tolerance": 1,
        "testbed_address": "127.0.0.1", "testbed_applications": [system],
    }  # fmt: skip
    hostvars = dict.fromkeys([*groups["nodes"], *groups["observers"]], host)
    return cluster_view({"groups": groups, "hostvars": hostvars})


def compile_scenario(**keys: Any) -> Compiled:
    """Write `scenario.yml` in the current folder, and compile it."""
    scenario = {"name": "s", "system": SYSTEM, "duration": "20s", "workload": {"rate": 10}, **keys}
    Path("scenario.yml").write_text(yaml.safe_dump(scenario, sort_keys=False))
    return compiled(Path("scenario.yml"), view_of(scenario["system"]), Importing())


def client_module() -> ModuleType:
    """Return the ready-made client as the nodes get it, but on the test's own event loop."""
    module = ModuleType("client")
    exec(client_source(SYSTEM), vars(module))
    del module.event_loop_policy
    return module


def run_generators(plan_text: str, module: ModuleType) -> list[dict[str, Any]]:
    """Run each generator of a plan, one after the other, and return the events of their histories."""
    plan, events = Plan.model_validate_json(plan_text), []
    for part in (part for host in plan.hosts for part in program_of(plan, host, "r", 0, [])["load"]):
        run_load(json.loads(json.dumps(part)), time.time_ns(), "load", module)
        lines = Path("load", f"history.{part['generator']}.jsonl").read_text().splitlines()
        header, *rows = map(json.loads, lines)
        events += [dict(zip(header["fields"], row, strict=True)) for row in rows]
    return events
