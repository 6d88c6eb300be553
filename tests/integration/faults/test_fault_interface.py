# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An ordinary lab refuses to take an interface down; twin/test_interface_down.py has the fault itself."""

from __future__ import annotations

import pytest
import yaml
from support import Lab

pytestmark = [pytest.mark.lab, pytest.mark.safety]
CARRIER_CHANGES = "cat /sys/class/net/*/carrier_changes"


def test_a_scenario_is_refused(lab, tmp_path):
    conditions = [{"type": "interface", "nodes": ["n1"], "at": "1s", "for": "2s"}]
    scenario = tmp_path / "down.yml"
    scenario.write_text(
        yaml.safe_dump({"name": "down", "system": "etcd", "duration": "5s", "conditions": conditions})
    )
    outcome = lab.playbook("run", "-e", f"scenario={scenario}")
    assert outcome.status == 12
    assert "n1, whose only interface carries the controller's connection" in " ".join(outcome.output.split())


def test_with_a_plain_inventory_the_node_itself_refuses(lab, tmp_path):
    logins = {key: value for key, value in lab.variables("n1").items() if key.startswith("ansible_")}
    inventory = tmp_path / "hosts.yml"
    inventory.write_text(yaml.safe_dump({"all": {"hosts": {"n1": {**logins, "testbed_id": lab.testbed_id}}}}))
    before = lab.on("n1", CARRIER_CHANGES)
    (answer,) = Lab(inventory, lab.runs_dir).tasks("n1", [("interface", {"for": "2s"})])
    assert answer["failed"] and "the controller connects from" in answer["msg"]
    assert lab.on("n1", CARRIER_CHANGES) == before
