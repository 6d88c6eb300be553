# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A control group for each node on hosts whose PID 1 is not systemd, with cgroup v1, v2 or both."""

from __future__ import annotations

import contextlib
import os
import signal
from dataclasses import dataclass
from pathlib import Path
from typing import Optional

from ..waiting import wait_until
from .command import LabError, run

CPU_PERIOD_US = 100_000
CONTROLLERS = ("memory", "cpu", "pids")
# Controllers that are used if the kernel has them, but are not required.
WELCOME = ("io",)
DEVICES = ("1:3", "1:5", "1:7", "1:8", "1:9", "5:0", "5:2", "136:*", "10:200")
"""Character devices that systemd's own nspawn unit allows: null, zero, full, random, terminals, TUN.

A node must not create device files for this machine's disks, or another node's.
"""
CONSOLE = "5:1"
"""Many images have a file for this device. A node with containers may create it, but not open it."""
INIT_GROUP = "init"
"""Group that takes the processes of a container's root group; Docker-in-Docker uses the same name."""
LABS_GROUP = Path("foundation-testbed")
CONTROLLER_GROUP = LABS_GROUP / "_controllers"
"""Group of the controllers of running campaigns, beside those of the labs."""
YIELDING = "_yielding"
"""In a lab's group, that of its controller while the lab yields the CPU to the other labs."""
YIELDING_DIVISOR = 10
CPU_WEIGHT = 100
"""Default weight of a group in systemd and cgroup v2; 1,024 in v1."""
WEIGHTS = {1: ("cpu.shares", 262_144), 2: ("cpu.weight", 10_000)}
"""The file of a group's weight and its maximum, by version."""
SWAP_FILES = {1: "memory.swappiness", 2: "memory.swap.max"}
"""The file in which 0 keeps a group at its memory limit from swapping. A kernel without swap lacks it."""


@dataclass(frozen=True)
class Limits:
    """Limits of one node: memory in bytes, CPUs (may be fractional), number of tasks.

    `cpu_weight` is its share of CPUs that all nodes compete for: 200 gets twice as much as 100.
    """

    memory_bytes: int
    cpus: float
    pids: int
    cpu_weight: int = CPU_WEIGHT


@dataclass(frozen=True)
class Hierarchy:
    """One mounted cgroup hierarchy."""

    mount_point: Path
    version: int
    controllers: frozenset[str]


def parse_hierarchies(mounts: str) -> list[Hierarchy]:
    """Return the cgroup hierarchies in the text of /proc/mounts; controllers of v2 are filled in later."""
    hierarchies = []
    for line in mounts.splitlines():
        _, mount_point, kind, options, *_ = line.split()
        if kind == "cgroup2":
            hierarchies.append(Hierarchy(Path(mount_point), 2, frozenset()))
        elif kind == "cgroup":
            hierarchies.append(Hierarchy(Path(mount_point), 1, frozenset(options.split(","))))
    return hierarchies


