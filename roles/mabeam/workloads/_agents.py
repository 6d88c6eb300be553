# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check coordination: no acknowledged change is lost, groups stay ended, and shares fit into their pool.

Only one generator uses each group, allocation and agent, so times are compared on a single clock.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence

from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.anomaly import ended_ns
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.findings import (
    Finding,
    result_of,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import JudgedCheck
from ansible_collections.foundation.testbed.roles.mabeam.workloads._rules import AGENT_READS, KEPT_S

NAME = "agents-coordinated"
COMPLETED = "completed"
ENDED = (COMPLETED, "expired")
History = Mapping[str, Sequence[Operation]]
"""The operations on one agent, group or allocation by type, without those that failed."""


def check_agents(operations: Sequence[Operation], clock_error_ns: int = 0, gaps: bool = False) -> JudgedCheck:
    """Check a history of the workload `agents`; with `gaps`, operations may be missing. Pure."""
    histories: dict[str, dict[str, list[Operation]]] = defaultdict(lambda: defaultdict(list))
    for one in operations:
        if one.outcome == "ok" or (one.outcome == "info" and one.f not in AGENT_READS):
            histories[one.key][one.f].append(one)
    findings = [
        finding
        for key, history in histories.items()
        for rule in (_kept, _steps, _ended, _shares)
        for finding in rule(key, history)
        if not (gaps and finding.explained_by_gaps)
    ]
    read = any(history.keys() & AGENT_READS for history in histories.values())
    return result_of(NAME, len(histories), len(operations), findings, {}, "" if read else "nothing was read")


def _before(one: Operation, other: Operation) -> bool:
    """Whether an operation had succeeded before another began."""
    return one.outcome == "ok" and ended_ns(one) < other.invoke_ns


def _kept(key: str, history: History) -> Iterator[Finding]:
    """Check that agents, groups and allocations exist after they were created, for an hour."""
    for write, read in (("register", "detect"), ("coordinate", "monitor"), ("allocate", "shares")):
        for made in history.get(write, ()):
            for look in history.get(read, ()):
                if look.value is None and _before(made, look) and ended_ns(look) < KEPT_S * 1e9:
                    yield Finding(key, "it did not exist after it was created", [made, look], kind="lost")


def _steps(key: str, history: History) -> Iterator[Finding]:
    """Check that each reported step is counted, and no other; and that a completed group has done all."""
    for look in _looks(history, "monitor"):
        done = look.value["done"]
        for step in history.get("step", ()):
            if _before(step, look) and not done[step.value[0]]:
                yield Finding(key, f"the step of slot {step.value[0]} was lost", [step, look], kind="lost")
        reported = {step.value[0] for step in history.get("step", ()) if step.invoke_ns < ended_ns(look)}
        if invented := {slot for slot, steps in enumerate(done) if steps} - reported:
            sentence = f"the step of slot {min(invented)} was counted, but never reported"
            yield Finding(key, sentence, [look], explained_by_gaps=True, kind="unexpected")
        if look.value["state"] == COMPLETED and not all(done):
            yield Finding(
                key,
                f"it was completed without the step of slot {done.index(0)}",
                [look],
                kind="invalid decision",
            )


def _ended(key: str, history: History) -> Iterator[Finding]:
    """Check that a group stays as it ended, and accepts no more steps."""
    looks = _looks(history, "monitor")
    end = min((look for look in looks if look.value["state"] in ENDED), key=ended_ns, default=None)
    if end is None:
        return
    for look in looks:
        if _before(end, look) and look.value["state"] != end.value["state"]:
            sentence = f"it was {look.value['state']} after it was {end.value['state']}"
            yield Finding(key, sentence, [end, look], kind="non-monotonic read")
    for step in history.get("step", ()):
        if step.outcome == "ok" and _before(end, step):
            yield Finding(
                key,
                f"it accepted a step after it was {end.value['state']}",
                [end, step],
                kind="invalid decision",
            )


def _shares(key: str, history: History) -> Iterator[Finding]:
    """Check that every agent has a share, no more than its demand, and all together no more than there is."""
    demands = next((asked.value[2] for asked in history.get("allocate", ())), None)
    for look in _looks(history, "shares"):
        shares, capacity = look.value["shares"], look.value["capacity"]
        if sum(shares.values()) > capacity:
            yield Finding(
                key,
                f"{sum(shares.values())} of {capacity} processors were shared out",
                [look],
                kind="invalid decision",
            )
        computed = shares or look.value["state"] == "allocated"
        if demands is None or not computed or ended_ns(look) >= KEPT_S * 1e9:
            continue
        for agent, demand in demands.items():
            if not 1 <= shares.get(agent, 0) <= demand:
                sentence = f"{agent} wanted {demand} processors and got {shares.get(agent, 0)}"
                yield Finding(key, sentence, [*history["allocate"], look], kind="invalid decision")


def _looks(history: History, f: str) -> list[Operation]:
    """Return the reads that returned something."""
    return [look for look in history.get(f, ()) if look.value is not None]
