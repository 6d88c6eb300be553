# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Keep the disks of some containers as they are at one instant, and return all of them to that instant."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from ..lab.cgroup import Limits
from ..lab.command import LabError, on_each
from ..lab.lock import locked
from ..lab.paths import LabPaths
from ..lab.site_network import SiteNetwork
from ..lab.ssh_greeting import answers_ssh
from ..waiting import wait_until
from .deployed_disk import DeployedDisk
from .freezer import frozen
from .lab import Lab
from .node import Node
from .twin_state import TwinState

BOOT_S = 120.0
KILL_S = 30.0
"""A killed process ends only once the disk has answered it, which takes a while on a busy machine."""


class DeployedDisks:
    """The copies of a twin's hosts. To the hosts, a restore is a power cut at the end of their deployment.

    The `observers` are never restored. They have copies so that another lab can boot from this one's state.
    """

    def __init__(self, lab: LabPaths, names: Iterable[str], observers: Iterable[str] = ()):
        self._lab = Lab(lab)
        self._nodes = [Node(lab, name) for name in names]
        self._with_observers = [*self._nodes, *(Node(lab, name) for name in observers)]

    def exist(self) -> bool:
        """Return whether every host has a copy; one that was created again has none."""
        return all(DeployedDisk(node.paths).exists() for node in self._nodes)

    def discard(self) -> None:
        """Remove the copies; raises LabError or OSError."""
        with locked(self._lab.paths):
            on_each(lambda node: DeployedDisk(node.paths).discard(), self._with_observers)

    def keep(self) -> None:
        """Replace the copies, while all hosts stand still; raises LabError or OSError."""
        self.discard()
        groups = [group for node in self._with_observers if (group := node.v2_group())]
        if len(groups) < len(self._with_observers):
            raise LabError("this machine has no cgroup v2, which holds the hosts still meanwhile")
        with locked(self._lab.paths), frozen(groups):
            on_each(lambda node: DeployedDisk(node.paths).keep(), self._with_observers)
        TwinState(self._lab.paths.home).keep_seal()

    def keep_blank(self) -> None:
        """Copy the disks of the hosts on which no playbook has run yet; raises LabError or OSError."""
        unused = [node for node in self._nodes if DeployedDisk(node.paths).is_unused()]
        groups = [group for node in unused if (group := node.v2_group())]
        if groups:
            with locked(self._lab.paths), frozen(groups):
                on_each(lambda node: DeployedDisk(node.paths).keep_blank(), unused)

    def thaw(self) -> None:
        """Let hosts go on that a kill has left frozen."""
        with locked(self._lab.paths):
            on_each(Node.thaw, self._with_observers)

    def switch_off(self) -> None:
        """End all hosts ahead of a restore; raises LabError or OSError."""
        with locked(self._lab.paths):
            on_each(lambda node: node.kill(KILL_S), self._nodes)

    def restore(self, limits: Mapping[str, Limits]) -> None:
        """Boot all hosts from their copies, and wait until they answer ssh; raises LabError or OSError."""
        self._boot(limits, from_copies=True)

    def with_good_state(self) -> list[str]:
        """Return the hosts that have a copy, be it only from before their first playbook."""
        disks = {node.name: DeployedDisk(node.paths) for node in self._nodes}
        return [name for name, disk in disks.items() if disk.exists() or disk.has_blank()]

    def reboot(self, limits: Mapping[str, Limits]) -> None:
        """Cut the power of all hosts, and boot them with what they have written; raises the same errors."""
        self._boot(limits, from_copies=False)

    def _boot(self, limits: Mapping[str, Limits], from_copies: bool) -> None:
        with locked(self._lab.paths):
            has_copies = len(self.with_good_state()) == len(self._nodes)
            if not (has_copies and SiteNetwork(self._lab.paths).exists()):
                raise LabError("the lab is not up; run `testbed up`")
            made_from = {node.name: node.made_from() or {} for node in self._nodes}
            on_each(lambda node: node.kill(KILL_S), self._nodes)
            if from_copies:
                for node in self._nodes:
                    DeployedDisk(node.paths).mark()
            on_each(lambda node: node.mount(made_from[node.name]["images"]), self._nodes)
            for node in self._nodes:
                node.start(limits[node.name])
            on_each(lambda node: _await_ssh(node, made_from[node.name]["address"]), self._nodes)


def _await_ssh(node: Node, address: str) -> None:
    has_settled = wait_until(lambda: answers_ssh(address, 0.2) or not node.running(), BOOT_S, 0.1)
    if not (has_settled and node.running()):
        raise LabError(f"{node.name} has not booted from its restored disk; see {node.paths.console}")
