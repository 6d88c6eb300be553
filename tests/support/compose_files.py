# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Compose files in the current folder, and what `testbed new` makes of them."""

from __future__ import annotations

import json
from pathlib import Path

import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.new.from_compose import (
    ComposeRequest,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.new.new_system import new_files
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import read_system
from ansible_collections.foundation.testbed.tests.support.own_files import compile_scenario

SHOP = {
    "app": {
        "ports": [{"target": 80}],
        "depends_on": {"migrate": {"condition": "service_completed_successfully"}},
    },
    "main_db": {"hostname": "pg", "tmpfs": ["/run"]},
    "migrate": {"depends_on": {"main_db": {"condition": "service_healthy"}}},
}


def write_compose(top=(), **changes):
    services = {
        name: {"image": f"oci:{name}", **SHOP.get(name, {}), **changes.get(name, {})}
        for name in SHOP | changes
    }
    Path("compose.json").write_text(json.dumps({"name": "shop", "services": services, **dict(top)}))


def convert(file="compose.json", **options):
    warnings = []
    for name, text in new_files(
        "own", Path.cwd(), None, ComposeRequest([file], warn=warnings.append, **options)
    ).items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text)
    return warnings


def write_yaml(file="compose.yaml", top=(), **services):
    """Write a file for Compose itself to resolve."""
    services = {name: {"image": "store:1", **keys} for name, keys in services.items()}
    Path(file).write_text(yaml.safe_dump({"services": services, **dict(top)}))


def members():
    return read_system("own").containers.members


def planned(**fault):
    """Return the plan of the converted system with one fault."""
    cluster = dict.fromkeys(("node_count", "partition_tolerance"), len(members()))
    conditions = [{"at": "1s", "for": "5s", **fault}]
    return json.loads(
        compile_scenario(cluster, success_criteria={"data_consistency": 1}, conditions=conditions).text
    )
