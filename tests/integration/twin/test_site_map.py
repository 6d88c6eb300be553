# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""On real nodes, the map finds the primary of Redis, and a site that is not whole again fails."""

from __future__ import annotations

import json

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.summary_file import read_summary
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.site_map import SiteMap
from ansible_collections.foundation.testbed.tests.support.sentinel_site import HOSTS, SYSTEM, write_site
from judging import judge_again
from own_project import call, cluster
from support import record

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(1200)]
ACTIVE = "active-db-redis-server"
DROP_IN = "/etc/systemd/system/worker.service.d"


@pytest.fixture(scope="module")
def deployed(tmp_path_factory):
    folder = write_site(tmp_path_factory.mktemp("site"))
    with cluster(folder, "site"):
        yield folder


@pytest.fixture
def site(deployed):
    """The site as it was deployed."""
    (deployed / "roles/site/system.yml").write_text(yaml.safe_dump(SYSTEM))
    call(deployed, "reset")
    return deployed


def process(action, unit, node, **keys):
    return {
        "type": "process",
        "action": action,
        "unit": unit,
        "nodes": [node],
        "at": "2s",
        "for": "2s",
        **keys,
    }


def run(site, *conditions, status=0, duration="8s"):
    """Run a scenario; returns its failed judgements as their rules and nodes."""
    scenario = {"name": "own", "system": "site", "duration": duration, "conditions": conditions}
    (site / "scenarios").mkdir(exist_ok=True)  # a file elsewhere would count as a change of the site
    (site / "scenarios/own.yml").write_text(json.dumps(scenario))
    call(site, "run", "own", status=status)
    judgements = record(site / "runs/latest", "results.json")["judgements"]
    return [(one["rule"], one["nodes"]) for one in judgements if one["verdict"] == "fail"]


def fail_over(site, status=0):
    crash = process("kill", "redis-server", ACTIVE, hold=True, **{"for": "8s"})
    return run(site, crash, duration="16s", status=status)


def primary(site):
    (host,) = [
        host for host in ("db1", "db2", "db3") if "master" in call(site, "ssh", host, "redis-cli role")
    ]
    return host


def test_the_map_follows_a_request_over_a_unix_socket_and_loopback_to_the_primary(site):
    site_map = SiteMap.model_validate_json(call(site, "status", "--map", "--json"))
    assert {(flow.callee.host, flow.callee.unit, flow.port) for flow in site_map.flows if flow.grows} >= {
        ("app1", "haproxy.service", "80"),
        ("app1", "app.service", "/run/app.sock"),
        ("app1", "haproxy.service", "6379"),
        ("db1", "redis-server.service", "6379"),
    }
    assert {flow.callee.host for flow in site_map.flows if flow.grows} == {"app1", "db1"}
    assert "testbed" not in call(site, "ssh", "db1", "nft list tables")


def test_a_scenario_hits_the_primary_also_after_a_failover_and_the_site_is_whole_again(site):
    hit = []
    for _failover in range(2):
        hit.append(primary(site))
        fail_over(site)
        assert record(site / "runs/latest", "plan.json")["faults"][0]["targets"] == hit[-1:]
    assert hit[0] != hit[1]


def test_an_old_primary_that_cannot_log_in_to_the_new_one_is_found(site):
    call(site, "ssh", "db1", "echo masterauth wrong >> /etc/redis/redis.conf")
    assert fail_over(site, status=10) == [("whole_again", ["db1"])]


def test_a_replica_that_comes_back_on_loopback_alone_is_found(site):
    call(site, "ssh", "db3", "echo bind 127.0.0.1 >> /etc/redis/redis.conf")
    assert run(site, process("kill", "redis-server", "db3"), status=10) == [("whole_again", ["db3"])]


def test_a_port_that_does_not_come_back_is_found_unless_the_user_accepts_that(site):
    crash = process("kill", "app", "app1", program="python3")
    assert run(site, crash) == []
    call(site, "ssh", "app1", "rm /etc/app-admin")
    assert run(site, crash, status=10) == [("whole_again", ["app1"])]
    accepted = {"accepted_differences": {"app/app:8081": "only for debugging"}}
    (site / "roles/site/system.yml").write_text(yaml.safe_dump(SYSTEM | accepted))
    call(site, "reset")
    call(site, "ssh", "app1", "rm /etc/app-admin")
    assert run(site, crash) == []


def test_a_dependent_that_a_stop_takes_down_is_a_failure_and_is_started_again(site):
    stop = process("terminate", "app", "app1", hold=True)
    assert run(site, stop) == []
    requires = f"mkdir {DROP_IN}; printf '[Unit]\\nRequires=app.service' > {DROP_IN}/requires.conf"
    call(site, "ssh", "app1", f"{requires}; systemctl daemon-reload")
    assert run(site, stop, status=10) == [("dependents", ["app1"])]
    assert run(site, process("kill", "app", "app1", hold=True)) == []
    call(site, "ssh", "app1", "systemctl is-active worker")


def test_a_unit_that_counts_as_active_without_a_process_has_stayed_down_and_is_healed(site):
    assert run(site, process("kill", "legacy", "app1"), status=10) == [("restarts", ["app1"])]
    assert record(site / "runs/latest", "results.json")["faults"][0]["stayed_down"] == {
        "app1": ["legacy.service"]
    }


def test_the_grid_has_rows_for_the_roles_and_times_the_takeover_from_a_primary_without_peers(site):
    call(site, "grid", "--only", "db/redis-server,paused,cut from peers", timeout_s=900)
    grid = read_summary(max(site.glob("runs/*-grid-*"))).grid
    cells = {(cell.row, cell.column): cell for cell in grid.cells}
    assert cells["db/redis-server (active)", "paused"].longest_s > 2
    assert cells["db/redis-server (standby)", "paused"].longest_s == 0
    cut = cells["db/redis-server (active)", "cut from peers"]
    takeover = record(max(site.glob("runs/*-grid-*")) / "records" / cut.records, "map.json")["takeover"]
    assert takeover["host"] not in cut.hosts
    assert takeover["after_s"] < 20


def test_a_primary_that_is_cut_from_its_peers_loses_writes_unless_that_is_allowed(site):
    sentinels = ",".join(HOSTS[name] for name in ("db1", "db2", "db3"))
    system = {**SYSTEM, "load": f"redis+sentinel://{sentinels}/main"}
    cut = {"type": "partition", "nodes": [ACTIVE], "peers": ["db"], "at": "3s", "for": "8s"}
    (site / "roles/site/system.yml").write_text(yaml.safe_dump(system))
    assert run(site, cut, duration="14s", status=10) == [("lost_writes", [])]
    allowed = judge_again(site, checks={"longest_loss_s": 30})
    assert allowed.verdict == "pass" and allowed.losses
