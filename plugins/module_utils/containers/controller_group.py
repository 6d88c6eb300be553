# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Give a campaign's controller a share of the CPU time beside its labs, which would otherwise starve it."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterator
from pathlib import Path

from ..lab import cgroup

OWN_GROUPS = Path("/proc/self/cgroup")


@contextlib.contextmanager
def beside_labs() -> Iterator[None]:
    """Run this process and its new children in the controllers' group, if labs have groups here."""
    with contextlib.ExitStack() as stack:
        with contextlib.suppress(OSError):  # without it, episodes are only slower
            for hierarchy in cgroup.cpu_hierarchies():
                home = hierarchy.mount_point / group_of(OWN_GROUPS.read_text(encoding="utf-8"), hierarchy)
                if (home / "cgroup.procs").exists():
                    stack.callback(cgroup.remove_unused, hierarchy)
                    (hierarchy.mount_point / cgroup.CONTROLLER_GROUP).mkdir(exist_ok=True)
                    cgroup.weigh_labs(hierarchy)
                    _join(hierarchy.mount_point / cgroup.CONTROLLER_GROUP)
                    stack.callback(_leave, home)
        yield


@contextlib.contextmanager
def yielding(testbed_id: str) -> Iterator[None]:
    """Let a lab, with this process and its new children, take only the CPU time that other labs leave.

    A reset takes all that it gets, and would delay the requests of labs that measure an outage.
    """
    lab = cgroup.LABS_GROUP / testbed_id
    with contextlib.ExitStack() as stack:
        with contextlib.suppress(OSError):  # without it, other labs only wait longer
            for hierarchy in cgroup.cpu_hierarchies():
                home = hierarchy.mount_point / cgroup.CONTROLLER_GROUP
                others = set(cgroup.members(hierarchy.mount_point / cgroup.LABS_GROUP)) - {
                    hierarchy.mount_point / lab
                }
                if others and os.getpid() in cgroup.pids_below(home):
                    stack.callback(_stop_yielding, hierarchy, lab)
                    (hierarchy.mount_point / lab / cgroup.YIELDING).mkdir(parents=True, exist_ok=True)
                    _join(hierarchy.mount_point / lab / cgroup.YIELDING)
                    cgroup.weigh_lab(hierarchy, lab)
        yield


def _stop_yielding(hierarchy: cgroup.Hierarchy, lab: Path) -> None:
    group = hierarchy.mount_point / lab / cgroup.YIELDING
    for pid in cgroup.pids_below(group):  # new ssh sessions outlast the work
        with contextlib.suppress(OSError):
            _join(hierarchy.mount_point / cgroup.CONTROLLER_GROUP, pid)
    with contextlib.suppress(OSError):
        cgroup.weigh_lab(hierarchy, lab)
        group.rmdir()


def group_of(own_groups: str, hierarchy: cgroup.Hierarchy) -> str:
    """Return a process's group below the mount point, from the text of `/proc/PID/cgroup`. Pure."""
    wanted = "cpu" if hierarchy.version == 1 else ""
    lines = (line.split(":", 2) for line in own_groups.splitlines())
    return next(path for _number, controllers, path in lines if wanted in controllers.split(",")).lstrip("/")


def _join(group: Path, pid: int = 0) -> None:
    (group / "cgroup.procs").write_text(str(pid or os.getpid()), encoding="utf-8")


def _leave(home: Path) -> None:
    with contextlib.suppress(OSError):  # systemd or a container may have removed the empty group
        _join(home)
