# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A lookup in a store of secrets gets a made-up value from a real Ansible, and the store is never asked.

The twin's own command line and environment run here without the seal. The stores are lookups that fail.
To try another version of Ansible, put it first in PATH.
"""

from __future__ import annotations

import base64
import contextlib
import json
import os
import random
import subprocess
import sys
from dataclasses import dataclass, field
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.lab.command import LabError
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.description import parse_cluster
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.twin_hosts import twin_lab
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.stood_in import (
    StoodIn,
    read_stood_in,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin import entering, logins, secret_stand_in
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.failure import explain_failure
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.inputs import Inputs
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.inventory import SiteInventory
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.playbooks import (
    AnsibleOutput,
    Deployment,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.seal import Seal
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.secrets import site_secrets
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible import secret_hooks
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.installation import (
    find_ansible,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.outcome import Playbook
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.output import never
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.secret_answers import (
    Question,
    answer,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.secret_stores import STORES
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.secret_values import (
    SecretValues,
    make_up,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.sops_files import decrypt

STORE = """
from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase

class LookupModule(LookupBase):
    def run(self, terms, variables=None, **options):
        open("asked", "w").close()
        raise AnsibleLookupError("no connection")
"""
WRAPPER = """
from ansible_collections.amazon.aws.plugins.lookup import aws_secret

class LookupModule(aws_secret.LookupModule):
    def run(self, terms, variables=None, **options):
        return super().run(["shop/" + terms[0]], variables, **options)
