# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check the items that a stream holds against its events. This tells a lost write from a skipped event."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from ...records.history import Operation
from ..anomaly import ended_at, ended_ns, who
from ..findings import Finding
from .stream_log import Event, Log, Sighting


def item_findings(log: Log, slack_ns: int) -> Iterator[Finding]:
    """Yield each event whose effect is missing, and each item that cannot be there. Pure."""
    reads = [(read, Counter(read.value)) for read in log.reads]
    for event, sighting in log.first_seen.items():
        if event not in log.writes:
            continue
        later = [(read, items) for read, items in reads if _is_after(read, sighting, slack_ns)]
        wrong = [read for read, items in later if _lacks(log, event, read, items, slack_ns)]
        delete = log.writes.get(Event("delete", event.item))
        if event.f == "append" and delete and delete.refused and _is_after(delete, sighting, slack_ns):
            yield _missing(log, sighting, delete, "lost")
        elif wrong:
            yield _missing(log, sighting, wrong[0], "lost" if wrong[-1] is later[-1][0] else "stale")
    for read, items in reads:
        yield from _impossible_items(log, read, items, slack_ns)


def _is_after(operation: Operation, sighting: Sighting, slack_ns: int) -> bool:
    return ended_ns(sighting.answer) + slack_ns < operation.invoke_ns


def _may_precede(write: Operation | None, read: Operation, slack_ns: int) -> bool:
    return write is not None and write.outcome != "fail" and write.invoke_ns <= ended_ns(read) + slack_ns


def _lacks(log: Log, event: Event, read: Operation, items: Counter[int], slack_ns: int) -> bool:
    """Return whether a read lacks the effect of an event that came before it."""
    if event.f == "delete":
        return event.item in items
    delete = log.writes.get(Event("delete", event.item))
    return event.item not in items and not _may_precede(delete, read, slack_ns)


def _missing(log: Log, sighting: Sighting, read: Operation, kind: str) -> Finding:
    is_append = sighting.event.f == "append"
    held = "did not have" if is_append else "still had"
    return Finding(
        log.key,
        f"{sighting}, but {who(read)} {held} that item at {ended_at(read)}",
        [sighting.answer, read],
        explained_by_gaps=is_append,
        kind=kind,
        unacknowledged=int(log.writes[sighting.event].outcome != "ok"),
    )


def _impossible_items(log: Log, read: Operation, items: Counter[int], slack_ns: int) -> Iterator[Finding]:
    for item, count in items.items():
        append = log.writes.get(Event("append", item))
        proof = [append, read] if append else [read]
        returned = f"{who(read)} returned item {item} at {ended_at(read)}"
        if not _may_precede(append, read, slack_ns):
            sentence = f"{returned}, but it had not been appended"
            yield Finding(log.key, sentence, proof, explained_by_gaps=append is None, kind="unexpected")
        elif count > 1:
            yield Finding(log.key, f"{returned}, more than once", proof, kind="duplicate")
