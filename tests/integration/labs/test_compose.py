# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A Compose file gives a pass, a failure and a certified finding, with images from a registry."""

from __future__ import annotations

import shutil
import socket
import subprocess

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.waiting import wait_until
from ansible_collections.foundation.testbed.tests.support.oci_images import (
    debian_folders,
    debian_layers,
    tar_of,
    write_image,
)
from judging import assert_judged, last_campaign, last_results
from own_project import call, cluster
from support import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.slow]
FILES = ROOT / "tests/integration/images"
POSTGRES = ["/usr/lib/postgresql/15/bin/postgres", "-D", "/etc/postgresql/15/main", "-c", "ssl=off"]
SHOP_CLIENT = {"type": "http", "operations": {
    "add": {"method": "POST", "path": "/$key/$value"}, "elements": {"path": "/$key", "value": ".values"},
    "health": {"path": "/"},
}}  # fmt: skip


def listens(port):
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


@pytest.fixture
def push(tmp_path, monkeypatch):
    """Start a registry on loopback, and yield a function that puts an image there."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    monkeypatch.setenv("REGISTRY", address := f"127.0.0.1:{port}")
    storage = {"filesystem": {"rootdirectory": str(tmp_path / "registry")}}
    (tmp_path / "registry.yml").write_text(
        yaml.safe_dump({"version": 0.1, "storage": storage, "http": {"addr": address}})
    )

    def copy(name, layers, **defaults):
        write_image(archive := tmp_path / "pushed.tar", layers, **defaults)
        places = [f"docker-archive:{archive}", f"docker://{address}/{name}:test"]
        subprocess.run(["skopeo", "copy", "--quiet", "--dest-tls-verify=false", *places], check=True)

    command = [debian_folders("docker-registry")[1] / "usr/bin/docker-registry", "serve", "registry.yml"]
    with subprocess.Popen(
        command, cwd=tmp_path, env={}, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
    ) as server:
        try:
            assert wait_until(lambda: listens(port), 30)
            yield copy
        finally:
            server.kill()


def edit(path, **keys):
    path.write_text(yaml.safe_dump(yaml.safe_load(path.read_text()) | keys))


def replace(path, old, new):
    path.write_text(path.read_text().replace(old, new))


def new_project(folder, name, **system):
    assert "ports" in call(folder, "new", name, "--compose", "compose.yaml")
    edit(folder / f"roles/{name}/system.yml", **system)
    return folder / f"scenarios/{name}_killed.yml"


def certified(folder, scenario):
    print(call(folder, "search", scenario.stem, "--budget=5m", status=10))
    findings = [yaml.safe_load(path.read_text()) for path in folder.glob("findings/*.yml")]
    return max(findings, key=lambda each: each["finding"]["failed"])


def test_three_replicas_pass_until_an_option_plants_a_bug(tmp_path, push):
    push("python", debian_layers())
    folder = shutil.copytree(FILES / "store", tmp_path / "store")
    shutil.copytree(ROOT / "roles/minikv/files/minikv", folder / "minikv")
    minikv = yaml.safe_load((ROOT / "roles/minikv/system.yml").read_text())
    options = {"bugs": minikv["options"]["bugs"] | {"variable": "store_bugs"}}
    scenario = new_project(
        folder, "store", options=options, **{key: minikv[key] for key in ("client", "workloads", "states")}
    )
    with cluster(folder, "store"):
        call(folder, "run", scenario.stem)
        faults = [
            {"type": "partition", "shape": "alone", "nodes": "leader", "at": "1s", "for": "3s"},
            {
                "type": "name_service",
                "action": "nothing",
                "names": ["second"],
                "nodes": ["kv-1"],
                "at": "5s",
                "for": "3s",
            },
            {"type": "process", "action": "terminate", "nodes": ["kv-3"], "at": "9s", "for": "2s"},
        ]
        edit(
            scenario,
            conditions=faults,
            workload={"type": "register", "rate": 150, "clients": [{"to": "each"}]},
        )
        call(folder, "run", scenario.stem)
        edit(scenario, options={"bugs": "local_read"})
        call(folder, "run", scenario.stem, status=10)
        assert_judged(last_results(folder), "history", "fail", kind="stale")
        assert certified(folder, scenario)["finding"]["failed"] >= 3


@pytest.mark.alone
def test_an_application_loses_data_once_its_database_commits_asynchronously(tmp_path, push):
    layers = debian_layers("postgresql", "python3-psycopg2")
    health = {"Test": ["CMD", "/usr/lib/postgresql/15/bin/pg_isready", "-h", "db"]}
    entrypoint = [*POSTGRES, "-c", "unix_socket_directories=", "-c", "external_pid_file=/tmp/pid"]
    push("postgres", layers, Entrypoint=entrypoint, User="postgres", StopSignal="SIGINT", Healthcheck=health)
    push(
        "app", [*layers, tar_of({"app.py": (FILES / "shop/app.py").read_bytes()})], Cmd=["python3", "app.py"]
    )
    folder = shutil.copytree(FILES / "shop", tmp_path / "shop")
    scenario = new_project(folder, "shop", workloads=["set"], client=SHOP_CLIENT)
    kills = [
        {"type": "process", "action": "kill", "nodes": ["db"], "at": f"{at}s", "for": "1s"}
        for at in (2, 6, 10)
    ]
    edit(scenario, workload={"type": "set", "rate": 100}, conditions=kills)
    with cluster(folder, "shop"):
        call(folder, "run", scenario.stem)
        replace(folder / "compose.yaml", "synchronous_commit=on", "synchronous_commit=off")
        call(folder, "run", scenario.stem, status=10)
        assert_judged(last_results(folder), "history", "fail", kind="lost")
        assert ["db"] in [each.get("nodes") for each in certified(folder, scenario)["conditions"]]
        replace(folder / "compose.yaml", "CREATE TABLE", "CREATE TALE")
        assert "syntax error" in call(folder, "run", scenario.stem, status=2)
        replace(folder / "compose.yaml", "services:", "services: [")
        call(folder, "heal")


def test_a_service_in_a_crash_loop_stops_the_run_and_shows_its_output(tmp_path):
    write_image(tmp_path / "image.tar", debian_layers())
    image = {"image": "docker-archive:image.tar", "restart": "always"}
    services = {
        "app": {**image, "command": "python3 -m http.server 80", "ports": ["8080:80"]},
        "worker": {**image, "command": "sh -c 'echo no queue; sleep infinity; exit 1'"},
    }
    (tmp_path / "compose.yaml").write_text(yaml.safe_dump({"services": services}))
    scenario = new_project(tmp_path, "loop", workloads=["set"], client=SHOP_CLIENT)
    edit(scenario, workload={"type": "set", "rate": 100})
    with cluster(tmp_path, "loop"):
        inside = ["crun", "--root=/run/testbed-container", "exec", "main", "cat", "/proc/1/cmdline"]
        assert "no queue" in call(tmp_path, "ssh", "worker", "--", *inside)
        replace(tmp_path / "compose.yaml", "infinity", "1")
        assert "no queue" in call(tmp_path, "run", scenario.stem, status=2)


def test_the_grid_finds_the_service_that_has_no_restart_policy(tmp_path):
    write_image(tmp_path / "image.tar", debian_layers())
    server = {"image": "docker-archive:image.tar", "command": "python3 -m http.server 80"}
    services = {"app": {**server, "restart": "always", "ports": ["8080:80"]}, "worker": server}
    (tmp_path / "compose.yaml").write_text(yaml.safe_dump({"services": services}))
    call(tmp_path, "new", "pair", "--compose", "compose.yaml")
    system = {"title": "pair", "compose": "compose.yaml", "load": "http://app/"}
    written = yaml.safe_load((tmp_path / "roles/pair/system.yml").read_text())
    (tmp_path / "roles/pair/system.yml").write_text(yaml.safe_dump(system | {"compose": written["compose"]}))
    with cluster(tmp_path, "pair"):
        call(tmp_path, "grid", "--only", "crashed", status=10)
    cells = last_campaign(tmp_path).grid.cells
    assert {cell.row: cell.state for cell in cells} == {
        "all hosts": "held",
        "app": "held",
        "worker": "broken",
    }


def test_up_warns_of_secrets_once_and_refuses_an_image_past_the_limit(tmp_path, monkeypatch):
    monkeypatch.setenv("OWN_TOKEN", "hunter2")
    write_image(tmp_path / "image.tar", [tar_of({"file": bytes(2**21)})], Cmd=["file"])
    service = {"image": "docker-archive:image.tar", "environment": ["OWN_TOKEN"]}
    (tmp_path / "compose.yaml").write_text(yaml.safe_dump({"services": {"a": service, "b": service}}))
    outputs = [call(tmp_path, "new", "imglimit", "--compose", "compose.yaml")]
    edit(tmp_path / "inventories/imglimit/cluster.yml", subnet="10.77.102.0/24")
    (variables := tmp_path / "inventories/imglimit/group_vars").mkdir()
    (variables / "all.yml").write_text("testbed_max_image_size: 1M")
    outputs.append(call(tmp_path, "up", status=12))
    assert "testbed_max_image_size" in outputs[1]
    assert [(each.count("OWN_TOKEN"), "hunter2" in each) for each in outputs] == [(1, False)] * 2
