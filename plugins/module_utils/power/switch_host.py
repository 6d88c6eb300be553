# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Control and observe a node with its own kernel, over ssh from this machine."""

from __future__ import annotations

import contextlib
import shlex
import subprocess
from typing import ClassVar, Optional

from ..agent.lock import LOCK
from ..lab.command import LabError, attempt
from ..lab.paths import LabPaths
from ..lab.ssh_greeting import answers_ssh
from ..remote_shell import ON_TERMINAL, framed, never_started, unframed
from .switch import Record, Switch
from .witness import Witness

# Seconds for an ssh server to accept a connection, to greet, and to log in and run a command.
CONNECT_S, GREETING_S, SSH_S = 1.0, 3.0, 10.0
BOOT_ID = "/proc/sys/kernel/random/boot_id"
# Runs a command after the connection is closed, as the host will not be there to answer.
LATER = "nohup sh -c 'sleep 0.2; {0}' > /dev/null 2>&1 &"
SYSRQ = "echo 1 > /proc/sys/kernel/sysrq; echo {0} > /proc/sysrq-trigger"
PANIC = "echo 1 > /proc/sys/kernel/panic; " + SYSRQ.format("c")
NO_SYSRQ = "test -w /proc/sysrq-trigger && echo able || echo not"
FILLED = 4096


class HostShell:
    """A root shell on a host, over ssh with the inventory's settings."""

    def __init__(self, settings: Record, wait_s: float = SSH_S):
        self.wait_s = wait_s
        self.address, self.port = str(settings["address"]), int(settings.get("port") or 22)
        options = [str(word) for word in settings.get("options") or ()]
        self.straight = straight(options) and not settings.get("may_be_alias")
        self._sudo = ["sudo", "-n"] if settings.get("become") else []
        self._login = [
            "ssh",
            *("-p", str(self.port)),
            *(("-i", str(settings["key"])) if settings.get("key") else ()),
            *(("-l", str(settings["user"])) if settings.get("user") else ()),
            # ssh uses the first value of an option: whatever the inventory adds, the host's key is checked
            *("-o", "StrictHostKeyChecking=yes", "-o", "BatchMode=yes", "-o", "ControlPath=none"),
            *("-o", f"ConnectTimeout={wait_s:g}"),
            *("-o", "ServerAliveInterval=2", "-o", "ServerAliveCountMax=2"),
            *options,
            self.address,
        ]
        self.command = [*self._login, *self._sudo, "sh"]

    def run(self, script: str, timeout_s: Optional[float] = None) -> str:
        """Run a script and return its output; the default timeout is twice `wait_s`. Raises LabError."""
        timeout_s = 2 * self.wait_s if timeout_s is None else timeout_s
        done = self._run(self.command, script, timeout_s)
        if self._sudo and never_started(done.returncode, done.stdout):
            done = self._run([*self._login, ON_TERMINAL, *self._sudo, "sh"], script, timeout_s)
        if done.returncode != 0:
            raise LabError(f"ssh to {self.address}: {' '.join(done.stderr.split())}")
        return unframed(done.stdout)

    def _run(self, command: list[str], script: str, timeout_s: float) -> subprocess.CompletedProcess[str]:
        return attempt(command, f"ssh to {self.address}", timeout_s, input=framed(script))


def straight(options: list[str]) -> bool:
    """Return whether ssh connects directly to the address, without a jump host. Pure."""
    proxies = ("proxyjump", "proxycommand")
    return not any(
        option.startswith("-J") or any(proxy in option.lower() for proxy in proxies) for option in options
    )


class HostSwitch(Switch):
    """A node with its own kernel; subclasses know how to cut its power and switch it on."""

    # Firmware alone takes longer than a container's boot.
    patience = 10.0
    check_ahead_s, look_every_s, settle_s = 5.0, 1.0, 5.0
    # Seconds for its ssh server to accept a login (a command gets as many again), and to greet.
    ssh_s: ClassVar[float] = SSH_S
    greeting_s: ClassVar[float] = GREETING_S

    def __init__(self, lab: LabPaths, name: str, settings: Record):
        super().__init__(lab, name, settings)
        self.shell = HostShell(settings["host"], self.ssh_s)

    def refuses(self, action: str, lose_unsynced: bool) -> list[str]:
        """Return why the host cannot do this now; without its boot id, a fault could not be proved."""
        if not self.running():
            return [f"{self.name} has no power"]
        if self._asked_boot_id() is None:
            return [f"the boot id of {self.name} cannot be read"]
        if self.shell.run(f"test -e {LOCK} && echo locked || true").strip():
            return [f"{self.name} is locked; `testbed unlock` unlocks it"]
        if action == "panic" and self.shell.run(NO_SYSRQ).strip() != "able":
            return [f"{self.name}: /proc/sysrq-trigger is not writable"]
        return []

    def answers(self) -> bool:
        """Return whether the host's ssh server answers, directly or through a jump host."""
        if self.shell.straight:
            return answers_ssh(self.shell.address, CONNECT_S, self.greeting_s, self.shell.port)
        with contextlib.suppress(LabError):
            return self._asked_boot_id() is not None
        return False

    def boot_id(self) -> Optional[str]:
        """Return the boot id of the host's own kernel, or None while it does not answer."""
        with contextlib.suppress(LabError):
            # if the host is down, a login takes far longer to fail than `answers`
            return self._asked_boot_id() if not self.shell.straight or self.answers() else None
        return None

    def _asked_boot_id(self) -> Optional[str]:
        return self.shell.run(f"cat {BOOT_ID}").strip() or None

    def reboot(self) -> None:
        """Make the host's own systemd reboot it."""
        self.shell.run(LATER.format("systemctl reboot"))

    def panic(self) -> None:
        """Make the host's kernel panic; it reboots a second later."""
        self.shell.run(LATER.format(PANIC))

    def witness(self, name: str) -> HostWitness:
        """Return the test files on the host's disk; a power cut always loses what was only in memory."""
        return HostWitness(self.shell, name)


class HostWitness(Witness):
    """Test files that show whether a power cut lost data not fsynced, written and read over ssh."""

    def __init__(self, shell: HostShell, name: str):
        self.shell, self.folder = shell, "/var/lib/foundation-testbed"
        self.synced, self.unsynced = (
            shlex.quote(f"{self.folder}/{name}.{kind}") for kind in ("synced", "unsynced")
        )

    def write(self) -> None:
        """Write both files in one command, and sync one of them with its folder."""
        fill = f"head -c {FILLED} /dev/zero >"
        self.shell.run(
            f"set -e; mkdir -p {self.folder}; {fill} {self.synced}; sync {self.synced} {self.folder}; "
            f"{fill} {self.unsynced}"
        )

    def read(self) -> Optional[dict[str, bool]]:
        """Return the state of both files, or None while the host does not answer."""
        asked = "; ".join(f"stat -c %s {path} 2>/dev/null || echo 0" for path in (self.synced, self.unsynced))
        with contextlib.suppress(LabError, ValueError):
            synced, unsynced = (int(word) for word in self.shell.run(asked).split())
            return {"synced_kept": synced == FILLED, "unsynced_lost": unsynced != FILLED}
        return None

    def remove(self) -> None:
        """Remove both files."""
        self.shell.run(f"rm -f {self.synced} {self.unsynced}")
