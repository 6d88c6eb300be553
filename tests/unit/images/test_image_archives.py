# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An image from outside cannot change other files, fill the disk or spoil the cache."""

from __future__ import annotations

import bz2
import contextlib
import gzip
import hashlib
import http.server
import json
import lzma
import os
import subprocess
import tarfile
import threading
from compression import zstd
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.images.origin import find
from ansible_collections.foundation.testbed.plugins.plugin_utils.images.service import Container
from ansible_collections.foundation.testbed.plugins.plugin_utils.images.store import Store
from ansible_collections.foundation.testbed.tests.support.oci_images import (
    config_of,
    entry,
    layout_files,
    tar_of,
    write_image,
)

LAYER = tar_of({"file": b"good"})
TOO_LARGE = "unpacks to more than .*; to allow that, raise testbed_max_image_size"
as_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root unpacks on the controller")


@pytest.fixture
def store(project, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(project))
    return Store(project)


def fetch(store, name):
    return store.fetch(find(Container(image=name), Path.cwd()), "linux")


def fetch_archive(store, content, transport="oci-archive"):
    Path("a.tar").write_bytes(content)
    return fetch(store, f"{transport}:a.tar")


def write_layout(files, folder=Path("layout")):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content)


def docker_files(layers):
    write_image(Path("docker.tar"), layers)
    with tarfile.open("docker.tar") as archive:
        return {each.name: archive.extractfile(each).read() for each in archive}


def cached(store):
    return [path.name for path in store.folder.iterdir() if path.name != "lock"]


@pytest.mark.parametrize("compress", [bytes, gzip.compress])
def test_a_link_in_a_valid_image_overwrites_no_file_outside(store, project, compress):
    (outside := project / "outside").mkdir()
    (outside / "file").write_text("mine")
    with pytest.raises(ValueError, match="'k' as a link that leads outside"):
        fetch_archive(store, compress(tar_of(layout_files([LAYER]) | {"k": outside, "k/file": b"theirs"})))
    assert (outside / "file").read_text() == "mine" and cached(store) == []


@pytest.mark.parametrize("transport", ["oci-archive", "docker-archive"])
@pytest.mark.parametrize(
    ("added", "message"),
    [
        ({"k": Path("../k")}, "leads outside"),
        ({"k": entry(type=tarfile.LNKTYPE, linkname="../k")}, "leads outside"),
        ({"k": Path(), "k/file": b""}, "none of its files"),
        ({"k": Path("l"), "l": Path("k")}, "none of its files"),
        ({"../file": b""}, "outside its own folder"),
        ({"/file": b""}, "outside its own folder"),
        ({"k": entry(type=tarfile.CHRTYPE, devmajor=1, devminor=3)}, "a device"),
        ({"k": entry(type=tarfile.FIFOTYPE)}, "a pipe"),
        ({"k": entry(pax_headers={"GNU.sparse.size": "9"})}, "a sparse file"),
        ({"k": b"1", "./k": b"2"}, "twice"),
        ({"k": b"1", "l": b"2", "./k": Path("l")}, "twice"),
        ({"k": entry(pax_headers={"comment": "x" * 2**20})}, "header is too long"),
        ({"k": entry(size=2**40)}, TOO_LARGE),
    ],
)
def test_an_archive_with_more_than_files_and_links_between_them_is_refused(store, transport, added, message):
    files = layout_files([LAYER]) if transport == "oci-archive" else docker_files([LAYER])
    with pytest.raises(ValueError, match=message):
        fetch_archive(store, tar_of(files | added), transport)
    assert cached(store) == []


def test_an_archive_with_too_many_entries_is_refused(store, monkeypatch):
    monkeypatch.setattr(f"{Store.__module__.removesuffix('store')}archives.MOST_ENTRIES", 9)
    with pytest.raises(ValueError, match="more than 9 entries"):
        fetch_archive(store, tar_of({str(number): b"" for number in range(10)}))


@pytest.mark.parametrize("compress", [gzip.compress, bz2.compress, lzma.compress, zstd.compress])
def test_a_compressed_archive_works_unless_it_is_cut_short(store, compress):
    packed = compress(tar_of(layout_files([tar_of({"file": os.urandom(9999)})])))
    with pytest.raises(ValueError, match="damaged"):
        fetch_archive(store, packed[:999])
    assert fetch_archive(store, packed).config["os"] == "linux"


