# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a twin reads outside its seal: the user's Ansible, their vault and their inventory."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path
from unittest import mock

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible_collections.foundation.testbed.plugins.module_utils.waiting import wait_until
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.description import parse_cluster
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.repository_checksum import (
    repository_checksum,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.twin_hosts import twin_lab
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.environment import users_environment
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.node_access import (
    environment,
    is_twin,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin import entering, inputs
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.inventory import (
    SiteInventory,
    read_inventory,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.logins import host_overrides
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.installation import (
    find_ansible,
    parse_settings,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.vault import (
    VaultSource,
    split_vault_arguments,
    unlock,
)

OURS = str(Path(sys.executable).with_name("ansible-playbook"))
TWIN = {"inventories": "staging", "playbooks": "site.yml", "networks": [{"subnet": "10.0.0.0/24"}]}


def write(folder, files, mode=0o644):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
        (folder / name).chmod(mode)


def twin_of(*nodes):
    data = {"testbed_id": "a", "subnet": "10.1.0.0/24", "twin": TWIN, "nodes": list(nodes)}
    return parse_cluster(data, "cluster.yml", set())


@pytest.fixture
def home(tmp_path, monkeypatch):
    for name in [name for name in os.environ if name.startswith("ANSIBLE_")]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("PATH", f"{Path(OURS).parent}:{tmp_path}/broken:{tmp_path}/theirs")
    return tmp_path


def test_the_users_ansible_goes_before_ours_if_it_works(home):
    write(home, {"broken/ansible-playbook": "#!/bin/sh\nexit 127"}, 0o755)
    assert str(find_ansible(home).program) == OURS
    write(home, {"theirs/ansible-playbook": "#!/bin/sh\necho ansible-playbook [core 2.14.3]"}, 0o755)
    assert (find_ansible(home).program.parent.name, find_ansible(home).version) == ("theirs", "2.14.3")


def test_a_named_ansible_must_exist(home):
    with pytest.raises(InputError, match=r"twin\.ansible_playbook: given 'env/bin/play'"):
        find_ansible(home, "env/bin/play")


def test_only_the_users_ansible_gets_the_users_settings(home, monkeypatch):
    write(home, {"cluster.yml": "twin:\n"})
    monkeypatch.setenv("ANSIBLE_SSH_ARGS", "-J bastion")
    ours = environment(home)
    assert "ANSIBLE_SSH_ARGS" not in ours
    monkeypatch.setattr(os, "environ", ours)
    assert {name for name in users_environment() if "ANSIBLE" in name} == {"ANSIBLE_SSH_ARGS"}


def test_the_testbeds_ansible_has_a_folder_of_playbooks_without_variables_and_outside_the_collection(home):
    """In an installed collection, Ansible would warn that it runs with a default collection."""
    write(home, {"cluster.yml": "twin:\n"})
    folder = Path(environment(home)["ANSIBLE_PLAYBOOK_DIR"]).resolve()
    assert folder.is_dir() and not any(folder.glob("*_vars"))
    assert not folder.is_relative_to(Path(__file__).resolve().parents[3])


@pytest.mark.parametrize(
    ("name", "content", "expected"),
    [
        ("cluster.yml", b"\xef\xbb\xbf'twin' :\r\n  playbooks: site.yml\r\n", True),
        ("cluster.yml", "twin: {}".encode("utf-16"), True),
        ("cluster.yaml", b"twin: {}", True),
        ("cluster.yml", b'{"testbed_id": "a", "twin": {}}', True),
        ("cluster.yml", b"twin: {not closed", True),
        ("cluster.yml", b"# twin: {}\nnode_count: 3", False),
        ("cluster.yml", b"nodes:\n- config_overrides:\n    kv_modes:\n      twin: 1", False),
    ],
)
def test_the_command_knows_a_twin_however_its_file_is_saved(tmp_path, name, content, expected):
    (tmp_path / name).write_bytes(content)
    assert (is_twin(tmp_path), is_twin(tmp_path / name)) == (expected, expected)


def test_the_folder_with_a_vaults_password_goes_when_the_command_is_killed():
    program = (
        "import os, pathlib\n"
        f"from {find_ansible.__module__} import find_ansible\n"
        f"with find_ansible(pathlib.Path(), {OURS!r}).private_folder() as folder:\n"
        "    (folder / 'vault-0').touch()\n"
        "    print(folder, flush=True)\n"
        "    os.kill(os.getpid(), 9)\n"
    )
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=False)
    assert done.returncode == -9, done.stderr
    assert wait_until(lambda: not Path(done.stdout.strip()).exists(), 10, 0.01)


def test_vaults_come_from_settings_and_arguments_and_leave_the_arguments():
    settings = parse_settings(
        "DEFAULT_VAULT_IDENTITY_LIST(/a (b)/ansible.cfg) = ['dev@dev.txt']\n"
        "DEFAULT_VAULT_PASSWORD_FILE(env: ANSIBLE_VAULT_PASSWORD_FILE) = /a/pass word\n"
    )
    arguments = ["-b", "--vault-id=prod@prompt", "--vault-password-file", "x.txt", "-J", "--tags", "web"]
    sources, others = split_vault_arguments(arguments, settings)
    assert [(source.label, source.place) for source in sources] == [
        ("dev", "dev.txt"),
        ("prod", "prompt"),
        ("default", "/a/pass word"),
        ("default", "x.txt"),
        ("default", "prompt"),
    ]
    assert others == ["-b", "--tags", "web"]


def test_a_password_comes_from_a_file_a_script_or_the_user(home):
    write(home, {"pass.txt": "first\r\n"})
    write(home, {"keys-client.sh": '#!/bin/sh\necho "for $2"'}, 0o755)
    sources = [VaultSource("a", "~/pass.txt"), VaultSource("b", "keys-client.sh"), VaultSource("c", "prompt")]
    passwords = unlock(sources, find_ansible(home, OURS), lambda question: question)
    assert [vault.password for vault in passwords] == ["first", "for b", "Vault password (c):"]


def test_the_copy_of_an_inventory_has_its_own_variables_and_order_but_nothing_of_a_vault(home):
    encrypted = VaultLib([("default", VaultSecret(b"key"))]).encrypt("secret: hidden").decode()
    files = {
        "ansible.cfg": "[defaults]\nlog_path = ansible.log\nvault_password_file = pass.txt",
        "pass.txt": "key",
        "staging/hosts": "me ansible_connection=local\n[web]\nw2 n=2\nw1\nw3\n"
        "[all_web:children]\nweb\n[web:vars]\nport=80",
        "staging/group_vars/web.yml": encrypted,
        "host_vars/w1.yml": "ansible_host: 10.0.0.1",
    }
    write(home, files)
    ansible = find_ansible(home, OURS)
    passwords = unlock(split_vault_arguments([], ansible.settings)[0], ansible, input)
    inventory = read_inventory(ansible, ["staging"], passwords)
    assert (inventory.hosts, sorted(inventory.groups_of("w1"))) == (["w2", "w1", "w3"], ["all_web", "web"])
    assert inventory.variables["w1"]["ansible_host"] == "10.0.0.1"
    copy = inventory.copy_for(["w1", "w2"])
    assert (list(copy["hosts"]), copy["hosts"]["w2"]["n"]) == (["me", "w2", "w1"], 2)
    assert copy["groups"]["web"] == {"hosts": ["w2", "w1"], "children": [], "vars": {"port": 80}}
    assert "hidden" not in json.dumps(copy)
    assert not (home / "ansible.log").exists()


def test_up_needs_every_group_in_cluster_yml_except_one_whose_name_does_not_fit():
    groups = {"web": {"hosts": ["w1"]}, "role_Web Server": {"hosts": ["w1"]}}
    inventory = SiteInventory({"all": {"children": list(groups)}, **groups}, {})

    def problems(*listed):
        lab = mock.Mock(cluster=twin_of({"name": "w1", "groups": list(listed)}))
        return [mistake.key for mistake in inputs._contradictions(lab, inventory)]

    assert (problems("web"), problems()) == ([], ["nodes[0].groups"])
    assert "role_Web Server" in inventory.copy_for(["w1"])["groups"]


def test_only_hosts_that_ssh_would_not_find_in_the_twin_get_other_settings():
    variables = {
        "plain": {"ansible_host": "10.0.0.5"},
        "named": {},
        "vagrant": {"ansible_host": "127.0.0.1", "ansible_port": 2222},
        "docker": {"ansible_connection": "community.docker.docker"},
    }
    nodes = [{"name": name} for name in variables]
    nodes[0]["interfaces"] = {"eth0": "10.0.0.5"}
    inventory = SiteInventory({"all": {"hosts": list(variables)}}, variables)
    assert host_overrides(twin_of(*nodes).site, inventory) == {
        "vagrant": {"ansible_host": "10.0.0.3", "ansible_ssh_host": "10.0.0.3"},
        "docker": {"ansible_connection": "ssh"},
    }


@pytest.mark.parametrize(
    ("name", "matters"),
    [
        ("site.yml", True),
        ("staging/hosts", True),
        ("roles/web/files/index.html", True),
        ("roles/site/system.yml", False),
        ("scenarios/killed.yml", False),
        ("runs/latest/scenario.yml", False),
        (".git/config.yml", False),
        ("output.log", False),
    ],
)
def test_a_twin_is_out_of_date_only_after_a_change_to_what_it_deploys(tmp_path, name, matters):
    write(tmp_path, {"staging/other": ""})
    twin = twin_of({"name": "a"}).twin
    own_files = [tmp_path / "roles/site/system.yml"]
    before = repository_checksum(tmp_path, twin, own_files)
    write(tmp_path, {name: "changed"})
    assert (repository_checksum(tmp_path, twin, own_files) != before) == matters


@pytest.mark.parametrize(
    "name",
    ["runs/latest/scenario.yml", "findings/a.yml", "scenarios/a.yml", "roles/site/system.yml"],
)
def test_the_testbeds_files_in_a_subfolder_of_the_repository_outdate_no_twin(tmp_path, name):
    write(tmp_path, {"repository/chaos/inventories/site/cluster.yml": ""})
    (tmp_path / "link").symlink_to("repository/chaos")
    data = {"testbed_id": "a", "subnet": "10.1.0.0/24", "twin": TWIN | {"folder": "../../.."}}
    cluster = parse_cluster(data | {"nodes": [{"name": "a"}]}, "cluster.yml", set())

    def checksum():
        file = tmp_path / "link/inventories/site/cluster.yml"
        return twin_lab(cluster, cluster.site, file, [tmp_path / "link/roles/site"], "a").checksum

    before = checksum()
    write(tmp_path / "link", {name: "changed"})
    assert checksum() == before


def test_a_seal_shows_every_file_system_but_the_kernels_and_the_labs():
    points = ["/home/my\\040disk", "/", "/run/user/0", "/home", "/var/lib/state/labs/a", "/sys/fs/cgroup"]
    lines = [f"1 2 0:3 / {point} rw - ext4 /dev/a rw" for point in points]
    lines.append("1 2 0:3 / /net rw - autofs systemd rw")
    shown = entering.mount_points("\n".join(lines), ["/var/lib/state"])
    assert list(map(str, shown)) == ["/", "/home", "/home/my disk"]
