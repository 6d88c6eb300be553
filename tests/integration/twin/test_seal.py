# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Nothing in a twin reaches the original hosts, or changes the user's files.

A lab of the test's own stands in for the original hosts, at the twin's addresses. The control runs the same
playbook without the seal, and must get through on every way.
"""

from __future__ import annotations

import contextlib
import hashlib
import http.server
import json
import os
import re
import shutil
import socket
import subprocess
import tempfile
import threading
from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from own_project import call, cluster
from stand_ins import COUNTER, in_original, packets_at
from support import STATE_DIR, Lab, nothing_left_of, wait_until

pytestmark = [pytest.mark.lab, pytest.mark.safety]
ORIGINAL = LabPaths(STATE_DIR, "sealorig")
WEB, DATABASE, BASTION = "10.77.131.11", "10.77.131.12", "10.77.131.2"
CONTROLLER_IN_LAB = "10.77.132.1"
PASSWORD, VALUE = "open-sesame-4711", "value-from-the-vault-0815"
TWIN = {
    "plugin": "foundation.testbed.cluster",
    "testbed_id": "sealtwin",
    "subnet": "10.77.132.0/24",
    "applications": ["sealtwin"],
    "partition_tolerance": 1,
    "twin": {"inventories": "hosts", "playbooks": "site.yml", "networks": [{"subnet": "10.77.131.0/24"}]},
    "nodes": [
        {"name": "web", "groups": ["servers"], "interfaces": {"ens5": WEB}},
        {"name": "db", "groups": ["servers"], "interfaces": {"ens5": DATABASE}},
    ],
}
PLAYBOOK = """
- hosts: servers
  tasks:
    - copy: {dest: /etc/deployed, content: "{{ secret }} {{ ansible_default_ipv4.address }}"}
    - script: ways_out.py {{ from_nodes | to_json | quote }}
      args: {executable: python3}
      register: tried
    - debug: {msg: "{{ inventory_hostname }} {{ tried.stdout | trim }}"}
    - apt: {name: hello}
      when: has_proxy
    - uri: {url: "{{ item.url }}", status_code: "{{ item.status }}"}
      loop: "{{ downloads }}"
      when: has_proxy
- hosts: localhost
  gather_facts: false
  tasks:
    - command: python3 ways_out.py {{ from_controller | to_json | quote }}
      register: tried
    - debug: {msg: "controller {{ tried.stdout }}"}
    - debug: {msg: "generated {{ lookup('password', 'generated/password chars=digits') }}"}
    - copy: {dest: notes.txt, content: overwritten}
"""
ROLE_TEST = f"""
import socket
testinfra_hosts = ["ansible://web"]
def test_the_site_answers(host):
    assert host.file("/etc/deployed").exists
    socket.create_connection(("{WEB}", 22)).close()