@pytest.mark.parametrize("transport", ["oci-archive", "docker-archive"])
def test_an_archive_that_skopeo_wrote_works_by_its_tag(store, transport):
    write_layout(layout_files([LAYER]))
    subprocess.run(["skopeo", "copy", "--quiet", "oci:layout", f"{transport}:a.tar:shop:1"], check=True)
    assert fetch(store, f"{transport}:a.tar:shop:1").config["os"] == "linux"


@as_root
def test_the_links_between_the_layers_of_an_old_docker_archive_work(store):
    manifest = [{"Config": "c.json", "Layers": ["a/layer.tar", "b/layer.tar"]}]
    files = {"b/layer.tar": Path("../a/layer.tar"), "a": entry(type=tarfile.DIRTYPE), "a/layer.tar": LAYER}
    files |= {"c.json": config_of([LAYER, LAYER]), "manifest.json": json.dumps(manifest).encode()}
    store.unpack(image := fetch_archive(store, tar_of(files), "docker-archive"))
    assert (store.unpacked / image.id / "file").read_text() == "good"


@as_root
@pytest.mark.parametrize(
    ("compress", "suffix"), [(bytes, ""), (gzip.compress, "+gzip"), (zstd.compress, "+zstd")]
)
def test_layers_of_any_compression_are_unpacked(store, compress, suffix):
    store.unpack(image := fetch_archive(store, tar_of(layout_files([LAYER], compress, suffix))))
    assert (store.unpacked / image.id / "file").read_text() == "good"


@pytest.mark.parametrize(
    ("files", "message"),
    [
        ({"large": entry(size=2**40)}, TOO_LARGE),
        ({"sparse": entry(pax_headers={"GNU.sparse.realsize": str(2**40)})}, TOO_LARGE),
        ({".wh...": b""}, "would delete the folder around it"),
    ],
)
def test_a_layer_that_would_harm_the_controller_is_refused_by_its_header(store, files, message):
    write_layout(layout_files([tar_of(files)]))
    with pytest.raises(ValueError, match=message):
        fetch(store, "oci:layout")
    assert cached(store) == []


@pytest.mark.parametrize(
    "layers",
    [
        [tar_of({name: bytes(600_000)}) for name in "ab"],
        [tar_of({str(number): b"" for number in range(100)})],
        [tar_of({"folder/" * 100 + "file": b""})],
        [LAYER + bytes(2**20)],
    ],
    ids=["layers", "files", "folders", "trailing bytes"],
)
def test_the_limit_counts_everything_and_can_be_raised(store, project, layers):
    write_layout(layout_files(layers))
    with pytest.raises(ValueError, match=TOO_LARGE):
        fetch(Store(project, 2**20), "oci:layout")
    assert fetch(Store(project, 2**21), "oci:layout").config["os"] == "linux"


def test_a_compressed_layer_of_a_docker_archive_is_measured_before_skopeo_reads_it(store):
    files = docker_files([LAYER]) | {
        hashlib.sha256(LAYER).hexdigest(): zstd.compress(tar_of({"a": entry(size=2**40)}))
    }
    with pytest.raises(ValueError, match=TOO_LARGE):
        fetch_archive(store, tar_of(files), "docker-archive")


def test_a_store_that_writes_without_end_is_stopped(store, project, monkeypatch):
    (docker := project / "docker").write_text(
        '#!/bin/sh\n[ "$1" = save ] || exec echo id1\ntruncate --size=1T "${2#*=}"; exec sleep 600'
    )
    docker.chmod(0o755)
    monkeypatch.setenv("PATH", str(project), prepend=":")
    with pytest.raises(ValueError, match=TOO_LARGE):
        fetch(store, "docker-daemon:shop")


class EndlessRegistry(http.server.BaseHTTPRequestHandler):
    """A registry with one image, whose layer never ends."""

    LAYER, CONFIG, MANIFEST = list(layout_files([LAYER]).items())[:3]

    def do_GET(self):
        _name, content = self.MANIFEST if "/manifests/" in self.path else self.CONFIG
        self.send_response(200)
        self.send_header("Content-Type", "application/vnd.oci.image.manifest.v1+json")
        self.end_headers()
        with contextlib.suppress(ConnectionError):
            while self.path.endswith(self.LAYER[0][-64:]):
                self.wfile.write(self.LAYER[1] * 1000)
            self.wfile.write(content)


