# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Power of a virtual machine, through libvirt."""

from __future__ import annotations

from typing import ClassVar, Optional

from ..lab.command import LabError, run
from ..lab.holders import with_holders
from ..lab.paths import LabPaths
from ..vms.boot_kernel import DISK
from .switch import Record
from .switch_host import HostSwitch

# Seconds for libvirt to answer; with a remote hypervisor it goes over ssh.
ANSWER_S = 30.0
# States in `virsh domstate` without power; all others (running, paused, pmsuspended, ...) have it.
OFF = ("shut off", "crashed")


class VmSwitch(HostSwitch):
    """Power of one libvirt domain; `settings["vm"]` has its name (`domain`) and its hypervisor (`uri`)."""

    provider: ClassVar[str] = "vm"
    # An emulated machine has taken ten seconds to greet when others were running too.
    ssh_s: ClassVar[float] = 30.0
    greeting_s: ClassVar[float] = 10.0
    check_ahead_s = 10.0

    def __init__(self, lab: LabPaths, name: str, settings: Record):
        super().__init__(lab, name, settings)
        vm = settings.get("vm") or {}
        if not vm.get("uri") or not vm.get("domain"):
            raise LabError(f"the inventory has no hypervisor and domain for {name}")
        self.uri, self.domain = str(vm["uri"]), str(vm["domain"])

    def running(self) -> bool:
        """Return whether the machine has power."""
        return has_power(self._virsh("domstate"))

    def cut(self) -> Optional[int]:
        """Cut the power at once; the machine's memory is lost, and its page cache with it."""
        if self.running():
            self._virsh("destroy")
        return None

    def on(self, note: Record) -> None:
        """Switch the power on; does nothing if it is on."""
        if not self.running():
            try:
                self._virsh("start")
            except LabError as error:  # QEMU refuses a disk that another process has locked
                raise with_holders(error, [self.lab.node(self.name).home / DISK]) from None

    def _virsh(self, verb: str) -> str:
        return run(["virsh", "--quiet", "--connect", self.uri, verb, self.domain], timeout_s=ANSWER_S)


def has_power(state: str) -> bool:
    """Return whether a machine in this state of `virsh domstate` has power. Pure."""
    words = state.strip().lower()
    if not words:
        raise LabError("libvirt does not report the machine's state")
    return words not in OFF
