# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The testbed attaches to a running site, breaks only what was agreed to, and leaves it as it was."""

from __future__ import annotations

import base64
import json
import shutil
import subprocess

import pytest
import staging_site
import yaml
from ansible_collections.foundation.testbed.tests.support.node_wheels import install_for_node
from judging import judgements, last_campaign, last_results
from own_project import call
from staging_site import HOSTS, KEYS, NETWORK, on

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.safety, pytest.mark.timeout(2400)]
CLUSTER = "inventories/site/cluster.yml"
SYSTEM = "roles/site/system.yml"
DRIVERS = "/usr/lib/python3/dist-packages"
TRACES = (
    "find /etc /run /usr/local /var/lib -name '*foundation?testbed*'; nft list tables | grep testbed || true"
)
PROCESSES = "systemctl show -p MainPID,InvocationID haproxy keepalived nginx redis-server firewalld ssh"


def on_all(script):
    return {host: on(host, script) for host in HOSTS}


def change(file, edit):
    data = yaml.safe_load(file.read_text())
    edit(data)
    file.write_text(yaml.safe_dump(data))


def scenario(folder, *conditions):
    keys = {"name": "own", "system": "site", "duration": "20s", "conditions": conditions}
    (folder / "own.yml").write_text(json.dumps(keys))
    return "own.yml"


def searched(folder, budget, status):
    call(folder, "search", "site", "--budget", budget, status=status, timeout_s=1500)
    return last_campaign(folder)


@pytest.fixture(scope="module")
def repository(tmp_path_factory):
    folder = tmp_path_factory.mktemp("staging") / "site"
    try:
        staging_site.create(folder)
        yield folder
    finally:
        staging_site.remove(folder)


@pytest.fixture
def site(repository, tmp_path):
    """A project for the running site. Whatever a test does, the files survive and `down` ends no process."""
    folder = shutil.copytree(repository, tmp_path / "site")
    traces = on_all(TRACES)
    on_all("rm -rf /srv/live; mkdir /srv/live; echo before > /srv/live/old")
    call(folder, "new", "site", "-i", "inventories/staging", "--attach")
    change(folder / SYSTEM, lambda system: system.update(data_paths=["/srv/live"]))
    assert "Load: GET http://" in call(folder, "up", status=12)
    assert on_all(TRACES) == traces
    call(folder, "up", "--yes")
    on_all("echo after >> /srv/live/old; echo new > /srv/live/new")
    yield folder
    processes = on_all(PROCESSES)
    call(folder, "down")
    assert on_all(PROCESSES) == processes
    assert on_all(TRACES) == traces
    assert set(on_all("cat /srv/live/old /srv/live/new").values()) == {"before\nafter\nnew\n"}


def test_the_grid_of_the_correct_site_holds_with_reboots_on_request(site):
    change(site / CLUSTER, lambda cluster: cluster["attach"].update(also_faults=["rebooted"]))
    call(site, "search", "site", status=2)
    call(site, "up", "--yes")
    held = {(cell.row, cell.column) for cell in searched(site, "14m", 0).grid.cells if cell.state == "held"}
    assert held >= {
        ("lb/haproxy (active)", "paused"),
        ("web", "rolling partition"),
        ("lb (active)", "rebooted"),
    }


def test_the_grid_command_measures_a_failover_and_holds_faults_only_after_new_consent(site):
    change(site / CLUSTER, lambda cluster: cluster["attach"].update(long_faults=True))
    call(site, "grid", status=2)
    call(site, "up", "--yes")
    call(site, "grid", "--only", "lb/haproxy,crashed,paused")
    summary = last_campaign(site)
    assert {cell.column: cell.state for cell in summary.grid.cells} == dict.fromkeys(
        ["no fault", "crashed", "paused"], "held"
    )
    assert not summary.resets_system


def test_a_load_that_writes_needs_new_consent_and_a_driver_and_removes_only_its_own_key(site, tmp_path):
    url = f"redis://:{{{{ redis_password }}}}@{NETWORK}.{HOSTS['cache1']}/3"
    redis = "redis-cli --no-auth-warning -n 3 -a $(sed -n 's/^requirepass //p' /etc/redis/redis.conf)"
    change(site / SYSTEM, lambda system: system.update(load=url))
    call(site, "run", scenario(site), status=2)
    assert "creates a key" in call(site, "up", "--yes")
    assert "python3-hiredis" in call(site, "run", scenario(site), status=12)
    install_for_node(tmp_path / "drivers", "hiredis")
    packed = subprocess.check_output(["tar", "cz", "hiredis"], cwd=tmp_path / "drivers")
    unpack = f"base64 -d <<END | tar xz -C {DRIVERS}\n{base64.encodebytes(packed).decode()}END"
    on("cache1", f"{redis} SET testbed_of_the_user 1; {unpack}")
    try:
        call(site, "run", scenario(site))
        assert on("cache1", f"{redis} KEYS '*'") == "testbed_of_the_user\n"
    finally:
        on("cache1", f"{redis} FLUSHDB; rm -r {DRIVERS}/hiredis")
    assert [len(read["found"]) for read in json.loads((site / "runs/latest/read_back.json").read_text())] == [
        2
    ]


