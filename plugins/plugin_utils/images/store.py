# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The controller's cache of images. skopeo fetches and umoci unpacks; nothing from an image runs here."""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import re
import shutil
from collections.abc import Iterator
from dataclasses import asdict, dataclass
from hashlib import sha256
from pathlib import Path
from typing import Any

from ...module_utils.lab.paths import unpacked_images
from ...module_utils.linux.files import read_json, write_json
from .origin import Origin, manifest_digest, output_of


def user_cache() -> Path:
    """Return the testbed's folder in this user's cache."""
    return Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "foundation-testbed")


@dataclass(frozen=True)
class Image:
    """`id` is the checksum of `config`. `digest` is the registry's, or else the id."""

    id: str
    digest: str
    config: dict[str, Any]


class Store:
    """The cache. Images may have setuid programs and devices, so only its owner can enter it."""

    def __init__(self, state_dir: Path):
        self.unpacked = unpacked_images(user_cache() if os.geteuid() else state_dir)
        self.folder = self.unpacked.with_name("oci")

    @contextlib.contextmanager
    def _alone(self) -> Iterator[Path]:
        """Lock the cache, and yield an empty folder."""
        for folder in (self.folder, self.unpacked):
            folder.mkdir(0o700, parents=True, exist_ok=True)
        work = self.folder / "work"
        with (self.folder / "lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            shutil.rmtree(work, ignore_errors=True)  # of a process that was killed
            work.mkdir()
            try:
                yield work
            finally:
                shutil.rmtree(work)

    def layout(self, image: Image) -> Path:
        """Return the OCI layout in which an image has the tag `image`."""
        return self.folder / image.id

    def fetch(self, origin: Origin, platform: str) -> Image:
        """Return an image, which is fetched unless the cache has it; raises OSError or ValueError."""
        record = self.folder / f"{sha256(ascii([origin, platform]).encode()).hexdigest()}.json"
        with self._alone() as work:
            if not record.exists():
                write_json(record, asdict(self._copy(origin, platform, work)), durable=True)
            return Image(**read_json(record))

    def _copy(self, origin: Origin, platform: str, work: Path) -> Image:
        name, digest, verify = origin.name, "", origin.verifies_tls
        if origin.store:
            # By its id: given a name without a tag, Docker saves every tag.
            output_of(origin.store, "save", f"--output={work}/saved.tar", "--", origin.stamp)
            name = f"docker-archive:{work}/saved.tar"
        elif name.startswith("docker://"):
            digest = origin.stamp or manifest_digest(origin)
            name = re.sub(r"(@.*|:[\w.-]+)$", "", name) + f"@{digest}"
        chosen = zip(("os", "arch", "variant"), platform.split("/"), strict=False)
        skopeo = ["skopeo", *(f"--override-{key}={value}" for key, value in chosen)]
        # The copy to an OCI layout drops the health check.
        config = output_of(*skopeo, "inspect", "--config", "--raw", f"--tls-verify={verify}", name)
        image = Image(own := sha256(config).hexdigest(), digest or f"sha256:{own}", json.loads(config))
        if not self.layout(image).exists():
            flags = [f"--src-tls-verify={verify}", "--remove-signatures", "--dest-compress-format=gzip"]
            output_of(*skopeo, "copy", "--quiet", *flags, name, f"oci:{work}/layout:image")
            (work / "layout").rename(self.layout(image))
        return image

    def unpack(self, image: Image) -> None:
        """Unpack an image for the nodes on this machine, unless that is done; raises OSError."""
        with self._alone() as work:
            if not (self.unpacked / image.id).exists():
                output_of("umoci", "raw", "unpack", f"--image={self.layout(image)}:image", work / "root")
                (work / "root").rename(self.unpacked / image.id)
