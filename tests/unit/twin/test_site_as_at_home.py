# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A playbook sees the same site in a twin as at home.

The twin's own command line and environment run here without the seal, and no task connects to a host.
To try another version of Ansible, put it first in PATH. Newer ones mask a secret in their output, but not
its upper case.
"""

from __future__ import annotations

import contextlib
import datetime
import json
import os
import random
import shlex
import subprocess
import textwrap
from dataclasses import dataclass, field
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.description import parse_cluster
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.twin_hosts import twin_lab
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin import entering, inputs, logins
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.inventory import read_inventory
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.playbooks import Deployment
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.seal import Seal
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible import (
    inventory_probe,
    inventory_replay,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.installation import (
    find_ansible,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.outcome import Playbook
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.output import never
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.vault import VaultPassword

SEEDS = [0, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(1, 8))]
PASSWORD = "vault-4711"
SETTINGS = "[defaults]\nforks = 1\nvault_password_file = pass.txt\n"
HOSTS = ["n3", "n1", "10.0.0.77", "n2", "db.example.com", "n10"]
GROUPS = ["web", "db", "zone", "app", "eu", "cache"]
VARIABLES = ["first", "second", "third"]
INI_VALUES = ["7", "word", "1.10", "True", "None", "(2,1)", "{80:'http',22:'ssh'}", "{'z':1,'a':[2,1]}"]


def vaulted(text):
    return VaultLib([("default", VaultSecret(PASSWORD.encode()))]).encrypt(text).decode()


YAML_VALUES = [
    "{primary: a, fallback: b}",
    "{80: http, 22: ssh}",
    "{name: a, 1.5: b, null: c, false: d}",
    "[{z: 2020-02-03, a: 2020-02-03 04:05:06+01:00}, .inf, '7', 1.0e+30]",
    "{__testbed_type: tuple, value: [ä]}",
    "'{{ inventory_hostname }}'",
    "!unsafe '{{ not_a_template }}'",
    "!unsafe {b: ['{{ neither }}'], a: 1}",
    f"!vault {json.dumps(vaulted('secret'))}",
    f"[!vault {json.dumps(vaulted('{{ 1 + 1 }}'))}]",
]
SEEN = [
    "groups",
    "group_names",
    "ansible_play_hosts_all",
    "hostvars | list",
    "query('inventory_hostnames', 'n*')",
    "inventory_file",
    "inventory_dir",
    "ansible_inventory_sources[0]",
    "ansible_port | default(22)",
    "beside | default('unset')",
    *(f"{name} | default('unset')" for name in VARIABLES),
]


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def playbook_showing(*expressions):
    tasks = [
        {"debug": {"msg": "seen " + " ".join(f"{{{{ {expression} }}}}" for expression in expressions)}},
        {"debug": {"msg": "seen once on {{ inventory_hostname }}"}, "run_once": True},
    ]
    return json.dumps([{"hosts": "all", "gather_facts": False, "tasks": tasks}])


def messages(lines):
    return [line.strip() for line in lines if '"msg": "seen' in line]


class OpenSeal(Seal):
    """Runs a command on this machine as it is."""

    def run(self, command, folder, environment, show, must_stop=never, watch=None):
        done = subprocess.run(
            command, cwd=folder, env=environment, input="", capture_output=True, text=True, check=False
        )
        for line in (done.stdout + done.stderr).splitlines():
            show(line)
        return done.returncode


@dataclass
class Repository:
    """A user's repository, whose `site.yml` can run at home and as in a twin."""

    folder: Path
    sources: list[str] = field(default_factory=lambda: ["hosts"])

    def at_home(self):
        ansible = find_ansible(self.folder)
        arguments = [f"--inventory={source}" for source in self.sources]
        return messages(ansible.output([str(ansible.program), *arguments, "site.yml"]).splitlines())

    def inventory(self):
        return read_inventory(find_ansible(self.folder), self.sources, [VaultPassword("default", PASSWORD)])

    def lab(self, groups_by_host):
        twin = {"folder": ".", "inventories": self.sources, "playbooks": "site.yml"}
        data = {
            "testbed_id": "a",
            "subnet": "10.1.0.0/24",
            "twin": twin | {"networks": [{"subnet": "10.0.0.0/24"}]},
            "nodes": [{"name": name, "groups": groups} for name, groups in groups_by_host.items()],
        }
        cluster = parse_cluster(data, "cluster.yml", set())
        return twin_lab(cluster, cluster.site, self.folder / "cluster.yml", [], "a")

    def in_twin(self, hosts, lab_inputs):
        """Return the playbook's messages, with inputs that have been through the lab's store."""
        paths = LabPaths(self.folder.parent / "state", "a")
        store = self.folder.parent / "secrets"
        if lab_inputs:
            inputs.store(lab_inputs, store)
        lab = self.lab({name: [] for name in hosts})
        addresses = {name: f"10.1.0.{number}" for number, name in enumerate(hosts, 2)}
        deployment = Deployment(lab, paths, addresses, find_ansible(self.folder), inputs.stored(store))
        lines = []
        status, _tasks = deployment.launch(Playbook(["site.yml"]), 300, never, lines.append)
        assert status == 0, "\n".join(lines)
        return messages(lines)

    def read_inputs(self, hosts):
        lab = self.lab({name: [] for name in hosts})
        return inputs.read_inputs(lab, find_ansible(self.folder), input)


