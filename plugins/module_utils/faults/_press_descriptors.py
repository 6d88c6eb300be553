# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Pressure on the file descriptors of a unit, by a lower open-file limit."""

from __future__ import annotations

import contextlib
import ipaddress
import re
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from ..linux import engine_containers, own_limits, processes
from ._press import Press
from ._press_unit import ACTIVE, living, not_running

# How far the share of descriptors in use may be below its target, in percent.
TOLERANCE = 5.0
# Seconds between two test connections, and until one must be accepted.
ASK_S, ACCEPT_S = 1.0, 0.1


def lowered(open_numbers: Iterable[int], target: float, soft: int) -> int:
    """Return the limit at which `target` percent are in use; at 100, that is the first free descriptor."""
    used = set(open_numbers)
    free = next(number for number in range(len(used) + 1) if number not in used)
    wanted = free if target >= 100 else -(-len(used) * 100 // int(target))
    return max(min(wanted, soft), 1)


def share_in_use(open_numbers: Iterable[int], limit: int) -> float:
    """Return the percentage of descriptors below a limit that are in use; at 100, no file can be opened."""
    return 100 * sum(number < limit for number in set(open_numbers)) / max(limit, 1)


def parse_limit(limits: str) -> tuple[int, int]:
    """Return the soft and hard open-file limit from the text of /proc/PID/limits; raises ValueError."""
    match = re.search(r"^Max open files\s+([0-9]+)\s+([0-9]+)", limits, re.MULTILINE)
    if not match:
        raise ValueError("no open-file limit")
    return int(match[1]), int(match[2])


def parse_listeners(table: str, inodes: set[int]) -> dict[tuple[str, int], int]:
    """Return the length of the accept queue by address, from the text of /proc/net/tcp.

    Only listening sockets with one of these inodes are included.
    """
    backlogs = {}
    for line in table.splitlines()[1:]:
        fields = line.split()
        if fields[3] == "0A" and int(fields[9]) in inodes:
            address, port = fields[1].split(":")
            backlogs[(_reachable(address), int(port, 16))] = int(fields[4].split(":")[1], 16)
    return backlogs


def _reachable(address: str) -> str:
    """Return the address at which a listener in /proc/net/tcp or tcp6 can be reached from this host."""
    words = [int(address[at : at + 8], 16).to_bytes(4, sys.byteorder) for at in range(0, len(address), 8)]
    listener = ipaddress.ip_address(b"".join(words))
    own = getattr(listener, "ipv4_mapped", None) or listener
    return "127.0.0.1" if own.is_unspecified else str(own)


class DescriptorPress(Press):
    """Lowers the open-file limit of a unit's processes to what they have open."""

    def __init__(self, name: str, program: Mapping[str, Any], left_s: float):
        super().__init__(name, program, left_s)
        self.unit: str = program["unit"]
        self.target = float(program["target"])
        self.limits: list[dict[str, Any]] = []
        self.most = 0.0
        self.asked_s = 0.0
        self.accepting = {"asked": 0, "not_accepted": 0}
        self.listens = False

    @staticmethod
    def capable(program: Mapping[str, Any]) -> list[str]:
        """Check that prlimit is installed and the unit runs."""
        missing = [] if shutil.which("prlimit") else ["resource: prlimit (util-linux) is not installed"]
        return missing + not_running(program["unit"])

    def before(self) -> dict[str, Any]:
        """Return the limits from before any fault of the testbed, and the lowered ones."""
        limits = {
            (each["pid"], each["start"]): each["soft"]
            for undo in ACTIVE.records(self.name)
            for each in undo.get("limits", [])
        }
        for process in processes.of_units([self.unit]):
            with contextlib.suppress(OSError, ValueError):
                soft, hard = _limit(process.pid)
                soft = limits.get(process.key, soft)
                self.limits.append(
                    {
                        "pid": process.pid,
                        "start": process.start,
                        "soft": soft,
                        "hard": hard,
                        "lowered": lowered(_open_numbers(process.pid), self.target, soft),
                    }
                )
        return {"unit": self.unit, "limits": self.limits}

    def apply(self) -> None:
        """Lower the limits; raises RuntimeError if the kernel refuses."""
        if not self.limits:
            raise RuntimeError(f"{self.unit} no longer has a process")
        for each in self.limits:
            process = processes.read_process(each["pid"])
            if process is not None and process.start == each["start"]:
                present, hard = _limit(each["pid"])
                set_limit(each["pid"], min(each["lowered"], present), hard)

    def observe(self) -> None:
        """Sample the descriptors in use, and regularly open a test connection."""
        self.most = max(self.most, self._percent())
        if time.monotonic() - self.asked_s > ASK_S:
            self.asked_s = time.monotonic()
            self._ask()

    def _ask(self) -> None:
        """Connect to a listener of the unit; without a free descriptor, the connection stays in its queue."""
        own = self._own()
        inodes = {inode for each in own for inode in _sockets(each["pid"])}
        container = next((one for one in engine_containers.running([self.unit]) if one.networks), None)
        process = str(container.pid) if container else "self"
        address = next(iter(_listeners(inodes, process)), None)
        if address is None:
            return
        self.listens = True
        target = (container.networks[0].address, address[1]) if container else address
        with contextlib.suppress(OSError), socket.create_connection(target, timeout=ACCEPT_S):
            time.sleep(ACCEPT_S)
            self.accepting["asked"] += 1
            self.accepting["not_accepted"] += _listeners(inodes, process).get(address, 0) > 0

    def _own(self) -> list[dict[str, Any]]:
        """Return the processes that still have this fault's limit, or a lower one of another fault."""
        own = []
        for each in self.limits:
            with contextlib.suppress(OSError, ValueError):
                process = processes.read_process(each["pid"])
                if process and process.start == each["start"] and _limit(each["pid"])[0] <= each["lowered"]:
                    own.append(each)
        return own

    def _percent(self) -> float:
        shares = [0.0]
        for each in self._own():
            with contextlib.suppress(OSError):
                shares.append(share_in_use(_open_numbers(each["pid"]), each["lowered"]))
        return round(max(shares), 1)

    def evidence(self) -> dict[str, Any]:
        """Return whether the limits are in place, how much of them is in use, and the test connections."""
        own, percent = self._own(), self._percent()
        # The limit is set to what is open, so the share proves little; an unaccepted connection does.
        felt = not (self.target >= 100 and self.listens) or self.accepting["not_accepted"] > 0
        # A service that cannot open a file may exit. The fault has then done its work.
        has_exited = bool(self.limits) and not any(living(one["pid"], one["start"]) for one in self.limits)
        return {
            "present": bool(own) or has_exited,
            "exited": has_exited,
            "effective": felt and max(self.most, percent) >= self.target - TOLERANCE,
            "measured": "connections not accepted"
            if self.target >= 100 and self.listens
            else "share of the lowered limit in use",
            "target_percent": self.target,
            "percent": percent,
            "highest_percent": max(self.most, percent),
            "processes": [{key: each[key] for key in ("pid", "soft", "lowered")} for each in own[:10]],
            "connections": dict(self.accepting),
        }

    @staticmethod
    def revert(undo: Mapping[str, Any]) -> None:
        """Restore the limits, also for processes started since; limits of other faults stay in place."""
        others = [each for other in ACTIVE.records(undo["name"]) for each in other.get("limits", [])]
        limits = {(each["pid"], each["start"]): each for each in undo["limits"]}
        inherited = {each["lowered"]: each for each in undo["limits"]}
        left = [process for key in limits if (process := living(*key)) is not None]
        for process in {*left, *processes.of_units([undo["unit"]])}:
            with contextlib.suppress(OSError, ValueError):
                soft, hard = _limit(process.pid)
                ours = limits.get(process.key) or inherited.get(soft)
                if ours is None:
                    continue
                kept = [each["lowered"] for each in others if (each["pid"], each["start"]) == process.key]
                wanted = min([ours["soft"], hard, *kept])
                if wanted != soft:
                    set_limit(process.pid, wanted, hard)


def set_limit(pid: int, soft: int, hard: int) -> None:
    """Set a process's open-file limit, as the process's own user: this needs no CAP_SYS_RESOURCE."""
    status = Path(f"/proc/{pid}/status").read_text(errors="replace")
    done = subprocess.run(
        ["prlimit", f"--pid={pid}", f"--nofile={soft}:{hard}"],
        capture_output=True,
        text=True,
        check=False,
        timeout=20,
        user=own_limits.key_of(status, "Uid"),
        group=own_limits.key_of(status, "Gid"),
        extra_groups=[],
    )
    if done.returncode != 0 and Path(f"/proc/{pid}").exists():
        raise RuntimeError(f"prlimit: {done.stderr.strip()}")


def _limit(pid: int) -> tuple[int, int]:
    return parse_limit(Path(f"/proc/{pid}/limits").read_text(encoding="ascii"))


def _open_numbers(pid: int) -> list[int]:
    return [int(path.name) for path in Path(f"/proc/{pid}/fd").iterdir()]


def _sockets(pid: int) -> set[int]:
    """Return the inodes of the sockets that a process has open."""
    inodes = set()
    for number in _open_numbers(pid):
        with contextlib.suppress(OSError):
            match = re.fullmatch(r"socket:\[([0-9]+)\]", str(Path(f"/proc/{pid}/fd/{number}").readlink()))
            if match:
                inodes.add(int(match[1]))
    return inodes


def _listeners(inodes: set[int], process: str) -> dict[tuple[str, int], int]:
    backlogs: dict[tuple[str, int], int] = {}
    for name in ("tcp", "tcp6"):
        with contextlib.suppress(OSError):
            table = Path(f"/proc/{process}/net/{name}").read_text(encoding="ascii")
            for address, backlog in parse_listeners(table, inodes).items():
                backlogs[address] = backlogs.get(address, 0) + backlog  # a port may have a socket in both
    return backlogs
