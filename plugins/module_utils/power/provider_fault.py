# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Common steps of all faults that a provider applies to a node from outside.

An active fault has a journal, `cut.FAULT.NODE.json`, beside the program's lock. If the process dies, its
successor continues from there; if none is left, `heal` reverts the fault.
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import time
from collections.abc import Iterator
from pathlib import Path
from threading import Barrier
from typing import Any, ClassVar, Generic, Optional, TypeVar, cast

from ..agent.ledger import Ledger
from ..lab.command import LabError
from ..lab.paths import LabPaths
from ..linux.files import write_json
from ..record_format import FORMAT
from ..run_clock import RunClock
from .switch import Record, Switch
from .switches import staged_switch

# Seconds that a program may start late, and between two entries of evidence.
LATE_S, ENTRY_EVERY_S = 1.0, 1.0
# Seconds for a node to answer ssh after power-on, multiplied by its switch's patience.
BOOT_S = 60.0
# Seconds for retries if a switch does not answer when a node is switched on, multiplied by its patience.
INSIST_S = 6.0
# Seconds between checks that the job still exists.
WATCH_EVERY_S = 0.1
# The locks that the processes of a program hold (power.py).
KEEPERS = ("keeper-1", "keeper-2")

AnySwitch = TypeVar("AnySwitch", bound=Switch)


def power_dir(lab: LabPaths) -> Path:
    """Return the folder of all power programs of a lab."""
    return lab.home / "power"


def works(folder: Path) -> bool:
    """Return whether any process of a program is alive."""
    return any(is_locked(folder / name) for name in KEEPERS)


def is_locked(path: Path) -> bool:
    """Return whether a process holds a lock; several processes may check at once."""
    try:
        with path.open() as file:
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
            return False
    except FileNotFoundError:
        return False
    except BlockingIOError:
        return True


def cut_entries(lab: LabPaths, name: str = "*") -> list[tuple[Path, Record]]:
    """Return the journals, with their paths, of faults not yet reverted, for one run or all."""
    entries = []
    for path in sorted(power_dir(lab).glob(f"{name}/cut.*.json")):
        with contextlib.suppress(OSError, ValueError):
            entries.append((path, dict(json.loads(path.read_text(encoding="utf-8")))))
    return entries


def living_runs(lab: LabPaths) -> list[str]:
    """Return the names of runs whose power program is alive."""
    return sorted(path.parent.name for path in power_dir(lab).glob("*/job.json") if works(path.parent))


def active_faults(lab: LabPaths, node: str) -> Iterator[Record]:
    """Yield the provider's active faults on a node, with times in seconds since the epoch."""
    for path, entry in cut_entries(lab):
        if entry["node"] != node or not entry["applied"] or "last" in entry:
            continue
        try:
            job = json.loads((path.parent / "job.json").read_text(encoding="utf-8"))
        except (OSError, ValueError):  # the program is just ending
            continue
        (fault,) = [one for one in job["faults"] if (one["id"], one["node"]) == (entry["id"], node)]
        until_s = job["start_wall_ns"] / 1e9 + fault["end_s"]
        yield {
            "fault": entry["id"],
            "type": entry["type"],
            "action": entry["action"],
            "run": job["run"],
            "since_s": entry["ended_ns"] / 1e9,
            "until_s": until_s,
            "left_s": round(until_s - time.time(), 3),
            "trace": path.name,
        }


