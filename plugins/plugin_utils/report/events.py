# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Everything that happened in a run, as events on one clock. Pure."""

from __future__ import annotations

import contextlib
import math
from bisect import bisect_right
from collections import Counter, defaultdict
from collections.abc import Collection, Iterator
from itertools import groupby, islice, pairwise
from typing import NamedTuple

from ...module_utils.words import counted, listed
from ...module_utils.workload import workload_class
from ..inputs.printable import printable
from ..inputs.secrets import text_without_secrets
from ..judge.client_errors import read_only_operations
from ..plan.fault_words import applied_faults
from ..records.history import Operation
from ..records.ledger_entry import number
from ..records.log_lines import LogLine
from ..records.log_message import DEBUG, ERROR, INFO, LEVELS, WARNING
from ..records.plan import Plan
from ..records.results import NamedCheck, Results
from ..records.run_records import RunRecords
from .found_rows import found_rows, without_rows
from .lanes import FINISHED
from .requests import about, answer_of, request_of

FAULT, ACTION, ROLE, OPERATION, CHECK, EXIT, LOG = (
    "fault",
    "action",
    "role",
    "operation",
    "check",
    "exit",
    "log",
)
UP = "up"
MAX_TRACEBACK_LINES = 200


class Event(NamedTuple):
    """Something that happened on some nodes, at a second of the run.

    A traceback has its exception as the `text`, the application's own `frame`, and all its `lines`.
    """

    at_s: float
    nodes: tuple[str, ...]
    kind: str
    level: str
    text: str
    frame: str = ""
    lines: tuple[str, ...] = ()

    @classmethod
    def of(cls, line: LogLine, frame: str = "", lines: tuple[str, ...] = ()) -> Event:
        """Return a log line as an event."""
        return cls(line.at_s, (line.node,), LOG, line.level, line.text, frame, lines)

    @property
    def where(self) -> str:
        """The nodes in a word."""
        return "+".join(self.nodes) if len(self.nodes) < 3 else f"{len(self.nodes)} nodes"

    @property
    def shown_lines(self) -> list[str]:
        """The lines of a traceback; of a very long one, the start and the end.

        Python's source lines are indented again. The marks below them would point at the wrong columns.
        """
        lines = [
            f"    {line}" if previous.startswith('File "') and not line.startswith('File "') else line
            for previous, line in pairwise(["", *self.lines])
            if line.strip("^~")
        ]
        half = MAX_TRACEBACK_LINES // 2
        return lines if len(lines) <= MAX_TRACEBACK_LINES else [*lines[:half], "…", *lines[-half:]]

    def matches(self, nodes: Collection[str], level: str, text: str) -> bool:
        """Whether the event is on one of the nodes, if any are given, has at least a level, and a text."""
        is_there = not nodes or any(node in nodes for node in self.nodes)
        return (
            is_there and LEVELS.index(self.level) >= LEVELS.index(level) and text.lower() in self.text.lower()
        )


