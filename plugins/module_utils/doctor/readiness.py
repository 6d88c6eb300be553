# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""All checks that the creation of a lab makes on its way, in one go. They change nothing."""

from __future__ import annotations

import os
import shutil
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Optional

from ..containers import copy_program, kernel_limits, kernel_modules
from ..containers.node import Node
from ..host import packages
from ..lab import bridge, owner
from ..lab.cgroup import NodeGroup, systemd_is_init
from ..lab.command import LabError
from ..lab.image import TOOLS
from ..lab.paths import LabPaths
from ..lab.privileges import privilege_shortfalls
from ..linux.tools import add_system_tools, missing_packages
from ..shortfall import Shortfall, package_shortfalls
from ..vms import kvm, libvirt
from ..vms.boot_image import OwnImage


@dataclass(frozen=True)
class WantedLab:
    """What the inventory asks of the machine that runs a lab; `testbed up` installs `vm_packages` itself."""

    testbed_id: str
    provider: str
    state_dir: str
    hosts: Sequence[str]
    subnet: str
    gateway: str
    bridge: Optional[str] = None
    vm_image: Optional[str] = None
    vm_packages: Sequence[str] = ()
    is_twin: bool = False
    runs_containers: bool = False

    @property
    def paths(self) -> LabPaths:
        """The lab's files."""
        return LabPaths(Path(self.state_dir), self.testbed_id)


def lab_shortfalls(lab: WantedLab) -> Iterator[Shortfall]:
    """Yield what keeps this machine from running a lab, as far as this user can see it."""
    add_system_tools()
    name = bridge.bridge_name(lab.testbed_id)
    if lab.bridge:
        yield from _raised_by(bridge.require_bridge, lab.bridge)
    elif shutil.which("ip"):
        yield from _raised_by(bridge.require_free, name, lab.gateway, lab.subnet)
    yield from _vm_shortfalls(lab) if lab.provider == "vm" else _container_shortfalls(lab)
    if os.geteuid() == 0:
        yield from _raised_by(owner.require, lab.paths, lab.provider)
        try:
            yield from () if lab.bridge else bridge.firewall_shortfalls(name)
        except LabError as error:
            yield Shortfall(f"the firewall cannot be checked: {error}")


def lab_notes(lab: WantedLab) -> Iterator[str]:
    """Yield what is worth knowing about this machine, but does not prevent the lab."""
    if os.geteuid() != 0:
        yield "Only root can check the firewall, the hypervisor and the labs that exist."
    if lab.provider != "vm":
        return
    if missing := sorted(set(lab.vm_packages) - set(packages.present().whole)):
        yield f"`testbed up` will install {', '.join(missing)}."
    if os.geteuid() == 0 and not kvm.makes_guests():
        yield "KVM is not available, so the virtual machines will be emulated, and slow."


def _container_shortfalls(lab: WantedLab) -> Iterator[Shortfall]:
    if not systemd_is_init():
        yield from _raised_by(NodeGroup(lab.testbed_id, lab.hosts[0]).require_controllers)
    if lab.is_twin and not privilege_shortfalls():
        yield from copy_program.shortfalls()
    if lab.runs_containers:
        yield from kernel_modules.shortfalls()
    if stopped := [name for name in lab.hosts if not Node(lab.paths, name).running()]:
        yield from kernel_limits.shortfalls(len(lab.hosts), len(stopped))


def _vm_shortfalls(lab: WantedLab) -> Iterator[Shortfall]:
    is_root = os.geteuid() == 0
    if not lab.vm_image:
        yield from package_shortfalls(set(missing_packages(TOOLS)) - set(lab.vm_packages))
    elif is_root and (shutil.which("qemu-img") or not Path(lab.vm_image).is_file()):
        yield from _raised_by(OwnImage.at, Path(lab.vm_image))
    if is_root and systemd_is_init() and shutil.which("libvirtd"):
        yield from _raised_by(libvirt.needs_daemon)


def _raised_by(check: Callable[..., object], *arguments: object) -> Iterator[Shortfall]:
    try:
        check(*arguments)
    except LabError as error:
        yield Shortfall(str(error))
