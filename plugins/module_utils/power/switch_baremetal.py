# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Power of a bare-metal host: through its management controller, or its own kernel if it has none."""

from __future__ import annotations

from typing import Any, ClassVar, Optional

from ..lab.command import LabError
from ..lab.paths import LabPaths
from ..waiting import wait_until
from .ipmi import Ipmi
from .redfish import Redfish
from .switch import Record
from .switch_host import LATER, NO_SYSRQ, SYSRQ, HostSwitch

# Seconds for a machine to carry out an order to its controller or its kernel.
POWER_S = 20.0
LOGINS_AHEAD_S = 12.0
"""With the switch `ssh`, the check starts so early: each of its logins may lead through a jump host."""
CONTROLLERS = {"redfish": Redfish, "ipmi": Ipmi}


class BareMetalSwitch(HostSwitch):
    """A bare-metal host, with the switch that `cluster.yml` names: `redfish`, `ipmi`, `sysrq` or `ssh`."""

    provider: ClassVar[str] = "baremetal"

    def __init__(self, lab: LabPaths, name: str, settings: Record):
        super().__init__(lab, name, settings)
        power = settings.get("power") or {}
        if power.get("switch") == "ssh":
            self.check_ahead_s = LOGINS_AHEAD_S
        if power.get("switch") in ("ssh", "sysrq"):
            self.controller: Any = None
        elif power.get("switch") in CONTROLLERS:
            self.controller = CONTROLLERS[power["switch"]](power)
        else:
            raise LabError(f"{name} has no power switch (key `power` of the node in cluster.yml)")

    def refuses(self, action: str, lose_unsynced: bool) -> list[str]:
        """Return why the host cannot do this now."""
        reasons = super().refuses(action, lose_unsynced)
        if reasons or self.controller is not None:
            return reasons
        if action == "off":
            return [f"{self.name} has no management controller to switch it on again"]
        if action == "crash" and self.shell.run(NO_SYSRQ).strip() != "able":
            return [f"{self.name}: /proc/sysrq-trigger is not writable"]
        return []

    def running(self) -> bool:
        """Return whether the machine has power; without a controller, it cannot be switched off."""
        return self.controller is None or bool(self.controller.running())

    def cut(self) -> Optional[int]:
        """Cut the power, or make the kernel reset the machine without a sync; returns once that is done."""
        if self.controller is None:
            self._reset()
            return None
        self.controller.off()
        if not wait_until(lambda: not self.running(), POWER_S, 0.5):
            raise LabError(f"{self.name} still has power {POWER_S:g} s after it was cut")
        return None

    def _reset(self) -> None:
        before = self._asked_boot_id()
        self.shell.run(LATER.format(SYSRQ.format("b")))
        if not wait_until(lambda: self.boot_id() != before, POWER_S, 0.2):
            raise LabError(f"the kernel of {self.name} did not reset itself within {POWER_S:g} s")

    def on(self, note: Record) -> None:
        """Switch the power on; does nothing if it is on. A host that was reset boots by itself."""
        if not self.running():
            self.controller.on()
