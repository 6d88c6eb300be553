# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check whether the system has recovered from the faults.

The stages follow the final read, and share the time until `recovery_wait` has passed:

1. Some node accepts a write to a new key, and the nodes serve reads and show that write.
2. The replicas hold the same values for the load's keys (`comparison.py`).
3. Those keys take writes again, through every node that owes writes (`rewriting.py`).
4. The replicas agree on these writes too.

Only the writes of the third stage are part of the history.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from itertools import count
from typing import Any, Optional

from .clients import Outcome
from .comparison import Comparison
from .duties import duties
from .engine import GRACE_S, Engine
from .probes import Probe, Probes, error_of
from .retrying import LEAST_WAIT_S, LONGEST_PAUSE_S, PAUSE_S, longest_overtime_s
from .rewriting import Rewriting, keys_to_rewrite
from .schedule import NS

LEAST_ROUNDS = 3
"""The rounds of probes that are sent even if the final read has used up the time."""
RECOVERED, SILENT, BEHIND, UNREAD, NOT_COMPARED = "recovered", "silent", "behind", "unread", "not compared"

# Why the load's keys were not compared, or not written again.
UNSUPPORTED = "unsupported"
UNSETTLED = "unsettled"
NOT_RECOVERED = "not recovered"


def overtime_s(operation_timeout_s: float, final_read_timeout_s: float) -> float:
    """Return for how long the checks may go on after both the final read and `recovery_wait` have ended."""
    new_key_s = 4 * LEAST_ROUNDS * (operation_timeout_s + GRACE_S) + LEAST_WAIT_S
    old_keys_s = 3 * longest_overtime_s(operation_timeout_s)
    return new_key_s + old_keys_s + final_read_timeout_s  # the rewritten keys get a final read of their own


def has_recovered(report: dict[str, Any]) -> bool:
    """Return whether a report of `Recovery.run` leaves nothing that more time could change."""
    if report["write"] and not report["write"]["accepted"]:
        return False
    if any(node["state"] in (SILENT, BEHIND) for node in report["nodes"].values()):
        return False
    rewrite = report.get("rewrite", {})
    if report.get("comparison", {}).get("open") or rewrite.get("open") or rewrite.get("refusing"):
        return False
    return report.get("skipped") in (None, UNSUPPORTED)


