# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check whether KVM works, by booting a guest: the device alone does not prove it."""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import subprocess
from pathlib import Path

from ..lab.command import LabError
from . import kernel

DEVICE = Path("/dev/kvm")
BOOT_ID = Path("/proc/sys/kernel/random/boot_id")
# Seconds for the test boot. With KVM, the kernel panics within two, as it has no disk.
BOOTS_S = 15.0
_KVM_CREATE_VM = 0xAE01


def makes_guests(device: Path = DEVICE) -> bool:
    """Return whether the device can create an empty guest."""
    try:
        with device.open("rb+", buffering=0) as kvm:
            os.close(fcntl.ioctl(kvm, _KVM_CREATE_VM, 0))
    except OSError:
        return False
    return True


def works(debian: Path, device: Path = DEVICE) -> bool:
    """Return whether a guest runs with a kernel from `kernel.fetch`; tested once per boot of this machine."""
    if not makes_guests(device):
        return False
    boot_id, answer = BOOT_ID.read_text(encoding="utf-8").strip(), debian / "kvm.json"
    with contextlib.suppress(OSError, ValueError, KeyError):
        cached = json.loads(answer.read_text(encoding="utf-8"))
        if cached["boot_id"] == boot_id:
            return bool(cached["works"])
    result = boots("kvm", kernel.vmlinuz(debian), BOOTS_S)
    answer.write_text(json.dumps({"boot_id": boot_id, "works": result}), encoding="utf-8")
    return result


def boots(accelerator: str, vmlinuz: Path, timeout_s: float) -> bool:
    """Return whether a kernel boots until it panics for lack of a disk. Raises LabError."""
    command = [
        *("qemu-system-x86_64", "-accel", accelerator, "-cpu", "max", "-machine", "pc", "-m", "256"),
        *("-display", "none", "-nodefaults", "-serial", "stdio", "-no-reboot"),
        *("-kernel", str(vmlinuz), "-append", "console=ttyS0 panic=-1"),
    ]
    try:
        done = subprocess.run(
            command, capture_output=True, check=False, timeout=timeout_s, stdin=subprocess.DEVNULL
        )
    except FileNotFoundError:
        raise LabError("the command 'qemu-system-x86_64' is not installed") from None
    except subprocess.TimeoutExpired:
        return False
    return done.returncode == 0 and b"Kernel panic" in done.stdout
