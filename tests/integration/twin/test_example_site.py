# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The example site deploys unchanged with `testbed new` and `testbed up`, and survives the loss of a host."""

from __future__ import annotations

import json
import re
import shutil

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import RESTARTS_ALL
from judging import assert_judged, assert_missed, last_results
from own_project import call
from support import ROOT, left_on_machine, traces_on_machine

pytestmark = [pytest.mark.lab, pytest.mark.slow]
EXAMPLE = ROOT / "examples/site"
LAB_ID, LAB_SUBNET = "examplesite", "10.103.250.0/24"
BALANCERS = ("lb1.staging.example.com", "lb2.staging.example.com")
SECRET = b"Vq7example2Redis9Secret"


def contents(folder):
    return {path.relative_to(folder): path.read_bytes() for path in folder.rglob("*") if path.is_file()}


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = shutil.copytree(EXAMPLE, tmp_path_factory.mktemp("example") / "site")
    said = call(folder, "new", "site", "--inventory", "inventories/staging", "--playbook", "site.yml")
    assert "warning" not in said
    cluster = folder / "inventories/site/cluster.yml"
    own = {"testbed_id": LAB_ID, "subnet": LAB_SUBNET}
    cluster.write_text(
        re.sub(r"(?m)^(testbed_id|subnet):.*", lambda key: f"{key[1]}: {own[key[1]]}", cluster.read_text())
    )
    before = traces_on_machine(LAB_ID)
    try:
        call(folder, "up")
        yield folder
    finally:
        call(folder, "down")
    assert left_on_machine(before, LAB_ID) == []


def holder_of_floating_address(site):
    (holder,) = [name for name in BALANCERS if "10.103.0.10/" in call(site, "ssh", name, "ip address")]
    return holder


def run(site, fault, duration="25s"):
    """Run a fault under the load that `up` has proposed; the verdict must be a pass."""
    scenario = {
        "name": "example",
        "system": "site",
        "duration": duration,
        "conditions": [{"at": "3s", **fault}],
        "success_criteria": {"recovery_time": "10s", "error_rate": 0.3},
    }
    (site / "scenarios/example.yml").write_text(yaml.safe_dump(scenario))
    call(site, "run", "example")


def test_up_finds_the_tiers(site):
    units = yaml.safe_load((site / "roles/site/system.yml").read_text())["units"]
    names = {tier: {unit.removesuffix(".service") for unit in own} for tier, own in units.items()}
    assert names == {"lb": {"haproxy", "keepalived"}, "web": {"nginx"}, "cache": {"redis-server"}}


def test_the_scenario_that_new_has_written_passes(site):
    call(site, "run", "site_killed")


def test_the_floating_address_leaves_a_balancer_whose_haproxy_is_killed(site):
    holder = holder_of_floating_address(site)
    kill = {"type": "process", "action": "kill", "hold": True, "unit": "haproxy"}
    run(site, {**kill, "nodes": [holder], "for": "12s"})
    assert holder_of_floating_address(site) != holder


def test_a_paused_haproxy_on_the_holder_costs_a_failover_of_a_few_seconds(site):
    holder = holder_of_floating_address(site)
    run(site, {"type": "process", "action": "pause", "unit": "haproxy", "nodes": ["holder"], "for": "12s"})
    results = json.loads(max(site.glob("runs/*-example/results.json")).read_text())
    outage = max(results["outages"], key=lambda outage: outage["proved_s"])
    assert results["faults"][0]["targets"] == [holder]
    assert 1 < outage["proved_s"] < 9
    assert not outage["until_heal"]
    assert {holding["node"] for holding in results["holdings"]} == set(BALANCERS)


def test_the_site_survives_a_partition(site):
    run(
        site,
        {"type": "partition", "shape": "alone", "nodes": [holder_of_floating_address(site)], "for": "10s"},
    )


def test_the_site_survives_a_reboot(site):
    run(
        site,
        {"type": "power", "action": "reboot", "nodes": [holder_of_floating_address(site)], "for": "20s"},
        "40s",
    )


def test_the_upgrade_drops_no_request_and_its_load_ends_soon_after_it(site):
    call(site, "run", "upgrade.yml")
    ends = json.loads((site / "runs/latest/ended.json").read_text())
    assert 15 <= ends["load_s"] - ends["faults_s"]["playbook"] <= 16


def test_an_upgrade_that_does_not_drain_fails_unless_other_labs_may_be_the_cause(site):
    call(site, "run", "upgrade.yml", "-e", "upgrade_drains=false", status=(10, 11))
    assert_missed(last_results(site), "error_rate")
    assert any("503" in error.error for error in last_results(site).load.errors)


def test_only_a_second_run_shows_that_the_site_s_playbook_has_converged(site):
    call(site, "ssh", BALANCERS[1], "systemctl disable haproxy")
    run(site, {"type": "action", "name": "redeploy", "twice": True, "for": "10m"}, "620s")
    (playbook,) = last_results(site).playbooks
    assert playbook.has_succeeded and playbook.tasks
    assert all(task.from_s < playbook.again_s for task in playbook.tasks)


def test_deploying_again_passes_unless_a_role_restarts_both_balancers(site):
    call(site, "run", "site.yml")
    assert last_results(site).playbooks[0].tasks == []
    call(site, "run", "site.yml", "-e", "@rollout_mistakes.yml", status=10)
    assert_judged(last_results(site), "playbooks", "fail", kind=RESTARTS_ALL, subject="haproxy")


def test_no_file_of_the_user_has_changed_and_none_has_the_vault_s_value(site):
    now = contents(site)
    assert contents(EXAMPLE).items() <= now.items()
    assert [path for path, content in now.items() if SECRET in content] == []
