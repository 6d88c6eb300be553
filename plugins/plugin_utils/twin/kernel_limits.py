# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a twin's containers cannot do, as they share this machine's kernel."""

from __future__ import annotations

import re
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor

from ...module_utils.lab.command import LabError, run
from ...module_utils.lab.paths import LabPaths
from ...module_utils.lab.site_server import PROGRAM
from ..records.without_effect import describe_settings
from .logins import root_login

MODULES = "load or remove kernel modules"
SWAP = "have swap"
KERNEL_FILES = "write to the kernel's files in /sys or /proc/sys"
DEVICES = "use block devices"
CONTAINERS = "run Docker or Podman"
ORCHESTRATORS = "run Swarm or Kubernetes"
CAPABILITIES = "give a container capabilities such as SYS_MODULE or SYS_TIME"
CPU_LIMITS = "limit the CPU time of a container, on a machine with cgroup v1"
SNAPS = "install snaps"
ACTIONS = {"modprobe": MODULES, "lvg": DEVICES, "lvol": DEVICES, "parted": DEVICES, "snap": SNAPS}
ACTIONS |= dict.fromkeys(("docker_swarm", "docker_swarm_service", "docker_stack"), ORCHESTRATORS)
"""What a container cannot do, by the last part of an action's name."""
SIGNS = {
    MODULES: r"\b(modprobe|insmod|rmmod): |/proc/modules|/modules\.builtin",
    SWAP: r"\bswap(on|off): ",
    KERNEL_FILES: (
        r"(/sys/.*(Read-only file system|not writable))|(Read-only file system.*/sys/)"
        r"|(/sys/kernel/mm/.*(Directory nonexistent|No such file))"
    ),
    DEVICES: r"\blosetup: |failed to set ?up loop device",
    CONTAINERS: (
        r"(?i)(session key(ring)?|create keyring \S+|BPF_CGROUP_DEVICE\) failed): operation not permitted"
    ),
    ORCHESTRATORS: r"(?i)failed to find (cpu|cpuset|memory) cgroup|open /dev/kmsg",
    CAPABILITIES: r"invalid CapAdd: capability not supported",
    CPU_LIMITS: r"NanoCPUs can not be set",
}
"""The same, by a pattern in a failed task's message or a failed unit's log."""
AUDIT = "use the kernel's audit"
UNITS = {
    "atopacct.service": "switch on process accounting",
    "audit-rules.service": AUDIT,
    "auditd.service": AUDIT,
    "nvmf-autoconnect.service": DEVICES,
    "ras-mc-ctl.service": "read the memory controller",
}
"""The same, by a packaged unit that fails in any container. Most such units skip themselves there."""


def beyond_containers(action: str, message: str) -> str:
    """Return what a failed task has tried that no container can do; empty if nothing points to that. Pure."""
    if limit := ACTIONS.get(action.rpartition(".")[2]):
        return limit
    return next((limit for limit, sign in SIGNS.items() if re.search(sign, message)), "")


def settings_without_effect(paths: LabPaths, lab_addresses: Mapping[str, str]) -> list[str]:
    """Ask the servers which kernel settings have no effect, and return the lines to show."""
    command = f"[ ! -e {PROGRAM} ] || {PROGRAM} list"

    def ask(address: str) -> list[str] | None:
        try:
            return run([*root_login(paths, address), command], stdin="", timeout_s=30).splitlines()
        except LabError:
            return None

    with ThreadPoolExecutor(8) as pool:
        answers = dict(zip(lab_addresses, pool.map(ask, lab_addresses.values()), strict=True))
    silent = [f"{name} could not list its kernel settings." for name in answers if answers[name] is None]
    return [f"note      {line}" for line in (describe_settings(answers), *silent) if line]
