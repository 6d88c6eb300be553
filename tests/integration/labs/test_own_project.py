# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Systems of another project, with the `testbed` command and the ready-made clients."""

from __future__ import annotations

import shutil

import pytest
import yaml
from own_project import call, cluster
from support import ROOT, record

pytestmark = [pytest.mark.lab, pytest.mark.slow]
SERVERS = {"postgres": 1, "mariadb": 2, "redis": 3, "rabbitmq": 4}


def test_a_new_system_passes_quietly_and_fails_once_it_forgets(tmp_path):
    call(tmp_path, "new", "ishop")
    with cluster(tmp_path, "ishop") as output:
        assert len((output + call(tmp_path, "run", "ishop_killed")).splitlines()) <= 40
        assert "listening on port" in call(tmp_path, "logs", "n1")
        tasks = tmp_path / "roles/ishop/tasks/main.yml"
        forgetful = tasks.read_text().replace(" /var/lib/ishop/data", "")
        tasks.write_text("[ansible.builtin.fail: {}]")
        call(tmp_path, "up", status=2)
        assert "a role has changed" in call(tmp_path, "run", "ishop_killed", status=2)
        tasks.write_text(forgetful)
        call(tmp_path, "up")
        assert "ishop_killed, seed 2  fail" in call(
            tmp_path, "run", "ishop_killed", "--repeat", "2", status=10
        )


@pytest.fixture(scope="module")
def servers(tmp_path_factory):
    folder = shutil.copytree(ROOT / "examples", tmp_path_factory.mktemp("project") / "examples")
    with cluster(folder, "servers"):
        yield folder


def test_releases_run_side_by_side(servers):
    versions = [
        call(servers, "ssh", "-i", "servers", node, "cat /etc/debian_version")[:2] for node in ("n2", "n3")
    ]
    assert versions == ["12", "13"]


@pytest.mark.parametrize("system", SERVERS)
def test_a_ready_made_client_stays_right_while_its_server_is_paused(servers, system):
    call(servers, "try", system, f"10.82.0.1{SERVERS[system]}", "-e", "timeout_s=3")
    workloads = yaml.safe_load((servers / "roles" / system / "system.yml").read_text())["workloads"]
    scenario = {
        "name": system,
        "system": system,
        "duration": "20s",
        "success_criteria": {"data_consistency": 1},
        "workload": {"rate": 50, "types": [{"type": name} for name in workloads]},
        "conditions": [
            {"type": "process", "action": "pause", "nodes": {"role": system}, "at": "5s", "for": "4s"}
        ],
    }
    (servers / "paused.yml").write_text(yaml.safe_dump(scenario))
    call(servers, "run", "-i", "servers", "paused.yml")
    load = record(servers / "runs/latest", "results.json")["load"]
    assert load["answered"] < load["operations"]
