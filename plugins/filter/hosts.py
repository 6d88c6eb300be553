# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Filters that turn inventory variables into module options."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from ansible.plugins.loader import module_loader
from ansible.template import accept_args_markers

from ..plugin_utils.cluster.enrolment_plan import enrolment_plan
from ..plugin_utils.system.metrics_path import scrape_target


def lab_nodes(names: Iterable[str], hostvars: Mapping[str, Any]) -> list[dict[str, Any]]:
    """Return the name, address, packages and limits of each host, as the container modules expect them."""
    return [
        {
            "name": name,
            "address": hostvars[name].get("testbed_lab_address") or hostvars[name]["testbed_address"],
            **({"site": hostvars[name]["testbed_site"]} if "testbed_site" in hostvars[name] else {}),
            "packages": hostvars[name]["testbed_packages"],
            "optional_packages": hostvars[name].get("testbed_optional_packages", []),
            "declared": hostvars[name].get("testbed_declared", {}),
            "image": hostvars[name].get("testbed_image", {}),
            "memory_bytes": hostvars[name]["testbed_memory_bytes"],
            "cpus": hostvars[name]["testbed_cpus"],
            "pids": hostvars[name]["testbed_pids"],
            "cpu_weight": hostvars[name].get("testbed_cpu_weight"),
            "disk_bytes": hostvars[name].get("testbed_disk_bytes"),
            "default_disk_bytes": hostvars[name].get("testbed_default_disk_bytes"),
        }
        for name in names
    ]


def answers(names: Iterable[str], hostvars: Mapping[str, Any], variable: str) -> dict[str, Any]:
    """Return a registered variable of each host, by host name; empty if the host has none."""
    return {name: dict(hostvars[name].get(variable) or {}) for name in names}


def failures(result: Mapping[str, Any]) -> str:
    """Return why a task failed, in one line; for a loop, the message of each failed item."""
    failed = [one for one in result.get("results") or () if one.get("failed")]
    if not failed:
        return str(result.get("msg", "it failed"))
    return "; ".join(f"{one.get('item')}: {one.get('msg', 'it failed')}" for one in failed)


@accept_args_markers  # the folder is undefined in a syntax check
def hosts_to(folder: str, step: str) -> list[str]:
    """Return the hosts that take a step of a run; in check mode there is no folder, and no host."""
    if not (isinstance(folder, str) and folder and Path(folder, "run.json").is_file()):
        return []
    from ..plugin_utils.ansible_adapter import hosts  # needs libraries that a syntax check may not have

    return hosts.hosts_to(Path(folder), step)


def is_installed(module: str) -> bool:
    """Return whether Ansible finds a module on the controller."""
    return module in module_loader


class FilterModule:
    """Filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return the filters by name."""
        return {
            "lab_nodes": lab_nodes,
            "answers": answers,
            "failures": failures,
            "hosts_to": hosts_to,
            "is_installed": is_installed,
            "enrolment_plan": enrolment_plan,
            "scrape_target": scrape_target,
        }
