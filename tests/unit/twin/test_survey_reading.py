# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`testbed new` follows playbooks into collections, and refuses YAML whose aliases expand without bounds."""

from __future__ import annotations

from subprocess import CompletedProcess

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.new.new_attached import new_attached
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.new.new_twin import plan_twin
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey import yaml_bombs
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.files import (
    MAX_FILE_BYTES,
    Files,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.plays import PlayReader
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.request import (
    TwinRequest,
    playbook_paths,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.installation import (
    UsersAnsible,
)
from ansible_collections.foundation.testbed.tests.support.surveys import write_texts
from hypothesis import given
from hypothesis import strategies as st

SHOP = "collections/ansible_collections/acme/shop"
COLLECTION = {
    f"{SHOP}/playbooks/deploy.yml": "- {hosts: all, roles: [web]}",
    f"{SHOP}/playbooks/parts/all.yaml": "- import_playbook: ../deploy.yml",
    f"{SHOP}/roles/web/tasks/main.yml": "- get_url: {url: 'https://get.example.com/a', dest: /a}",
}
SITE = {
    "hosts": "a ansible_host=10.1.0.5\n",
    "site.yml": "- {hosts: all, roles: [r]}",
    "roles/r/tasks/main.yml": "[]",
}


def nested(levels, form="[{}]"):
    lines = ["l0: &l0 {a: 1}"]
    for level in range(1, levels + 1):
        aliases = ", ".join([f"*l{level - 1}"] * 9)
        lines.append(f"l{level}: &l{level} {form.format(aliases)}")
    return "\n".join(lines) + "\n"


BOMB = nested(9)
IN_BRACES = "{" + ", ".join(BOMB.splitlines()) + "}"


@pytest.mark.parametrize(
    "playbook",
    [
        "- import_playbook: acme.shop.deploy",
        "- ansible.builtin.import_playbook: acme.shop.deploy.yml",
        "- import_playbook: acme.shop.parts.all",
        "- {hosts: all, collections: [acme.shop], roles: [web]}",
    ],
)
def test_a_playbook_of_a_collection_is_followed_into_the_collection_s_roles(tmp_path, playbook):
    write_texts(tmp_path, COLLECTION | {"site.yml": playbook})
    reader = PlayReader(Files(tmp_path), [], [tmp_path / "collections/ansible_collections"])
    reader.read_playbook(tmp_path / "site.yml")
    assert [task.module for play in reader.plays for task in play.tasks] == ["get_url"]


@pytest.mark.parametrize("name", ["acme.shop.deploy", "acme.shop.parts.all"])
def test_the_option_takes_the_name_of_a_playbook_in_a_collection(tmp_path, name):
    assert playbook_paths([name], Files(tmp_path), tmp_path) == [name]


@pytest.mark.slow
def test_a_playbook_that_is_given_by_its_collection_s_name_is_read(tmp_path, monkeypatch):
    monkeypatch.setenv("ANSIBLE_COLLECTIONS_PATH", str(tmp_path / "collections"))
    write_texts(tmp_path, SITE | COLLECTION)
    twin = plan_twin("site", TwinRequest(["hosts"], ["acme.shop.deploy"]), tmp_path)
    (warning,) = twin.warnings
    assert "get.example.com" in warning


@pytest.mark.slow
def test_a_server_that_configures_itself_is_refused_for_its_connection(tmp_path):
    write_texts(tmp_path, SITE | {"hosts": "web1.example.org ansible_connection=local"})
    with pytest.raises(InputError) as caught:
        plan_twin("site", TwinRequest(["hosts"]), tmp_path)
    (mistake,) = caught.value.mistakes
    assert "ansible_connection=local" in mistake.given and "web1.example.org" in mistake.given


@pytest.fixture
def _ansible_reads_nothing(monkeypatch):
    """Answer for the user's Ansible, and fail if it is asked to read the repository."""

    def run(_ansible, command, _environment=None):
        assert command[1] in ("--version", "dump", "collection"), command
        return CompletedProcess(command, 0, "{}", "")

    monkeypatch.setattr(UsersAnsible, "run", run)


@pytest.mark.usefixtures("_ansible_reads_nothing")
@pytest.mark.parametrize(
    ("file", "text", "options"),
    [
        ("hosts", BOMB, {}),
        ("staging/10-hosts.yml", BOMB, {"inventories": ["staging"]}),
        ("group_vars/all.yml", BOMB, {}),
        ("group_vars/all.yml", nested(9, "{{<<: [{}]}}"), {}),
        ("group_vars/all.yml", "a: &a [*a]", {}),
        ("host_vars/a/runs/more", BOMB + "#" * MAX_FILE_BYTES, {}),
        ("site.yml", f"- {{hosts: all, vars: {IN_BRACES}}}", {}),
        ("roles/r/defaults/main.yml", BOMB, {}),
        ("roles/r/meta/argument_specs.yml", BOMB, {}),
        ("more.yml", BOMB, {"arguments": ["-e", "@more.yml"]}),
        ("--extra-vars", "", {"arguments": ["-e", IN_BRACES]}),
    ],
    ids=lambda value: str(value)[:24],
)
def test_a_bomb_is_refused_before_ansible_reads_it(tmp_path, file, text, options):
    write_texts(tmp_path, SITE | {file: text})
    with pytest.raises(InputError) as caught:
        plan_twin("site", TwinRequest(**{"inventories": ["hosts"], **options}), tmp_path)
    (mistake,) = caught.value.mistakes
    assert mistake.file == file and mistake.line and "alias" in str(mistake)


@pytest.mark.usefixtures("_ansible_reads_nothing")
@pytest.mark.parametrize(
    "texts",
    [
        {
            "site.yml": "- import_playbook: acme.shop.deploy",
            **COLLECTION,
            f"{SHOP}/roles/web/vars/main.yml": BOMB,
        },
        {"site.yml": "- import_playbook: a/b.yml", "a/b.yml": "- hosts: all", "a/group_vars/all": BOMB},
        {"site.yml": "- {hosts: all, tasks: [{block: [], rescue: [import_tasks: a.yml]}]}", "a.yml": BOMB},
    ],
)
def test_a_bomb_is_found_behind_imports(tmp_path, texts):
    write_texts(tmp_path, SITE | texts)
    with pytest.raises(InputError, match="alias"):
        plan_twin("site", TwinRequest(["hosts"]), tmp_path)


@pytest.mark.usefixtures("_ansible_reads_nothing")
def test_attaching_refuses_a_bomb_behind_linked_folders(tmp_path, monkeypatch):
    write_texts(tmp_path, SITE | {"shared/a.yml": BOMB, "group_vars/b.yml": ""})
    (tmp_path / "group_vars/again").symlink_to(".")
    (tmp_path / "group_vars/all").symlink_to("../shared")
    monkeypatch.chdir(tmp_path)
    with pytest.raises(InputError, match=r"group_vars/all/a\.yml:\d+: .*alias"):
        new_attached("site", TwinRequest(["hosts"]), None)


def test_a_bomb_that_ansible_never_reads_as_yaml_is_left_alone(tmp_path):
    write_texts(tmp_path, SITE | {"roles/r/files/sample.yml": BOMB, "tests/sample.yml": BOMB})
    PlayReader(Files(tmp_path), []).read_playbook(tmp_path / "site.yml")


def test_a_large_inventory_may_share_its_variables_through_an_anchor():
    shared = ", ".join(f"v{number}: a" for number in range(100))
    hosts = "".join(f"h{number}: {{<<: *all, ansible_host: a}}\n" for number in range(2000))
    assert yaml_bombs.find_bomb(f"shared: &all {{{shared}}}\n{hosts}") is None


@given(st.integers(1, 12), st.sampled_from(["[{}]", "{{<<: [{}]}}", "!unsafe {{a: [{}]}}"]))
def test_aliases_may_nest_as_long_as_the_result_is_small(levels, form):
    assert (yaml_bombs.find_bomb(nested(levels, form)) is not None) == (levels > 4)


@given(st.lists(st.sampled_from(["&a ", "*a", "&b ", "*b", "a: ", "- ", "---\n", *"[]{},\n'\0"])))
def test_no_text_raises_and_a_small_one_is_refused_only_for_a_cycle(pieces):
    mistake = yaml_bombs.find_bomb("".join(pieces))
    assert mistake is None or "itself" in str(mistake)
