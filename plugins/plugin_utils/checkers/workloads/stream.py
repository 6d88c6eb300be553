# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check that all answers about a stream fit one log of events.

Acknowledgements and watches give events their positions. Each event must have one position and each position
one event, and positions must rise with real time. A watch may lag by any time, but must return a gapless
start of the events after its position, or after the position up to which the log was compacted.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from operator import attrgetter

from ....module_utils.words import counted
from ....module_utils.workloads.stream import AT_LEAST_ONCE, position_after
from ...records.history import Operation
from ...records.results import JudgedCheck
from ..anomaly import ended_at, ended_ns, who
from ..findings import Finding, result_of, under_promise
from .stream_items import item_findings
from .stream_log import Event, Log, Sighting, logs_of

NAME = "ordered-stream"
REDELIVERY = "non-monotonic read"
SHOWN_POSITIONS = 5


def check_stream(
    operations: Sequence[Operation], clock_error_ns: int = 0, gaps: bool = False, may_repeat: bool = False
) -> JudgedCheck:
    """Check a history of the workload `stream`; with `gaps`, operations may be missing. Pure."""
    logs = logs_of(operations)
    slack_ns = 2 * clock_error_ns  # two clocks may be off in opposite directions
    findings = []
    allowed = []
    for log in logs:
        for finding in _findings(log, slack_ns):
            if may_repeat and finding.kind == REDELIVERY:
                allowed.append(finding)
            elif not (gaps and finding.explained_by_gaps):
                findings.append(finding)
    answers = [watch.value for log in logs for watch in log.watches]
    deliveries = sum(len(answer["events"]) for answer in answers)
    check = result_of(
        NAME,
        len(logs),
        len(operations),
        findings,
        {log.key: doubt for log in logs if (doubt := _doubt(log))},
        "" if deliveries else "no event was delivered",
        _drawn,
        acknowledged_writes=sum(len(log.acknowledged) for log in logs),
        deliveries=deliveries,
        compacted_watches=sum(bool(answer.get("compacted")) for answer in answers),
    )
    return under_promise(check, AT_LEAST_ONCE, allowed) if may_repeat else check


def _findings(log: Log, slack_ns: int) -> Iterator[Finding]:
    yield from item_findings(log, slack_ns)
    yield from _unexpected(log, slack_ns)
    yield from _conflicting_positions(log)
    yield from _falling_positions(log, slack_ns)
    yield from _skipped(log)
    for watch in log.watches:
        yield from _going_back(log, watch)


def _unexpected(log: Log, slack_ns: int) -> Iterator[Finding]:
    """Find events that were delivered without having been written."""
    for event, sighting in log.first_seen.items():
        write = log.writes.get(event)
        if write is None:
            sentence = f"{sighting}, but no client had sent it"
            yield Finding(log.key, sentence, [sighting.answer], explained_by_gaps=True, kind="unexpected")
        elif write.outcome == "fail":
            sentence = f"{sighting}, but it had failed"
            yield Finding(log.key, sentence, [write, sighting.answer], kind="unexpected")
        elif ended_ns(sighting.answer) + slack_ns < write.invoke_ns:
            sentence = f"{sighting}, before it was sent"
            yield Finding(log.key, sentence, [sighting.answer, write], kind="unexpected")


def _conflicting_positions(log: Log) -> Iterator[Finding]:
    """Find events with two positions, and positions with two events."""
    by_position: dict[int, Sighting] = {}
    for sighting in log.sightings.values():
        same_event = log.first_seen[sighting.event]
        same_position = by_position.setdefault(sighting.position, sighting)
        for first, kind in ((same_event, "duplicate"), (same_position, "inconsistent position")):
            if first is not sighting:
                proof = _distinct(first.answer, sighting.answer)
                yield Finding(log.key, f"{first}, but {sighting}", proof, kind=kind)


