# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Outages and power cuts on real systems: correct ones pass, and those that do not sync lose data."""

from __future__ import annotations

import json

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import Results
from own_project import call, cluster
from support import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.slow]
ALL = {"nodes": "all", "max_down": 3}
KILL = {"type": "process", "action": "kill", "hold": True}
OFF = {"type": "power", "action": "off", "lose_unsynced": True}
CUT = {"type": "partition", "shape": "alone", "nodes": ["n1"], "at": "2s"}


def lab_of(system, number, tmp_path_factory):
    """Yield a project with a running copy of a gallery's cluster."""
    folder, name = tmp_path_factory.mktemp(system), f"io{system}"
    keys = yaml.safe_load((ROOT / "gallery" / system / "cluster.yml").read_text())
    file = folder / "inventories" / name / "cluster.yml"
    file.parent.mkdir(parents=True)
    file.write_text(yaml.safe_dump(keys | {"testbed_id": name, "subnet": f"10.91.{number}.0/24"}))
    with cluster(folder, name):
        yield folder


def ledger_of(folder, system, duration, *conditions):
    """Run a scenario that must pass, and return its ledger."""
    scenario = {
        "name": "outage", "system": system, "duration": duration,
        "workload": {"type": "set", "users": 3, "think_time": "20ms"},
        "conditions": list(conditions), "success_criteria": {"data_consistency": 1.0},
        "recovery_wait": "10s" if system == "galera" else "30s",
    }  # fmt: skip
    (folder / "outage.yml").write_text(yaml.safe_dump(scenario))
    call(folder, "run", "outage.yml")
    return list(map(json.loads, (folder / "runs/latest/ledger.jsonl").read_text().splitlines()))


def loses_writes(folder, name):
    """Run a scenario of the gallery, and return whether a check found lost writes."""
    call(folder, "run", name)
    return any("lost" in check.kinds for check in Results.read(folder / "runs/latest").checks)


def nodes_with(event, ledger):
    return {entry["node"] for entry in ledger if entry["event"] == event}


class TestNats:
    @pytest.fixture(scope="class")
    def folder(self, tmp_path_factory):
        yield from lab_of("nats", 12, tmp_path_factory)

    @pytest.mark.parametrize(("name", "loses"), [("nats_default_sync", True), ("nats_sync_always", False)])
    def test_a_power_cut_loses_the_messages_that_were_not_synced(self, folder, name, loses):
        call(folder, "reset")
        assert loses_writes(folder, name) == loses


class TestGalera:
    @pytest.fixture(scope="class")
    def folder(self, tmp_path_factory):
        yield from lab_of("galera", 13, tmp_path_factory)

    @pytest.mark.parametrize(
        ("name", "loses"), [("galera_lazy_flush", True), ("galera_flush_at_commit", False)]
    )
    def test_killing_all_nodes_loses_the_commits_that_were_not_flushed(self, folder, name, loses):
        call(folder, "reset")
        assert loses_writes(folder, name) == loses

    def test_the_recovery_step_founds_the_cluster_again_with_all_data(self, folder):
        # A server that is terminated forgets its primary component. n1 misses the last writes.
        stop = KILL | {"action": "terminate", "max_down": 3}
        first = stop | {"nodes": ["n1"], "at": "2s", "for": "12s"}
        rest = stop | {"nodes": ["n2", "n3"], "at": "7s", "for": "7s"}
        assert nodes_with("recovery_step", ledger_of(folder, "galera", "15s", first, rest)) == {
            "n1",
            "n2",
            "n3",
        }


# Last, as a shared lab stays up until the end of its file.
class TestEtcd:
    @pytest.mark.parametrize("fault", [KILL, OFF], ids=["killed", "without power"])
    def test_it_keeps_its_data_if_all_nodes_are_down_until_the_end(self, etcd, fault):
        ledger = ledger_of(etcd, "etcd", "6s", fault | ALL | {"at": "3800ms", "for": "2s"})
        assert nodes_with("end", ledger) >= {"n1", "n2", "n3"}

    @pytest.mark.parametrize("nodes", [["n2"], ["n1", "n2", "n3"]], ids=["one", "all"])
    def test_a_node_that_boots_during_a_partition_is_cut_off_again(self, etcd, nodes):
        off = OFF | {"nodes": nodes, "max_down": 3, "at": "4s", "for": "2s"}
        ledger = ledger_of(etcd, "etcd", "24s", CUT | {"for": "20s"}, off)
        assert nodes_with("restored", ledger) == set(nodes)
