# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`testbed doctor` against containers that stand in for bare metal, attached hosts and a hypervisor."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys

import pytest
from own_project import call
from support import ROOT, STATE_DIR

pytestmark = [pytest.mark.lab, pytest.mark.slow]
LAB = "doctored"
NETWORK = "10.163.1"
KEYS = STATE_DIR / "labs" / LAB / "ssh"
RUNNING = {"fit": 11, "other": 12, "lacking": 13, "nopython": 14}
ADDRESSES = {name: f"{NETWORK}.{number}" for name, number in (RUNNING | {"off": 15}).items()}
SSH = {"user": "root", "key": str(KEYS / "id_ed25519")}
NEW_SERVER = "rm -r /etc/foundation-testbed; useradd -m admin; cp -r .ssh ~admin/; chown -R admin: ~admin"
DEFECTS = {
    "lacking": "rm /usr/sbin/nft; mkdir /var/lib/kv; touch /var/lib/kv/old; systemd-run -u kv sleep 900",
    "nopython": "ln -s $(realpath /usr/bin/python3) /opt/python; rm /usr/bin/python3",
}
FILES = "find /etc /root /home /usr/local /var/lib -type f -printf '%p %T@\\n'"


def run(*command, **options):
    return subprocess.run(command, input="", capture_output=True, text=True, check=True, **options).stdout


def on(host, script):
    login = ["-F", os.devnull, "-i", SSH["key"], f"-oUserKnownHostsFile={KEYS / 'known_hosts'}"]
    return run("ssh", *login, f"root@{ADDRESSES[host]}", script)


def write(path, data):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps(data))
    return path


@pytest.fixture(scope="module", autouse=True)
def hosts(tmp_path_factory):
    def play(*tasks):
        plays = [{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]
        playbook = write(tmp_path_factory.mktemp("lab") / "lab.yml", plays)
        python = f"-eansible_python_interpreter={sys.executable}"
        run("ansible-playbook", "-ilocalhost,", "-clocal", python, playbook, cwd=ROOT)

    shared = {"images": "{{ image.nodes[0].images }}", "memory_bytes": 2**29, "cpus": 1.0, "pids": 512}
    nodes = [{"name": name, "address": ADDRESSES[name], **shared} for name in RUNNING]
    lab = {"testbed_id": LAB, "nodes": nodes, "subnet": f"{NETWORK}.0/24", "gateway": f"{NETWORK}.1"}
    image = {"nodes": [{"name": "any", "packages": []}]}
    try:
        play(
            {"foundation.testbed.container_image": image, "register": "image"},
            {"foundation.testbed.container_lab": {**lab, "timeout_s": 120}},
        )
        for host in RUNNING:
            on(host, f"{NEW_SERVER}; {DEFECTS.get(host, '')}")
        yield
    finally:
        play({"foundation.testbed.container_lab": {"testbed_id": LAB, "state": "absent"}})


def doctor(folder, cluster, status):
    """Return the output by machine, and check that no file has changed."""
    system = {"title": "KV", "units": ["kv"], "data_paths": ["/var/lib/kv"]}
    write(folder / "roles/kv/system.yml", system | {"load": f"http://{ADDRESSES['fit']}/"})
    common = {"plugin": "foundation.testbed.cluster", "testbed_id": "doctor", "applications": ["kv"]}
    write(folder / "inventories/kv/cluster.yml", common | cluster)

    def files():
        return {path: path.stat().st_mtime_ns for path in folder.rglob("*")}, on("fit", FILES)

    before = files()
    output = call(folder, "doctor", status=status)
    print(output)
    assert files() == before
    return dict(re.findall(r"^(\w[\w ]*): (.*(?:\n .*)*)", output, re.M))


def with_key(host):
    fingerprint = run("ssh-keygen", "-lf", KEYS / f"hosts/{host}.pub").split()[1]
    return {"address": ADDRESSES[host], "host_key": fingerprint}


def bare_metal(observer, **nodes):
    return {
        "provider": "baremetal",
        "node_count": len(nodes),
        "nodes": [{"name": name, **own} for name, own in nodes.items()],
        "baremetal": {"ssh": SSH, "observers": [observer]},
    }


def attached(folder, **logins):
    login = {"ansible_user": "root", "ansible_ssh_private_key_file": SSH["key"]}
    inventory = {name: login | {"ansible_host": ADDRESSES[name]} | own for name, own in logins.items()}
    write(folder / "hosts.yml", {"all": {"hosts": inventory}})
    (folder / "inventories/kv").mkdir(parents=True)
    shutil.copy(KEYS / "known_hosts", folder / "inventories/kv")
    return {
        "attach": {"folder": "../..", "inventories": ["hosts.yml"], "load_from": "fit"},
        "nodes": [{"name": name, "address": ADDRESSES[name]} for name in logins],
    }


def test_every_problem_of_bare_metal_is_listed_and_the_commands_cure_them(tmp_path):
    nodes = {"lacking": with_key("lacking"), "other": {"address": ADDRESSES["other"]}}
    broken = {"nopython": with_key("nopython"), "off": {"address": ADDRESSES["off"]}}
    shown = doctor(tmp_path, bare_metal(with_key("fit"), **nodes, **broken), status=4)
    assert shown["observer1"] == "ok"
    assert "no ssh server answered" in shown["off"]
    assert "apt-get install --no-install-recommends python3" in shown["nopython"]
    assert "/var/lib/kv already contains data" in shown["lacking"]
    assert "not verified" in shown["other"]
    run("sh", "-c", re.search("run: (.*)", shown["other"])[1])
    on("lacking", re.search("as root: (.*)", shown["lacking"])[1] + "; rm /var/lib/kv/old")
    assert set(doctor(tmp_path, bare_metal(with_key("fit"), **nodes), status=0).values()) == {"ok"}


def test_a_wrong_key_a_refused_login_and_a_missing_sudo_are_told_apart(tmp_path):
    cluster = bare_metal(
        with_key("other") | {"address": ADDRESSES["fit"]},
        other=with_key("other") | {"ssh": {"user": "admin"}},
        lacking=with_key("lacking") | {"ssh": {"user": "absent"}},
    )
    shown = doctor(tmp_path, cluster, status=4)
    assert "this may be another machine" in shown["observer1"] and "run:" not in shown["observer1"]
    assert "admin ALL=(ALL) NOPASSWD: ALL" in shown["other"]
    assert "run: ssh-copy-id" in shown["lacking"]


def test_an_unreachable_attached_host_hides_no_problem_of_the_others(tmp_path):
    own_python = {"ansible_python_interpreter": "/opt/python"}
    shown = doctor(tmp_path, attached(tmp_path, fit={}, off={}, lacking={}, nopython=own_python), status=4)
    assert shown["fit"] == shown["nopython"] == "ok"
    assert "Failed to connect" in shown["off"]
    assert "as root: apt-get install --no-install-recommends nftables" in shown["lacking"]


def test_a_remote_hypervisor_is_checked_there(tmp_path):
    vm = {"hypervisor": with_key("fit") | {"ssh": SSH}, "bridge": "br9"}
    shown = doctor(tmp_path, {"provider": "vm", "node_count": 2, "subnet": "10.163.2.0/24", "vm": vm}, 2)
    assert "vm.bridge: given br9" in shown["hypervisor"]
    assert "will install" in shown["hypervisor"]


def test_a_subnet_that_another_lab_uses_is_reported(tmp_path):
    shown = doctor(tmp_path, {"node_count": 2, "subnet": f"{NETWORK}.0/24"}, status=2)
    assert f"already uses {NETWORK}.0/24 on tb-{LAB}" in shown["this machine"]
