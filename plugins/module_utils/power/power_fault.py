# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Power faults: cut a node's power, or make it reboot or panic; a cut can lose data not fsynced."""

from __future__ import annotations

import contextlib
import threading
import time
from pathlib import Path
from typing import Any, Callable, ClassVar, Optional

from ..lab.command import LabError
from ..linux.files import write_json
from ..waiting import wait_until
from .provider_fault import ProviderFault
from .switch import Record, Switch
from .witness import Witness

# Seconds for a node to go down by itself, multiplied by its switch's patience.
SHUTDOWN_S = 30.0
# Further seconds for a unit that does not stop, which systemd by default kills after that time.
STOP_TIMEOUT_S = 90.0
# Seconds from a node's ssh greeting until it reports its boot id, multiplied by its switch's patience.
LET_IN_S = 6.0
# Seconds for which a node's cut waits for those of the other nodes.
TOGETHER_S = 1.0
# Actions that the node carries out itself.
OWN_ACT: dict[str, Callable[[Switch], None]] = {
    "reboot": lambda switch: switch.reboot(),
    "panic": lambda switch: switch.panic(),
}


def _witness(switch: Switch, journal: Path) -> Witness:
    """Return the test files of one fault of one run."""
    return switch.witness(f"witness-{journal.parent.name}-{journal.stem}")


