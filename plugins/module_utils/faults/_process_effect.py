# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The evidence of a process fault: what has become of the processes that it hit, and of their units."""

from __future__ import annotations

import time
from collections.abc import Iterable, Mapping
from typing import Any, Optional

from ..linux import processes
from ..linux.processes import Process
from ..linux.service_units import UnitState
from . import _process_units
from ._process_hits import Hits
from ._process_markers import Keeper

# Seconds between two searches for new processes to stop.
PAUSE_LOOK_S = 0.05
# How many processes the ledger lists; it counts all.
NAMED = 10

Proof = dict[str, Any]
"""Whether a fault is `present` and `effective`, with the figures of its action."""


def own_unit(process: Process) -> bool:
    """Whether a process belongs to a service that can restart it."""
    return process.unit.endswith(".service") and not processes.PROTECTED_UNITS.fullmatch(process.unit)


class Effect:
    """One look at a fault's processes, and at its units `before` it and `now`.

    All actions have the same `figures`. Each `of_` method returns the proof of one action.
    """

    def __init__(self, hits: Hits, before: Mapping[str, UnitState], now: Mapping[str, UnitState]):
        self.hits = hits
        self.before = before
        self.now = now
        self.alive = hits.alive()

    def figures(self, began_s: float) -> dict[str, Any]:
        """Return the processes that were hit, and the state of each unit."""
        hit = self.hits.latest()
        last_hit_s = self.hits.last_round_s or began_s
        return {
            "hit": self.hits.count,
            "alive": self.alive,
            "without_unit": sum(not own_unit(process) for process in hit),
            "processes": [process.as_record() for process in hit[-NAMED:]],
            "units": {
                name: {"hit": self.hits.by_unit[name], **_unit_figures(self.before[name], state, last_hit_s)}
                for name, state in self.now.items()
            },
        }

    def being_stopped(self) -> list[str]:
        """Return the units that are shutting down in good order, which takes time."""
        return _process_units.being_stopped(self.before, self.now)

    def waiting_to_stop(self) -> list[str]:
        """Return the units whose stop waits for that of others. This proves no fault; a longer one may."""
        return [name for name, state in self.now.items() if state.is_going_down and not state.stopping]

    def of_signal(self, may_be_survived: bool) -> Proof:
        """Check that the processes have ended after a single signal.

        A process that waits for the disk dies only afterwards, but runs no further after SIGKILL.
        """
        has_hit = self.hits.count > 0
        return {"present": has_hit or may_be_survived, "effective": has_hit and not self.alive}

    def of_hold(self, stopping: list[str], still_at_work: Iterable[Process], lacks_ban: bool) -> Proof:
        """Check that the units are down or `stopping` because of the fault, and that nothing starts them."""
        at_work = {process.unit for process in still_at_work}
        dead = not at_work  # a busy systemd may not have begun the job that stops a unit
        down = all(not state.wanted or (state.job and dead) for state in self.now.values())
        return _with_stopping(down and not lacks_ban, at_work.issubset(stopping), stopping)

    def of_stop(self, stopping: list[str], lacks_ban: bool) -> Proof:
        """Check that the units are `stopping`, or down with fewer processes: `KillMode=` may spare some."""
        is_under_way = all(not state.wanted or state.job for state in self.now.values())
        has_acted = bool(stopping) or self.alive < len(self.hits.latest())
        are_down = not any(state.wanted for state in self.now.values())
        return _with_stopping(is_under_way and not lacks_ban, are_down and has_acted, stopping)

    def of_managed_hold(self, stopping: list[str]) -> Proof:
        """Check only that the processes have ended: their manager may start the units again at any time."""
        has_ended = not self.hits.alive() or bool(stopping)
        return _with_stopping(True, self.hits.count > 0 and has_ended, stopping)

    def of_pause(self, keeper: Optional[Keeper]) -> Proof:
        """Check that all processes are stopped, except new ones that the keeper has not had time to stop."""
        started_s = time.clock_gettime(time.CLOCK_BOOTTIME) - 4 * PAUSE_LOOK_S
        running = [p for p in self.hits.targets() if not p.stopped and p.started_s < started_s]
        set_going = self.hits.take_set_going()
        keeps = keeper is not None and keeper.is_alive()
        return {
            "present": keeps and not running and not set_going,
            "effective": bool(self.hits.seen_stopped),
            "stopped": len(self.hits.seen_stopped),
            "set_going": set_going,
            "looks": dict(self.hits.looks),
        }

    def of_crash_loop(self, keeper: Optional[Keeper], interval_s: float) -> Proof:
        """Check that the keeper still kills on time."""
        late_s = time.monotonic() - self.hits.last_round_s - interval_s
        keeps = keeper is not None and keeper.is_alive() and late_s < 1.0
        return {"present": keeps, "effective": self.hits.count > 0, "rounds": self.hits.rounds}

    def of_restart(self) -> Proof:
        """Check that each unit has started again without its old processes, or is stopping in order to."""
        is_new = {name: state.invocation != self.before[name].invocation for name, state in self.now.items()}
        under_way = all(is_new[name] or state.job for name, state in self.now.items())
        unfinished = {name for name in self.now if not is_new[name]}
        unfinished.update(process.unit for process in self.hits.latest() if processes.lives(process))
        stopping = self.being_stopped()
        return _with_stopping(under_way, unfinished.issubset(stopping), stopping)


def _with_stopping(present: bool, effective: bool, stopping: list[str]) -> Proof:
    proof: Proof = {"present": present, "effective": effective}
    if stopping:
        proof["stopping"] = stopping
    return proof


def _unit_figures(before: UnitState, now: UnitState, last_hit_s: float) -> dict[str, Any]:
    back_s = now.active_at_s - last_hit_s
    restarts = now.restarts - before.restarts
    return {
        "state": f"{now.active} ({now.sub})",
        "main_pid": now.main_pid,
        "restarts": restarts if restarts >= 0 else now.restarts,
        "back_s": round(back_s, 3) if back_s > 0 and now.active == "active" else None,
    }
