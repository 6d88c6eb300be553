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
        call(tmp_path, "reset")
        rows = "import sqlite3; print(*sqlite3.connect('/var/lib/ishop/data').execute('SELECT * FROM data'))"
        assert call(tmp_path, "ssh", "n1", "--", "python3", "-c", rows).strip() == ""
        tasks = tmp_path / "roles/ishop/tasks/main.yml"
        forgetful = tasks.read_text().replace(" /var/lib/ishop/data", "")
        tasks.write_text("[ansible.builtin.fail: {}]")
        call(tmp_path, "up", status=2)
        assert "Failed as requested" in call(tmp_path, "run", "ishop_killed", status=2)
        tasks.write_text(forgetful)
        call(tmp_path, "run", "ishop_killed", "--repeat", "2", status=10)
        runs = record(max(tmp_path.glob("runs/*-suite")), "suite.json")["runs"]
        assert [run["verdict"] for run in runs] == ["fail", "fail"]


def edit(path, old, new):
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new))


def test_a_run_deploys_only_what_has_changed(tmp_path):
    call(tmp_path, "new", "iedit")
    role, scenario = tmp_path / "roles/iedit", {"name": "s", "system": "iedit", "duration": "3s"}
    scenario |= {"workload": {"rate": 100}, "success_criteria": {"system_availability": 0.9}}
    (tmp_path / "s.yml").write_text(yaml.safe_dump(scenario))
    with cluster(tmp_path, "iedit"):
        assert "Deploy changed roles" not in call(tmp_path, "run", "s.yml")
        edit(role / "files/server.py", "listening on port", "now listening on port")
        assert "Deploy changed roles" in call(tmp_path, "run", "s.yml")
        assert "now listening on port" in call(tmp_path, "logs", "n1")
        edit(role / "system.yml", "client: 7000", "client: 7001")
        assert "Deploy changed roles" not in call(tmp_path, "run", "s.yml", status=13)
        edit(role / "system.yml", "client: 7001", "client: 7000")
        assert "Deploy changed roles" not in call(tmp_path, "run", "s.yml")


def test_up_skips_its_steps_only_while_nothing_has_changed(tmp_path):
    def steps(*options):
        output = call(tmp_path, "up", *options)
        return [step for step in ("Prepare", "Deploy") if step in output]

    call(tmp_path, "new", "iup")
    with cluster(tmp_path, "iup"):
        assert steps() == ["Deploy"]
        edit(tmp_path / "roles/iup/system.yml", "# self_contained", "self_contained")
        assert (steps(), steps()) == (["Prepare", "Deploy"], [])
        for change in ("chmod 600 /opt/iup.py", "systemctl stop foundation-testbed-exporter"):
            call(tmp_path, "ssh", "n1", change)
            assert steps() == ["Prepare", "Deploy"]
        assert steps("-e", "iup_other=1") == steps("-e", "iup_other=1", "--force") == ["Prepare", "Deploy"]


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


def test_reset_leaves_every_server_healthy_and_empty(servers):
    folders = {"n1": "postgresql/15/main", "n2": "mysql", "n3": "redis", "n4": "rabbitmq/mnesia"}
    for node, folder in folders.items():
        call(servers, "ssh", "-i", "servers", node, f"touch /var/lib/{folder}/old")
    call(servers, "reset", "-i", "servers")
    for node, folder in folders.items():
        call(servers, "ssh", "-i", "servers", node, f"test ! -e /var/lib/{folder}/old")