@pytest.fixture
def repository(tmp_path, monkeypatch):
    for name in [name for name in os.environ if name.startswith("ANSIBLE_")]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("HOME", str(tmp_path))
    shared = tmp_path / "shared"
    shared.mkdir()
    monkeypatch.setattr(entering, "INSIDE", shared)
    monkeypatch.setattr(
        Deployment,
        "_opened",
        lambda self, *_: contextlib.nullcontext((OpenSeal(self.paths, shared), SimpleNamespace(refusals=[]))),
    )
    write(tmp_path / "site", {"ansible.cfg": SETTINGS, "pass.txt": PASSWORD})
    return Repository(tmp_path / "site")


def twin_inputs(repository):
    return inputs.Inputs(repository.inventory(), [VaultPassword("default", PASSWORD)], "")


@dataclass
class RandomGroup:
    name: str
    hosts: dict[str, dict[str, str]]
    variables: dict[str, str]
    children: list[str]


def some(rng, choices, most):
    return rng.sample(choices, rng.randint(0, min(most, len(choices))))


def random_groups(rng, values, children):
    """Return the groups of one file; variables have their values as that file's text."""

    def variables():
        return {name: rng.choice(values) for name in some(rng, VARIABLES, 2)}

    groups = []
    for name in rng.sample(["all", "ungrouped", *GROUPS], len(GROUPS) + 2):
        hosts = {host: variables() for host in some(rng, HOSTS, 2)}
        priority = {"ansible_group_priority": str(rng.randint(0, 3))} if rng.random() < 0.3 else {}
        groups.append(RandomGroup(name, hosts, variables() | priority, some(rng, children.get(name, []), 3)))
    return groups


def as_ini(groups):
    lines = []
    for group in groups:
        lines.append(f"[{group.name}]")
        for host, variables in group.hosts.items():
            lines.append(" ".join([host, *(f'{name}="{value}"' for name, value in variables.items())]))
        lines += [f"[{group.name}:vars]", *(f"{name}={value}" for name, value in group.variables.items())]
        lines += [f"[{group.name}:children]", *group.children]
    return "\n".join(lines)


def as_yaml(groups):
    def mapping(entries):
        return "{" + ", ".join(f"{key}: {value}" for key, value in entries.items()) + "}"

    lines = []
    for group in groups:
        hosts = mapping({host: mapping(variables) for host, variables in group.hosts.items()})
        children = mapping(dict.fromkeys(group.children, "null"))
        lines.append(
            f"{group.name}: {{hosts: {hosts}, vars: {mapping(group.variables)}, children: {children}}}"
        )
    return "\n".join(lines)


def random_site(rng):
    """Return the files and the sources of an inventory in INI and YAML.

    Only one group of each level has children. Among several, Ansible's order depends on memory addresses.
    """
    top, middle, *leaves = rng.sample(GROUPS, len(GROUPS))
    children = {"all": leaves, top: [middle, *leaves]}
    files = {
        "staging": as_ini(random_groups(rng, INI_VALUES, children)),
        "eu/hosts.yml": as_yaml(random_groups(rng, YAML_VALUES, children)),
        "more/a.yml": as_yaml(random_groups(rng, YAML_VALUES, children)),
        "more/deeper/b": f"[{middle}]\nn1:2222\n[{middle}:children]\n{leaves[0]}\n[{leaves[0]}]\n"
        f"[{top}:children]\n{middle}",
        "eu/more.yml": "all: {hosts: {n3: {}}}",
        "eu/group_vars/all.yml": "beside: eu",
        "more/group_vars/all.yml": "beside: more",
    }
    sources = ["staging", "eu/hosts.yml", "more", "eu/more.yml", "n2,n10"]
    return files, rng.sample(sources, len(sources))


