# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Power of a system container, and its state as seen from this machine."""

from __future__ import annotations

import contextlib
import fcntl
import os
import re
import signal
from collections.abc import Iterator
from dataclasses import asdict
from pathlib import Path
from typing import Any, Callable, ClassVar, Optional

from ..containers import disk
from ..containers.node import Node
from ..lab import bridge
from ..lab.cgroup import Hierarchy, Limits, parse_hierarchies
from ..lab.command import LabError, run
from ..lab.lock import locked
from ..lab.paths import LabPaths
from ..lab.ssh_greeting import answers_ssh
from .switch import NoSuchNode, Record, Switch
from .witness import DiskWitness

# Signal for systemd as PID 1 that means `systemctl reboot` (systemd(1), signals).
REBOOT = signal.SIGRTMIN + 5
# The kernel's boot id, below a root.
BOOT_ID = "proc/sys/kernel/random/boot_id"
# Seconds to wait for a connection and for a greeting when checking whether the node answers.
CONNECT_S, GREETING_S = 0.2, 2.0
_SPAN = re.compile(r"([0-9.]+)(us|ms|s|min|h)\b")
_SPAN_S = {"us": 1e-6, "ms": 1e-3, "s": 1.0, "min": 60.0, "h": 3600.0}


class ContainerSwitch(Switch):
    """Power of one node of the container provider."""

    provider: ClassVar[str] = "container"

    def __init__(self, lab: LabPaths, name: str, settings: Optional[Record] = None):
        super().__init__(lab, name, settings or {})
        self.node = Node(lab, name)
        made_from = self.node.made_from()
        if made_from is None:
            raise NoSuchNode(f"there is no node {name!r} in the lab {lab.testbed_id!r}")
        self.address, self.images = str(made_from["address"]), list(made_from["images"])

    def refuses(self, action: str, lose_unsynced: bool) -> list[str]:
        """Return why the node cannot do this now."""
        if lose_unsynced and not self.node.has_disk():
            return [f"{self.name} has no disk of its own (resource limit disk)"]
        return []

    def running(self) -> bool:
        """Return whether the node has power."""
        return self.node.running()

    def answers(self) -> bool:
        """Return whether an ssh server greets at the node's address."""
        return answers_ssh(self.address, CONNECT_S, GREETING_S)

    def boot_id(self) -> Optional[str]:
        """Return the boot id that the node's processes see, or None while none runs.

        At first, PID 1 of a starting node sees this machine's files, and so its boot id, which is ignored.
        """
        init = self._init()
        if init is None:
            return None
        with contextlib.suppress(OSError):
            roots = (Path("/"), Path(f"/proc/{init}/root"))
            own, seen = ((root / BOOT_ID).read_text(encoding="utf-8").strip() for root in roots)
            return seen if seen and seen != own else None
        return None

    def limits(self) -> Limits:
        """Return the current limits of the node, to apply them at the next start as well."""
        if self.node.group is not None:
            below = self.node.group.below
            return limits_in([(h, h.mount_point / below) for h in self.node.group.hierarchies])
        names = "--property=MemoryMax,CPUQuotaPerSecUSec,TasksMax"
        return limits_of_unit(run(["systemctl", "show", names, self.node.unit]))

    def note(self) -> Record:
        """Return the limits, which the next start needs."""
        return asdict(self.limits())

    def processes(self) -> set[int]:
        """Return every process of the node."""
        return self.node.pids()

    def witness(self, name: str) -> DiskWitness:
        """Return the test files on the node's disk, outside its root."""
        return DiskWitness(self.node.paths.disk / name)

    @contextlib.contextmanager
    def exclusively(self) -> Iterator[None]:
        """Make a provision or destroy of the lab wait, as these start and stop nodes too."""
        with locked(self.lab):
            yield

    @contextlib.contextmanager
    def cutting(self) -> Iterator[None]:
        """Share the lab's lock with the cuts of other nodes."""
        with locked(self.lab, fcntl.LOCK_SH), (self.node.paths.home / "cut.lock").open("w") as own:
            fcntl.flock(own, fcntl.LOCK_EX)
            yield

    def cut(self) -> int:
        """Cut the power; returns how many processes that ended."""
        return self.cut_together(lambda: None, lose_unsynced=False)

    def cut_together(self, await_others: Callable[[], None], lose_unsynced: bool) -> int:
        """Stop the node's link, then its disk, then its processes; returns how many of these ended.

        Peers must hear nothing, neither of closed connections nor of a failed disk. The disk follows at once,
        so that a sync in flight does not finish. What a server logs about that is lost with the disk.
        """
        site_links = self.node.site_links()
        link = None if site_links else self.node._let_network_die()
        count = len(self.node.pids())
        stops_disk = lose_unsynced and os.path.ismount(self.node.paths.disk)
        await_others()
        if site_links:
            site_links.silence()
        elif link is not None:
            bridge.silence_port(link)
        try:
            if stops_disk:
                disk.shut_down(self.node.paths)
        finally:
            if site_links:
                site_links.remove()
            elif link is not None:
                bridge.cut_port(link)
            self.node.kill()
        return count

    def recover_disk(self) -> None:
        """Mount the disk that was shut down again."""
        self.node.mount_anew()

    def on(self, note: Record) -> None:
        """Switch the power on; does nothing if it is on."""
        if not self.running():
            self.node.mount(self.images)
            self.node.start(Limits(**note))

    def reboot(self) -> None:
        """Make the node's own PID 1 reboot it, as `systemctl reboot` on the node does."""
        init = self._init()
        if init is None:
            raise LabError(f"{self.name} has no PID 1 to reboot it")
        os.kill(init, REBOOT)

    def innermost_group(self) -> Optional[Path]:
        """Return the cgroup v2 folder that the node's PID 1 is in, or None."""
        init = self._init()
        if init is None:
            return None
        mounts = Path("/proc/mounts").read_text(encoding="utf-8")
        top = next((h.mount_point for h in parse_hierarchies(mounts) if h.version == 2), None)
        lines = Path(f"/proc/{init}/cgroup").read_text(encoding="utf-8").splitlines()
        below = next((line[3:] for line in lines if line.startswith("0::")), None)
        return None if top is None or below is None else top / below.lstrip("/")

    def _init(self) -> Optional[int]:
        """Return this machine's id of the process that is PID 1 inside the node, or None."""
        for pid in sorted(self.node.pids()):
            with contextlib.suppress(OSError):
                status = Path(f"/proc/{pid}/status").read_text(encoding="utf-8")
                if inner_pids(status)[1:] == [1]:
                    return pid
        return None