def test_a_named_playbook_runs_under_load_and_the_users_tests_judge_the_recovery(site):
    verify = {"paths": ["tests/"], "arguments": ["--force-ansible", "-k", "visits"]}
    change(site / SYSTEM, lambda system: system.update(verify=verify))
    call(site, "run", "upgrade.yml", status=12)
    change(site / CLUSTER, lambda cluster: cluster["attach"].update(also_faults=["playbook"]))
    call(site, "up", "--yes")
    call(site, "run", "upgrade.yml")
    assert len(judgements(last_results(site), "users_tests", "pass", summary="")) == 1
    assert on("web2", "cat /var/www/release") == "2\n"


def test_a_playbook_changes_no_host_that_is_kept_from_faults(site):
    tasks = [
        {"command": "touch /srv/live/played"},
        {"command": "touch /srv/live/delegated", "delegate_to": "{{ groups.lb[1] }}"},
    ]
    (site / "touch.yml").write_text(json.dumps([{"hosts": "all", "become": True, "tasks": tasks}]))
    change(site / SYSTEM, lambda system: system.update(no_faults_on=["lb2.staging.example.com"]))
    change(site / CLUSTER, lambda cluster: cluster["attach"].update(also_faults=["playbook"]))
    call(site, "up", "--yes")
    call(site, "run", "touch.yml", status=11)
    files = on_all("ls /srv/live")
    assert {host for host, names in files.items() if "played" in names} == {"lb1", "web1", "web2"}
    assert not any("delegated" in names for names in files.values())


def test_a_search_stops_when_a_unit_does_not_come_back(site):
    drop_in = "/etc/systemd/system/nginx.service.d/once.conf"
    for host in ("web1", "web2"):
        on(host, f"printf '[Service]\\nExecStartPre=/bin/false\\n' > {drop_in}; systemctl daemon-reload")
    try:
        summary = searched(site, "10m", 10)
        assert summary.ended_early
        assert summary.totals.episodes == 1
    finally:
        for host in ("web1", "web2"):
            on(host, f"rm {drop_in}; systemctl daemon-reload; systemctl restart nginx")


def test_no_command_deploys_or_erases_after_the_cluster_file_has_claimed_the_hosts(site):
    def claim(cluster):
        del cluster["attach"]
        observer = {"address": cluster["nodes"].pop()["address"]}
        ssh = {"user": "deploy", "key": str(KEYS / "id_ed25519")}
        metal = {"ssh": ssh, "known_hosts": str(KEYS / "known_hosts"), "observers": [observer]}
        cluster.update(provider="baremetal", node_count=4, baremetal=metal | {"allow_erase": True})

    assert "is attached" in call(site, "reset", "--yes", status=12)
    change(site / CLUSTER, claim)
    change(site / SYSTEM, lambda system: system.update(reset=["rm -r /srv/live"], units={"web": ["nginx"]}))
    (site / "inventories/site/group_vars").mkdir()
    (site / "inventories/site/group_vars/provider_baremetal.yml").write_text(
        "ansible_python_interpreter: /usr/bin/python3.11"
    )
    flip = {"type": "storage", "action": "bit_flip", "file": "/srv/live/old", "at": "1s", "for": "2s"}
    damage = scenario(site, flip | {"nodes": ["web1.staging.example.com"]})
    for command, status in (
        (["up"], 2),
        (["reset", "-y"], 12),
        (["search", "site", "-y"], 2),
        (["run", damage], 2),
    ):
        assert "is attached" in call(site, *command, status=status)


def test_a_host_that_the_inventory_has_lost_does_not_keep_the_others_from_being_healed(site):
    inventory = site / "inventories/staging/hosts"
    text = inventory.read_text()
    inventory.write_text(text.replace("web2.", "web3."))
    try:
        assert "no answer from: web2.staging.example.com\n" in call(site, "heal", status=4)
    finally:
        inventory.write_text(text)


def test_a_password_for_sudo_comes_from_the_users_variables_and_is_not_stored(site):
    password = "pa{{ss word"
    (site / "host_vars").mkdir()
    (site / "host_vars/web1.staging.example.com.yml").write_text(
        f'ansible_become_password: !unsafe "{password}"'
    )
    rules = "deploy ALL=(ALL) ALL, NOPASSWD: /usr/bin/sh -e"
    on("web1", f"echo 'deploy:{password}' | chpasswd; echo '{rules}' > /etc/sudoers.d/z")
    try:
        pause = {"type": "process", "action": "pause", "nodes": ["web1.staging.example.com"]}
        call(site, "run", scenario(site, pause | {"at": "3s", "for": "5s"}))
        assert not any(
            password.encode() in file.read_bytes() for file in site.glob("runs/**/*") if file.is_file()
        )
    finally:
        on("web1", "rm /etc/sudoers.d/z")