@pytest.mark.parametrize("seed", SEEDS)
def test_a_playbook_sees_the_same_hosts_groups_and_variables_as_at_home(repository, seed):
    files, repository.sources = random_site(random.Random(seed))
    write(repository.folder, files | {"site.yml": playbook_showing(*SEEN)})
    at_home = repository.at_home()
    lab_inputs = twin_inputs(repository)
    hosts = lab_inputs.inventory.hosts
    assert not lab_inputs.inventory.warnings
    assert len(at_home) == len(hosts) + 1
    assert f"'all': {hosts}" in at_home[0]  # as `new` sees it
    assert repository.in_twin(hosts, lab_inputs) == at_home


@pytest.mark.slow
def test_every_type_of_value_is_the_same_as_at_home(repository):
    in_yaml = {f"y{number}": value for number, value in enumerate(YAML_VALUES)}
    in_ini = {f"i{number}": value for number, value in enumerate(INI_VALUES)}
    files = {
        "hosts/a.yml": as_yaml([RandomGroup("all", {"a": in_yaml}, {}, [])]),
        "hosts/b": as_ini([RandomGroup("all", {}, in_ini, [])]),
        "site.yml": playbook_showing(*(f"{name} | string | upper" for name in (*in_yaml, *in_ini))),
    }
    write(repository.folder, files)
    assert repository.in_twin(["a"], twin_inputs(repository)) == repository.at_home()


@pytest.mark.parametrize("value", [{3}, datetime.time(4, 5), {(1, 2): [datetime.date(2020, 2, 3)]}])
def test_a_value_that_only_some_versions_of_ansible_can_list_keeps_its_type(value):
    assert inventory_replay.decode(json.loads(json.dumps(inventory_probe.encode(value)))) == value


@pytest.mark.slow
def test_an_inventory_script_runs_once_and_never_in_the_twin_which_has_only_its_own_hosts(repository):
    listing = {"web": ["c", "left-out", "a"], "_meta": {"hostvars": {}}}
    refresh = {"hosts": "all", "gather_facts": False, "tasks": [{"meta": "refresh_inventory"}]}
    plays = [refresh, *json.loads(playbook_showing("groups.web", "inventory_file | basename"))]
    script = f"#!/bin/sh\necho >> calls\necho '{json.dumps(listing)}'"
    write(repository.folder, {"hosts": script, "site.yml": json.dumps(plays)})
    (repository.folder / "hosts").chmod(0o755)
    assert "['c', 'a'] hosts" in repository.in_twin(["a", "c"], twin_inputs(repository))[0]
    assert (repository.folder / "calls").read_text() == "\n"


@pytest.mark.slow
def test_the_users_own_inventory_plugin_still_loads(repository):
    plugin = """
        from ansible.plugins.inventory import BaseInventoryPlugin
        class InventoryModule(BaseInventoryPlugin):
            def parse(self, inventory, loader, path, cache=True):
                inventory.add_host("own")
    """
    settings = f"{SETTINGS}inventory_plugins = plugins\n[inventory]\nenable_plugins = own\n"
    write(
        repository.folder, {"hosts": "", "plugins/own.py": textwrap.dedent(plugin), "ansible.cfg": settings}
    )
    assert repository.inventory().hosts == ["own"]


def test_the_inputs_that_release_0_27_has_stored_still_deploy(repository):
    listing = {
        "_meta": {"hostvars": {"a": {"first": {"__ansible_vault": vaulted("secret")}}}, "profile": "legacy"},
        "all": {"children": ["ungrouped", "web", "empty"]},
        "web": {"hosts": ["b", "a"], "vars": {"first": {"__ansible_unsafe": "{{ raw }}"}}},
    }
    stored = {
        "inventory": {"listing": listing, "variables": {}},
        "passwords": [{"label": "default", "password": PASSWORD}],
        "checksum": "",
    }
    write(repository.folder.parent, {"secrets/inputs.json": json.dumps(stored)})
    write(
        repository.folder,
        {"hosts": "", "site.yml": playbook_showing("first | upper", "groups.empty", "inventory_dir")},
    )
    assert repository.in_twin(["a", "b"], None)[:2] == [
        f'"msg": "seen {{{{ RAW }}}} [] {repository.folder}"',
        f'"msg": "seen SECRET [] {repository.folder}"',
    ]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("files", "words"),
    [
        ({"hosts/db": "[db]\nd1 ansible_host = 10.0.0.9"}, "Ansible cannot parse hosts/db"),
        ({"hosts/db.yml": "db: {host: {d1: {}}}"}, 'key (host) in group (db), only "vars", "children" and'),
    ],
)
def test_a_part_of_an_inventory_that_ansible_skips_gets_a_warning(repository, files, words):
    write(repository.folder, files | {"hosts/web": "w1"})
    inventory = repository.inventory()
    (warning,) = inputs.differences(repository.lab({"w1": []}), inventory)
    assert inventory.hosts == ["w1"]
    assert words in warning


