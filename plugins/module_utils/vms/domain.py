# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The libvirt definition of a virtual machine. Pure."""

from __future__ import annotations

import hashlib
import math
import re
from dataclasses import dataclass
from typing import Optional
from xml.etree import ElementTree as ET

# Limit of QEMU's translation cache, used only for emulated CPUs; it can otherwise grow to a GiB.
TRANSLATED_MIB = 256
# Kernel parameters with an emulated CPU. Without random addresses, QEMU can reuse translated code.
EMULATED = "no_timer_check tsc=reliable norandmaps init_on_alloc=0 no5lvl"


@dataclass(frozen=True)
class Domain:
    """One machine; `bridge` is a link of the hypervisor, `kvm` selects hardware virtualization.

    It boots `kernel` and `initrd`, or without them its disk's own boot loader; `seed` is for cloud-init.
    In a twin, `site_links` has the bridge and the MAC address of each further interface.
    `tsc_khz` is the rate of the hypervisor's time stamp counter, which an emulated machine shares.
    """

    name: str
    memory_bytes: int
    cpus: float
    disk: str
    bridge: str
    console: str
    kvm: bool
    tsc_khz: int
    kernel: Optional[str] = None
    initrd: Optional[str] = None
    seed: Optional[str] = None
    site_links: tuple[tuple[str, str], ...] = ()

    def xml(self) -> str:
        """Return the definition as XML."""
        top = ET.Element("domain", type="kvm" if self.kvm else "qemu")
        _texts(top, name=self.name, vcpu=str(math.ceil(self.cpus)))
        ET.SubElement(top, "memory", unit="KiB").text = str(self.memory_bytes // 1024)
        system = ET.SubElement(top, "os")
        ET.SubElement(system, "type", arch="x86_64", machine="pc").text = "hvm"
        if self.kernel is None or self.initrd is None:
            ET.SubElement(system, "boot", dev="hd")
        else:
            _texts(system, kernel=self.kernel, initrd=self.initrd, cmdline=_cmdline(self.kvm, self.tsc_khz))
        features = ET.SubElement(top, "features")
        ET.SubElement(features, "acpi")
        if not self.kvm:
            tcg = ET.SubElement(features, "tcg")
            ET.SubElement(tcg, "tb-cache", unit="MiB").text = str(TRANSLATED_MIB)
        ET.SubElement(top, "cpu", mode="host-passthrough" if self.kvm else "maximum")
        ET.SubElement(top, "clock", offset="utc")
        _texts(top, on_poweroff="destroy", on_reboot="restart", on_crash="restart")
        self._devices(ET.SubElement(top, "devices"))
        ET.indent(top)
        return ET.tostring(top, encoding="unicode")

    def _devices(self, devices: ET.Element) -> None:
        _disk(devices, "vda", "qcow2", self.disk)
        if self.seed is not None:
            ET.SubElement(_disk(devices, "vdb", "raw", self.seed), "readonly")
        for bridge, mac in ((self.bridge, mac_address(self.name)), *self.site_links):
            link = ET.SubElement(devices, "interface", type="bridge")
            ET.SubElement(link, "mac", address=mac)
            ET.SubElement(link, "source", bridge=bridge)
            ET.SubElement(link, "model", type="virtio")
            ET.SubElement(link, "rom", enabled="no")
        serial = ET.SubElement(devices, "serial", type="file")
        ET.SubElement(serial, "source", path=self.console, append="on")
        ET.SubElement(serial, "target", port="0")
        ET.SubElement(devices, "controller", type="usb", model="none")
        ET.SubElement(devices, "memballoon", model="none")


def domain_name(testbed_id: str, node: str) -> str:
    """Return a node's name in libvirt; ids contain no dots, so no lab matches another's names."""
    return f"tb-{testbed_id}.{node}"


def mac_address(name: str) -> str:
    """Return a MAC address from QEMU's range that is always the same for a machine."""
    digest = hashlib.sha256(name.encode()).hexdigest()
    return "52:54:00:" + ":".join(digest[i : i + 2] for i in (0, 2, 4))


def counter_rate_khz(cpuinfo: str) -> int:
    """Return the rate of the time stamp counter; 0, for which a kernel measures it, if it is unknown. Pure.

    The MHz in /proc/cpuinfo follow the load, but on x86 the BogoMIPS are twice that rate.
    """
    bogomips = re.search(r"^bogomips\s*: ([\d.]+)$", cpuinfo, re.MULTILINE)
    return round(float(bogomips[1]) * 500) if bogomips else 0


def _cmdline(kvm: bool, tsc_khz: int) -> str:
    """Return the kernel parameters; a machine that panics reboots after a second."""
    # If a busy host pauses the kernel while that measures the rate, its clock runs too fast or too slowly.
    emulated = "" if kvm else f" {EMULATED} tsc_early_khz={tsc_khz}"
    console = "console=ttyS0 quiet systemd.show_status=0"
    return f"root=/dev/vda rw {console} net.ifnames=0 mitigations=off panic=1{emulated}"


def _disk(devices: ET.Element, name: str, form: str, path: str) -> ET.Element:
    disk = ET.SubElement(devices, "disk", type="file", device="disk")
    ET.SubElement(disk, "driver", name="qemu", type=form, cache="writeback")
    ET.SubElement(disk, "source", file=path)
    ET.SubElement(disk, "target", dev=name, bus="virtio")
    return disk


def _texts(parent: ET.Element, **texts: str) -> None:
    for tag, text in texts.items():
        ET.SubElement(parent, tag).text = text
