# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""From the files of a project to their effect: a system and a scenario are compiled, and their load runs."""

from __future__ import annotations

import asyncio
import json
import shutil
import time
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from types import ModuleType
from typing import Any

import yaml
from ansible.inventory.data import InventoryData
from ansible.inventory.helpers import get_group_vars
from ansible.parsing.dataloader import DataLoader
from ansible_collections.foundation.testbed.plugins.inventory.cluster import InventoryModule
from ansible_collections.foundation.testbed.plugins.module_utils.cluster_view import ClusterView
from ansible_collections.foundation.testbed.plugins.module_utils.load.main import run_load
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.loaded_cluster import (
    loaded_cluster,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.importing import (
    Compiled,
    Importing,
    compiled,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.programs import program_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan import Plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.client_source import described_module

SYSTEM = "own"


def write_system(**keys: Any) -> None:
    """Write the `system.yml` of a role in the current folder."""
    role = Path("roles", SYSTEM)
    role.mkdir(parents=True, exist_ok=True)
    system = {"title": "Own", "units": ["own.service"], "ports": {"client": 1}, "workloads": ["register"]}
    (role / "system.yml").write_text(yaml.safe_dump(system | keys, sort_keys=False))


def read_inventory(inventory: InventoryData | None = None, **keys: Any) -> dict[str, Any]:
    """Write `cluster.yml` in the current folder, and return the variables that Ansible gets from it."""
    cluster = {"testbed_id": "t", "subnet": "10.0.0.0/24", "node_count": 2, "applications": [SYSTEM], **keys}
    cluster.setdefault("plugin", "foundation.testbed.cluster")
    if isinstance(keys.get("twin"), dict):  # the default would be the folders of all other tests
        cluster["twin"] = {"folder": ".", **keys["twin"]}
    Path("cluster.yml").write_text(yaml.safe_dump(cluster, sort_keys=False))
    inventory = inventory or InventoryData()
    InventoryModule().parse(inventory, DataLoader(), "cluster.yml")
    shared = inventory.groups["all"].vars
    hostvars = {
        name: shared | get_group_vars(host.groups) | host.vars for name, host in inventory.hosts.items()
    }
    return {"groups": inventory.get_groups_dict(), "hostvars": hostvars}


def read_view(**keys: Any) -> ClusterView:
    """Write `cluster.yml` in the current folder, and return the view that a task gets of it."""
    variables = read_inventory(**keys)
    return loaded_cluster().view(variables)


def view_of(**keys: Any) -> ClusterView:
    """Return the view of a `cluster.yml` with these keys; all its nodes have this machine's address."""
    view = read_view(**keys)
    return replace(view, nodes=dict.fromkeys(view.nodes, "127.0.0.1"))


def compile_scenario(cluster: Mapping[str, Any] | None = None, **keys: Any) -> Compiled:
    """Write `scenario.yml` in the current folder, and compile it for a `cluster.yml`."""
    scenario = {"name": "s", "system": SYSTEM, "duration": "20s", "workload": {"rate": 10}, **keys}
    Path("scenario.yml").write_text(yaml.safe_dump(scenario, sort_keys=False))
    view = view_of(applications=[scenario["system"]], **(cluster or {}))
    return compiled(Path("scenario.yml"), view, Importing())


def client_module() -> ModuleType:
    """Return the ready-made client as the nodes get it, but on the test's own event loop."""
    module = described_module(SYSTEM, Path("shipped"))
    del module.event_loop_policy
    return module


def run_generators(plan_text: str, module: ModuleType) -> list[dict[str, Any]]:
    """Run each generator of a plan, one after the other, and return the events of their histories."""
    plan, events = Plan.model_validate_json(plan_text), []
    shutil.rmtree("load", ignore_errors=True)
    for part in (part for host in plan.hosts for part in program_of(plan, host, "r", 0, [])["load"]):
        run_load(json.loads(json.dumps(part)), time.time_ns(), "load", module)
        lines = Path("load", f"history.{part['generator']}.jsonl").read_text().splitlines()
        header, *rows = map(json.loads, lines)
        events += [dict(zip(header["fields"], row, strict=True)) for row in rows]
    return events


def send(*operations: tuple[str, str, Any], timeout_s: float = 60, **options: Any) -> list[Any]:
    """Return the outcomes of operations that one ready-made client sends to this machine, in order."""

    async def outcomes() -> list[Any]:
        client = client_module().Client({"n1": "127.0.0.1"}, timeout_s, options)
        done = [await client.invoke(*each) for each in operations]
        await client.close()
        return done

    return asyncio.run(outcomes())