"""
INSTALLED = {
    "amazon/aws": ["aws_secret", "aws_ssm"],
    "community/general": ["onepassword", "bitwarden"],
    "community/hashi_vault": ["hashi_vault", "vault_kv2_get"],
    "community/sops": ["sops"],
}
VARIABLES = {
    "parameters": "{{ lookup('aws_ssm', '/prod/all/', shortnames=true, bypath=true) }}",
    "alias": "{{ parameters }}",
    "vault": "{{ lookup('community.hashi_vault.vault_kv2_get', 'db') }}",
    "plain": {"name": "shop"},
}
INVENTORY = SiteInventory({"all": {"hosts": ["web1"]}}, {})


def encrypted(value_type):
    return f"ENC[AES256_GCM,data:c2VjcmV0,iv:aXY=,tag:dGFn,type:{value_type}]"


SOPS_TREE = {
    "db": {"password": encrypted("str"), "port": encrypted("int"), "tls": encrypted("bool")},
    "tokens": [encrypted("comment"), encrypted("str")],
    "name_unencrypted": "shop",
    "sops": {"mac": encrypted("str")},
}


class OpenSeal(Seal):
    """Runs a command on this machine as it is."""

    def run(self, command, folder, environment, show, must_stop=never, watch=None):
        done = subprocess.run(
            command, cwd=folder, env=environment, input="", capture_output=True, text=True, check=False
        )
        for line in (done.stdout + done.stderr).splitlines():
            show(line)
        return done.returncode


def lab_with(folder, secrets):
    twin = {"folder": ".", "inventories": "hosts", "playbooks": "site.yml", "stand_ins": {"secrets": secrets}}
    data = {
        "testbed_id": "a",
        "subnet": "10.1.0.0/24",
        "twin": twin | {"networks": [{"subnet": "10.0.0.0/24"}]},
        "nodes": [{"name": "web1"}],
    }
    cluster = parse_cluster(data, "cluster.yml", set())
    return twin_lab(cluster, cluster.site, folder / "cluster.yml", [], "a")


@dataclass
class Repository:
    """A user's repository, in which the stores' collections are installed."""

    folder: Path
    paths: LabPaths
    lines: list[str] = field(default_factory=list)

    def write(self, name, text):
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(text)

    def twin(self, secrets, tasks, **play):
        play = {"hosts": "all", "gather_facts": False, "tasks": tasks, **play}
        self.write("site.yml", yaml.safe_dump([play], sort_keys=False))
        lab = lab_with(self.folder, secrets)
        inputs = Inputs(INVENTORY, [], "")
        return Deployment(lab, self.paths, {"web1": "10.1.0.2"}, find_ansible(self.folder), inputs)

    def advice(self, twin):
        result = twin.run_playbooks(self.lines.append, AnsibleOutput(self.lines.append))
        assert result.status, "\n".join(self.lines)
        return "\n".join(explain_failure(result, {}, twin.lab, Path("log")))

    @property
    def keys(self):
        return {entry.name for entry in read_stood_in(self.paths.home) if entry.name}


@pytest.fixture
def repository(tmp_path, monkeypatch):
    for name in [name for name in os.environ if name.startswith("ANSIBLE_") or name == "PYTHONPATH"]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setattr(entering, "INSIDE", tmp_path / "shared")

    @contextlib.contextmanager
    def opened(self, *_arguments, **_options):
        seal = OpenSeal(self.paths, tmp_path / "shared")
        seal.shared.mkdir()
        yield seal, SimpleNamespace(refusals=[], has_opened_hosts=False)
        secret_stand_in.record_keys(seal, self.lab.site.twin.stand_ins.given_secrets)

    monkeypatch.setattr(Deployment, "_opened", opened)
    monkeypatch.setattr(Deployment, "_refresh_apt_lists", lambda *_: None)
    repository = Repository(tmp_path / "site", LabPaths(tmp_path / "state", "a"))
    repository.paths.home.mkdir(parents=True)
    for collection, lookups in INSTALLED.items():
        for lookup in lookups:
            repository.write(
                f"collections/ansible_collections/{collection}/plugins/lookup/{lookup}.py", STORE
            )
    repository.write("lookup_plugins/shop_secret.py", WRAPPER)
    repository.write("hosts", "web1")
    repository.write("group_vars/all.yml", yaml.safe_dump(VARIABLES))
    repository.write("files/shop.yml", yaml.safe_dump(SOPS_TREE))
    return repository


def expect(expression, value):
    variables = {"actual": f"{{{{ {expression} }}}}", "expected": value}
    return {"name": expression, "assert": {"that": "actual == expected", "quiet": True}, "vars": variables}


@pytest.mark.slow
def test_a_made_up_text_has_fields_exactly_where_ansible_turns_a_text_of_json_into_a_mapping(repository):
    variables = {
        "real": """{{ '{"password": "set"}' ~ '' }}""",
        "made_up": "{{ lookup('amazon.aws.aws_secret', 'rds') }}",
    }
    expected = f"{{{{ '{make_up('rds:password')}' if real is mapping else 'unset' }}}}"
    reads = ("made_up.password | default('unset')", "made_up['password'] | default('unset')")
    tasks = [expect(read, expected) for read in reads]
    tasks.append(expect("made_up.upper()", make_up("rds").upper()))
    twin = repository.twin({}, tasks, vars=variables)
    status, results = twin.launch(Playbook(["site.yml"]), 300, never, repository.lines.append)
    assert (status, len(results)) == (0, len(tasks)), "\n".join(repository.lines)


def test_a_playbook_gets_made_up_and_given_values_and_no_store_is_asked(repository):
    given = {"licence": "{{ 6 * 7 }} ä", "secret/data/db:host": "db1"}
    keys_by_expression = {
        "lookup('community.general.onepassword', 'Shop')": "Shop",
        "lookup('onepassword', 'Shop', field='pin', master_password='hunter2')": "Shop:pin",
        "lookup('community.general.bitwarden', 'Mail', field='password')[0]": "Mail",
        "lookup('hashi_vault', 'secret=secret/data/db:password token=hunter2')": "secret/data/db:password",
        "vault.secret.password": "secret/data/db:password",
        "[vault] | map(attribute='data.data.token') | first": "secret/data/db:token",
        "fact.get('salt', 'none')": "secret/data/db:salt",
        "alias['api' ~ '-key']": "/prod/all/api-key",
        "(lookup('amazon.aws.aws_secret', 'rds') | from_json).username": "rds:username",
        "lookup('shop_secret', 'cookie')": "shop/cookie",
        "(lookup('community.sops.sops', 'shop.yml') | from_yaml).db.password": "files/shop.yml:db.password",
    }
    tasks = [
        {"set_fact": {"fact": "{{ vault.secret }}"}},
        *(expect(expression, make_up(key)) for expression, key in keys_by_expression.items()),
        {**expect("item", make_up("Loop")), "with_community.general.onepassword": ["Loop"]},
        expect(
            "lookup('onepassword', 'licence') | b64encode",
            base64.b64encode(given["licence"].encode()).decode(),
        ),
        expect(
            "[vault.secret.host, plain.port | default('unset'), plain.get('port', 'unset')]",
            ["db1", "unset", "unset"],
        ),
    ]
    twin = repository.twin(given, tasks, name="{{ lookup('onepassword', 'Play') }}")
    status, results = twin.launch(Playbook(["site.yml"]), 300, never, repository.lines.append)
    assert (status, len(results)) == (0, len(tasks)), "\n".join(repository.lines)
    assert not (repository.folder / "asked").exists()
    in_sops_file = {f"files/shop.yml:{path}" for path in ("db.port", "db.tls", "tokens.0")}
    assert repository.keys == {*keys_by_expression.values(), *given, *in_sops_file, "Loop", "Play", "rds"}


def test_without_the_key_the_store_is_asked_and_even_a_hidden_failure_names_the_key(repository):
    ignored = {"debug": {"msg": "{{ lookup('community.general.bitwarden', 'Mail', errors='ignore') }}"}}
    hidden = {"debug": {"msg": "{{ lookup('community.general.onepassword', 'Shop') }}"}, "no_log": True}
    advice = repository.advice(repository.twin(False, [ignored, hidden]))
    assert (
        "failed: community.general.onepassword. " in advice and "set twin.stand_ins.secrets to true" in advice
    )
    assert (repository.folder / "asked").exists()
    assert read_stood_in(repository.paths.home) == []


@pytest.mark.slow
def test_a_failure_after_an_ignored_lookup_gets_no_advice_on_secrets(repository):
    ignored = {"debug": {"msg": "{{ lookup('onepassword', 'Shop', errors='ignore') }}"}}
    assert "stand_ins" not in repository.advice(repository.twin(False, [ignored, {"fail": {}}]))


@pytest.mark.slow
def test_in_a_run_a_failed_lookup_is_an_obstacle(repository):
    twin = repository.twin(False, [{"debug": {"msg": "{{ lookup('shop_secret', 'cookie') }}"}}])
    _status, [task] = twin.launch(Playbook(["site.yml"]), 300, never, print)
    assert "twin.stand_ins.secrets" in task.obstacle


@pytest.mark.slow
def test_a_lookup_that_is_not_installed_fails_as_at_home(repository):
    twin = repository.twin(True, [{"debug": {"msg": "{{ lookup('community.general.lastpass', 'Shop') }}"}}])
    assert "stand_ins" not in repository.advice(twin)
    assert "not found" in "".join(repository.lines)


@pytest.mark.slow
def test_a_variable_of_a_load_has_the_value_that_the_playbooks_get(repository):
    repository.write("host_vars/web1.yml", "db_password: '{{ vault.secret.password }}'")
    assert repository.twin(True, []).look_up(["db_password"]) == {
        "db_password": make_up("secret/data/db:password")
    }


@pytest.mark.slow
def test_a_variable_of_a_load_whose_lookup_fails_names_the_key(repository):
    with pytest.raises(LabError, match=r"set twin\.stand_ins\.secrets"):
        repository.twin(False, []).look_up(["vault"])


@pytest.mark.slow
def test_a_variable_that_is_only_undefined_gets_no_advice_on_secrets(repository):
    repository.write("host_vars/web1.yml", "word: \"{{ lookup('onepassword', 'a', errors='ignore') }}x\"")
    assert set(repository.twin(False, []).look_up(["word", "undefined"])) == {"word"}


def values_with(given=None):
    keys = []
    return SecretValues(given or {}, keys.append, lambda: keys), keys


def ask(lookup, *terms, given=None, **options):
    return answer(lookup, Question(terms, options, lambda _name: None), values_with(given)[0])


def test_an_ansible_that_has_the_new_module_without_the_class_gives_the_old_class(monkeypatch):
    monkeypatch.setitem(sys.modules, "ansible._internal._templating._jinja_bits", SimpleNamespace())
    monkeypatch.setitem(sys.modules, "ansible.template", SimpleNamespace(AnsibleEnvironment=dict))
    assert secret_hooks._templating_class("AnsibleEnvironment") is dict


def test_a_value_is_the_same_in_every_release():
    assert (make_up("Shop"), make_up("Shop:username")) == ("Twin0d00aae6b7fbf77a4566d8df3680", "twind7834271")


@pytest.mark.parametrize("lookup", [lookup for lookups in STORES.values() for lookup in lookups])
def test_every_listed_lookup_has_an_answer(lookup):
    assert len(ask(lookup, "name", key="name", empty_on_not_exist=True)) == 1


GIVEN = {
    "a": "1",
    "b": "2",
    "a:pin": "3",
    "a:card.pin": "4",
    "/p/x": "5",
    "kv/a:x": "6",
    "j": '{"x": {"y": 7}}',
}


@pytest.mark.parametrize(
    ("lookup", "terms", "options", "path", "expected"),
    [
        ("onepassword", ["a", "b"], {"field": "password"}, [], ["1", "2"]),
        ("onepassword", ["a"], {"field": "pin", "section": "card"}, [], ["4"]),
        ("onepassword_raw", ["a"], {}, [0, "fields", 1, "value"], "1"),
        ("bitwarden", ["a"], {"field": "pin"}, [], [["3"]]),
        ("bitwarden", ["a"], {}, [0, 0, "login", "password"], "1"),
        ("bitwarden_secrets_manager", ["a"], {}, [0, "value"], "1"),
        ("passwordstore", ["a subkey=pin create=true userpass=x"], {}, [], ["3"]),
        ("aws_secret", ["a", "b"], {"join": True}, [], ["12"]),
        ("aws_secret", ["a.card.pin"], {"nested": "false"}, [], [make_up("a.card.pin")]),
        ("aws_secret", ["kv/a.x", "j.x.y"], {"nested": True}, [], ["6", "7"]),
        ("aws_secret", ["/p"], {"bypath": True}, [0, "/p/x"], "5"),
        ("ssm_parameter", ["/p"], {"bypath": True}, [0, "/p/x"], "5"),
        ("ssm_parameter", ["/p/"], {"bypath": True, "droppath": True}, [0, "x"], "5"),
        ("gcp_secret_manager", [], {"secret": "a"}, [], ["1"]),
        ("hashi_vault", ["kv/a:x url=https://vault.example.com:8200", "j:x"], {}, [], ["6", {"y": 7}]),
        ("hashi_vault", ["kv/a as=raw"], {}, [0, "data", "x"], "6"),
        ("hashi_vault", ["secret/data/a"], {"return_format": "raw"}, [0, "data", "metadata", "version"], 1),
        ("vault_kv1_get", ["a"], {}, [0, "secret", "x"], "6"),
        ("vault_read", ["j"], {}, [0, "data"], {"x": {"y": 7}}),
        ("vault_login", [], {}, [0, "auth", "client_token"], make_up("auth/token")),
    ],
)
def test_an_answer_has_the_shape_of_the_real_lookups(lookup, terms, options, path, expected):
    result = ask(lookup, *terms, given=GIVEN, **options)
    for step in path:
        result = result[step]
    assert result == expected


def test_a_text_that_is_given_for_a_secret_with_fields_is_an_error_without_the_text():
    with pytest.raises(ValueError, match="use the key kv/a:FIELD") as error:
        ask("vault_kv1_get", "a", given={"kv/a": "hunter2"})
    assert "hunter2" not in str(error.value)


def test_a_file_of_sops_keeps_its_names_types_and_plain_values():
    values, _keys = values_with({"a.yml:db.port": "5432"})
    assert yaml.safe_load(decrypt("a.yml", yaml.safe_dump(SOPS_TREE), {}, values)) == {
        "db": {"password": make_up("a.yml:db.password"), "port": 5432, "tls": False},
        "tokens": [make_up("a.yml:tokens.0")],
        "name_unencrypted": "shop",
    }


@pytest.mark.parametrize(
    ("name", "text", "options", "expected"),
    [
        ("a.json", json.dumps(SOPS_TREE), {"extract": "[\"db\"]['password']"}, make_up("a.json:db.password")),
        ("a.pem", json.dumps({"data": encrypted("str"), "sops": {}}), {}, make_up("a.pem")),
        (
            "a.env",
            f"#{encrypted('comment')}\nA={encrypted('str')}\nsops_mac=1",
            {},
            f"A={make_up('a.env:A')}\n",
        ),
        ("a.ini", f"[s]\na = {encrypted('str')}\n[sops]\nmac = 1", {}, f"[s]\na = {make_up('a.ini:s.a')}\n"),
    ],
    ids=["extract", "binary", "dotenv", "ini"],
)
def test_sops_answers_in_the_format_of_its_file(name, text, options, expected):
    assert decrypt(name, text, options, values_with()[0]) == expected


def test_a_number_in_json_is_a_whole_one_although_sops_calls_it_a_float():
    text = json.dumps({"port": encrypted("float"), "sops": {}})
    assert decrypt("a.json", text, {"extract": '["port"]'}, values_with()[0]).isdigit()


def test_a_damaged_file_of_sops_is_read_or_is_one_clear_error():
    rng = random.Random(1)
    texts = [yaml.safe_dump(SOPS_TREE), json.dumps(SOPS_TREE), "a=1\n[a]\nb=2\n[sops]\n", "sops_mac=1\nA=2\n"]
    for _ in range(300):
        text = rng.choice(texts)
        cut = rng.randrange(len(text))
        damaged = text[:cut] + rng.choice(["", "\n", "[", ": ", "="]) + text[cut + rng.randrange(9) :]
        name = rng.choice(["a.yml", "a.json", "a.ini", "a.env"])
        options = {"extract": rng.choice([None, '["db"]', "[0]", '["db"]["port"][1]'])}
        try:
            decrypt(name, damaged, options, values_with()[0])
        except ValueError as error:
            assert str(error).startswith(name)


def test_damaged_lines_lose_no_other_key():
    rng = random.Random(1)
    for _ in range(50):
        lines = ['"a"', '"b"', "7", "[" * 5000, '"cut', rng.randbytes(9).decode(errors="replace")]
        rng.shuffle(lines)
        assert sorted(secret_stand_in.parse_records("\n".join(lines), str)) == ["a", "b"]


def test_a_mapping_is_listed_only_if_none_of_its_fields_is():
    assert secret_stand_in.shown_keys(["a:*", "a:x", "ab:*"]) == ["a:x", "ab:*"]


def test_a_given_value_that_no_lookup_asks_for_is_named_by_its_key():
    asked = [StoodIn(kind="secrets", name="Shop")]
    assert secret_stand_in.unused_values_warning({"Shop": "x"}, asked) == ""
    assert "gives shop, but" in secret_stand_in.unused_values_warning({"shop": "x"}, asked)


@pytest.mark.parametrize(
    ("secrets", "given"), [(False, None), (True, {}), ({}, {}), ({"a": "b"}, {"a": "b"})]
)
def test_any_mapping_turns_the_stand_in_on(tmp_path, secrets, given):
    assert lab_with(tmp_path, secrets).site.twin.stand_ins.given_secrets == given


@pytest.mark.parametrize(
    "secrets", ["hunter2", ["hunter2"], {"a": ["hunter2"]}, {"a": 5432}, {"a": None}, {"": "x"}]
)
def test_a_wrong_setting_is_one_error_without_the_value(tmp_path, secrets):
    with pytest.raises(InputError) as error:
        lab_with(tmp_path, secrets)
    assert str(error.value).count("twin.stand_ins.secrets") == 1
    assert "hunter2" not in str(error.value)


def test_a_given_value_is_hidden_in_log_lines(tmp_path):
    lab = lab_with(tmp_path, {"db": "hunter2"})
    assert "hunter2" in set(site_secrets(lab, Inputs(INVENTORY, [], "")))


def test_a_login_password_from_a_store_is_kept_only_with_the_stand_in():
    text = "{{ ansible_password }} {{ lookup('community.general.onepassword', 'root') }}"
    assert logins.passwords_read_by([text], has_secrets_stand_in=True) == ["ansible_password"]
    assert logins.passwords_read_by([text]) == []
    assert logins.passwords_read_by([text, "lookup('pipe', 'gpg')"], has_secrets_stand_in=True) == []
