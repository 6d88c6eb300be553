# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Switch a machine's power through its management controller, by IPMI."""

from __future__ import annotations

import os

from ..lab.command import LabError, attempt
from ..words import printable
from .switch import Record

# Timeout in seconds for one call of ipmitool; management controllers are slow.
ANSWER_S = 15.0
# ipmitool asks for the level of an administrator by default; a controller may refuse it with these words.
REFUSED = ("Unable to establish", "Set Session Privilege Level")
OPERATOR_HINT = "; if the account is an operator, write `privilege: operator` under `power`"


class Ipmi:
    """Power of a chassis by IPMI over LAN, with ipmitool; the password is never part of a command line."""

    def __init__(self, settings: Record):
        end = [
            "-H",
            str(settings["address"]),
            "-p",
            str(settings.get("port") or 623),
            "-U",
            str(settings["user"]),
        ]
        suite = ["-C", str(int(settings["cipher_suite"]))] if settings.get("cipher_suite") else []
        level = ["-L", str(settings["privilege"]).upper()] if settings.get("privilege") else []
        self.command = ["ipmitool", "-I", "lanplus", *end, *suite, *level, "-E", "chassis", "power"]
        self.environment = {**os.environ, "IPMI_PASSWORD": str(settings["password"])}
        self.environment.pop("IPMITOOL_PASSWORD", None)  # it would take precedence
        self._hint = "" if level else OPERATOR_HINT

    def running(self) -> bool:
        """Return whether the chassis has power."""
        return parse_status(self._do("status"))

    def off(self) -> None:
        """Cut the power at once."""
        self._do("off")

    def on(self) -> None:
        """Switch the power on."""
        self._do("on")

    def _do(self, verb: str) -> str:
        command = " ".join([*self.command, verb])
        done = attempt([*self.command, verb], command, ANSWER_S, env=self.environment)
        if done.returncode != 0:
            reason = " ".join((done.stderr or done.stdout).split())
            hint = self._hint if any(words in reason for words in REFUSED) else ""
            raise LabError(f"{command}: {printable(reason)}{hint}")
        return done.stdout


def parse_status(text: str) -> bool:
    """Return whether `chassis power status` reports power on; raises LabError for unknown output. Pure."""
    status = text.strip().lower()
    if status not in ("chassis power is on", "chassis power is off"):
        raise LabError(f"ipmitool reports an unknown chassis power: {text.strip()!r}")
    return status.endswith("on")
