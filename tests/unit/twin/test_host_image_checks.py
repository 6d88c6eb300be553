# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`image.from` names the image of a twin's hosts, which is checked before any host exists."""

from __future__ import annotations

import gzip
import lzma
import os
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.containers import cgroup_version
from ansible_collections.foundation.testbed.plugins.module_utils.monitor.plain_exporter import traffic_metrics
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.cluster_warnings import (
    cluster_warnings,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.description import parse_cluster
from ansible_collections.foundation.testbed.plugins.plugin_utils.images.origin import find_host_image
from ansible_collections.foundation.testbed.plugins.plugin_utils.images.store import Store
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.host_images import content
from ansible_collections.foundation.testbed.tests.support.oci_images import tar_of

TWIN = {
    "testbed_id": "t",
    "subnet": "192.0.2.0/24",
    "twin": {"inventories": "hosts", "playbooks": "site.yml", "networks": [{"subnet": "10.1.0.0/24"}]},
    "nodes": [
        {"name": "web1", "groups": ["web"]},
        {"name": "db1", "groups": ["db"]},
        {"name": "both", "groups": ["web", "db"]},
    ],
}
UBUNTU = {"from": "ubuntu:24.04"}
SERVER = [
    "lib/systemd/systemd",
    "lib/systemd/systemd-sysctl",
    "usr/sbin/sshd",
    *(f"usr/bin/{name}" for name in content.PROGRAMS),
]


def images(folder, **keys):
    cluster = parse_cluster(TWIN | keys, "c", set(), folder)
    return [cluster.image_of(node) for node in cluster.nodes]


def test_a_group_replaces_the_clusters_distribution_and_keeps_its_other_keys(tmp_path):
    given = images(tmp_path, image=UBUNTU | {"packages": "jq"}, group_image={"db": {"release": "trixie"}})
    debian = {"release": "trixie", "packages": ["jq"]}
    assert given == [UBUNTU | {"packages": ["jq"]}, debian, debian]


def test_virtual_machines_take_an_image_too(tmp_path):
    assert images(tmp_path, image=UBUNTU, provider="vm") == [UBUNTU] * 3


@pytest.mark.parametrize("form", ["{}", "docker-archive:{}", "oci-archive:{}:tag"])
def test_a_file_is_found_from_the_inventorys_folder(tmp_path, form):
    (tmp_path / "my root.tar.gz").touch()
    given = images(tmp_path, image={"from": form.format("./my root.tar.gz")})
    assert given[0] == {"from": form.format(tmp_path / "my root.tar.gz")}


@pytest.mark.parametrize(
    ("keys", "key"),
    [
        ({"image": {"from": "root.tar"}}, "image.from"),
        ({"image": {"from": "./disk.qcow2"}}, "image.from"),
        ({"image": {"from": "--help"}}, "image.from"),
        ({"image": UBUNTU, "twin": None, "node_count": 3}, "image.from"),
        ({"group_image": {"dbs": UBUNTU}}, "group_image"),
        ({"group_image": {"db": UBUNTU | {"release": "trixie"}}}, "group_image.db"),
        ({"group_image": {"db": UBUNTU, "web": {"from": "ubuntu:22.04"}}}, "group_image"),
        ({"group_image": {"db": UBUNTU, "web": {"release": "trixie"}}}, "group_image"),
    ],
)
def test_an_image_that_could_not_take_effect_is_one_error(tmp_path, keys, key):
    with pytest.raises(InputError) as refusal:
        images(tmp_path, **keys)
    assert [mistake.key for mistake in refusal.value.mistakes] == [key]


def warned_keys(folder, **keys):
    cluster = parse_cluster(TWIN | keys, "c", set(), folder)
    return [warning.key for warning in cluster_warnings(cluster, {}, folder)]


@pytest.mark.parametrize("name", ["base.qcow2", "images/Base.img.xz", "rootfs"])
def test_a_file_that_is_taken_as_the_name_of_an_image_gets_a_warning(tmp_path, name):
    (tmp_path / "rootfs").touch()
    assert warned_keys(tmp_path, image={"from": name}) == ["image.from"]
    assert warned_keys(tmp_path, group_image={"db": {"from": name}}) == ["group_image.db.from"]
    assert warned_keys(tmp_path, nodes=[{"name": "a", "image": {"from": name}}]) == ["nodes[0].image.from"]


@pytest.mark.parametrize(
    "name", ["ubuntu:24.04", "base:1.img", "rocky-host", "root.tar", "oci-archive:a.img"]
)
def test_an_image_or_an_archive_gets_no_warning_even_beside_a_folder_of_its_name(tmp_path, name):
    (tmp_path / "rocky-host").mkdir()
    (tmp_path / "root.tar").touch()
    (tmp_path / "a.img").touch()
    assert warned_keys(tmp_path, image={"from": name}) == []


def write_root(root, files):
    for name, given in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        if isinstance(given, Path):
            (root / name).symlink_to(given)
        else:
            (root / name).write_text(given)
    return root


def test_a_root_with_a_servers_programs_lacks_nothing(tmp_path):
    python = {"usr/bin/python3": Path("/usr/bin/python3.9"), "usr/bin/python3.9": ""}
    assert content.missing_parts(write_root(tmp_path, dict.fromkeys(SERVER, "") | python)) == []


def test_a_root_should_apply_kernel_settings_at_boot_and_a_virtual_machine_must_load_modules(tmp_path):
    root = write_root(tmp_path, dict.fromkeys([*SERVER, "usr/bin/python3", "sbin/init"], ""))
    assert content.applies_kernel_settings(root)
    (root / "lib/systemd/systemd-sysctl").unlink()
    assert (content.missing_parts(root), content.applies_kernel_settings(root)) == ([], False)
    missing = content.missing_parts(root, is_vm=True)
    assert [part.split()[0] for part in missing] == ["depmod", "modprobe"]


def test_all_that_a_root_lacks_is_listed_although_this_machine_has_it(tmp_path):
    files = dict.fromkeys(SERVER, "") | {
        "usr/bin/python3": Path("python3.6m"),
        "usr/bin/python3.6m": "",
        "lib/systemd/libsystemd-shared-239.so": "",
        "usr/sbin/sshd": Path("/bin/true"),
        "usr/bin/nft": Path("../../../../../../../../../bin/true"),
    }
    missing = content.missing_parts(write_root(tmp_path, files))
    assert [part.split()[0] for part in missing] == ["sshd", "Python", "systemd", "nft"]


def test_the_enabled_repositories_of_apt_and_dnf_are_found(tmp_path):
    files = {
        "etc/apt/sources.list": "deb http://a.example.org/os noble main\n# deb http://off.example.org noble",
        "etc/apt/sources.list.d/b.sources": "Types: deb\nURIs: mirror+file:/etc/apt/mirrors\nSuites: noble",
        "etc/apt/sources.list.d/old.list.save": "deb http://off.example.org noble main",
        "etc/apt/mirrors": "https://b.example.org:8443/os",
        "etc/yum.repos.d/c.repo": (
            "[base]\nmirrorlist=https://c.example.org/list?repo=BaseOS-$releasever%20\n"
            "#baseurl=http://off.example.org\n[debug]\nbaseurl=http://off.example.org\nenabled=0\n"
        ),
        "etc/yum.repos.d/broken.repo": "no section",
    }
    sources = content.repositories(write_root(tmp_path, files))
    assert [(source.host, source.port) for source in sources] == [
        ("a.example.org", 80), ("b.example.org", 8443), ("c.example.org", 443),
    ]  # fmt: skip


@pytest.fixture
def store(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    return Store(tmp_path / "state", limit=2**20)


def test_a_root_archive_is_one_image_however_it_is_compressed_and_another_once_it_changes(tmp_path, store):
    def fetched(name, archive):
        (tmp_path / name).write_bytes(archive)
        return store.fetch(find_host_image(str(tmp_path / name)), "linux").id

    root = tar_of({"./etc/issue": b"1"})
    forms = {"a.tar": root, "a.tgz": gzip.compress(root), "a.tar.xz": lzma.compress(root)}
    assert len({fetched(name, archive) for name, archive in forms.items()}) == 1
    assert fetched("a.tar", tar_of({"./etc/issue": b"2" * 600})) != fetched("b.tar", root)


@pytest.mark.parametrize(
    "archive",
    [b"no tar file" * 100, gzip.compress(tar_of({"big": bytes(2**21)})), tar_of({"etc/.wh..": b""})],
    ids=["no tar file", "too large", "deletes its folder"],
)
def test_a_root_archive_has_the_guards_of_any_image(tmp_path, store, archive):
    (tmp_path / "root.tar").write_bytes(archive)
    with pytest.raises(ValueError, match=r"\w"):
        store.fetch(find_host_image(str(tmp_path / "root.tar")), "linux")


def test_a_host_without_node_exporter_reports_its_traffic():
    devices = "Inter-|\n face |\n  eth0:1234 5 0 0 0 0 0 0 678 9 0 0 0 0 0 0\n"
    assert [line for line in traffic_metrics(devices).splitlines() if line[0] != "#"] == [
        'node_network_receive_bytes_total{device="eth0"} 1234',
        'node_network_transmit_bytes_total{device="eth0"} 678',
    ]


@pytest.mark.parametrize(
    ("systemd", "is_machine_on_v2", "runs_containers", "needs_v2"),
    [
        (257, False, False, False),
        (258, False, False, True),
        (252, True, False, True),
        (252, False, True, True),
    ],
)
def test_a_node_gets_cgroup_v2_unless_both_it_and_its_machine_work_with_v1(
    tmp_path, monkeypatch, systemd, is_machine_on_v2, runs_containers, needs_v2
):
    library = f"usr/lib/{os.uname().machine}-linux-gnu/systemd/libsystemd-shared-{systemd}.so"
    write_root(tmp_path, {library: ""})
    monkeypatch.setattr(
        cgroup_version, "CONTROLLERS_OF_V2", tmp_path / (library if is_machine_on_v2 else "no")
    )
    assert cgroup_version.needs_v2(tmp_path, runs_containers) == needs_v2
