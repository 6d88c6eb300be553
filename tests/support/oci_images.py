# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Images that tests build themselves, as archives like those of `docker save`."""

from __future__ import annotations

import gzip
import hashlib
import json
import os
import subprocess
import tarfile
import tempfile
from pathlib import Path

from ansible_collections.foundation.testbed.plugins.module_utils.lab.image import ImageStore, recipes
from ansible_collections.foundation.testbed.plugins.module_utils.oci.life import ARCHITECTURES
from ansible_collections.foundation.testbed.plugins.module_utils.paths import STATE

LEFT_OUT = (
    "./dev/*",
    "./etc/resolv.conf",
    "./etc/apt",
    "./usr/share/doc",
    "./usr/share/locale",
    "./var/cache",
    "./var/lib/apt",
    "./var/lib/dpkg",
)


def entry(**fields):
    """Return a tar header with these fields, and no content after it."""
    header = tarfile.TarInfo()
    for name, value in fields.items():
        setattr(header, name, value)
    return header


def tar_of(files, form=tarfile.PAX_FORMAT):
    """Return a tar file with these contents or entries by name; a Path is the target of a link."""
    blocks = []
    for name, given in files.items():
        content = given if isinstance(given, bytes) else b""
        header = given if isinstance(given, tarfile.TarInfo) else entry(size=len(content))
        if isinstance(given, Path):
            header = entry(type=tarfile.SYMTYPE, linkname=str(given))
        header.name = name
        blocks += [header.tobuf(form), content, bytes(-len(content) % 512)]
    return b"".join([*blocks, bytes(1024)])


def config_of(layers, **defaults):
    """Return the configuration of an image with these tar files as its layers."""
    digests = [f"sha256:{hashlib.sha256(layer).hexdigest()}" for layer in layers]
    return json.dumps({
        "architecture": ARCHITECTURES[os.uname().machine][0], "os": "linux", "config": defaults,
        "rootfs": {"type": "layers", "diff_ids": digests},
    }).encode()  # fmt: skip


def write_image(path, layers, **defaults):
    """Write an image with these tar files as its layers, and return its id."""
    named = {hashlib.sha256(layer).hexdigest(): layer for layer in layers}
    own = hashlib.sha256(config := config_of(named.values(), **defaults)).hexdigest()
    manifest = [{"Config": f"{own}.json", "RepoTags": [f"{path.stem}:test"], "Layers": list(named)}]
    path.write_bytes(tar_of({"manifest.json": json.dumps(manifest).encode(), f"{own}.json": config, **named}))
    return own


def layout_files(tars, compress=gzip.compress, suffix="+gzip", **keys):
    """Return the files of an OCI layout with these layers, by name; `keys` replace those of its manifest."""
    files = {}

    def blob(kind, content):
        files[f"blobs/sha256/{(own := hashlib.sha256(content).hexdigest())}"] = content
        return {
            "mediaType": f"application/vnd.oci.image.{kind}",
            "digest": f"sha256:{own}",
            "size": len(content),
        }

    layers = [blob(f"layer.v1.tar{suffix}", compress(each)) for each in tars]
    manifest = {
        "schemaVersion": 2,
        "layers": layers,
        "config": blob("config.v1+json", config_of(tars)),
        **keys,
    }
    image = blob("manifest.v1+json", json.dumps(manifest).encode())
    index = {
        "schemaVersion": 2,
        "manifests": [image | {"annotations": {"org.opencontainers.image.ref.name": "image"}}],
    }
    return files | {
        "index.json": json.dumps(index).encode(),
        "oci-layout": b'{"imageLayoutVersion": "1.0.0"}',
    }


def debian_folders(*packages):
    """Return the folders of Debian with Python, and of a layer with these packages."""
    with tempfile.TemporaryDirectory() as work:
        store = ImageStore(STATE, Path(work))
        for recipe in (stack := recipes(packages, {})):
            store.ensure(recipe)
        return list(map(store.path, stack))


def debian_layers(*packages):
    """Return those folders as layers."""
    command = [
        "tar",
        "--create",
        "--sort=name",
        "--numeric-owner",
        *(f"--exclude={each}" for each in LEFT_OUT),
        ".",
    ]
    return [subprocess.check_output(command, cwd=folder) for folder in debian_folders(*packages)]