class PowerFault(ProviderFault[Switch]):
    """A crash, reboot or panic, or a node that is off until the fault ends."""

    kind: ClassVar[str] = "power"

    def __init__(self, *arguments: Any):
        super().__init__(*arguments)
        self.looks = {"sent": 0, "answered": 0}
        self.answered_s: Optional[float] = None

    @property
    def _off(self) -> bool:
        return bool(self.fault["action"] == "off")

    @property
    def _loses(self) -> bool:
        return bool(self.fault.get("lose_unsynced"))

    def _prepare(self, switch: Switch) -> Record:
        reasons = switch.refuses(self.fault["action"], self._loses)
        if reasons:
            raise LabError("; ".join(reasons))
        if self._loses:
            with contextlib.suppress(OSError):  # another fault has stopped the disk; `write` tries again
                _witness(switch, self.entry_path).prepare()
        return {
            "killed": None,
            "answered_s": None,
            "boot_id": switch.boot_id(),
            "lose_unsynced": self._loses,
        }

    def _apply(self, switch: Switch, entry: Record) -> Record:
        began_ns = time.time_ns()
        if self.fault["action"] in OWN_ACT:
            return self._applied(entry, began_ns, killed=self._have_it_go_down(switch, entry))
        if self._loses:
            return self._cut_and_lose(switch, entry, began_ns)
        return self._applied(entry, began_ns, killed=switch.cut_together(self._await_others, False))

    def _have_it_go_down(self, switch: Switch, entry: Record) -> Optional[int]:
        """Make the node go down by itself; returns how many of this machine's processes ended."""
        old = switch.processes()
        patience_s = SHUTDOWN_S * switch.patience + STOP_TIMEOUT_S
        if switch.boot_id() == entry["boot_id"]:  # else a previous worker has done it
            OWN_ACT[self.fault["action"]](switch)

        def is_down() -> bool:
            if not self._wanted():
                raise LabError(f"the run was stopped before {switch.name} went down")
            return bool(switch.boot_id() != entry["boot_id"])

        if not wait_until(is_down, patience_s):
            raise LabError(f"{switch.name} did not go down within {patience_s:g} s")
        return len(old - switch.processes()) if old else None

    def _cut_and_lose(self, switch: Switch, entry: Record, began_ns: int) -> Record:
        witness = _witness(switch, self.entry_path)
        with switch.cutting():
            if switch.running():
                with contextlib.suppress(OSError):  # a predecessor has stopped the disk; `read` tells
                    witness.write()
            entry = self._applied(entry, began_ns, killed=switch.cut_together(self._await_others, True))
            if self._off and witness.needs_no_node:  # the disk may take the rest of a short fault
                self._look(switch, entry)
                self.write("evidence", **self._seen(switch, entry))
            switch.recover_disk()
            entry["disk"] = witness.read() if witness.needs_no_node else None
            write_json(self.entry_path, entry)
            return entry

    def _await_others(self) -> None:
        """Wait until the fault's other nodes are ready for the cut too, but not for one that hangs."""
        with contextlib.suppress(threading.BrokenBarrierError):
            self.together.wait(TOGETHER_S)

    def _keep(self, switch: Switch, entry: Record) -> None:
        """Keep the node switched on until it answers, unless it should be off."""
        if not self._off and entry["answered_s"] is None:
            self._switch_on(switch, entry)

    def _look(self, switch: Switch, entry: Record) -> None:
        """Check once whether the node answers, unless it has already come back."""
        self.answered_s = entry["answered_s"]
        if self.answered_s is not None and not self._off:
            return
        self.looks["sent"] += 1
        if switch.answers():
            self.looks["answered"] += 1
            if self.answered_s is None:
                self.answered_s = round((time.time_ns() - entry["ended_ns"]) / 1e9, 3)
                entry["answered_s"] = self.answered_s
                write_json(self.entry_path, entry)

    def _evidence(self, switch: Switch, entry: Record) -> Record:
        if self._off:
            present = not switch.running()
            boot_id = None if present else switch.boot_id()
            effective = present and self.looks["sent"] > self.looks["answered"]
        else:
            boot_id = switch.boot_id()
            present = effective = boot_id != entry["boot_id"]
        lost = entry.get("disk") or {}
        return {
            "present": present,
            "effective": effective and all(lost.values()),
            "killed": entry["killed"],
            "boot_id_before": entry["boot_id"],
            "boot_id": boot_id,
            "asked": dict(self.looks),
            "answered_s": entry["answered_s"],
            **lost,
        }

    def _end(self, switch: Switch, entry: Record) -> None:
        """Record the last evidence, switch the node on, and prove that it is back."""
        last = self._last(switch, entry)
        began_ns = time.time_ns()
        self._insist(switch, entry)
        ended_ns = time.time_ns()
        self.write("revert", felt_ns=ended_ns, resolution_ms=round((ended_ns - began_ns) / 1e6, 3))
        back = self._await(switch, entry)
        kept_off = self._kept_off()
        # an ssh server greets before it accepts logins
        wait_s = LET_IN_S * switch.patience if back and not kept_off else 0.0
        last["boot_id_after"] = wait_until(switch.boot_id, wait_s)
        if (self._off or last.get("answered_s") is None) and back and not kept_off:
            down_ns = ended_ns if self._off else entry["ended_ns"]
            last["answered_s"] = round((time.time_ns() - down_ns) / 1e9, 3)
        left = [] if switch.running() or kept_off else [f"{switch.name} is off"]
        if switch.running() and entry["note"]:
            last["limits_kept"] = switch.note() == entry["note"]
        if self._loses:
            left += self._say_what_was_lost(switch, last)
        booted = kept_off or last["boot_id_after"] not in (None, entry["boot_id"])
        self.write("gone", traces=left, probe_passed=back and booted)
        self.write("record", **last)
        self.entry_path.unlink(missing_ok=True)

    def _say_what_was_lost(self, switch: Switch, last: Record) -> list[str]:
        """Add the state of the test files to `last`; returns what such a cut should not have left."""
        witness = _witness(switch, self.entry_path)
        lost = witness.read()
        if lost is None:
            return ["the test files on the disk could not be read"]
        last.update(lost)
        if switch.running():
            with contextlib.suppress(LabError):
                witness.remove()
        wrong = {
            "synced_kept": "the fsynced test file was lost",
            "unsynced_lost": "the test file without fsync was kept",
        }
        return [words for key, words in wrong.items() if not lost[key]]

    def _revert(self, switch: Switch, entry: Record) -> None:
        self._insist(switch, entry)

    @staticmethod
    def ails(switch: Switch, entry: Record) -> bool:
        """Return whether the node is still off."""
        return not switch.running()

    @staticmethod
    def tidy(switch: Switch, path: Path, entry: Record) -> None:
        """Remove the test files of a cut that was to lose data not fsynced."""
        if entry.get("lose_unsynced"):
            _witness(switch, path).remove()

    @staticmethod
    def heal(switch: Switch, entry: Record, others: list[Record]) -> None:
        """Switch the node on, whatever the plan. Called with the lab locked."""
        switch.on(entry["note"])
