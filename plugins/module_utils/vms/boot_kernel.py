# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Boot virtual machines with Debian's kernel from a generated disk; the initrd sets their identity."""

from __future__ import annotations

import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any, Optional

from ..lab.command import run
from ..lab.node_spec import NodeSpec, identity_files
from ..lab.root_files import write_below
from . import kernel
from .vm_image import DEFAULT_BYTES, VmImages

DISK, INITRD = "disk.qcow2", "initrd.cpio"


class KernelBoot:
    """Boot Debian's kernel from the image cache."""

    def __init__(self, state_dir: Path):
        self.images = VmImages(state_dir)

    def parts(self, spec: NodeSpec, folder: Path) -> dict[str, Any]:
        """Return the fields of `Domain` that define how the machine boots."""
        files = self.images.boot_files(spec.images, spec.disk_bytes or DEFAULT_BYTES)
        return {"kernel": str(files.kernel), "initrd": str(folder / INITRD)}

    def create(
        self, spec: NodeSpec, folder: Path, authorized_key: str, host_key: Path, hosts: dict[str, str]
    ) -> None:
        """Create the files of a new machine in its folder. Raises LabError."""
        files = self.images.boot_files(spec.images, spec.disk_bytes or DEFAULT_BYTES)
        overlay = ["qemu-img", "create", "-q", "-f", "qcow2", "-F", "raw", "-b", str(files.base)]
        run([*overlay, str(folder / DISK)])
        with tempfile.TemporaryDirectory() as work:
            top, packed = Path(work) / "top", Path(work) / "identity.cpio"
            _lay_out(top, spec, authorized_key, host_key, hosts)
            kernel.pack(files.initrd.parent, top, packed)
            # the kernel unpacks concatenated archives one over the other
            whole = folder / INITRD
            whole.touch(mode=0o600)
            whole.write_bytes(files.initrd.read_bytes() + packed.read_bytes())

    def unready(self, ssh: Sequence[str]) -> Optional[str]:
        """Return None: a machine that answers ssh is ready."""
        return None


def _lay_out(top: Path, spec: NodeSpec, authorized_key: str, host_key: Path, hosts: dict[str, str]) -> None:
    """Write the machine's identity, used on its first boot, and its address, used on every boot."""
    texts = {f"identity/{name}": text for name, text in identity_files(spec, authorized_key, hosts).items()}
    for suffix, mode in (("", 0o600), (".pub", 0o644)):
        text = host_key.with_name(host_key.name + suffix).read_text(encoding="utf-8")
        texts[f"identity/etc/ssh/ssh_host_ed25519_key{suffix}"] = (text, mode)
    address = f"ADDRESS={spec.address}/{spec.prefix_length}\nGATEWAY={spec.gateway}\n"
    texts["address"] = (address, 0o644)
    for name, (text, mode) in texts.items():
        write_below(top, name, text, mode)
    for folder in filter(Path.is_dir, top.rglob("*")):  # the disk's own folders get these modes
        folder.chmod(0o755)
    for private in ("identity/root", "identity/root/.ssh"):
        (top / private).chmod(0o700)
