# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find where an image comes from, and notice when it changes there, without fetching it."""

from __future__ import annotations

import contextlib
import os
import re
from dataclasses import dataclass
from hashlib import sha256
from itertools import islice
from pathlib import Path

from . import tar_stream
from .archives import MOST_ENTRIES
from .layout import read_small
from .programs import output_of
from .service import Container

FILES = ("oci", "oci-archive", "docker-archive")
PROGRAMS = ("docker", "podman", "buildah")
STORES = {"docker-daemon": PROGRAMS[:1], "containers-storage": PROGRAMS[1:]}
ROOT_ARCHIVE = "root-archive:"
"""In the name of an origin, this comes before the path of a tar file with a root file system."""
INDEXES = ("index.json", "manifest.json")


@dataclass(frozen=True)
class Origin:
    """`name` is for skopeo, or for the local `store`; `stamp` changes with the image."""

    name: str
    stamp: str = ""
    store: str = ""

    @property
    def verifies_tls(self) -> str:
        """The value of skopeo's flag: as in Docker, a registry on loopback needs no certificate."""
        return "false" if re.match(r"docker://(localhost|127(\.\d+){3})(:\d+)?/", self.name) else "true"

    @property
    def edition(self) -> list[int]:
        """The size and time of an archive, as two archives can have the same index; empty for others."""
        if self.store or not self.name.startswith(("oci-archive:", "docker-archive:")):
            return []
        status = Path(self.name.split(":")[1]).stat()
        return [status.st_size, status.st_mtime_ns]


def find(container: Container, folder: Path) -> Origin:
    """Return the origin of an image; a plain name is tried in the local stores first. Raises OSError."""
    name, policy = container.image, container.pull_policy
    transport, _, rest = name.partition(":")
    if transport in FILES:
        return Origin(f"{transport}:{folder / rest}", _index_digest(folder / rest.partition(":")[0]))
    only_local = not may_be_pulled(container)
    only_remote = policy == "always" or name.startswith("docker://")
    if only_local or getattr(container, "build", None) or not only_remote:
        for store in STORES.get(transport, PROGRAMS):
            with contextlib.suppress(OSError):
                own = rest if transport in STORES else name
                return Origin(own, _local_id(store, own), store)
    if only_local:
        raise OSError("neither Docker nor Podman nor Buildah has it")
    # skopeo refuses a tag beside a digest.
    remote = Origin("docker://" + re.sub(r":[\w.-]+@", "@", name.removeprefix("docker://")))
    return Origin(remote.name, manifest_digest(remote)) if policy == "always" else remote


def is_root_archive(name: str) -> bool:
    """Return whether the name of a host's image is the path of a tar file."""
    is_tar_file = re.search(r"\.(tar(\.(gz|xz|zst|bz2))?|tgz|txz)$", name, re.IGNORECASE)
    return bool(is_tar_file) and name.partition(":")[0] not in FILES


def find_host_image(name: str) -> Origin:
    """Return the origin of a host's image, in whose name any path is absolute; raises OSError."""
    if not is_root_archive(name):
        return find(Container.model_construct(image=name), Path())
    status = Path(name).stat()
    return Origin(ROOT_ARCHIVE + name, f"{status.st_size} {status.st_mtime_ns}")


def may_be_pulled(container: Container) -> bool:
    """Whether a registry may be asked for a container's image."""
    transport = container.image.partition(":")[0]
    return transport not in (*FILES, *STORES) and container.pull_policy not in ("never", "build")


def _local_id(store: str, name: str) -> str:
    words = ["image", "inspect", "--format={{.Id}}"]
    if store == "buildah":
        words = ["inspect", "--type=image", "--format={{.FromImageID}}"]
    return output_of(store, *words, "--", name, timeout_s=30).decode().strip()


def manifest_digest(origin: Origin) -> str:
    """Return the digest by which a registry knows an image; raises OSError."""
    flag = f"--tls-verify={origin.verifies_tls}"
    return (
        "sha256:"
        + sha256(output_of("skopeo", "inspect", "--raw", flag, origin.name, timeout_s=120)).hexdigest()
    )


def _index_digest(path: Path) -> str:
    if path.is_dir():
        return sha256(read_small(path / INDEXES[0])).hexdigest()
    status = path.stat()
    if not path.is_file():
        raise OSError(f"{path.name} is not a regular file")
    with contextlib.suppress(ValueError), path.open("rb") as file:
        for entry in islice(tar_stream.entries(file.read), MOST_ENTRIES):
            if entry.name.removeprefix("./") in INDEXES and entry.kind == tar_stream.FILE:
                return sha256(file.read(min(entry.stored, 2**20))).hexdigest()
            file.seek(min(tar_stream.padded(entry.stored), status.st_size), os.SEEK_CUR)
    return f"{status.st_size} {status.st_mtime_ns}"  # a compressed archive is slow to read
