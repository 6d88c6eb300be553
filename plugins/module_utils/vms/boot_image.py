# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Boot virtual machines from a user's image; cloud-init in the image sets their identity."""

from __future__ import annotations

import subprocess
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Optional

from ..lab.command import LabError, run
from ..lab.image import BASE_PACKAGES, MASKED_UNITS, NODE_FILES, RESOLVER_UNIT
from ..lab.node_spec import NodeSpec, identity_files
from . import disk_image, seed
from .boot_kernel import DISK
from .domain import domain_name, mac_address

SEED = "seed.iso"
FORMATS = ("qcow2", "raw")
# Units that a user's image may need for its network and console, so they are not masked.
_KEPT = ("console-getty.service", "getty.target", RESOLVER_UNIT)
MASKED = tuple(unit for unit in MASKED_UNITS if unit not in _KEPT)
WAIT_THERE_S, ASK_S = 40, 90.0


@dataclass(frozen=True)
class OwnImage:
    """A user's image: path, format, virtual size in bytes, and an `edition` that changes with the file."""

    path: Path
    format: str
    size: int
    edition: str

    @classmethod
    def at(cls, path: Path) -> OwnImage:
        """Inspect an image; raises LabError if it is not a usable one."""
        allowed = f"allowed: a disk image ({' or '.join(FORMATS)})"
        if not path.is_file():
            raise LabError(f"vm.image: given {path}, which is not a file; {allowed}")
        try:
            image = disk_image.inspect(path.absolute())
        except LabError as error:
            raise LabError(f"vm.image: given {path} ({error}); {allowed}") from None
        if image["format"] not in FORMATS:
            raise LabError(f"vm.image: given {path} in the format {image['format']}; {allowed}")
        stat = path.stat()
        edition = f"{path}@{stat.st_size}@{stat.st_mtime_ns}"
        return cls(path, str(image["format"]), int(image["virtual-size"]), edition)

    def disk_bytes(self, wanted: Optional[int], name: str) -> int:
        """Return the size of a machine's disk; raises LabError if the image does not fit."""
        if wanted is not None and wanted < self.size:
            raise LabError(
                f"resource_limits.disk of {name}: given {wanted // 2**20}M; allowed: at least "
                f"{-(-self.size // 2**20)}M, the size of the image {self.path}"
            )
        return wanted or self.size


class ImageBoot:
    """Boot a user's image; the `packages` of each node are installed on its first boot."""

    def __init__(
        self,
        testbed_id: str,
        image: OwnImage,
        packages: Mapping[str, Sequence[str]],
        nameservers: Sequence[str] = (),
    ):
        self.testbed_id, self.image, self.nameservers = testbed_id, image, list(nameservers)
        self.packages = {name: sorted({*BASE_PACKAGES, *own}) for name, own in packages.items()}

    def images(self, name: str) -> tuple[str, ...]:
        """Return everything that determines the content of a new machine's disk."""
        return (self.image.edition, *self.packages[name], *(f"dns {one}" for one in self.nameservers))

    def parts(self, spec: NodeSpec, folder: Path) -> dict[str, Any]:
        """Return the fields of `Domain` that define how the machine boots."""
        return {"seed": str(folder / SEED)}

    def create(
        self, spec: NodeSpec, folder: Path, authorized_key: str, host_key: Path, hosts: dict[str, str]
    ) -> None:
        """Create the files of a new machine in its folder. Raises LabError."""
        size = self.image.disk_bytes(spec.disk_bytes, spec.name)
        overlay = ["qemu-img", "create", "-q", "-f", "qcow2", "-F", self.image.format]
        run([*overlay, "-b", str(self.image.path), str(folder / DISK), str(size)])
        seed.write(folder / SEED, self._texts(spec, authorized_key, host_key, hosts))

    def _texts(
        self, spec: NodeSpec, authorized_key: str, host_key: Path, hosts: dict[str, str]
    ) -> dict[str, str]:
        public = host_key.with_name(host_key.name + ".pub")
        pair = host_key.read_text(encoding="utf-8"), public.read_text(encoding="utf-8")
        domain = domain_name(self.testbed_id, spec.name)
        address = f"{spec.address}/{spec.prefix_length}"
        script = seed.first_boot(self.packages[spec.name], MASKED)
        files = {
            path: text
            for path, text in identity_files(spec, authorized_key, hosts).items()
            if not path.startswith("etc/systemd/network/")
        }
        files |= {path: (text, 0o644) for path, text in NODE_FILES.items()}
        return {
            "user-data": seed.user_data(spec.name, files, script, authorized_key, pair),
            "meta-data": seed.meta_data(domain, spec.name),
            "network-config": seed.network_config(
                mac_address(domain), address, spec.gateway, self.nameservers
            ),
        }

    def unready(self, ssh: Sequence[str]) -> Optional[str]:
        """Return what a machine that answers ssh still waits for, or None after its first boot.

        Raises LabError if the first boot failed.
        """
        # Wait within a single login: each login slows down the boot of an emulated machine by seconds.
        wait = f"n=0; until [ -e {seed.OUTCOME} ] || [ $n -ge {WAIT_THERE_S} ]; do sleep 1; n=$((n+1)); done"
        command = [*ssh, f"{wait}; cat {seed.OUTCOME} 2> /dev/null || echo begun"]
        try:
            done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=ASK_S)
        except subprocess.TimeoutExpired:
            return "its ssh server rejects the login"
        answer = done.stdout.strip()
        if done.returncode != 0:
            return f"its ssh server rejects the login: {' '.join(done.stderr.split())}"
        if answer not in ("ok", "begun"):
            raise LabError(answer)
        return None if answer == "ok" else "cloud-init has not finished its first boot"
