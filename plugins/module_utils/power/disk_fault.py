# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Disk faults: limit the I/O of a node's disk, or make the disk fail by shutting down its file system."""

from __future__ import annotations

import contextlib
import subprocess
import threading
import time
from pathlib import Path
from typing import Any, Callable, ClassVar, Optional

from ..containers import disk
from ..containers.disk_limit import DiskLimit
from ..lab.command import LabError, run
from ..waiting import wait_until
from .provider_fault import ProviderFault, cut_entries
from .switch import Record
from .switch_container import ContainerSwitch

# The kernel lets the operations of a tenth of a second pass at once; only further ones have to wait.
SLICE_S = 0.1
# Seconds between two trains of writes, which take a share of the I/O left to the node.
TRAIN_EVERY_S = 2.0
# Seconds for a train to end after the limit is removed.
TRAIN_ENDS_S = 10.0
# Shares of a train's minimum wait: from FELT on, the limit is effective; up to NOT_FELT, it is not.
FELT, NOT_FELT = 0.8, 0.5
# A disk is too slow for the fault if so many trains in a row are.
TRAINS_BEFORE = 4
BLOCK = 4096


def train_length(iops: int) -> int:
    """Return the number of writes in a train: n that pass at once and n + 1 that have to wait. Pure."""
    return 2 * max(1, int(iops * SLICE_S)) + 1


def waits_s(iops: int) -> float:
    """Return the minimum time in seconds that a limited train takes. Pure."""
    return (train_length(iops) - max(1, int(iops * SLICE_S))) / iops


def slowest(entries: list[Record]) -> Optional[int]:
    """Return the lowest limit of the active faults on one node, or None. Pure."""
    wanted = [
        entry["iops"] for entry in entries if entry.get("iops") and entry["applied"] and "last" not in entry
    ]
    return min(wanted, default=None)


class Train(threading.Thread):
    """A train of writes in the background; it also waits for earlier writes by others."""

    def __init__(self, write: Callable[[], float]):
        super().__init__(daemon=True)
        self.write, self.began_s = write, time.monotonic()
        self.ended_s: Optional[float] = None
        self.start()

    def run(self) -> None:
        """Write the train; it also ends if the disk or the node disappears."""
        with contextlib.suppress(LabError, subprocess.SubprocessError):
            self.write()
        self.ended_s = time.monotonic()

    @property
    def took_s(self) -> float:
        """Seconds that the train took, or has taken so far."""
        return (self.ended_s or time.monotonic()) - self.began_s

    def may_be_followed(self) -> bool:
        """Return whether this train has ended and the next one is due."""
        return self.ended_s is not None and time.monotonic() - self.began_s >= TRAIN_EVERY_S


