# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An inventory's folder as Ansible reads it: with keys beside cluster.yml, and with mistakes."""

from __future__ import annotations

import base64
import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
import yaml
from ansible import context
from ansible.inventory.data import InventoryData
from ansible.parsing.dataloader import DataLoader
from ansible_collections.foundation.testbed.plugins.inventory.cluster import InventoryModule
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.folder import holds_keys
from ansible_collections.foundation.testbed.plugins.plugin_utils.project import command, node_access, settings
from ansible_collections.foundation.testbed.tests.support.python_path import python_path
from hypothesis import given
from hypothesis import strategies as st

ROOT = Path(__file__).resolve().parents[3]
CLUSTER = """plugin: foundation.testbed.cluster
testbed_id: t
node_count: 2
subnet: 192.0.2.0/24
applications: [etcd]
"""
METAL = """provider: baremetal
baremetal: {observers: [{address: 192.0.2.2}]}
nodes: [{name: n1, address: 192.0.2.11}, {name: n2, address: 192.0.2.12}]
"""
PUBLIC = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIA"
PEM = "-----BEGIN {0}-----\nbm90aGluZw\n-----END {0}-----\n"
KEYS = {
    "known_hosts": f"192.0.2.11 {PUBLIC}\n",
    "known_hosts.old": "192.0.2.99\n",
    "keys/id_ed25519": PEM.format("OPENSSH PRIVATE KEY"),
    "keys/id_ed25519.pub": f"{PUBLIC} me@here\n",
}
SORTS_FIRST = {"bmc-ca.pem": f"Certificate\n{PEM.format('CERTIFICATE')}"}
CONFIG_OF_0_8 = "[inventory]\nany_unparsed_is_failed = true\n"


def write(folder, files):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content if isinstance(content, bytes) else content.encode())


def start(*line, **variables):
    environment = os.environ | python_path() | variables
    return subprocess.run(line, env=environment, capture_output=True, text=True, check=False, timeout=600)


def read(folder):
    inventory = InventoryData()
    assert InventoryModule().verify_file(str(folder / "cluster.yml"))
    InventoryModule().parse(inventory, DataLoader(), str(folder / "cluster.yml"))
    return inventory


@pytest.mark.parametrize(
    ("config", "files"),
    [
        pytest.param((ROOT / "ansible.cfg").read_text(), KEYS | SORTS_FIRST, id="checkout"),
        pytest.param(settings.ansible_cfg(), KEYS | SORTS_FIRST, id="new project"),
        pytest.param(CONFIG_OF_0_8, KEYS, id="project of 0.8"),
    ],
)
@pytest.mark.slow
def test_ansible_takes_hosts_from_inventories_but_not_from_keys(project, config, files):
    write(project, {"ansible.cfg": config})
    write(project / "lab", {"cluster.yml": CLUSTER + METAL, "more.ini": "jump", **files})
    done = start(Path(sys.executable).with_name("ansible-inventory"), "-i", "lab", "--list")
    assert (done.returncode, done.stderr) == (0, "")
    assert set(json.loads(done.stdout)["_meta"]["hostvars"]) == {"n1", "n2", "observer1", "jump"}


def test_the_command_reads_such_a_folder_whatever_the_projects_configuration(project):
    write(project, {"ansible.cfg": CONFIG_OF_0_8})
    write(project / "lab", {"cluster.yml": CLUSTER + METAL, **KEYS, **SORTS_FIRST})
    assert set(node_access.hosts_of(project / "lab")) == {"n1", "n2", "observer1"}


def test_the_command_keeps_the_inventory_plugins_that_the_user_has_chosen(project, monkeypatch):
    write(project, {"ansible.cfg": "[inventory]\nenable_plugins = yaml, acme.cmdb ; no scripts\n"})
    assert node_access.environment()[settings.ENABLED] == f"{settings.PLUGIN},yaml,acme.cmdb"
    monkeypatch.setenv(settings.ENABLED, f"ini, {settings.PLUGIN}")
    assert node_access.environment()[settings.ENABLED] == f"{settings.PLUGIN},ini"


@pytest.mark.parametrize(
    "naming",
    [
        "baremetal: {known_hosts: sub/file}",
        "baremetal: {ssh: {key: lab/sub/file}}",
        "nodes: [{power: {ca: sub/file}}]",
        "vm: {image: ./sub/file}",
        "image: {debs: [sub/file]}",
        "image: {files: {/etc/motd: sub/file}}",
    ],
)
def test_a_file_that_the_cluster_names_is_no_inventory(project, naming):
    write(project / "lab", {"cluster.yml": f"{naming}\nhub: hosts", "sub/file": "word", "hosts": "word"})
    assert InventoryModule().verify_file(str(project / "lab/sub/file"))
    assert not InventoryModule().verify_file(str(project / "lab/hosts"))