class Recovery:
    """Waits after the faults until all nodes do their duties again."""

    def __init__(self, engine: Engine, probes: Probes, from_s: float) -> None:
        self.rewritten: list[str] = []
        """The load's keys that may have changed since the final read."""
        self._engine = engine
        self._probes = probes
        self._wait_s: float = engine.program["recovery"]["wait_s"]
        self._from_s = from_s
        self._deadline_s = from_s + self._wait_s
        self._writers = self._make_writers()
        """A client for each node, starting with the last that took a write; none if the load never wrote."""
        self._written = ""

    async def run(self, is_settled: bool) -> dict[str, Any]:
        """Return the report; the load's keys are left alone unless the final read `is_settled`."""
        await asyncio.sleep(self._from_s - self._engine.now_ns() / NS)
        write, nodes = await self._probe_new_key()
        report = {"waited_s": self._wait_s, "write": write, "nodes": nodes}
        if self._writers:
            states = {node: look["state"] for node, look in nodes.items()}
            report.update(await self._check_old_keys(states, is_settled))
        await asyncio.gather(self._probes.close(), *(writer.close() for writer in self._writers.values()))
        return report

    async def _probe_new_key(self) -> tuple[Optional[dict[str, Any]], dict[str, dict[str, str]]]:
        """Return whether a write was accepted, if one is due, and the state of each node."""
        engine = self._engine
        write: Optional[dict[str, Any]] = {"accepted": False, "error": ""} if self._writers else None
        first_state = SILENT if engine.workload.can_be_probed() else UNREAD
        nodes = {node: {"state": first_state} for node in self._probes.addresses}
        deadline_s = self._deadline_s
        for number in count(1):
            began_s = engine.now_ns() / NS
            if write is not None:
                error = await self._write()
                if self._written and not write["accepted"]:  # however late it is, replicas need some time
                    deadline_s = max(deadline_s, engine.now_ns() / NS + min(self._wait_s, LEAST_WAIT_S))
                write = {"accepted": bool(self._written), "error": "" if self._written else error}
            waiting = [node for node, look in nodes.items() if look["state"] in (SILENT, BEHIND)]
            looks = await asyncio.gather(*map(self._look, waiting))
            nodes.update(zip(waiting, looks))
            is_done = all(look["state"] not in (SILENT, BEHIND) for look in looks)
            is_late = began_s >= deadline_s and number >= LEAST_ROUNDS
            if is_late or (is_done and (self._written or not self._writers)):
                break
            await asyncio.sleep(min(number * PAUSE_S, LONGEST_PAUSE_S))
        return write, nodes

    async def _check_old_keys(self, states: dict[str, str], is_settled: bool) -> dict[str, Any]:
        """Compare the load's keys, and write to them unless that could cover up a difference."""
        engine = self._engine
        if not engine.workload.can_be_revisited:
            return {"skipped": UNSUPPORTED}
        if not is_settled:
            return {"skipped": UNSETTLED}
        if not self._written:
            return {"skipped": NOT_RECOVERED}
        replicas = [node for node, state in states.items() if state == RECOVERED]
        report = await self._compare(replicas, engine.workload.keys)
        comparison = report.get("comparison", {})
        if {BEHIND, SILENT} & set(states.values()) or comparison.get("differing") or comparison.get("silent"):
            return {**report, "skipped": NOT_RECOVERED}
        keys = keys_to_rewrite(engine)
        if not keys:
            return {**report, "skipped": UNSUPPORTED}
        rewriting = Rewriting(engine, self._probes, list(states), keys, self._find_writer)
        report["rewrite"] = await rewriting.run(self._deadline_s)
        self.rewritten = list(rewriting.touched)
        if not comparison.get("open"):
            again = await self._compare(replicas, self.rewritten)
            if again.get("comparison", {}).get("open"):
                report.update(again)
        return report

    async def _compare(self, replicas: list[str], keys: Iterable[str]) -> dict[str, Any]:
        """Return the report's entry for a comparison; none if the promise needs none, or has its own."""
        workload = self._engine.workload
        if len(replicas) < 2 or not workload.must_catch_up() or workload.terms().converges:
            return {}
        comparison = Comparison(self._engine, self._probes, replicas, keys)
        return {"comparison": await comparison.run(self._deadline_s)}

    def _make_writers(self) -> dict[str, Probe]:
        probes = self._probes
        baseline = probes.baseline
        probe = self._engine.workload.probe_write(0)
        nodes = sorted(
            probes.addresses, key=lambda node: (node not in baseline.writers, not baseline.habits[node].role)
        )
        writers = {}
        for node in nodes if probe else ():
            options = probes.write_options(node, probe[0])
            if options is not None:
                writers[node] = Probe(self._engine, {node: probes.addresses[node]}, options)
        return writers

    async def _find_writer(self) -> str:
        """Return a node that accepts a write now, or else the last one that did."""
        await self._write()
        return next(iter(self._writers))

    async def _write(self) -> str:
        """Write on the first node, or else on all others; return the errors if no node accepts it.

        Every round writes, as a leader that is about to be deposed may acknowledge a write and lose it.
        """
        errors = set()
        nodes = list(self._writers)
        for batch in (nodes[:1], nodes[1:]):
            for node, (key, outcome) in zip(batch, await asyncio.gather(*map(self._write_on, batch))):
                if outcome.type == "ok":
                    self._written = key
                    self._writers = {node: self._writers[node], **self._writers}
                    return ""
                errors.add(error_of(outcome))
        return "; ".join(sorted(errors))

    async def _write_on(self, node: str) -> tuple[str, Outcome]:
        number = self._engine.next_probe_number()
        key = self._written or self._probes.key(number)
        f, value = self._engine.workload.probe_write(number)
        return key, await self._writers[node].ask(f, key, value)

    async def _look(self, node: str) -> dict[str, str]:
        probes = self._probes
        owed = duties(probes.baseline.habits, node, await probes.role(node))
        if not owed.serves:
            return {"state": UNREAD}
        read = await probes.read(node, self._written or probes.key(0))
        if read.type != "ok":
            return {"state": SILENT, "error": error_of(read)}
        if not self._writers or not self._engine.workload.must_catch_up():
            return {"state": RECOVERED}
        if self._written and probes.shows_a_write(node, read):
            return {"state": RECOVERED}
        return {"state": BEHIND if owed.follows else NOT_COMPARED}