class Course:
    """The course of a run: its faults, the roles of its nodes and its operations."""

    def __init__(self, plan: Plan, results: Results, records: RunRecords):
        self.plan, self.results, self.records = plan, results, records
        self.reads, self._with_value = read_only_operations(plan), set[str]()
        for part in plan.load:
            with contextlib.suppress(LookupError):
                self._with_value |= workload_class(part.workload, part.system).returns_value
        self._faults = applied_faults(plan, results.faults)
        self._roles: dict[str, list[tuple[float, str]]] = {node: [] for node in plan.members}
        for sample in sorted(records.samples, key=lambda sample: number(sample.get("t_s"), 0.0)):
            role = _role(sample.get("leader"), bool(sample.get("healthy")))
            if role == UP and sample.get("node") in plan.jobs:
                role = FINISHED
            self._roles.get(str(sample.get("node")), []).append((number(sample.get("t_s"), 0.0), role))

    @property
    def first_fault_s(self) -> float:
        """When the first fault or action began; infinite without any."""
        return min((fault.from_s for fault in self._faults), default=math.inf)

    def events(self) -> list[Event]:
        """Return all events but the operations and the log lines, in order."""
        outages = self._outage_events()
        return sorted([*self._fault_events(), *self._role_events(), *self._verdict_events(), *outages])

    def event_of(self, operation: Operation) -> Event:
        """Return an operation as an event, at the time of its request."""
        nodes = (printable(operation.node),) if operation.node else ()
        level, text = DEBUG if operation.answered else INFO, " → ".join(self.exchange(operation))
        return Event(operation.invoke_ns / 1e9, nodes, OPERATION, level, text)

    def violation(self, check: NamedCheck) -> Event:
        """Return a violated check as an event."""
        text = without_rows(check.reason, self.results, self.plan)
        if text != check.reason:
            text += f" It found {found_rows(self.results, self.plan)[check.name].words}"
        return Event(check.at_s or 0.0, (check.node,), CHECK, ERROR, text_without_secrets(text))

    def exchange(self, operation: Operation) -> tuple[str, str]:
        """Return the request and the answer of an operation."""
        request = request_of(operation, self.records, operation.f in self.reads)
        return request, answer_of(operation, operation.f in self._with_value)

    def in_flight(self, at_s: float) -> str:
        """Name the first operations that were waiting for an answer at an instant."""
        waiting = (
            one for one in self.records.operations if one.invoke_ns <= at_s * 1e9 <= (one.complete_ns or 0)
        )
        return "; ".join(f"running: {self.event_of(one).text}" for one in islice(waiting, 3))

    def faults_at(self, from_s: float, to_s: float) -> str:
        """Name all faults that were active in a period, or else the nearest ones."""
        if active := [one for one in self._faults if one.from_s <= to_s and one.to_s >= from_s]:
            return "; ".join(f"{one.text} (since {one.from_s:.3f} s)" for one in active)
        ends = [from_s - one.to_s for one in self._faults if one.to_s < from_s]
        starts = [one.from_s - to_s for one in self._faults if one.from_s > to_s]
        last = [f"the last one had ended {about(min(ends))} earlier"] if ends else []
        return "; ".join(["none", *last, *([f"the next began {about(min(starts))} later"] if starts else [])])

    def roles_at(self, at_s: float) -> str:
        """Name the role that each node had last reported, and the next one if that differs."""
        by_role = defaultdict[str, list[str]](list)
        for node, samples in self._roles.items():
            place, gap_s = bisect_right(samples, (at_s, "~")), 2 * self.plan.sample_every_s
            near = [each for each in samples[max(place - 1, 0) : place + 1] if abs(each[0] - at_s) <= gap_s]
            if near:
                (last_s, role), (next_s, following) = near[0], near[-1]
                change = f"{role} at {last_s:g} s, {following} by {next_s:g} s"
                by_role[role if role == following else change].append(node)
            elif at_s <= self.plan.duration_s:
                by_role["no report"].append(node)
        return "; ".join(f"{listed(nodes)}: {role}" for role, nodes in by_role.items())

    def _fault_events(self) -> Iterator[Event]:
        writes = [one for one in self.records.operations if one.f not in self.reads and one.phase == "main"]
        for one in self._faults:
            kind, nodes = ACTION if one.planned.type == ACTION else FAULT, tuple(one.planned.targets)
            yield Event(one.from_s, nodes, kind, WARNING, f"{one.planned.id} begins: {one.text}")
            first, last = (
                bisect_right(writes, at_s * 1e9, key=lambda each: each.invoke_ns) for at_s in one[:2]
            )
            meanwhile = self._acknowledged(writes[first:last], one.to_s)
            yield Event(one.to_s, nodes, kind, WARNING, f"{one.planned.id} ends{meanwhile}")

    def _acknowledged(self, writes: list[Operation], until_s: float) -> str:
        """Say how many of some writes were acknowledged in time, and by which nodes."""
        succeeded = [one for one in writes if one.outcome == "ok"]
        done = Counter(one.node for one in succeeded if (one.complete_ns or 0) <= until_s * 1e9)
        own = "request" if any(part.is_url for part in self.plan.load) else "load command"
        what = counted(len(writes), own if self.plan.runs_commands else "write")
        nodes = listed([f"{count} on {printable(node)}" for node, count in done.most_common(7) if node])
        text = f". Meanwhile {done.total()} of {what} succeeded{f': {nodes}' * bool(nodes)}" * bool(writes)
        later = len(succeeded) - done.total()
        return f"{text}; {later} more succeeded afterwards" if later else text

    def _role_events(self) -> Iterator[Event]:
        for node, samples in self._roles.items():
            for place, (role, same) in enumerate(groupby(samples, key=lambda sample: sample[1])):
                if place or role not in (UP, FINISHED, "follower"):
                    yield Event(next(same)[0], (node,), ROLE, INFO, f"{'now ' * bool(place)}reports: {role}")

    def _outage_events(self) -> Iterator[Event]:
        for loss in self.results.losses:
            words = (
                f"{counted(loss.count, 'write')} will be lost, acknowledged from here to {loss.to_s:.1f} s"
            )
            yield Event(loss.from_s, (), CHECK, WARNING, words)
        for outage in self.results.outages:
            yield Event(outage.from_s, (), CHECK, WARNING, f"an outage of {outage.words} begins")
        for holding in self.results.holdings:
            yield Event(holding.from_s, (holding.node,), ROLE, INFO, f"holds {holding.address}")
            if holding.to_s < self.plan.duration_s:
                yield Event(holding.to_s, (holding.node,), ROLE, INFO, f"no longer holds {holding.address}")

    def _verdict_events(self) -> Iterator[Event]:
        for one in self.results.exits:
            yield Event(one.at_s, (one.node,), EXIT, ERROR, text_without_secrets(one.reason))
        for check in (each for each in self.results.named_checks if each.verdict == "fail"):
            yield self.violation(check)


def _role(leads: object, is_healthy: bool) -> str:
    if leads:
        return "leader" if is_healthy else "leader, not healthy"
    return "not healthy" if not is_healthy else UP if leads is None else "follower"
