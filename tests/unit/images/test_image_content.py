# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Images are fetched and unpacked without trusting them, and merged with a container by Docker's rules."""

from __future__ import annotations

import contextlib
import json
import os
from hashlib import sha256

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.oci.root import resolve
from ansible_collections.foundation.testbed.plugins.module_utils.oci.runtime_config import Accounts
from ansible_collections.foundation.testbed.plugins.plugin_utils.images.apparmor import profile_warnings
from ansible_collections.foundation.testbed.plugins.plugin_utils.images.origin import find
from ansible_collections.foundation.testbed.plugins.plugin_utils.images.service import Container
from ansible_collections.foundation.testbed.plugins.plugin_utils.images.spec import merge
from ansible_collections.foundation.testbed.plugins.plugin_utils.images.store import Image, Store
from ansible_collections.foundation.testbed.tests.support.oci_images import layout_files, tar_of, write_image
from hypothesis import given
from hypothesis import strategies as st

DEFAULTS = {
    "Entrypoint": ["entry"], "Cmd": ["cmd"], "Env": ["A=1=2", "B=2"], "StopSignal": "SIGINT",
    "Healthcheck": {"Test": ["CMD-SHELL", "check"], "Interval": 2 * 10**9},
}  # fmt: skip
ACCOUNTS = Accounts("root:x:0:0::/root:\nbroken\npg:x:70:71::/pg:", "pg:x:71:\nssl:x:9:a,pg")