@pytest.mark.parametrize("text", ["all: {hosts: {a: {password: !vault x}}}", "plugin: constructed"])
def test_another_kind_of_inventory_may_have_the_name_of_a_cluster(tmp_path, text):
    write(tmp_path, {"cluster.yml": text})
    assert not InventoryModule().verify_file(str(tmp_path / "cluster.yml"))


@given(
    st.sampled_from(["", "n1,192.0.2.1 ", "[n1]:2222 ", "|1|c2FsdA==|aGFzaA== ", "@cert-authority *.lab "]),
    st.sampled_from(["ssh-ed25519", "ssh-rsa", "ecdsa-sha2-nistp256", "sk-ssh-ed25519@openssh.com"]),
    st.binary(max_size=60),
)
def test_a_key_is_told_from_an_inventory_that_contains_it(host, kind, blob):
    key = f"{kind} {base64.b64encode(bytes(3) + blob).decode()}"
    pem = PEM.format("CERTIFICATE")
    assert holds_keys(f"# a comment\n{host}{key}\n".encode())
    for inventory in (
        f'n1 key="{key}"\n# {key}',
        f"[all:vars]\nkey={key}\nother = {key}\nthird= {key}",
        yaml.safe_dump({"all": {"vars": {"key": key, "ca": pem}}}),
        f"#!/bin/sh\n: <<END\n{pem}{key}\nEND",
    ):
        assert not holds_keys(inventory.encode())


@pytest.mark.parametrize("line", ["up", "run etcd_stale_reads --check", "ssh n1", "logs n1"])
@pytest.mark.slow
def test_a_syntax_error_ends_a_command_with_one_line_and_bad_input(project, line):
    write(project, {"ansible.cfg": CONFIG_OF_0_8, "lab/cluster.yml": f"{CLUSTER}{METAL}vm:\n\tbridge: b\n"})
    done = start(sys.executable, "-m", command.__name__, *line.split(), "-i", "lab")
    (error,) = (done.stdout + done.stderr).splitlines()
    assert done.returncode == 12
    assert error.endswith("cluster.yml:10: is not valid YAML: a tab indents this line; use spaces")


@pytest.mark.parametrize(
    ("name", "content", "words"),
    [
        ("cluster.yml", "", "cluster.yml:1: given None; allowed: a mapping"),
        ("cluster.yml", "- a", "allowed: a mapping"),
        ("cluster.yml", "[" * 200, "nested deeper"),
        ("cluster.yml", f"{CLUSTER}# Müller".encode("latin-1"), "cluster.yml:6: is not UTF-8 text"),
        ("cluster.yml", CLUSTER.replace("cluster", "clustr"), "plugin: given 'foundation.testbed.clustr'"),
        ("cluster.yml", f"{CLUSTER}topologie: ring", "cluster.yml:6: topologie: unknown key"),
        ("group_vars/etcd.yml", "a:\n\tb: secret", "etcd.yml:2: is not valid YAML: Tabs"),
        ("group_vars/all/main.yml", "a: b: secret", "main.yml:1: is not valid YAML"),
        ("group_vars/nodes", "- secret", "nodes: given no mapping"),
        ("host_vars/n2.yml", "a: secret".encode("utf-16"), "n2.yml: is not UTF-8 text"),
    ],
    ids=lambda value: str(value)[:20],
)
def test_a_mistake_in_the_folder_is_one_line_and_bad_input(tmp_path, capsys, name, content, words):
    write(tmp_path, {"cluster.yml": CLUSTER} | {name: content})
    with pytest.raises(SystemExit, match="12"):
        read(tmp_path)
    (error,) = capsys.readouterr().err.splitlines()
    assert words in error and "secret" not in error


def test_a_cluster_without_its_plugin_line_is_read_with_a_warning(tmp_path, capsys):
    write(tmp_path, {"cluster.yml": CLUSTER.partition("\n")[2]})
    assert "n1" in read(tmp_path).hosts
    assert "add the line `plugin: foundation.testbed.cluster`" in " ".join(capsys.readouterr().err.split())


def test_variables_that_are_encrypted_or_of_no_group_are_left_to_ansible(tmp_path):
    files = {"group_vars/all.yml": "$ANSIBLE_VAULT;1.1;AES256\n3131\n", "group_vars/other.yml": "["}
    write(tmp_path, {"cluster.yml": CLUSTER, "host_vars/n1.yml": "# none yet", **files})
    assert "n1" in read(tmp_path).hosts


def test_broken_variables_of_nodes_do_not_block_the_removal_of_a_lab(tmp_path, monkeypatch):
    write(tmp_path, {"cluster.yml": CLUSTER, "group_vars/etcd.yml": "["})
    monkeypatch.setattr(context, "CLIARGS", {"args": ["foundation.testbed.destroy"]})
    assert "n1" in read(tmp_path).hosts
