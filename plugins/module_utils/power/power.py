# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The power program: applies a provider's faults to its nodes, from this machine and on its own clock.

Each run has two processes: one holds the lock and works, the other waits for the lock. Each has a keeper, a
small shell loop that restarts it until the job is done. So the faults continue even if the controller, both
processes or both keepers die. Progress is kept in a journal beside the lock: the next worker continues from
there, and `heal` reverts what is left if all of them die.

`python3 power.pyz FOLDER` runs one of the two. The folder holds `job.json`: `{run, testbed_id, state_dir,
start_wall_ns, records, faults: [{id, type, node, start_s, end_s, action, ...}]}`, and `switches.json`, which
only root can read, with the settings of each node's switch. The events of each fault go to
`RECORDS/power-NODE/ledger.jsonl`, in the format of the nodes' own ledgers.
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import shutil
import sys
import threading
import time
from collections import Counter
from collections.abc import Mapping
from pathlib import Path
from typing import Any, Callable, Optional

from ..agent.unit import NICE
from ..lab.cgroup import systemd_is_init
from ..lab.command import LabError, run
from ..lab.lock import locked
from ..lab.paths import LabPaths
from ..linux.files import write_json
from ..record_format import FORMAT, UnknownFormat, require_known_format
from ..waiting import wait_until
from .disk_fault import DiskFault
from .power_fault import PowerFault
from .provider_fault import (
    BOOT_S,
    KEEPERS,
    WATCH_EVERY_S,
    ProviderFault,
    cut_entries,
    is_locked,
    power_dir,
    works,
)
from .switch import NoSuchNode, Record, Switch
from .switches import FILE, staged_switch, write_switches

KINDS: dict[str, type[ProviderFault[Any]]] = {kind.kind: kind for kind in (PowerFault, DiskFault)}
# Seconds for a program to start, and to stop when told to.
START_S, STOP_S = 60.0, 60.0
# The lock is held until both the keeper and the process that it started are dead.
# Where the kernel schedules by session, a process's own priority counts only within that.
KEEP = f"""# Starts the power program again until its job is done.
cd /
exec < /dev/null >> "$1/log" 2>&1 9> "$1/$3"
flock 9
echo {NICE} 2> /dev/null > /proc/self/autogroup
while [ -e "$1/job.json" ] && ! "$2" "$1/power.pyz" "$1"; do sleep 1; done
"""


class Program:
    """All faults of one run, in the process that holds the lock."""

    def __init__(self, folder: Path):
        self.folder = folder
        self.job = dict(json.loads((folder / "job.json").read_text(encoding="utf-8")))

    def work(self) -> None:
        """Run all faults in parallel."""
        node_counts = Counter(fault["id"] for fault in self.job["faults"])
        together = {name: threading.Barrier(count) for name, count in node_counts.items()}
        faults = [
            KINDS[fault["type"]](self.folder, self.job, fault, together[fault["id"]])
            for fault in self.job["faults"]
        ]
        threads = [threading.Thread(target=fault.live, daemon=True) for fault in faults]
        for thread in threads:
            thread.start()
        while any(thread.is_alive() for thread in threads):
            if not (self.folder / "job.json").exists():
                os._exit(0)  # a thread may be waiting for the lock of a lab that is being removed
            time.sleep(WATCH_EVERY_S)
        with contextlib.suppress(OSError):
            write_json(self.folder / "done.json", {"ended_wall_ns": time.time_ns()})


def start(lab: LabPaths, job: Record, switches: Mapping[str, Record], archive: bytes, python: str) -> None:
    """Stage and start the power program of a run; raises LabError if it does not start.

    `switches` holds the settings of each node's switch, as `switches.switch_of` expects them.
    """
    folder = power_dir(lab) / job["run"]
    forget(lab)
    try:
        folder.mkdir(parents=True)
        folder.chmod(0o700)
        write_switches(folder, switches)
    except FileExistsError:
        raise LabError(f"run: given {job['run']!r}, which already has a power program") from None
    except PermissionError as error:
        raise LabError(f"{error}: power and disk faults need root on this machine") from None
    (folder / "power.pyz").write_bytes(archive)
    (folder / "keep").write_text(KEEP, encoding="utf-8")
    write_json(folder / "job.json", {"format": FORMAT, **job})
    try:
        for name in KEEPERS:
            run([*_apart(job, name), "sh", str(folder / "keep"), str(folder), python, name])
        if not wait_until(lambda: is_locked(folder / "lock") or (folder / "done.json").exists(), START_S):
            raise LabError(f"the power program of the run {job['run']} did not start; see {folder / 'log'}")
    except LabError:
        (folder / "job.json").unlink()  # this ends the keepers
        raise


def _apart(job: Record, name: str) -> list[str]:
    """Return the command prefix that starts a process outside this session and its process tree.

    It gets the priority of the agents, or busy nodes would delay their own power cut.
    """
    if os.geteuid() != 0:
        return ["setsid", "--fork"]
    if not systemd_is_init():
        return ["nice", f"--adjustment={NICE}", "setsid", "--fork"]
    unit = f"--unit=foundation-testbed-power-{job['testbed_id']}-{job['run']}-{name}"
    kept = ["--property=KillMode=process", "--property=OOMPolicy=continue", f"--nice={NICE}"]
    return ["systemd-run", "--quiet", "--collect", unit, *kept, "--"]