class DiskFault(ProviderFault[ContainerSwitch]):
    """A slow or failing disk."""

    kind: ClassVar[str] = "disk"

    def __init__(self, *arguments: Any):
        super().__init__(*arguments)
        self.trains: list[Train] = []
        self.asked = {"sent": 0, "errors": 0}

    @property
    def _slow(self) -> bool:
        return bool(self.fault["action"] == "slow")

    def _prepare(self, switch: ContainerSwitch) -> Record:
        if switch.provider != ContainerSwitch.provider:
            raise LabError(f"disk faults are not supported for {switch.name} (provider {switch.provider})")
        if not switch.node.has_disk():
            raise LabError(f"{switch.name} has no disk of its own (resource limit disk)")
        if not self._slow:
            return {"boot_id": switch.boot_id()}
        iops = int(self.fault["iops"])
        _limit_of(switch)
        before_s = self._fastest_train(switch, iops)
        if before_s > NOT_FELT * waits_s(iops) and slowest(self._others()) is None:
            _train_file(switch, self.fault).unlink(missing_ok=True)
            rate = round(train_length(iops) / before_s)
            raise LabError(
                f"iops: given {iops}; allowed: less than a quarter of the {rate} synced writes per second "
                f"that the disk of {switch.name} now reaches"
            )
        return {"iops": iops, "before_ms": round(before_s * 1e3, 3)}

    def _fastest_train(self, switch: ContainerSwitch, iops: int) -> float:
        """Return the seconds of the fastest train before the fault, as a busy machine may delay some."""
        self._train(switch, iops)  # the first train allocates the file
        took_s = [self._train(switch, iops)]
        is_limited = slowest(self._others()) is not None
        while min(took_s) > NOT_FELT * waits_s(iops) and len(took_s) < TRAINS_BEFORE and not is_limited:
            took_s.append(self._train(switch, iops))
        return min(took_s)

    def _others(self) -> list[Record]:
        """Return the journal entries of this node's other faults."""
        entries = cut_entries(self.paths)
        return [e for path, e in entries if e["node"] == self.fault["node"] and path != self.entry_path]

    def _apply(self, switch: ContainerSwitch, entry: Record) -> Record:
        began_ns = time.time_ns()
        with switch.exclusively():
            if self._slow:
                _limit_of(switch).set(min(entry["iops"], slowest(self._others()) or entry["iops"]))
            else:
                disk.shut_down(switch.node.paths)
        return self._applied(entry, began_ns)

    def _keep(self, switch: ContainerSwitch, entry: Record) -> None:
        """Limit the disk again after the node's power was cut: the limit ended with its control group."""
        if self._slow and _limit_now(switch) is not None and _held(switch) is None:
            with switch.exclusively(), contextlib.suppress(LabError):  # it may be cut right now
                if self._wanted():
                    _set(switch, min(entry["iops"], slowest(self._others()) or entry["iops"]))

    def _look(self, switch: ContainerSwitch, entry: Record) -> None:
        if not self._slow:
            self.asked["sent"] += 1
            self.asked["errors"] += disk.fails(switch.node.paths)
        elif not self.trains or self.trains[-1].may_be_followed():
            with contextlib.suppress(LabError, OSError):  # the node may be off
                self.trains.append(Train(self._writer(switch, entry["iops"])))

    def _evidence(self, switch: ContainerSwitch, entry: Record) -> Record:
        if not self._slow:
            fails = disk.fails(switch.node.paths)
            return {
                "present": fails,
                "effective": fails,
                "asked": dict(self.asked),
                "boot_id_before": entry["boot_id"],
            }
        held = _held(switch)
        slowed = sum(train.took_s >= FELT * waits_s(entry["iops"]) for train in self.trains)
        return {
            "present": held is not None and held <= entry["iops"],
            "effective": slowed > 0,
            "iops": held,
            "trains": {"sent": len(self.trains), "slowed": slowed},
            "train_ms": round(self.trains[-1].took_s * 1e3, 3) if self.trains else None,
            "before_ms": entry["before_ms"],
        }

    def _end(self, switch: ContainerSwitch, entry: Record) -> None:
        last = self._last(switch, entry)
        began_ns = time.time_ns()
        self._revert(switch, entry)
        ended_ns = time.time_ns()
        self.write("revert", felt_ns=ended_ns, resolution_ms=round((ended_ns - began_ns) / 1e6, 3))
        back, left = self._slow_end(switch, entry) if self._slow else self._failed_end(switch, entry, last)
        self.write("gone", traces=left, probe_passed=back)
        self.write("record", **last)
        self.entry_path.unlink(missing_ok=True)

    def _slow_end(self, switch: ContainerSwitch, entry: Record) -> tuple[bool, list[str]]:
        """Return whether the disk is as fast again as other faults allow, and what is left of the fault."""
        others = slowest(self._others())
        held = _held(switch)
        for train in self.trains:
            train.join(TRAIN_ENDS_S)
        fast = others is not None or bool(wait_until(self._fast_again(switch, entry["iops"]), TRAIN_ENDS_S))
        _train_file(switch, self.fault).unlink(missing_ok=True)
        return fast, [] if held == others else [f"the disk is limited to {held} operations per second"]

    def _fast_again(self, switch: ContainerSwitch, iops: int) -> Callable[[], bool]:
        """Return a function that checks whether a train beats the limit; other syncs may delay a train."""

        def fast() -> bool:
            with contextlib.suppress(LabError, OSError, subprocess.SubprocessError):  # the node may be cut
                return self._train(switch, iops) < FELT * waits_s(iops)
            return False

        return fast

    def _failed_end(self, switch: ContainerSwitch, entry: Record, last: Record) -> tuple[bool, list[str]]:
        """Return whether the node has rebooted, and what is left; the last such fault reboots it."""
        if self._held_beside("fail"):
            return True, []
        back = self._await(switch, entry)
        last["boot_id_after"] = switch.boot_id()
        left = ["the disk still fails"] if disk.fails(switch.node.paths) else []
        return back and last["boot_id_after"] != entry["boot_id"], left

    def _revert(self, switch: ContainerSwitch, entry: Record) -> None:
        with switch.exclusively():
            if self._slow:
                _set(switch, slowest(self._others()))
                return
            if self._held_beside("fail"):
                return
            if disk.fails(switch.node.paths):
                switch.cut()  # the disk is mounted again when the node is switched on
        self._switch_on(switch, entry)

    def _train(self, switch: ContainerSwitch, iops: int) -> float:
        """Write a train of blocks to the disk; returns the seconds it took."""
        return self._writer(switch, iops)()

    def _writer(self, switch: ContainerSwitch, iops: int) -> Callable[[], float]:
        """Return a function that writes a train as the node's processes do, and returns its seconds.

        The control group is looked up beforehand, which takes longer than many a train.
        """
        words = [
            "dd",
            "if=/dev/zero",
            f"of={_train_file(switch, self.fault)}",
            f"bs={BLOCK}",
            f"count={train_length(iops)}",
        ]
        words += ["oflag=direct,dsync", "conv=notrunc", "status=none"]
        join = _joined(switch)

        def write() -> float:
            began_s = time.monotonic()
            run(words, preexec=join)
            return time.monotonic() - began_s

        return write

    @staticmethod
    def ails(switch: ContainerSwitch, entry: Record) -> bool:
        """Return whether the node's disk is still slow or failing, or the node is off."""
        if entry["action"] == "slow":
            return _held(switch) is not None
        return disk.fails(switch.node.paths) or not switch.running()

    @staticmethod
    def heal(switch: ContainerSwitch, entry: Record, others: list[Record]) -> None:
        """Restore the disk, as far as `others` allow. Called with the lab locked."""
        if entry["action"] == "slow":
            _set(switch, slowest(others))
            with contextlib.suppress(OSError):  # the disk may fail as well
                _train_file(switch, entry).unlink(missing_ok=True)
            return
        if disk.fails(switch.node.paths):
            switch.cut()
        switch.on(entry["note"])