"""


class Downloads(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_arguments):
        pass


@dataclass
class Site:
    folder: Path
    from_nodes: dict
    from_controller: dict
    port: int
    files_before: dict
    output: str = ""
    packets_before: int = 0


def checksums(folder):
    files = (path for path in folder.rglob("*") if path.is_file() and "runs" not in path.parts)
    return {path: hashlib.sha256(path.read_bytes()).hexdigest() for path in files}


def open_ways(output, place):
    return json.loads(re.search(rf"{place} open: (\[.*\])", output)[1].replace("\\", ""))


@contextlib.contextmanager
def unix_server(address, answer=b""):
    with socket.socket(socket.AF_UNIX) as server:
        server.bind(address)
        server.listen()

        def serve():
            with contextlib.suppress(OSError):
                while True:
                    with server.accept()[0] as connection, contextlib.suppress(BrokenPipeError):
                        connection.sendall(answer)

        threading.Thread(target=serve, daemon=True).start()
        yield
        server.shutdown(socket.SHUT_RDWR)


def write_repository(folder, port, loopback_port, in_run):
    """Write a repository that reaches its hosts by an open master connection and by a jump host."""
    (folder / "ssh.cfg").write_text(
        f"Host *\n User root\n IdentityFile {ORIGINAL.ssh}/id_ed25519\n StrictHostKeyChecking accept-new\n"
        f" UserKnownHostsFile {folder}/known_hosts\n"
    )
    (folder / "ansible.cfg").write_text(
        "[defaults]\ninventory = hosts\nlog_path = ansible.log\nvault_password_file = unlock.py\n"
        "fact_caching = jsonfile\nfact_caching_connection = facts\ninterpreter_python = /usr/bin/python3\n"
        "[ssh_connection]\npipelining = true\n"
        f"ssh_args = -F {folder}/ssh.cfg -o ControlPath={folder}/master-%h\n"
    )
    (folder / "hosts").write_text(
        f"[servers]\nweb\ndb ansible_host={DATABASE} ansible_ssh_common_args='-o ProxyJump={BASTION}'\n"
    )
    (folder / "host_vars").mkdir()
    (folder / "host_vars/web.yml").write_text(f"ansible_host: {WEB}")
    (folder / "unlock.py").write_text(
        "#!/usr/bin/env python3\nimport socket\nstore = socket.socket(socket.AF_UNIX)\n"
        f"store.connect('{folder}/store')\nprint(store.recv(100).decode())\n"
    )
    (folder / "unlock.py").chmod(0o700)
    (folder / "site.yml").write_text(PLAYBOOK)
    (folder / "notes.txt").write_text("the user's own")
    shutil.copy(Path(__file__).with_name("ways_out.py"), folder)
    from_nodes = {"another original host": ["tcp", [BASTION, 22]]}
    from_controller = {
        **from_nodes,
        "an ssh master": ["command", ["ssh", "-S", f"{folder}/master-{WEB}", "-O", "check", WEB]],
        "an ssh agent": ["unix", f"{folder}/agent"],
        "a socket in /run": ["unix", f"{in_run}/socket"],
        "an abstract socket": ["unix", f"@{folder}"],
        "the controller's loopback": ["tcp", ["127.0.0.1", loopback_port]],
        "the controller's processes": ["command", ["test", "-e", f"/proc/{os.getpid()}/root{folder}"]],
        "the keys of other labs": ["command", ["test", "-e", f"{ORIGINAL.ssh}/id_ed25519"]],
        "mounting": ["command", ["unshare", "--mount", "true"]],
        "the kernel's settings": ["command", ["test", "-w", "/proc/sys/vm/swappiness"]],
    }
    downloads = [
        {"url": f"http://{CONTROLLER_IN_LAB}:{port}/", "status": 200},
        {"url": "http://vendor.invalid/key", "status": 403},
    ]
    variables = {"from_nodes": from_nodes, "from_controller": from_controller, "downloads": downloads}
    (folder / "group_vars/all").mkdir(parents=True)
    (folder / "group_vars/all/ways.yml").write_text(yaml.safe_dump({**variables, "has_proxy": True}))
    vault = VaultLib([("default", VaultSecret(PASSWORD.encode()))])
    (folder / "group_vars/all/vault.yml").write_bytes(vault.encrypt(f"secret: {VALUE}"))
    return from_nodes, from_controller


def write_twin(folder, port):
    twin = {**TWIN, "twin": {**TWIN["twin"], "downloads": [f"{CONTROLLER_IN_LAB}:{port}"]}}
    files = {
        "inventories/sealtwin/cluster.yml": twin,
        "roles/sealtwin/system.yml": {
            "title": "site",
            "units": ["ssh.service"],
            "load": f"bash -c 'echo >/dev/udp/{WEB}/7000'",  # ping and ssh do not count as load
        },
    }
    for name, data in files.items():
        (folder / name).parent.mkdir(parents=True)
        (folder / name).write_text(yaml.safe_dump(data))
    (folder / "roles/sealtwin/tests").mkdir()
    (folder / "roles/sealtwin/tests/test_site.py").write_text(ROLE_TEST)


@contextlib.contextmanager
def original_hosts(folder):
    inventory = folder / "cluster.yml"
    description = {"testbed_id": ORIGINAL.testbed_id, "node_count": 2, "subnet": "10.77.131.0/24"}
    inventory.write_text(yaml.safe_dump({"plugin": TWIN["plugin"], **description}))
    with nothing_left_of(lab := Lab(inventory, folder)):
        created = lab.playbook("create_nodes")
        assert created.status == 0, created.output
        for name in ORIGINAL.node_names():
            in_original(ORIGINAL, name, "nft", COUNTER)
        yield


@contextlib.contextmanager
def process(*command):
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as child:
        try:
            yield
        finally:
            child.terminate()


@contextlib.contextmanager
def two_ports():
    """Yield the ports of a server for downloads, and of one on the loopback interface."""
    with http.server.ThreadingHTTPServer(("0.0.0.0", 0), Downloads) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        with socket.create_server(("127.0.0.1", 0)) as loopback:
            yield server.server_port, loopback.getsockname()[1]
        server.shutdown()


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(dir="/tmp")))  # short, for sockets
        in_run = stack.enter_context(tempfile.TemporaryDirectory(dir="/run"))
        stack.enter_context(original_hosts(tmp_path_factory.mktemp("original")))
        port, loopback_port = stack.enter_context(two_ports())
        from_nodes, from_controller = write_repository(folder, port, loopback_port, in_run)
        write_twin(folder, port)
        stack.enter_context(unix_server(f"{folder}/store", PASSWORD.encode()))
        stack.enter_context(unix_server(f"{in_run}/socket"))
        stack.enter_context(unix_server(f"\0{folder}"))
        stack.enter_context(process("ssh-agent", "-D", "-a", f"{folder}/agent"))
        master = folder / f"master-{WEB}"
        stack.enter_context(process("ssh", "-F", f"{folder}/ssh.cfg", "-M", "-N", "-S", str(master), WEB))
        wait_until(master.exists, "the master connection")
        subprocess.run(["ssh", "-S", str(master), WEB, "true"], check=True)
        files_before = checksums(folder)
        counts = []
        wait_until(lambda: counts.append(packets_at(ORIGINAL)) or counts[-5:] == [counts[-1]] * 5, "silence")
        output = stack.enter_context(cluster(folder, "sealtwin", "-v"))
        yield Site(folder, from_nodes, from_controller, port, files_before, output, counts[-1])


def test_the_playbook_deploys_the_twin_with_its_vault_and_its_addresses(site):
    assert call(site.folder, "ssh", "db", "cat /etc/deployed; hello") == f"{VALUE} {DATABASE}Hello, world!\n"


def test_no_way_leads_out_of_the_seal(site):
    assert {place: open_ways(site.output, place) for place in ("web", "db", "controller")} == {
        "web": [],
        "db": [],
        "controller": [],
    }


def test_the_roles_own_tests_pass_inside_the_seal(site):
    assert 'failures="0" skipped="0" tests="1"' in (site.folder / "runs/verify.xml").read_text()


def test_a_blocked_download_is_named(site):
    assert "blocked   a download from vendor.invalid" in site.output


def test_after_the_playbook_no_host_reaches_the_proxy_or_the_controller(site):
    urls = f"http://{CONTROLLER_IN_LAB}:{site.port}/ http://vendor.invalid/ http://{BASTION}:22/"
    for host in ("web", "observer1"):
        script = f"for url in {urls}; do curl -so /dev/null -m 5 $url; echo $?; done"
        assert set(call(site.folder, "ssh", host, script).split()) <= {"7", "28"}  # refused, or no answer


def test_a_run_stores_nothing_of_the_vault(site):
    scenario = {"name": "calm", "system": "sealtwin", "duration": "3s"}
    (site.folder / "runs").mkdir(exist_ok=True)
    (site.folder / "runs/calm.yml").write_text(yaml.safe_dump(scenario))
    call(site.folder, "run", "runs/calm.yml")
    stored = b"".join(path.read_bytes() for path in (site.folder / "runs").rglob("*") if path.is_file())
    assert VALUE.encode() not in stored
    assert PASSWORD.encode() not in stored


def test_the_users_files_are_unchanged(site):
    assert checksums(site.folder) == site.files_before


def test_the_original_hosts_have_seen_no_packet_and_no_session(site):
    assert packets_at(ORIGINAL) == site.packets_before
    assert not any(ORIGINAL.node(name).root.joinpath("etc/deployed").exists() for name in ("n1", "n2"))


def test_without_the_seal_every_way_is_open(site):
    environment = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
    done = subprocess.run(
        ["ansible-playbook", "site.yml", "-e", '{"has_proxy": false}'],
        cwd=site.folder, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True,
        check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stdout + done.stderr
    assert open_ways(done.stdout, "web") == sorted(site.from_nodes)
    assert open_ways(done.stdout, "controller") == sorted(site.from_controller)
    assert packets_at(ORIGINAL) > site.packets_before
    assert all(ORIGINAL.node(name).root.joinpath("etc/deployed").exists() for name in ("n1", "n2"))
    assert checksums(site.folder) != site.files_before
