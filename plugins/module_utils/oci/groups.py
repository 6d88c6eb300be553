# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Limit the container's memory, CPU time and processes, and show it those limits as Docker does.

systemd applies the unit's settings, except in a container node with cgroup v1, where it has no controllers.
There the container gets groups of its own below those of its node.
"""

from __future__ import annotations

import os
from pathlib import Path

from ..linux import mounts
from .installed import UNIT, Spec

Bind = tuple[str, str, str]
"""A path in the container, its source on the node, and the mount's options."""

CGROUPS, WRITABLE = Path("/sys/fs/cgroup"), Path("/run/testbed-container-groups")
CONTROLLERS = {"memory": "memory", "cpus": "cpu", "pids": "pids"}
OWN_GROUP = (str(CGROUPS), f"{CGROUPS}/system.slice/{UNIT}", "bind,ro")
PERIOD_US = 100_000
# crun, a shell and the relay of the log are in the same group.
HELPERS = 3


def unit_settings(spec: Spec) -> list[str]:
    """Return the unit's limits. Runtimes size themselves by these, so the node's memory is one too. Pure."""
    limits = spec.get("limits", {})
    memory = min(filter(None, [limits.get("memory"), spec.get("node_memory")]), default=0)
    return [
        f"TasksMax={limits['pids'] + HELPERS if 'pids' in limits else 'infinity'}",
        *([f"MemoryMax={memory:d}"] if memory else []),
        *([f"CPUQuota={limits['cpus'] * 100:.0f}%"] if "cpus" in limits else []),
    ]


def entries(spec: Spec) -> list[Path]:
    """Return the files by which a process joins the container's own groups, if this node has them. Pure."""
    return [_group(CONTROLLERS[key]) / "cgroup.procs" for key in sorted(spec.get("limits", ()))]


def _group(controller: str) -> Path:
    return WRITABLE / controller / "container"


def _unmanaged(spec: Spec) -> dict[str, float]:
    """Return the limits that systemd cannot apply, by controller."""
    limits = {CONTROLLERS[key]: value for key, value in spec.get("limits", {}).items()}
    return {
        name: value
        for name, value in limits.items()
        if (CGROUPS / name / "tasks").exists() and os.statvfs(CGROUPS / name).f_flag & os.ST_RDONLY
    }


def binds(spec: Spec) -> list[Bind]:
    """Return the mounts that show the container its limits at /sys/fs/cgroup."""
    if (CGROUPS / "cgroup.controllers").exists():
        return [OWN_GROUP]
    own = [(str(CGROUPS / name), str(_group(name)), "bind,ro") for name in _unmanaged(spec)]
    return [(str(CGROUPS), str(CGROUPS), "rbind,rro"), *own]


def create(spec: Spec) -> None:
    """Create the container's own groups, if this node needs them; raises OSError or RuntimeError."""
    for name, value in _unmanaged(spec).items():
        group = _group(name)
        if not os.path.ismount(group.parent):
            group.parent.mkdir(parents=True, exist_ok=True)
            mounts.bind(str(CGROUPS / name), str(group.parent))
            mounts.remount(str(group.parent), read_only=False)
        group.mkdir(exist_ok=True)
        file, number = _limit(name, value)
        (group / file).write_text(str(round(number)), encoding="ascii")


def _limit(controller: str, value: float) -> tuple[str, float]:
    if controller == "cpu":  # the kernel refuses more than the node has
        of_node = int((CGROUPS / "cpu/cpu.cfs_quota_us").read_text(encoding="ascii"))
        return "cpu.cfs_quota_us", of_node if 0 < of_node < value * PERIOD_US else value * PERIOD_US
    return ("pids.max", value + HELPERS) if controller == "pids" else ("memory.limit_in_bytes", value)