@pytest.fixture
def store(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    return Store(tmp_path)


def fetch(store, folder, name="docker-archive:a.tar"):
    return store.fetch(find(Container(image=name), folder), "linux")


def test_an_archive_keeps_its_health_check_and_is_fetched_again_when_it_changes(store, tmp_path):
    for content in (b"1", b"2"):
        own = write_image(tmp_path / "a.tar", [tar_of({"file": content})], **DEFAULTS)
        image = fetch(store, tmp_path)
        assert (image.digest, image.config["config"]) == (f"sha256:{own}", DEFAULTS)
    assert (
        fetch(store, tmp_path, f"oci:{store.layout(image)}:image").config["rootfs"] == image.config["rootfs"]
    )


def test_an_image_in_dockers_store_is_saved_by_its_id(store, tmp_path, monkeypatch):
    own = write_image(tmp_path / "id1", [tar_of({"file": b""})])
    (docker := tmp_path / "docker").write_text(
        f'#!/bin/sh\nif [ "$1" = save ]; then cp "{tmp_path}/$4" "${{2#*=}}"; else echo id1; fi'
    )
    docker.chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    assert fetch(store, tmp_path, "docker-daemon:shop").id == own


@pytest.mark.skipif(os.geteuid() != 0, reason="only root unpacks on the controller")
def test_unpacking_writes_nothing_outside_its_folder(store, tmp_path):
    (outside := tmp_path / "outside").mkdir()
    files = {"link": outside, "link/one": b"", f"../../../../../../../../../..{outside}/two": b""}
    write_image(tmp_path / "a.tar", [tar_of(files)])
    store.unpack(image := fetch(store, tmp_path))
    assert not list(outside.iterdir()) and resolve("/link/one", store.unpacked / image.id).exists()


@pytest.mark.skipif(os.geteuid() != 0, reason="only root unpacks on the controller")
def test_implied_folders_are_open_whatever_the_umask_is_or_was(store, tmp_path):
    write_image(tmp_path / "a.tar", [tar_of({"implied/file": b""})])
    before = os.umask(0o077)
    try:
        store.unpack(image := fetch(store, tmp_path))
    finally:
        os.umask(before)
    implied = store.unpacked / image.id / "implied"
    assert implied.stat().st_mode & 0o777 == 0o755
    implied.chmod(0o700)  # as an earlier release has left them
    (store.folder / f"{image.id}.checked").chmod(0o600)
    store.unpack(image)
    assert implied.stat().st_mode & 0o777 == 0o755


@pytest.mark.parametrize(("given", "listed"), [("x86_64", "amd64"), ("aarch64", "arm64")])
def test_a_platform_may_have_the_kernels_name(store, tmp_path, given, listed):
    files = layout_files([tar_of({"file": b""})])
    (image,) = json.loads(files["index.json"])["manifests"]
    variant = {**image, "platform": {"os": "linux", "architecture": listed}}
    index = json.dumps({"schemaVersion": 2, "manifests": [variant]}).encode()
    files[f"blobs/sha256/{(own := sha256(index).hexdigest())}"] = index
    image |= {
        "mediaType": "application/vnd.oci.image.index.v1+json",
        "digest": f"sha256:{own}",
        "size": len(index),
    }
    files["index.json"] = json.dumps({"schemaVersion": 2, "manifests": [image]}).encode()
    (tmp_path / "a.tar").write_bytes(tar_of(files))
    assert store.fetch(find(Container(image="oci-archive:a.tar"), tmp_path), f"linux/{given}")


def test_an_enforced_apparmor_profile_for_a_server_of_the_image_is_named(tmp_path):
    (programs := tmp_path / "root/usr/sbin").mkdir(parents=True)
    for name, mode in (("mysqld", "enforce"), ("named", "complain"), ("absent", "enforce")):
        (folder := tmp_path / "profiles" / name).mkdir(parents=True)
        for file, text in {"name": name, "mode": mode, "attach": f"/usr/sbin/{name}"}.items():
            (folder / file).write_text(f"{text}\n")
        (programs / name.replace("absent", "other")).touch()
    (warning,) = profile_warnings(tmp_path / "root", tmp_path / "profiles")
    assert "/usr/sbin/mysqld" in warning


PATHS = st.lists(st.sampled_from(["a", "b", "c", "..", ".", ""]), max_size=5).map("/".join)


@given(st.dictionaries(st.sampled_from("ab"), PATHS.filter(bool)), PATHS)
def test_no_link_leads_out_of_a_container(tmp_path_factory, links, path):
    root = tmp_path_factory.mktemp("root")
    for name, target in links.items():
        (root / name).symlink_to(target)
    with contextlib.suppress(RuntimeError):  # a loop
        assert resolve(path, root).resolve().is_relative_to(root)


@pytest.mark.parametrize(
    ("keys", "expected"),
    [
        ({}, {"arguments": ["entry", "cmd"], "stop_signal": 2, "working_dir": "/"}),
        ({"command": "a 'b c'"}, {"arguments": ["entry", "a", "b c"]}),
        ({"command": ["sleep", 5]}, {"arguments": ["entry", "sleep", "5"]}),
        ({"entrypoint": "own"}, {"arguments": ["own"]}),
        ({"entrypoint": "", "command": "a"}, {"arguments": ["a"]}),
        ({"environment": ["B", "C=x=y"]}, {"environment": {"A": "1=2", "C": "x=y"}}),
        ({"environment": {"A": True}}, {"environment": {"A": "true", "B": "2"}}),
        (
            {"healthcheck": {"retries": 1}},
            {"commands": {"health": {"arguments": ["/bin/sh", "-c", "check"]}}},
        ),
        ({"healthcheck": {"disable": True}}, {"commands": {}, "health": None}),
        ({"restart": False}, {"restart": "no"}),
    ],
)
def test_a_container_overrides_its_image(keys, expected):
    spec = merge(Container.model_validate({"image": "a", **keys}), Image("", "", {"config": DEFAULTS}))
    assert {key: spec[key] for key in expected} == expected


@pytest.mark.parametrize(
    ("user", "uid", "gids", "home"),
    [("", 0, [0], "/root"), ("pg", 70, [71, 9], "/pg"), ("70:ssl", 70, [9], "/pg"), ("5", 5, [0], "/")],
)
def test_a_user_comes_from_the_accounts_of_the_image(user, uid, gids, home):
    assert ACCOUNTS.look_up(user, []) == ({"uid": uid, "gid": gids[0], "additionalGids": gids}, home)


def test_an_unknown_user_is_not_taken_for_root():
    with pytest.raises(ValueError, match="user: given 'postgres'"):
        ACCOUNTS.look_up("postgres", [])
