# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A new release alone never recreates a node; the user's own change does, and says so."""

from __future__ import annotations

import json

import pytest
from ansible_collections.foundation.testbed.plugins.filter.hosts import lab_nodes
from ansible_collections.foundation.testbed.plugins.module_utils.lab import image
from ansible_collections.foundation.testbed.plugins.module_utils.lab.command import LabError
from ansible_collections.foundation.testbed.plugins.module_utils.lab.lab_record import LabRecord, wanted_nodes
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from ansible_collections.foundation.testbed.plugins.module_utils.linux.dpkg import STATUS, installed_packages
from ansible_collections.foundation.testbed.plugins.module_utils.record_format import FORMAT
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster import hosts
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.description import parse_cluster
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.clients import Sql
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.system_model import System
from hypothesis import given
from hypothesis import strategies as st

ETCD = {"title": "etcd", "units": [], "workloads": [], "packages": ["etcd-server"]}


class Machine:
    """A lab whose images are only lists of packages, and whose nodes are only their identities."""

    def __init__(self, folder):
        self.folder, self.paths, self.identities = folder, LabPaths(folder, "lab"), {}
        self.paths.home.mkdir(parents=True)
        self.systems = {"etcd": ETCD, "kv": ETCD | {"packages": ["redis"]}}

    def provision(self, own_image=None, **keys):
        """Bring the lab to a cluster file; returns the nodes that lost their data, and the warnings."""
        data = {
            "plugin": "foundation.testbed.cluster",
            "testbed_id": "lab",
            "subnet": "10.0.0.0/24",
            "node_count": 2,
            "applications": ["etcd"],
            **keys,
        }
        cluster = parse_cluster(data, "cluster.yml", set(self.systems), self.folder)
        systems = {name: System(**self.systems[name]) for name in cluster.system_names()}
        hostvars = {host["name"]: host["vars"] for host in hosts.expand(cluster, systems)}
        nodes = [
            node | {"images": [own_image, *node["packages"]] if own_image else self._images(node)}
            for node in lab_nodes(hostvars, hostvars)
        ]
        params = {"nodes": nodes, "subnet": str(cluster.subnet), "gateway": "10.0.0.1", "image": own_image}
        wanted, record = wanted_nodes(params), LabRecord(self.paths)
        decision = record.decide(wanted, self.identities)
        before, self.identities = self.identities, {spec.name: spec.identity() for spec in decision.specs}
        record.write(wanted)
        return [name for name in before if before[name] != self.identities.get(name)], decision.warnings

    def _images(self, node):
        stack = image.recipes(node["packages"], node["image"])
        folders = [self.folder / image.recipe_hash(recipe) for recipe in reversed(stack)]
        (folders[0] / STATUS).parent.mkdir(parents=True, exist_ok=True)
        status = (f"Package: {name}\nStatus: install ok installed\n" for name in stack[-1]["packages"])
        (folders[0] / STATUS).write_text("\n".join(status))
        return list(map(str, folders))

    def forget(self):
        """Leave the lab as the releases before 0.3.0 did."""
        (self.paths.home / "lab.json").unlink()


@pytest.fixture
def lab(tmp_path, monkeypatch):
    monkeypatch.setattr(hosts, "ADDED_ROLES", {"kv": tmp_path})
    machine = Machine(tmp_path)
    machine.provision()
    return machine


@pytest.fixture
def new_release(monkeypatch):
    """A function that changes the hash of every image."""
    return lambda: monkeypatch.setattr(image, "RECIPE_VERSION", image.RECIPE_VERSION + 1)


@pytest.mark.parametrize("recorded", [True, False])
def test_nodes_stay_on_their_images_when_a_release_changes_the_recipe(lab, new_release, recorded):
    if not recorded:
        lab.forget()
    new_release()
    lost, (warning,) = lab.provision()
    assert lost == [] and "The earlier image of observer1, n1 and n2 is kept" in warning
    assert lab.provision() == ([], [])


def test_a_new_node_gets_the_new_image_beside_the_kept_ones(lab, new_release):
    new_release()
    assert lab.provision(node_count=3)[0] == []
    assert lab.identities["n3"]["images"] != lab.identities["n1"]["images"]


def test_nodes_of_format_1_are_kept_without_the_packages_that_only_generate_load(lab):
    lab.systems["etcd"] = ETCD | {"client_packages": ["python3-httptools"]}
    observer = lab.identities.pop("observer1")  # it had them
    lab.forget()
    assert lab.provision()[0] == [] and lab.identities["observer1"] != observer