class ProviderFault(Generic[AnySwitch]):
    """One fault on one node, with the same steps as in the agent: check, apply, prove, revert, record.

    Subclasses implement `_prepare`, `_apply`, `_look`, `_evidence`, `_end` and `_revert`.
    """

    kind: ClassVar[str]

    def __init__(self, folder: Path, job: Record, fault: Record, together: Optional[Barrier] = None):
        self.folder, self.fault = folder, fault
        self.together = together or Barrier(1)
        """Shared by all nodes of the fault."""
        self.paths = LabPaths(Path(job["state_dir"]), job["testbed_id"])
        self.clock = RunClock(job["start_wall_ns"])
        records = Path(job["records"]) / f"power-{fault['node']}"
        records.mkdir(parents=True, exist_ok=True)
        self.ledger = Ledger(records / "ledger.jsonl", fault["node"], self.clock)
        self.entry_path = folder / f"cut.{fault['id']}.{fault['node']}.json"

    def write(self, event: str, **fields: Any) -> None:
        """Write an event of the fault into the run's ledger."""
        self.ledger.write(event, self.fault["id"], self.kind, **fields)

    def live(self) -> None:
        """Run all steps, from where a predecessor stopped; errors go to the ledger."""
        try:
            self._live()
        except Exception as error:
            message = str(error) if isinstance(error, LabError) else f"{type(error).__name__}: {error}"
            self.write("error", message=message)
            # if even that fails, the journal stays for a successor or `heal`
            with contextlib.suppress(Exception):
                if (entry := self._entry()) is not None:
                    self._revert(self._switch(), entry)
                    self.entry_path.unlink(missing_ok=True)

    def _switch(self) -> AnySwitch:
        """Return the node's switch, with the settings in the program's folder; raises LabError."""
        return cast(AnySwitch, staged_switch(self.paths, self.folder, self.fault["node"]))

    def _prepare(self, switch: AnySwitch) -> Record:
        """Return the journal fields of this fault type; raises LabError if the fault is not possible."""
        return {}

    def _apply(self, switch: AnySwitch, entry: Record) -> Record:
        """Apply the fault and record it in the journal and the ledger; returns the journal's entry."""
        raise NotImplementedError

    def _look(self, switch: AnySwitch, entry: Record) -> None:
        """Observe the node once while the fault is active."""

    def _evidence(self, switch: AnySwitch, entry: Record) -> Record:
        """Return `present`, `effective` and measurements."""
        raise NotImplementedError

    def _end(self, switch: AnySwitch, entry: Record) -> None:
        """Revert the fault, and prove that it is gone."""
        raise NotImplementedError

    def _revert(self, switch: AnySwitch, entry: Record) -> None:
        """Revert the fault after an error."""
        raise NotImplementedError

    @staticmethod
    def ails(switch: AnySwitch, entry: Record) -> bool:
        """Return whether the fault still affects the node."""
        raise NotImplementedError

    @staticmethod
    def tidy(switch: AnySwitch, path: Path, entry: Record) -> None:
        """Remove what is left on a node that `heal` has restored; `path` is the journal's."""

    @staticmethod
    def heal(switch: AnySwitch, entry: Record, others: list[Record]) -> None:
        """Revert the fault, whatever the plan; `others` stay active. Called with the lab locked."""
        raise NotImplementedError

    def _live(self) -> None:
        if self.fault["id"] in self.ledger.faults_with(("record", "error")):
            return
        entry = self._entry()
        if entry is None:
            entry = self._check()
            if entry is None or not self._until(self.fault["start_s"]):
                return
        switch = self._switch()
        if not entry["applied"]:
            entry = self._apply(switch, entry)
        if "last" not in entry and not self._hold(switch, entry):
            return
        self._end(switch, entry)

    def _entry(self) -> Optional[Record]:
        try:
            return dict(json.loads(self.entry_path.read_text(encoding="utf-8")))
        except (OSError, ValueError):
            return None

    def _until(self, offset_s: float) -> bool:
        """Wait until `offset_s` of the run; returns whether the job still exists then."""
        while (left_s := offset_s - self.clock.now_s()) > 0:
            if not self._wanted():
                return False
            time.sleep(min(left_s, WATCH_EVERY_S))
        return self._wanted()

    def _wanted(self) -> bool:
        return (self.folder / "job.json").exists()

    def _check(self) -> Optional[Record]:
        """Check the node before the start, and record in the journal what the end needs."""
        reasons = []
        entry: Record = {key: self.fault[key] for key in ("id", "node", "action")}
        entry.update(type=self.kind, applied=False)
        try:
            switch = self._switch()
            if not self._until(self.fault["start_s"] - switch.check_ahead_s):
                return None
            late_s = self.clock.now_s() - self.fault["start_s"]
            if late_s > LATE_S:
                reasons.append(f"its power program started {late_s:.1f} s late")
            entry.update(note=self._note(switch), **self._prepare(switch))
        except LabError as error:
            reasons.append(str(error))
        self.write(
            "check", able=not reasons, reasons=reasons, feels=False, lapses=False, action=entry["action"]
        )
        if reasons:
            return None
        entry["format"] = FORMAT
        write_json(self.entry_path, entry, durable=True)
        return entry

    def _note(self, switch: AnySwitch) -> Record:
        """Return how to switch the node on again; if it is off, as noted by the fault that cut it."""
        if not switch.running():
            for _path, entry in cut_entries(self.paths):
                if entry["node"] == self.fault["node"]:
                    return dict(entry["note"])
        return switch.note()

    def _applied(self, entry: Record, began_ns: int, **fields: Any) -> Record:
        """Record in the journal and the ledger that the fault took effect between `began_ns` and now."""
        ended_ns = time.time_ns()
        entry = {**entry, **fields, "applied": True, "ended_ns": ended_ns}
        write_json(self.entry_path, entry, durable=True)
        self.write("apply", felt_ns=ended_ns, resolution_ms=round((ended_ns - began_ns) / 1e6, 3))
        return entry

    def _keep(self, switch: AnySwitch, entry: Record) -> None:
        """Do what must be repeated while the fault is active."""

    def _hold(self, switch: AnySwitch, entry: Record) -> bool:
        """Observe the node and record evidence until the end; returns False if the job is gone."""
        count, every_s = 0, switch.look_every_s
        looks_per_entry = max(1, round(ENTRY_EVERY_S / every_s))
        at_s = self.clock.now_s()
        unseen: Optional[str] = None
        while True:
            try:
                self._keep(switch, entry)
            except LabError as error:  # tried again in the next round
                unseen = str(error)
            at_s = max(at_s + every_s, self.clock.now_s())
            if at_s > self.fault["end_s"] - 0.1:
                return self._until(self.fault["end_s"])
            if not self._until(at_s):
                return False
            with contextlib.suppress(LabError):  # the evidence will show it
                self._look(switch, entry)
            count += 1
            if count % looks_per_entry == 0 or at_s + every_s > self.fault["end_s"] - 0.1:
                self.write("evidence", **self._seen(switch, entry, unseen))
                unseen = None

    def _seen(self, switch: AnySwitch, entry: Record, unseen: Optional[str] = None) -> Record:
        """Return the evidence; if the switch does not answer, there is only a reason."""
        try:
            evidence = self._evidence(switch, entry)
        except LabError as error:
            return {"present": False, "effective": False, "reason": str(error)}
        return {**evidence, **({"reason": unseen} if unseen and not evidence["present"] else {})}

    def _last(self, switch: AnySwitch, entry: Record) -> Record:
        """Record the last evidence; from then on, the fault no longer keeps the node off."""
        if "last" not in entry:
            entry["last"] = self._seen(switch, entry)
            self.write("evidence", **entry["last"])
            write_json(self.entry_path, entry)
        return dict(entry["last"])

    def _kept_off(self) -> bool:
        """Return whether another fault of any running program keeps the node off."""
        return self._held_beside("off")

    def _held_beside(self, action: str) -> bool:
        """Return whether another active fault of any running program has this action on the node."""
        return any(
            entry["node"] == self.fault["node"]
            and entry["action"] == action
            and entry["applied"]
            and "last" not in entry
            for path, entry in cut_entries(self.paths)
            if path != self.entry_path and (path.parent == self.folder or works(path.parent))
        )

    def _switch_on(self, switch: AnySwitch, entry: Record) -> None:
        """Switch the node on, unless it is on, another fault keeps it off, or the lab is being removed."""
        if switch.running() or self._kept_off():
            return
        with switch.exclusively():
            if self._wanted():
                switch.on(entry["note"])

    def _insist(self, switch: AnySwitch, entry: Record) -> None:
        """Switch the node on, with retries if the switch does not answer. Raises LabError."""
        deadline_s = time.monotonic() + INSIST_S * switch.patience
        while True:
            try:
                return self._switch_on(switch, entry)
            except LabError:
                if time.monotonic() > deadline_s or not self._wanted():
                    raise
            time.sleep(switch.look_every_s)

    def _await(self, switch: AnySwitch, entry: Record) -> bool:
        """Wait until the node answers or another fault keeps it off; returns whether that happened."""
        deadline_s = time.monotonic() + BOOT_S * switch.patience
        while time.monotonic() < deadline_s and self._wanted():
            if switch.answers() or self._kept_off():
                return True
            with contextlib.suppress(LabError):  # tried again
                self._switch_on(switch, entry)
            time.sleep(max(WATCH_EVERY_S, switch.look_every_s / 4))
        return False