def test_a_download_without_end_is_stopped(store, project):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), EndlessRegistry) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        with contextlib.ExitStack() as stack, pytest.raises(ValueError, match=TOO_LARGE):
            stack.callback(server.shutdown)
            fetch(Store(project, 2**20), f"docker://127.0.0.1:{server.server_port}/shop")
    assert cached(store) == []


@pytest.mark.parametrize("place", range(4), ids=["layer", "configuration", "manifest", "index"])
def test_a_file_of_a_layout_may_be_a_link_to_a_file_but_not_a_pipe(store, project, place):
    write_layout(files := layout_files([LAYER]))
    (path := Path("layout", list(files)[place])).rename("moved")
    os.mkfifo(path)
    with pytest.raises(OSError, match="not a regular file"):
        fetch(store, "oci:layout")
    path.unlink()
    path.symlink_to(project / "moved")
    assert fetch(store, "oci:layout").config["os"] == "linux"


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ({"config": {"digest": "sha256:../../../file"}}, "not a valid index or manifest"),
        ({"Layers": []}, "not a valid index or manifest"),
        ({"config": {"digest": f"sha256:{'0' * 64}", "URLs": ["http://127.0.0.1:1/"]}}, "at a URL"),
    ],
)
def test_a_manifest_that_points_elsewhere_is_refused(store, keys, message):
    with pytest.raises(ValueError, match=message):
        fetch_archive(store, tar_of(layout_files([LAYER], **keys)))


@pytest.mark.parametrize(
    "bad", [{"compress": lambda _layer: gzip.compress(tar_of({"file": b"evil"}))}, {"layers": []}]
)
def test_a_refused_image_does_not_get_the_good_one_with_its_configuration_refused(store, bad):
    with pytest.raises(ValueError, match="do not match the checksums"):
        fetch_archive(store, tar_of(layout_files([LAYER], **bad)))
    assert cached(store) == []
    assert fetch_archive(store, tar_of(layout_files([LAYER]))).config["os"] == "linux"


@as_root
def test_an_image_that_umoci_refuses_leaves_the_cache(store):
    image = fetch_archive(store, tar_of(layout_files([tar_of({".": b""})])))
    with pytest.raises(OSError, match="umoci"):
        store.unpack(image)
    assert not store.layout(image).exists()


def store_as_release_0_8(store, name, files):
    """Put a layout into the cache unchecked, as the image of a name; returns the image's id."""
    config = config_of([LAYER])
    own, key = hashlib.sha256(config).hexdigest(), ascii([find(Container(image=name), Path.cwd()), "linux"])
    record = json.dumps({"id": own, "digest": f"sha256:{own}", "config": json.loads(config)}).encode()
    write_layout({f"{hashlib.sha256(key.encode()).hexdigest()}.json": record}, store.folder)
    write_layout(files, store.folder / own)
    return own


@as_root
def test_a_cache_that_release_0_8_spoiled_heals(store):
    write_layout(layout_files([LAYER]))
    own = store_as_release_0_8(store, "oci:layout", layout_files([LAYER], layers=[]))
    (store.unpacked / own).mkdir(parents=True)
    store.unpack(fetch(store, "oci:layout"))
    assert (store.unpacked / own / "file").read_text() == "good"


def test_a_sound_image_that_release_0_8_cached_needs_no_registry(store):
    own = store_as_release_0_8(store, name := "docker://127.0.0.1:1/shop", layout_files([LAYER]))
    assert fetch(store, name).id == own


def test_an_archive_that_replaces_one_with_the_same_manifest_is_read(store):
    manifest = json.dumps([{"Config": "config", "Layers": ["layer"]}]).encode()
    for layer in (tar_of({"file": bytes(99_999)}), LAYER):
        config = config_of([layer])
        files = {"manifest.json": manifest, "config": config, "layer": layer}
        assert fetch_archive(store, tar_of(files), "docker-archive").id == hashlib.sha256(config).hexdigest()