def forget(lab: LabPaths) -> None:
    """Remove the folders of programs that have ended and reverted all their faults."""
    for path in power_dir(lab).glob("*/done.json"):
        _forget(path.parent)


def _forget(folder: Path) -> bool:
    """Remove a program's folder unless its journal has a fault to revert; returns whether it did."""
    if list(folder.glob("cut.*.json")):
        return False
    _remove(folder)
    return True


def await_end(lab: LabPaths, name: str, timeout_s: float) -> bool:
    """Wait until a run's program has ended; returns whether it has, with all its faults reverted."""
    folder = power_dir(lab) / name

    def ended() -> bool:
        return (folder / "done.json").exists() or not folder.exists()

    wait_until(lambda: ended() or not works(folder), timeout_s, 0.1)
    if not ended():
        return False
    return _forget(folder)


def stop(lab: LabPaths, name: str = "*") -> list[str]:
    """Stop the power program of one run, or all; returns the names of their runs. Raises LabError."""
    jobs = sorted(power_dir(lab).glob(f"{name}/job.json"))
    living = [job.parent for job in jobs if works(job.parent)]
    for job in jobs:
        job.unlink(missing_ok=True)
    for folder in living:
        if not wait_until(_idle(folder), STOP_S):
            raise LabError(f"the power program of the run {folder.name} did not stop")
    return [folder.name for folder in living]


def heal(lab: LabPaths, name: str = "*") -> Record:
    """Stop one run's power program, or all, and revert their faults; returns `{"stopped", "restored"}`.

    Waits until the nodes answer, or until their boot timeout. A fault that cannot be reverted stays in its
    journal; a LabError reports all of these.
    """
    is_idle = os.access(power_dir(lab), os.R_OK) and not any(power_dir(lab).glob("*"))
    if not lab.home.exists() or (is_idle and not os.access(lab.home, os.W_OK)):  # as after a run under sudo
        return {"stopped": [], "restored": []}
    stopped = stop(lab, name)
    healed: list[tuple[Record, Path, Switch]] = []
    refused: list[str] = []
    with locked(lab):
        for path, entry in cut_entries(lab, name):
            try:
                switch = _ailing(lab, path, entry)
                if switch is not None:
                    others = [e for p, e in cut_entries(lab) if p != path and e["node"] == entry["node"]]
                    KINDS[entry["type"]].heal(switch, entry, others)
                    healed.append((entry, path, switch))
            except LabError as error:  # continue with the others
                refused.append(f"{entry['node']}: {error}")
                continue
            path.unlink(missing_ok=True)
        for folder in sorted(power_dir(lab).glob(name)):
            _forget(folder)
        _tidy(lab)
    switches = [switch for _entry, _path, switch in healed]
    patience = max((switch.patience for switch in switches), default=1.0)
    wait_until(lambda: all(switch.answers() for switch in switches), BOOT_S * patience)
    for entry, path, switch in healed:
        with contextlib.suppress(LabError):  # the node is not back; its release removes the files
            KINDS[entry["type"]].tidy(switch, path, entry)
    if refused:
        raise LabError("; ".join(refused))
    return {"stopped": stopped, "restored": [switch.name for switch in switches]}


def _tidy(lab: LabPaths) -> None:
    """Remove the lab's folder if nothing else is in it, as for bare-metal hosts."""
    with contextlib.suppress(OSError):
        power_dir(lab).rmdir()
    if {path.name for path in lab.home.glob("*")} <= {"power-records"}:
        shutil.rmtree(lab.home, ignore_errors=True)
        with contextlib.suppress(OSError):
            lab.home.parent.rmdir()


def to_heal(lab: LabPaths, name: str = "*") -> Record:
    """Return what `heal` would do, without changing anything; raises LabError."""
    jobs = sorted(power_dir(lab).glob(f"{name}/job.json"))
    ailing = {entry["node"] for path, entry in cut_entries(lab, name) if _ailing(lab, path, entry)}
    return {"stopped": [job.parent.name for job in jobs if works(job.parent)], "restored": sorted(ailing)}


def _ailing(lab: LabPaths, path: Path, entry: Record) -> Optional[Switch]:
    """Return the switch of a node that a fault still affects, else None; raises LabError."""
    try:
        require_known_format(entry, path)
        switch = staged_switch(lab, path.parent, entry["node"])
    except UnknownFormat as error:
        raise LabError(str(error)) from None
    except NoSuchNode:
        return None
    kind = KINDS[entry["type"]]
    # if the program died before it recorded the cut, the machine may still be going down
    wait_s = 0.0 if entry["applied"] else switch.settle_s
    return switch if wait_until(lambda: kind.ails(switch, entry), wait_s, 0.5) else None


def _idle(folder: Path) -> Callable[[], bool]:
    return lambda: not works(folder)


def _remove(folder: Path) -> None:
    """Remove a program's folder, its job first, so that no process starts working on it."""
    for name in ("job.json", "done.json", "power.pyz", "keep", "log", "lock", *KEEPERS, FILE):
        (folder / name).unlink(missing_ok=True)
    for path in folder.glob("cut.*.json"):
        path.unlink(missing_ok=True)
    with contextlib.suppress(OSError):
        folder.rmdir()


def main(arguments: list[str]) -> int:
    """Work on the job of a folder once no other process does; returns the exit status."""
    (name,) = arguments
    folder = Path(name)
    with (folder / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (folder / "done.json").exists() and (folder / "job.json").exists():
            Program(folder).work()
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
