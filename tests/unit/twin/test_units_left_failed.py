# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A unit that the playbooks have left failed is named, and changes no verdict."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign import words
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.deployed_state import DeployedHost
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.failed_units import failed_units
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.running import Survey, Unit
from ansible_collections.foundation.testbed.tests.support.simulated_grid import Simulation, space_of

FAILED = {"name": "guard.service", "state": "failed", "sub_state": "failed", "result": "exit-code"}
WAITING = {"state": "activating", "sub_state": "auto-restart"}


@pytest.mark.parametrize(
    ("keys", "is_named"),
    [
        ({}, True),
        ({"is_one_shot": True}, True),
        (WAITING, True),
        (WAITING | {"result": "success"}, False),
        ({"state": "inactive", "sub_state": "dead", "result": "success"}, False),
        ({"is_touched": False}, False),
        ({"is_transient": True}, False),
        ({"name": "systemd-modules-load.service"}, False),
    ],
)
def test_only_a_failed_unit_of_the_playbooks_is_named(keys, is_named):
    assert failed_units(Survey(units=[Unit(**FAILED | keys)])) == ["guard"] * is_named


def test_a_reset_neither_starts_nor_stops_a_failed_unit():
    assert DeployedHost.of(Survey(units=[Unit(**FAILED)])) == DeployedHost(failed=["guard"])


@pytest.mark.usefixtures("project")
def test_a_grid_names_a_failed_unit_and_still_passes():
    failed = {"failed_units": {"web1": ["guard"], "web2": ["guard"]}}
    summary = Simulation(space_of(only=["lb/haproxy", "paused"]), summary=failed).summary
    assert summary.verdict == "pass"
    assert "after the deployment: guard on web1 and web2." in words.terminal_text(summary, "runs")