def test_an_inventory_of_which_nothing_parses_is_refused_with_ansibles_reason(repository):
    write(repository.folder, {"hosts": "[db]\nd1 ansible_host = 10.0.0.9"})
    with pytest.raises(InputError, match="key=value"):
        repository.inventory()


def login_in_twin(repository, monkeypatch, variables, expression):
    """Return what a playbook sees of an expression, and the settings with which ssh would log in."""
    tools = repository.folder.parent / "tools"
    real_ssh = subprocess.check_output(["sh", "-c", "command -v ssh"], text=True).strip()
    # With -G, ssh only prints its settings. Ansible before 2.19 needs sshpass for any password.
    scripts = {
        "ssh": f'#!/bin/sh\n{real_ssh} -G "$@" > {shlex.quote(str(tools))}/settings',
        "sshpass": '#!/bin/sh\n[ $# = 0 ] || { shift; exec "$@"; }',
    }
    write(tools, scripts)
    for name in scripts:
        (tools / name).chmod(0o755)
    monkeypatch.setenv("PATH", f"{tools}:{os.environ['PATH']}")
    plays = json.loads(playbook_showing(expression))
    plays[0]["tasks"].append({"raw": "true"})
    write(repository.folder, {"hosts": "a", "group_vars/all.yml": variables, "site.yml": json.dumps(plays)})
    seen = repository.in_twin(["a"], repository.read_inputs(["a"]))[0]
    return seen, (tools / "settings").read_text().splitlines()


@pytest.mark.parametrize(
    "name", ["ansible_password", pytest.param("ansible_ssh_pass", marks=pytest.mark.slow)]
)
def test_a_playbook_reads_the_password_but_only_the_labs_key_logs_in(repository, monkeypatch, name):
    variables = f"{name}: sesame\nansible_become_password: '{{{{ {name} }}}}'\nansible_private_key_file: mine"
    seen, settings = login_in_twin(
        repository, monkeypatch, vaulted(variables), "ansible_become_password | upper"
    )
    assert seen == '"msg": "seen SESAME"'
    assert {"passwordauthentication no", "kbdinteractiveauthentication no", "hostname 10.1.0.2"} <= {
        *settings
    }
    keys = [line for line in settings if line.startswith("identityfile")]
    assert keys == [f"identityfile {LabPaths(repository.folder.parent / 'state', 'a').ssh}/id_ed25519"]


@pytest.mark.slow
def test_a_password_that_only_the_login_needs_is_never_looked_up(repository, monkeypatch):
    variables = "ansible_password: \"{{ lookup('pipe', 'false') }}\""
    assert login_in_twin(repository, monkeypatch, variables, "1")[0] == '"msg": "seen 1"'


@pytest.mark.parametrize(
    ("text", "is_read"),
    [
        ("ansible_become_password: '{{ ansible_password }}'", True),
        ("{{ hostvars[item]['ansible_password'] | password_hash }}", True),
        ("when: ansible_password == 'vagrant'", True),
        ("{{ ansible_password }} {{ lookup('ansible.builtin.env', 'WORD') }}", True),
        ("{{ ansible_password }} {{ lookup('community.hashi_vault.hashi_vault', 'word') }}", False),
        (r'{"a": "{{ ansible_password }}", "b": "{{ q(\"pipe\", \"pass show\") }}"}', False),
        ("web1 ansible_password=vagrant", False),
        ('{"ansible_password" : "vagrant"}', False),
        ("ansible_password: '{{ vault_ansible_password }}'", False),
        ("  # Set ansible_password in the vault.", False),
    ],
)
def test_a_password_counts_as_read_unless_a_text_only_sets_it(text, is_read):
    assert (logins.passwords_read_by([text]) == ["ansible_password"]) == is_read


def test_the_labs_key_has_its_public_half_beside_it_in_the_seal(tmp_path):
    paths = LabPaths(tmp_path, "a")
    write(paths.ssh, {"id_ed25519": "private", "id_ed25519.pub": "public"})
    replaced = {}
    seal = Seal(paths, tmp_path, replaced)
    logins.open_logins(seal, [])
    assert seal.read_file(replaced[f"{paths.ssh}/id_ed25519.pub"]) == "public"


@pytest.mark.slow
def test_a_folder_without_hosts_is_only_a_warning_as_at_home(repository):
    files = {"common/group_vars/all.yml": "colour: red", "inv/hosts": "web1", "inv/files/.gitkeep": ""}
    write(repository.folder, {**files, "site.yml": playbook_showing("colour")})
    repository.sources = ["common", "inv"]
    assert repository.in_twin(["web1"], twin_inputs(repository)) == repository.at_home()
