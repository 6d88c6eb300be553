# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Images that tests build themselves, as archives like those of `docker save`."""

from __future__ import annotations

import hashlib
import io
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


def tar_of(files):
    """Return a tar file with these contents by name; a Path is the target of a link."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        for name, content in files.items():
            entry, is_link = tarfile.TarInfo(name), isinstance(content, Path)
            entry.type, entry.linkname = (tarfile.SYMTYPE, str(content)) if is_link else (tarfile.REGTYPE, "")
            entry.size = 0 if is_link else len(content)
            archive.addfile(entry, None if is_link else io.BytesIO(content))
    return packed.getvalue()


def write_image(path, layers, **defaults):
    """Write an image with these tar files as its layers, and return its id."""
    named = {hashlib.sha256(layer).hexdigest(): layer for layer in layers}
    config = json.dumps({
        "architecture": ARCHITECTURES[os.uname().machine][0], "os": "linux", "config": defaults,
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{name}" for name in named]},
    }).encode()  # fmt: skip
    own = hashlib.sha256(config).hexdigest()
    manifest = [{"Config": f"{own}.json", "RepoTags": [f"{path.stem}:test"], "Layers": list(named)}]
    path.write_bytes(tar_of({"manifest.json": json.dumps(manifest).encode(), f"{own}.json": config, **named}))
    return own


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