def inner_pids(status: str) -> list[int]:
    """Return a process's id in each namespace, this machine's first, from the text of /proc/PID/status."""
    lines = [line for line in status.splitlines() if line.startswith("NSpid:")]
    return [int(number) for number in lines[0].split()[1:]] if lines else []


def limits_in(groups: list[tuple[Hierarchy, Path]]) -> Limits:
    """Read the limits from a node's control groups; raises LabError if one is missing."""
    limits: dict[str, Any] = {}
    for hierarchy, folder in groups:
        version = hierarchy.version
        with contextlib.suppress(OSError, ValueError):
            if "memory" in hierarchy.controllers:
                name = "memory.max" if version == 2 else "memory.limit_in_bytes"
                limits["memory_bytes"] = int((folder / name).read_text())
            if "pids" in hierarchy.controllers:
                limits["pids"] = int((folder / "pids.max").read_text())
            if "cpu" in hierarchy.controllers:
                names = ["cpu.max"] if version == 2 else ["cpu.cfs_quota_us", "cpu.cfs_period_us"]
                quota, period = " ".join((folder / name).read_text().strip() for name in names).split()
                limits["cpus"] = int(quota) / int(period)
    return _whole(limits)


def limits_of_unit(text: str) -> Limits:
    """Read the limits from the output of `systemctl show`; raises LabError if one is missing."""
    properties = dict(line.split("=", 1) for line in text.splitlines() if "=" in line)
    limits: dict[str, Any] = {}
    with contextlib.suppress(ValueError, KeyError):
        limits["memory_bytes"] = int(properties["MemoryMax"])
    with contextlib.suppress(ValueError, KeyError):
        limits["pids"] = int(properties["TasksMax"])
    spans = _SPAN.findall(properties.get("CPUQuotaPerSecUSec", ""))
    if spans:
        limits["cpus"] = round(sum(float(number) * _SPAN_S[unit] for number, unit in spans), 6)
    return _whole(limits)


def _whole(limits: dict[str, Any]) -> Limits:
    missing = [name for name in ("memory_bytes", "cpus", "pids") if name not in limits]
    if missing:
        raise LabError(
            f"the node has no limit for {', '.join(missing)} that could hold it after the power cut"
        )
    return Limits(**limits)
