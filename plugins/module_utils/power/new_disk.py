# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Replace a host of a twin: cut its power, and boot it with a disk on which no playbook has run."""

from __future__ import annotations

from ..containers.deployed_disk import DeployedDisk
from ..containers.deployed_disks import BOOT_S
from ..lab.command import LabError
from ..lab.paths import LabPaths
from ..waiting import wait_until
from .switch_container import ContainerSwitch


def can_replace(lab: LabPaths, name: str) -> bool:
    """Return whether a lab has the copy of a host from before its first playbook."""
    return DeployedDisk(lab.node(name)).has_blank()


def replace_host(lab: LabPaths, name: str) -> None:
    """Give a host a new disk, and wait until it answers ssh; raises LabError or OSError."""
    switch = ContainerSwitch(lab, name)
    limits = switch.note()
    with switch.exclusively():
        switch.cut()
        try:
            switch.node.replace_disk(switch.images)
        finally:
            switch.on(limits)
    if not wait_until(switch.answers, BOOT_S, 0.2):
        raise LabError(f"{name} has not booted from its new disk; see {switch.node.paths.console}")
