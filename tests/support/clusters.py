# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A cluster as the compiler sees it, with every system on every node."""

from __future__ import annotations

from functools import cache
from pathlib import Path

from ansible_collections.foundation.testbed.plugins.module_utils.cluster_view import ClusterView
from ansible_collections.foundation.testbed.plugins.module_utils.workload import add_role
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.fields import short_name
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.compiler import plan_text
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.programs import program_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan import Plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import (
    all_systems,
    read_system,
)


def with_every_system(count: int = 5) -> ClusterView:
    """Return a lab of containers, `n1` and so on, with one observer."""
    roles = all_systems()
    for name, folder in roles.items():
        add_role(short_name(name), folder)  # the fixture `project` may have removed it since the last read
    return _with_systems(count, tuple(roles.items()))


@cache
def _with_systems(count: int, roles: tuple[tuple[str, Path], ...]) -> ClusterView:
    nodes = {f"n{i}": f"10.77.0.{10 + i}" for i in range(1, count + 1)}
    systems = {name: read_system(name) for name, _folder in roles}
    return ClusterView(
        "local", nodes, {"observer1": "10.77.0.2"}, {name: list(systems) for name in nodes},
        {name: system.workloads for name, system in systems.items()},
        units={name: system.units for name, system in systems.items()},
        states={name: system.states for name, system in systems.items()},
        log_errors={name: system.log_errors for name, system in systems.items()},
        options={name: system.options for name, system in systems.items()},
        client_options={
            name: {key: option.values for key, option in system.client_options.items()}
            for name, system in systems.items()
        },
        provider=dict.fromkeys(nodes, "container"),
        groups={**{name: list(nodes) for name in systems}, "nodes": list(nodes)},
        own_disks=list(nodes), management=["10.77.0.1"], max_down=(count - 1) // 2,
    )  # fmt: skip


def node_programs(compiled, run, start_wall_ns, systems):
    """Return each host's part of a compiled plan."""
    plan = Plan.model_validate_json(plan_text(compiled))
    return {host: program_of(plan, host, run, start_wall_ns, systems.get(host, [])) for host in plan.hosts}
