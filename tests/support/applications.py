# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A small application in the current folder, with a load and checks of its own."""

from __future__ import annotations

from pathlib import Path

import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.view import cluster_view
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.importing import Importing, compiled
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan import Plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import read_system
from ansible_collections.foundation.testbed.tests.support.compose_files import write_compose
from ansible_collections.foundation.testbed.tests.support.own_files import read_inventory

KILL = {"id": "kill", "type": "process", "action": "kill", "nodes": ["queue"], "at": "4s", "for": "2s"}


def application(**keys):
    """Return the cluster of the services app (twice), main_db, queue and tester, and of the job migrate."""
    write_compose(app={"scale": 2}, queue={}, tester={})
    system = {"title": "own", "compose": {"files": ["../../compose.json"]}, "load": "curl app", **keys}
    Path("roles/own").mkdir(parents=True, exist_ok=True)
    Path("roles/own/system.yml").write_text(yaml.safe_dump(system, sort_keys=False))
    read_system("own")  # the inventory would exit instead of raising its errors
    return cluster_view(read_inventory(node_count=6, partition_tolerance=1, allow_outages=True))


def plan_text(cluster, **keys):
    scenario = {"name": "s", "system": "own", "duration": "10s", "conditions": [KILL], **keys}
    Path("scenario.yml").write_text(yaml.safe_dump(scenario))
    return compiled(Path("scenario.yml"), cluster, Importing()).text


def plan_for(cluster, **keys):
    return Plan.model_validate_json(plan_text(cluster, **keys))