def test_a_package_that_a_release_needs_stops_it_with_the_command(lab):
    before = dict(lab.identities)
    lab.systems["etcd"] = ETCD | {"packages": ["etcd-server", "chrony"]}
    with pytest.raises(LabError, match=r"n1 and n2 cannot be kept: the image has no chrony.*testbed down"):
        lab.provision()
    assert lab.identities == before


@pytest.mark.parametrize("upgraded", [False, True])
@pytest.mark.parametrize(
    ("keys", "nodes", "why"),
    [
        ({"applications": ["etcd", "kv"]}, "n1 and n2", "applications and system.yml changed"),
        ({"image": {"packages": ["strace"]}}, "n1 and n2", "image.packages changed"),
        (
            {"nodes": [{"name": "n1"}, {"name": "n2", "image": {"release": "trixie"}}]},
            "n2",
            "image.release changed",
        ),
        ({"resource_limits": {"disk": "1G"}}, "n1 and n2", "resource_limits.disk changed"),
    ],
)
def test_the_users_change_says_which_nodes_lose_their_data_and_why(
    lab, new_release, upgraded, keys, nodes, why
):
    if upgraded:
        new_release()
        lab.provision()
    lost, warnings = lab.provision(**keys)
    assert " and ".join(lost) == nodes and warnings == [f"The data of {nodes} is erased: {why}."]


def test_a_node_that_left_the_inventory_is_named(lab):
    lab.provision(node_count=3)
    assert lab.provision() == (["n3"], ["The data of n3 is erased: the inventory has no such node."])


def test_a_package_of_the_users_system_recreates_its_nodes(lab):
    lab.provision(applications=["kv"])
    lab.systems["kv"] = ETCD | {"packages": ["valkey"]}
    assert lab.provision(applications=["kv"])[1] == ["The data of n1 and n2 is erased: system.yml changed."]


def test_a_file_of_the_image_counts_by_its_content_and_not_by_its_path(lab, tmp_path):
    for name, text in (("first", "1"), ("moved", "1"), ("edited", "2")):
        (tmp_path / name).write_text(text)
    lost = [lab.provision(image={"files": {"/opt/db": name}})[0] for name in ("first", "moved", "edited")]
    assert lost == [["n1", "n2"], [], ["n1", "n2"]]


def test_a_node_without_a_record_is_neither_erased_nor_kept_if_the_user_may_have_changed_it(lab):
    lab.forget()
    with pytest.raises(LabError, match=r"may have been made with another image\.packages.*testbed down"):
        lab.provision(image={"packages": ["strace"]})


def test_machines_from_the_users_disk_image_follow_the_same_rules(tmp_path):
    lab = Machine(tmp_path)
    lab.systems["etcd"] = ETCD | {"packages": ["etcd-server", "dropped-by-the-release"]}
    lab.provision("/disk.qcow2@1@1")
    lab.forget()
    lab.systems["etcd"] = ETCD
    assert lab.provision("/disk.qcow2@1@1")[0] == []
    assert lab.provision("/disk.qcow2@1@2")[1] == [
        "The data of observer1, n1 and n2 is erased: vm.image changed."
    ]


def test_a_lab_of_a_newer_release_is_refused(lab):
    record = lab.paths.home / "lab.json"
    assert json.loads(record.read_text())["format"] == FORMAT
    record.write_text(json.dumps({"format": FORMAT + 1}))
    with pytest.raises(LabError, match=r"a newer release wrote it.*the lab was not changed"):
        lab.provision()


NAMES = st.from_regex(r"[a-z][a-z0-9.+-]{1,8}", fullmatch=True)


@given(st.dictionaries(NAMES, st.tuples(st.booleans(), st.lists(NAMES, max_size=2))))
def test_installed_packages_count_with_what_they_provide(packages):
    status = "\n".join(
        f"Package: {name}\nStatus: {'install ok installed' if installed else 'purge ok not-installed'}\n"
        + (f"Provides: {', '.join(f'{each} (= 1:2)' for each in provides)}\n" if provides else "")
        + "Description: text\n Package: other\n"
        for name, (installed, provides) in packages.items()
    )
    expected = {each for name, (there, provides) in packages.items() if there for each in (name, *provides)}
    assert installed_packages(status) == expected


def test_a_mariadb_lab_is_kept_without_the_package_that_only_mysql_needs(lab, monkeypatch):
    client = {"type": "sql", "server": "mysql", "user": "u", "database": "d"}
    client["operations"] = {"health": {"sql": "SELECT 1"}}
    lab.systems["kv"] = ETCD | {"client": client, "ports": {"client": 3306}}
    lab.identities = {}
    with monkeypatch.context() as earlier:
        earlier.setattr(Sql, "optional_packages", [])
        lab.provision(applications=["kv"])
    lost, (warning,) = lab.provision(applications=["kv"])
    assert lost == [] and "is kept" in warning
