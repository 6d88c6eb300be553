# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A change to anything that the playbooks have read outdates a twin, and the testbed's own files do not."""

from __future__ import annotations

import os
import time

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.checksums import role_checksum
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.description import parse_cluster
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.read_files import ReadFiles
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.twin_hosts import twin_lab

TWIN = {"inventories": "hosts", "playbooks": "site.yml", "networks": [{"subnet": "10.0.0.0/24"}]}
COLLECTION = "venv/lib/python3.11/site-packages/ansible_collections/acme/shop/plugins/modules/order.py"
READ = [
    "repo/site.yml", "repo/app/main.py", "repo/conf/default.conf", "repo/roles/site/system.yml",
    "repo/runs/latest/results.json", "outside/roles/db/tasks/main.yml", COLLECTION,
    "venv/lib/python3.11/site-packages/jinja2/__init__.py", "v1/tool.py",
]  # fmt: skip
LISTED = ["repo", "repo/app"]
NOT_READ = ["repo/README.md", "repo/grid.txt", "repo/docs/index.md", "linked/tasks/main.yml", "v2/tool.py"]


class Repository:
    def __init__(self, top):
        self.top = top
        self.lab = top / "lab"
        self.lab.mkdir()
        for name in (*READ, *NOT_READ):
            self.write(name, "{{ lookup('env', 'RELEASE') }}")
        (top / "repo/roles/linked").symlink_to(top / "linked")
        (top / "repo/roles/loop").symlink_to(top / "repo")
        (top / "repo/tools").symlink_to("../v1")

    def write(self, name, text="changed"):
        (self.top / name).parent.mkdir(parents=True, exist_ok=True)
        (self.top / name).write_text(text)

    def load(self):
        data = {"testbed_id": "a", "subnet": "10.1.0.0/24", "twin": TWIN, "nodes": [{"name": "a"}]}
        cluster = parse_cluster(data, "cluster.yml", set())
        file = self.top / "repo/inventories/site/cluster.yml"
        roles = [self.top / "repo/roles/site"]
        return twin_lab(cluster, cluster.site, file, roles, "a", ReadFiles.read(self.lab))

    def deploy(self, names=(*READ, *LISTED), meanwhile=lambda: None):
        """Return the checksum with which the playbooks have run."""
        twin = self.load()
        time.sleep(0.02)  # the times of files come from a coarse clock
        meanwhile()
        opened = [self.top / name for name in names]
        twin.controller.record(ReadFiles.read(self.lab), opened, twin.stamp, twin.loaded_ns).write(self.lab)
        return twin.checksum


@pytest.fixture
def repository(tmp_path):
    return Repository(tmp_path)


@pytest.mark.parametrize(
    ("name", "matters"),
    [
        ("repo/templates/.env.j2", True),
        ("repo/filter_plugins/names.py", True),
        ("linked/tasks/main.yml", True),
        ("repo/app/main.py", True),
        ("repo/app/new.txt", True),
        ("repo/conf/web1.conf", True),
        ("outside/roles/db/tasks/main.yml", True),
        (COLLECTION, True),
        ("venv/lib/python3.11/site-packages/jinja2/__init__.py", False),
        ("repo/conf/notes.md", False),
        ("repo/README.md", False),
        ("repo/docs/new.md", False),
        ("repo/grid.txt", False),
        ("repo/grid.log", False),
        ("repo/templates/.env.j2.swp", False),
        ("repo/roles/site/system.yml", False),
        ("repo/runs/latest/results.json", False),
        ("repo/findings/a.yml", False),
        ("repo/scenarios/a.yml", False),
    ],
)
def test_only_what_ansible_reads_outdates_a_twin(repository, name, matters):
    for folder in ("scenarios", "templates", "filter_plugins"):
        (repository.top / "repo" / folder).mkdir()
    deployed = repository.deploy()
    assert repository.load().checksum == deployed
    repository.write(name)
    assert (repository.load().checksum != deployed) == matters


def test_one_deployment_makes_a_twin_current_again_and_it_still_notices_what_that_has_not_read(repository):
    repository.deploy()
    repository.write("repo/app/main.py")
    assert repository.load().changes == ["app/main.py"]
    deployed = repository.deploy(["repo/site.yml"])
    assert repository.load().checksum == deployed
    (repository.top / "repo/app/main.py").unlink()
    assert repository.load().checksum != deployed


def test_a_new_checkout_of_the_same_files_outdates_nothing(repository):
    deployed = repository.deploy()
    os.utime(repository.top / "repo/app/main.py", (1, 1))
    assert repository.load().checksum == deployed


def test_an_edit_during_the_deployment_is_not_taken_for_deployed(repository):
    deployed = repository.deploy(meanwhile=lambda: repository.write("repo/app/main.py"))
    assert repository.load().checksum != deployed


def test_a_link_that_leads_elsewhere_outdates_a_twin(repository):
    deployed = repository.deploy(READ)
    (repository.top / "repo/tools").unlink()
    (repository.top / "repo/tools").symlink_to("../v2")
    assert repository.load().checksum != deployed


@pytest.mark.parametrize(("variable", "matters"), [("RELEASE", True), ("COLUMNS", False)])
def test_an_environment_variable_counts_if_a_file_looks_it_up(repository, monkeypatch, variable, matters):
    deployed = repository.deploy()
    monkeypatch.setenv(variable, "2")
    assert (repository.load().checksum != deployed) == matters


def test_a_hidden_template_of_any_role_counts(repository):
    before = role_checksum(repository.top / "repo/roles/site")
    repository.write("repo/roles/site/templates/.env.j2")
    assert role_checksum(repository.top / "repo/roles/site") != before