def limit_files(version: int, limits: Limits) -> dict[str, dict[str, str]]:
    """Return the files to write for these limits, by controller."""
    quota = str(round(limits.cpus * CPU_PERIOD_US))
    if version == 2:
        return {
            "memory": {"memory.max": str(limits.memory_bytes)},
            "cpu": {"cpu.max": f"{quota} {CPU_PERIOD_US}", "cpu.weight": str(limits.cpu_weight)},
            "pids": {"pids.max": str(limits.pids)},
        }
    return {
        "memory": {"memory.limit_in_bytes": str(limits.memory_bytes)},
        "cpu": {
            "cpu.cfs_period_us": str(CPU_PERIOD_US),
            "cpu.cfs_quota_us": quota,
            "cpu.shares": str(limits.cpu_weight * 1024 // CPU_WEIGHT),
        },
        "pids": {"pids.max": str(limits.pids)},
    }


def _wanted_hierarchies() -> list[Hierarchy]:
    """Return the hierarchies that enforce limits, or that systemd inside the node needs for its units."""
    wanted = []
    for hierarchy in parse_hierarchies(Path("/proc/mounts").read_text(encoding="utf-8")):
        if hierarchy.version == 2:
            available = (hierarchy.mount_point / "cgroup.controllers").read_text(encoding="utf-8").split()
            wanted.append(Hierarchy(hierarchy.mount_point, 2, frozenset(available)))
        elif hierarchy.controllers & {*CONTROLLERS, "devices", "name=systemd"}:
            wanted.append(hierarchy)
    return wanted


def pids_below(folder: Path) -> set[int]:
    """Return every process in a group and in the groups below it."""
    pids: set[int] = set()
    for group, _, _ in os.walk(folder):  # skips groups that disappear meanwhile
        with contextlib.suppress(OSError):
            procs = Path(group, "cgroup.procs").read_text(encoding="utf-8")
            pids.update(int(pid) for pid in procs.split() if pid != "0")
    return pids


def unit_pids(unit: str) -> set[int]:
    """Return every process of a systemd unit on this machine."""
    return set().union(*(pids_below(folder) for _, folder in _unit_groups(unit)))


def unit_group(unit: str) -> Optional[Path]:
    """Return the cgroup v2 folder of a systemd unit on this machine, or None."""
    return next((folder for version, folder in _unit_groups(unit) if version == 2), None)


def _unit_groups(unit: str) -> list[tuple[int, Path]]:
    below = run(["systemctl", "show", "--property=ControlGroup", "--value", unit]).strip().lstrip("/")
    mounts = Path("/proc/mounts").read_text(encoding="utf-8") if below else ""
    return [(h.version, h.mount_point / below) for h in parse_hierarchies(mounts)]


class NodeGroup:
    """The control group `foundation-testbed/<testbed_id>/<node>` in every hierarchy in use."""

    def __init__(self, testbed_id: str, node: str):
        self.below = LABS_GROUP / testbed_id / node
        self.hierarchies = _wanted_hierarchies()

    def folders(self) -> list[Path]:
        """This group's folders that exist."""
        return [path for h in self.hierarchies if (path := h.mount_point / self.below).is_dir()]

    @property
    def takes_supervisor(self) -> bool:
        """Whether a supervisor may run in the node's group; a v2 group with limits does not allow that."""
        return not any(h.version == 2 and h.controllers & {*CONTROLLERS, *WELCOME} for h in self.hierarchies)

    def create(self, limits: Limits, runs_containers: bool = False) -> None:
        """Create the group from scratch and set its limits; raises LabError if a controller is missing.

        A killed node leaves groups with controllers enabled, and v2 allows no processes in such groups.
        """
        self.require_controllers()
        for hierarchy in self.hierarchies:
            if hierarchy.version == 2:
                self._delegate(hierarchy)
            _remove_tree(hierarchy.mount_point / self.below)
            (hierarchy.mount_point / self.below).mkdir(parents=True)
            if hierarchy.version == 1 and "devices" in hierarchy.controllers:
                _restrict_devices(hierarchy.mount_point / self.below, runs_containers)
        self.set_limits(limits)

    def require_controllers(self) -> None:
        """Raise LabError if this machine cannot enforce one of the limits."""
        if missing := set(CONTROLLERS).difference(*(hierarchy.controllers for hierarchy in self.hierarchies)):
            raise LabError(
                f"this machine has no cgroup controller for {', '.join(sorted(missing))}: nodes would have "
                "no limits"
            )

    def set_limits(self, limits: Limits) -> bool:
        """Write the limits; returns whether anything changed."""
        changed = False
        for hierarchy in self.hierarchies:
            for controller, files in limit_files(hierarchy.version, limits).items():
                if controller in hierarchy.controllers:
                    if quota := files.get("cpu.cfs_quota_us"):
                        _lower_inner_quota(hierarchy.mount_point / self.below, quota)
                    for name, value in files.items():
                        changed |= _write_if_other(hierarchy.mount_point / self.below / name, value)
            if (swap := hierarchy.mount_point / self.below / SWAP_FILES[hierarchy.version]).exists():
                changed |= _write_if_other(swap, "0")
            if "cpu" in hierarchy.controllers:
                weigh_lab(hierarchy, self.below.parent)
        return changed

    def _delegate(self, hierarchy: Hierarchy) -> None:
        """Enable the controllers from the root of a v2 hierarchy down to this group's parent."""
        usable = [c for c in (*CONTROLLERS, *WELCOME) if c in hierarchy.controllers]
        folder = hierarchy.mount_point
        if usable:
            vacate_root(folder)
        for part in ("", *self.below.parent.parts):
            folder = folder / part
            folder.mkdir(exist_ok=True)
            if usable:
                (folder / "cgroup.subtree_control").write_text(
                    " ".join(f"+{c}" for c in usable), encoding="utf-8"
                )

    def join(self) -> None:
        """Move the calling process into the group."""
        for folder in self.folders():
            (folder / "cgroup.procs").write_text(str(os.getpid()), encoding="utf-8")

    def pids(self) -> set[int]:
        """Return every process of the node, including its supervisor."""
        return set().union(*(pids_below(folder) for folder in self.folders()))

    def kill(self, timeout_s: float = 10.0) -> None:
        """Kill every process with SIGKILL, like a power cut; raises LabError if some survive."""

        def gone() -> bool:
            left = self.pids()
            for pid in left:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            return not left

        if not wait_until(gone, timeout_s, 0.02):
            raise LabError(f"processes of {self.below} survive SIGKILL: {sorted(self.pids())}")

    def remove(self) -> None:
        """Remove the group's folders, and its parents if they are empty."""
        for hierarchy in self.hierarchies:
            _remove_tree(hierarchy.mount_point / self.below)
            remove_unused(hierarchy, self.below.parent)


def cpu_hierarchies() -> list[Hierarchy]:
    """Return the hierarchy that shares out CPU time; none if the kernel has no such controller."""
    return [hierarchy for hierarchy in _wanted_hierarchies() if "cpu" in hierarchy.controllers]


def weigh_lab(hierarchy: Hierarchy, lab: Path) -> None:
    """Weigh the group of one lab, which counts far less while it yields, and then that of all labs."""
    weight = _weigh(hierarchy, lab)
    if pids_below(hierarchy.mount_point / lab / YIELDING):
        _set_weight(hierarchy, lab, weight // YIELDING_DIVISOR)
    weigh_labs(hierarchy)


def weigh_labs(hierarchy: Hierarchy) -> None:
    """Weigh the group of all labs; the controllers may take a third of its CPU time when all are busy."""
    weight = _weigh(hierarchy, LABS_GROUP)
    with contextlib.suppress(FileNotFoundError):  # no campaign is running
        _set_weight(hierarchy, CONTROLLER_GROUP, weight // 2)


def _weigh(hierarchy: Hierarchy, group: Path) -> int:
    """Give a group the sum of its nodes' weights, and return that.

    Otherwise, all nodes together would get as much CPU time as one process of this machine.
    """
    weight = 0
    for member in members(hierarchy.mount_point / group):
        with contextlib.suppress(OSError):  # another lab may be removed meanwhile
            weight += int((member / WEIGHTS[hierarchy.version][0]).read_text(encoding="utf-8"))
    return _set_weight(hierarchy, group, weight)


def members(folder: Path) -> list[Path]:
    """Return the groups of the labs or nodes in a group; none if it is gone, even meanwhile."""
    _, names, _ = next(os.walk(folder), ("", [], []))
    return [folder / name for name in names if not name.startswith("_")]


def _set_weight(hierarchy: Hierarchy, group: Path, weight: int) -> int:
    name, most = WEIGHTS[hierarchy.version]
    weight = min(max(weight, 1), most)
    (hierarchy.mount_point / group / name).write_text(str(weight), encoding="utf-8")
    return weight


def remove_unused(hierarchy: Hierarchy, *labs: Path) -> None:
    """Remove the groups of these labs, of the controllers and of all labs, as far as they are unused."""
    top = hierarchy.mount_point
    for group in (*(lab / YIELDING for lab in labs), *labs):
        with contextlib.suppress(OSError):
            (top / group).rmdir()
    if not members(top / LABS_GROUP):
        outside = top / INIT_GROUP if (top / INIT_GROUP).is_dir() else top
        for pid in pids_below(top / CONTROLLER_GROUP):  # ssh keeps its connections after a campaign
            with contextlib.suppress(OSError):
                (outside / "cgroup.procs").write_text(str(pid), encoding="utf-8")
    for group in (CONTROLLER_GROUP, LABS_GROUP):
        with contextlib.suppress(OSError):
            (top / group).rmdir()


def vacate_root(top: Path, timeout_s: float = 5.0) -> None:
    """Move the processes of a container's v2 root group to `INIT_GROUP`; raises LabError if some stay.

    Only the machine's true root may both have processes and give controllers to the groups below it.
    """
    if not (top / "cgroup.type").exists():  # the true root has no such file
        return

    def is_empty() -> bool:
        pids = (top / "cgroup.procs").read_text(encoding="utf-8").split()
        for pid in set(pids) - {"0"}:  # 0 stands for a process of another PID namespace
            (top / INIT_GROUP).mkdir(exist_ok=True)
            with contextlib.suppress(ProcessLookupError):
                (top / INIT_GROUP / "cgroup.procs").write_text(pid, encoding="utf-8")
        return not pids

    try:
        if wait_until(is_empty, timeout_s):
            return
        reason = "some of them belong to another PID namespace, or do not end"
    except OSError as error:
        reason = str(error)
    raise LabError(
        f"nodes can have no limits while the control group {top} has processes, and these cannot be moved to "
        f"{top / INIT_GROUP} ({reason}); in Docker, start the container with --privileged --cgroupns=host"
    )


def _restrict_devices(folder: Path, runs_containers: bool) -> None:
    (folder / "devices.deny").write_text("a", encoding="utf-8")
    for device in DEVICES:  # the kernel takes one rule at a time
        (folder / "devices.allow").write_text(f"c {device} rwm", encoding="utf-8")
    if runs_containers:
        (folder / "devices.allow").write_text(f"c {CONSOLE} m", encoding="utf-8")


def _lower_inner_quota(folder: Path, quota: str) -> None:
    """With cgroup v1, a node's quota cannot fall below that of its container."""
    for path in folder.glob("*/cpu.cfs_quota_us"):
        if int(path.read_text(encoding="utf-8")) > int(quota):
            path.write_text(quota, encoding="utf-8")


def _remove_tree(top: Path) -> None:
    def removed() -> bool:
        for folder, _, _ in os.walk(top, topdown=False):
            with contextlib.suppress(OSError):
                Path(folder).rmdir()
        return not top.exists()

    if not wait_until(removed, 5.0):
        raise LabError(f"the control group {top} cannot be removed")


def _write_if_other(path: Path, value: str) -> bool:
    if _canonical(path.read_text(encoding="utf-8").strip(), value) == value:
        return False
    path.write_text(value, encoding="utf-8")
    return True


def _canonical(present: str, wanted: str) -> str:
    """Return `wanted` if `present` is the same value rounded down to a page, else `present`."""
    page = os.sysconf("SC_PAGE_SIZE")
    if present.isdigit() and wanted.isdigit() and int(present) == int(wanted) // page * page:
        return wanted
    return present


def systemd_is_init(comm: Optional[str] = None) -> bool:
    """Return whether PID 1 of this machine is systemd."""
    return (comm or Path("/proc/1/comm").read_text(encoding="utf-8")).strip() == "systemd"
