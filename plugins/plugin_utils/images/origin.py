# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find where an image comes from, and notice when it changes there, without fetching it."""

from __future__ import annotations

import contextlib
import re
import subprocess
import tarfile
from dataclasses import dataclass
from hashlib import sha256
from pathlib import Path

from ..inputs.printable import printable
from .service import Container

FILES = ("oci", "oci-archive", "docker-archive")
STORES = {"docker-daemon": "docker", "containers-storage": "podman"}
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


def output_of(*command: object, timeout_s: float = 3600) -> bytes:
    """Run a program, and return its output; raises OSError."""
    try:
        done = subprocess.run(list(map(str, command)), capture_output=True, timeout=timeout_s, check=False)
    except FileNotFoundError:
        raise OSError(f"{command[0]} is missing; run: apt-get install skopeo umoci") from None
    except subprocess.TimeoutExpired as error:
        raise OSError(error) from None
    if done.returncode:
        reason = done.stderr.decode(errors="replace").strip().rpartition("msg=")[2]
        raise OSError(f"{command[0]}: {printable(reason[-500:], 500)}")
    return done.stdout


def find(container: Container, folder: Path) -> Origin:
    """Return the origin of an image; a plain name is tried in the local stores first. Raises OSError."""
    name, policy = container.image, container.pull_policy
    transport, _, rest = name.partition(":")
    if transport in FILES:
        return Origin(f"{transport}:{folder / rest}", _index_digest(folder / rest.partition(":")[0]))
    only_local = transport in STORES or policy in ("never", "build") or getattr(container, "build", None)
    if only_local or (policy != "always" and not name.startswith("docker://")):
        for store in [STORES[transport]] if transport in STORES else STORES.values():
            with contextlib.suppress(OSError):
                own = rest if transport in STORES else name
                known = output_of(store, "image", "inspect", "--format={{.Id}}", "--", own, timeout_s=30)
                return Origin(own, known.decode().strip(), store)
    if only_local:
        raise OSError("neither Docker nor Podman has it")
    # skopeo refuses a tag beside a digest.
    remote = Origin("docker://" + re.sub(r":[\w.-]+@", "@", name.removeprefix("docker://")))
    return Origin(remote.name, manifest_digest(remote)) if policy == "always" else remote


def manifest_digest(origin: Origin) -> str:
    """Return the digest by which a registry knows an image; raises OSError."""
    flag = f"--tls-verify={origin.verifies_tls}"
    return (
        "sha256:"
        + sha256(output_of("skopeo", "inspect", "--raw", flag, origin.name, timeout_s=120)).hexdigest()
    )


def _index_digest(path: Path) -> str:
    if path.is_dir():
        return sha256((path / INDEXES[0]).read_bytes()).hexdigest()
    with contextlib.suppress(tarfile.TarError), tarfile.open(path, "r:") as archive:
        for entry in archive:
            if (
                entry.name.removeprefix("./") in INDEXES
                and entry.isfile()
                and (file := archive.extractfile(entry))
            ):
                return sha256(file.read(2**20)).hexdigest()
    return f"{path.stat().st_size} {path.stat().st_mtime_ns}"  # a compressed archive is slow to read