def _falling_positions(log: Log, slack_ns: int) -> Iterator[Finding]:
    """Find writes that got a lower position than an event that was seen before they were sent."""
    sightings = [sighting for event, sighting in log.first_seen.items() if event in log.writes]
    unseen = sightings[::-1]
    highest = None
    for sighting in sorted(sightings, key=lambda sighting: log.writes[sighting.event].invoke_ns):
        write = log.writes[sighting.event]
        while unseen and ended_ns(unseen[-1].answer) + slack_ns < write.invoke_ns:
            earlier = unseen.pop()
            if highest is None or earlier.position > highest.position:
                highest = earlier
        if highest and sighting.position < highest.position:
            sentence = f"{highest}, but {sighting.event} was sent later and got position {sighting.position}"
            proof = _distinct(highest.answer, write, sighting.answer)
            yield Finding(log.key, sentence, proof, kind="reordered")


def _skipped(log: Log) -> Iterator[Finding]:
    """Find events that a watch has passed without returning them; report each event once."""
    ordered = sorted(log.first_seen.values(), key=attrgetter("position"))
    positions = [sighting.position for sighting in ordered]
    reported: set[Event] = set()
    for watch in log.watches:
        returned = set(_positions(watch))
        start = position_after({**watch.value, "events": []})
        end = position_after(watch.value)
        for sighting in ordered[bisect_right(positions, start) : bisect_right(positions, end)]:
            if sighting.position in returned or sighting.event in reported:
                continue
            reported.add(sighting.event)
            before = max(position for position in (start, *returned) if position < sighting.position)
            behind = min(position for position in returned if position > sighting.position)
            sentence = (
                f"{sighting}, but {_session(watch)} went from position {before} straight to {behind} "
                f"at {ended_at(watch)}"
            )
            yield Finding(log.key, sentence, [sighting.answer, watch], kind="skipped")


def _going_back(log: Log, watch: Operation) -> Iterator[Finding]:
    """Find the events of a watch whose positions do not rise."""
    after = watch.value["after"]
    reached = after
    returned = set()
    for position, f, item in watch.value["events"]:
        if position <= reached:
            event = Event(f, item)
            sentence = (
                f"{_session(watch)} had reached position {reached}, but got {event} with position "
                f"{position} at {ended_at(watch)}"
            )
            kind = REDELIVERY if position <= after or position in returned else "reordered"
            yield Finding(log.key, sentence, _distinct(log.first_seen[event].answer, watch), kind=kind)
        returned.add(position)
        reached = max(reached, position)


def _doubt(log: Log) -> str:
    """Return why a stream without an anomaly is undecided; empty if it is decided."""
    if not log.acknowledged:
        return ""
    end = max(write.value["position"] for write in log.acknowledged)
    reached = {watch.value["session"]: position_after(watch.value) for watch in log.watches}
    for session, position in reached.items():
        if position < end:
            return f"session {session} got no further than position {position} of {end}"
    if not reached:
        return "it was never watched"
    return "" if log.reads else "its items were not read at the end"


def _positions(watch: Operation) -> list[int]:
    return [position for position, _f, _item in watch.value["events"]]


def _session(watch: Operation) -> str:
    return f"the session {watch.value['session']} on {who(watch)}"


def _distinct(*operations: Operation) -> list[Operation]:
    return list({id(operation): operation for operation in operations}.values())


def _drawn(operation: Operation) -> str:
    """Return the value of an operation, shortened for the diagram."""
    value = operation.value
    if operation.f == "items":
        return f"read {counted(len(value), 'item')}"
    if operation.f != "watch":
        position = f", position {value['position']}" if operation.outcome == "ok" else ""
        return f"item {value['item']}{position}"
    positions = list(map(str, _positions(operation)))
    if len(positions) > SHOWN_POSITIONS + 1:
        positions[SHOWN_POSITIONS - 1 : -1] = ["…"]
    return f"after {value['after']}: got {', '.join(positions)}"