def _train_file(switch: ContainerSwitch, fault: Record) -> Path:
    """Return the file for the trains of a fault, given its journal entry or its part of the job."""
    return Path(switch.node.paths.disk / f"train-{fault['id']}")


def _limit_of(switch: ContainerSwitch) -> DiskLimit:
    limit = switch.node.disk_limit()
    if limit is None:
        if not switch.running():
            raise LabError(f"{switch.name} is off: with cgroup v2 the limit applies to its processes")
        raise LabError("this machine's control groups cannot limit a single disk (blkio in v1, io in v2)")
    return limit


def _limit_now(switch: ContainerSwitch) -> Optional[DiskLimit]:
    """Return the disk's limit, or None; with cgroup v2, there is none while the node is off."""
    with contextlib.suppress(LabError, OSError):
        return switch.node.disk_limit()
    return None


def _held(switch: ContainerSwitch) -> Optional[int]:
    """Return the current limit in operations per second, or None."""
    limit = _limit_now(switch)
    with contextlib.suppress(OSError):
        return None if limit is None else limit.get()
    return None


def _set(switch: ContainerSwitch, iops: Optional[int]) -> None:
    """Set the disk's limit, or remove it with None; does nothing if the disk cannot be limited now."""
    limit = _limit_now(switch)
    if limit is not None:
        limit.set(iops)


def _joined(switch: ContainerSwitch) -> Optional[Callable[[], None]]:
    """Return a function that moves a process into the node's cgroup v2, or None if that is not needed."""
    limit = _limit_now(switch)
    group = switch.innermost_group() if limit is not None and limit.version == 2 else None
    if group is None:
        return None
    procs = group / "cgroup.procs"

    def join() -> None:
        procs.write_text("0", encoding="utf-8")

    return join
