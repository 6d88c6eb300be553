# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The main job on real nodes, and five reasons for which it must not pass."""

from __future__ import annotations

import json
import xml.etree.ElementTree as ET

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import Results
from judging import assert_judged
from support import HERE, NODES, STATE_DIR, record

pytestmark = pytest.mark.lab

RECORDS = {
    "scenario.yml",
    "plan.json",
    "role_variables.json",
    "run.json",
    "history.jsonl.gz",
    "load.json",
    "ledger.jsonl",
    "samples.jsonl",
    "metrics.json",
    "probes.jsonl",
    "cpu.jsonl",
    "series.json",
    "summary.md",
    "logs",
    "results.json",
    "junit.xml",
    "report.html",
}


@pytest.mark.slow
def test_a_second_provision_and_deploy_change_nothing(lab):
    for node in (*NODES, "observer1"):  # the tests of faults leave an agent without clients
        lab.tasks(node, [("install_agent", {})])
    for playbook in ("provision", "deploy"):
        outcome = lab.playbook(playbook)
        assert (outcome.status, outcome.changed()) == (0, 0), outcome.output[-3000:]


def test_a_partition_passes_and_leaves_every_record(whole):
    outcome = whole.run("partition")
    folder = whole.newest()
    results = record(folder, "results.json")
    assert outcome.status == 0, (results["reasons"], outcome.output[-3000:])
    assert results["verdict"] == "pass"
    assert {path.name for path in folder.iterdir()} == RECORDS
    assert {path.name for path in (folder / "logs").iterdir()} == {"n1", "n2", "n3", "observer1"}
    assert "etcd" in (folder / "logs" / "n1" / "etcd.service.log").read_text()
    assert str(folder / "report.html") in outcome.output
    assert ET.parse(folder / "junit.xml").getroot() is not None
    assert_partition_proved(folder)


def assert_partition_proved(folder):
    """Assert that every node recorded the cut and its end, dropped packets, and kept no trace."""
    (fault,) = record(folder, "results.json")["faults"]
    assert fault["proved"] is True and fault["targets"] == ["n1", "n2", "n3"]
    assert fault["skew_ms"] is not None and fault["heal_skew_ms"] is not None
    (planned,) = record(folder, "plan.json")["faults"]
    ledger = [json.loads(line) for line in (folder / "ledger.jsonl").read_text().splitlines()]
    for node in ("n1", "n2", "n3"):
        acts = {
            entry["event"]: entry for entry in ledger if entry["node"] == node and entry["fault"] == "split"
        }
        assert set(acts) == {"check", "load", "apply", "evidence", "revert", "gone", "record"}
        assert acts["record"]["packets"]["out"] > 0 and acts["record"]["probes"]["passed"] == 0
        assert acts["gone"]["traces"] == [] and acts["gone"]["probe_passed"] is True
        assert abs(acts["apply"]["t_s"] - planned["start_s"]) < 1
        assert abs(acts["revert"]["t_s"] - planned["end_s"]) < 1


@pytest.mark.slow
def test_users_on_the_nodes_themselves_see_promises_kept(whole):
    outcome = whole.run("promises")
    results = record(whole.newest(), "results.json")
    assert [check["verdict"] for check in results["checks"]] == ["pass"] * 4, results["checks"]
    assert (outcome.status, results["load"]["planned_rate"]) == (0, None), outcome.output[-3000:]


@pytest.mark.safety
def test_stale_reads_are_found(whole):
    """The isolated member serves stale serializable reads; each checker finds them and the playbook fails."""
    outcome = whole.run("stale_reads")
    results = record(whole.newest(), "results.json")
    assert (outcome.status, results["verdict"]) == (10, "fail")
    checks = {check["name"]: check for check in results["checks"]}
    assert {name: check["verdict"] for name, check in checks.items()} == {
        "linearizable-register": "fail", "linearizable-set": "fail", "transaction-isolation": "fail"
    }  # fmt: skip
    anomalies = checks["linearizable-register"]["anomalies"]
    assert "n3" in {operation["node"] for anomaly in anomalies for operation in anomaly["operations"]}
    assert results["faults"][0]["proved"] is True


@pytest.mark.slow
def test_a_node_that_does_not_exist_is_one_error_before_anything_is_touched(lab):
    runs = sorted(lab.runs_dir.iterdir())
    on_node = lab.on("n1", "ls /var/lib/foundation-testbed/runs")
    outcome = lab.playbook("run", "-e", f"scenario={HERE / 'scenarios' / 'unknown_node.yml'}")
    assert outcome.status == 12
    assert "unknown_node.yml:20: conditions[0].groups.minority:" in outcome.output
    assert sorted(lab.runs_dir.iterdir()) == runs
    assert lab.on("n1", "ls /var/lib/foundation-testbed/runs") == on_node


@pytest.mark.safety
def test_an_unhealthy_cluster_is_unknown_and_nothing_is_broken(whole):
    whole.on("n2", "systemctl stop etcd")
    try:
        outcome = whole.run("partition")
    finally:
        whole.on("n2", "systemctl start etcd")
    results = record(whole.newest(), "results.json")
    assert (outcome.status, results["verdict"]) == (13, "unknown")
    assert "n2" in assert_judged(Results.read(whole.newest()), "ending", "unknown").summary
    assert "programs" not in outcome.output and not (whole.newest() / "ledger.jsonl").exists()
    assert whole.playbook("verify").status == 0


@pytest.mark.slow
@pytest.mark.safety
def test_a_rule_removed_behind_its_back_is_unknown(whole):
    controller = whole.begin("long_partition")
    controller.wait_for(6)
    (table,) = whole.tables("n3")
    whole.on("n3", f"nft delete table inet {table}")
    outcome = controller.finish()
    results = record(controller.folder, "results.json")
    assert (outcome.status, results["verdict"]) == (11, "unknown")
    assert results["faults"][0]["proved"] is False
    assert not results["faults"][0]["evidence"]["nodes"]["n3"]["proved"]


@pytest.mark.safety
def test_a_host_whose_key_is_not_the_labs_is_unreachable(whole):
    """With a wrong host key for n3, the run does not start and has its own exit status."""
    known_hosts = STATE_DIR / "labs" / whole.testbed_id / "ssh" / "known_hosts"
    right = known_hosts.read_text()
    keys = {line.split()[0].split(",")[0]: line.split()[2] for line in right.splitlines()}
    known_hosts.write_text(right.replace(keys["n3"], keys["n1"]))
    try:
        outcome = whole.playbook(
            "run", "-e", f"scenario={HERE / 'scenarios' / 'partition.yml'}",
            env={"ANSIBLE_SSH_ARGS": "-o ControlMaster=no -o ControlPath=none"},
        )  # fmt: skip
    finally:
        known_hosts.write_text(right)
    results = record(whole.newest(), "results.json")
    assert (outcome.status, results["verdict"]) == (4, "unknown"), outcome.output[-2000:]
    assert "n3" in assert_judged(Results.read(whole.newest()), "ending", "unknown").summary


@pytest.mark.slow
def test_a_node_cannot_take_more_than_its_own_memory(whole):
    """A process that asks for more than the node's 512 MiB is killed; the node keeps running."""
    assert "done" not in whole.on("n1", "python3 -c 'bytearray(700 * 2**20); print(\"done\")'", check=False)
    assert "done" in whole.on("n1", "python3 -c 'bytearray(100 * 2**20); print(\"done\")'")
    assert whole.playbook("verify").status == 0
