# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check event delivery: every subscriber gets every event once, in one order that agrees with real time.

Each topic is judged separately. A subscriber's sequence consists of the answers to its polls, one after the
other. A subscriber must get an event if its publication started after the subscription was acknowledged, and
certainly succeeded: it was acknowledged, or any subscriber got the event.

A missing event is lost if the subscriber got a later one, or still lacks it long after its acknowledgement.
Otherwise the topic is undecided. The exception is an event that was never acknowledged, and that others got
after everything that this subscriber has read: it is ignored.
"""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import combinations, pairwise
from typing import Any

from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.anomaly import (
    ended_at,
    ended_ns,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.findings import (
    Finding,
    anomaly_of,
    concluded,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import JudgedCheck

NAME = "event-delivery"
DRAINED_NS = 10_000_000_000
"""An event that is missing in a final read this long after its acknowledgement is lost."""
EXPLAINED_BY_GAPS = frozenset({"lost", "long fork"})
"""Kinds of faults that a missing publication or poll could explain."""


@dataclass(frozen=True, slots=True)
class Fault:
    """What is wrong with one topic: the kind of fault, a sentence, and the operations that show it."""

    kind: str
    sentence: str
    operations: tuple[Operation, ...]


@dataclass(slots=True)
class Subscriber:
    """The history of one subscriber of one topic."""

    subscribed_ns: int | None = None
    polls: list[Operation] = field(default_factory=list)

    @property
    def sequence(self) -> list[tuple[Any, Operation]]:
        """Return the delivered events in order, each with its poll."""
        return [(event, poll) for poll in self.polls for event in poll.value["events"]]


@dataclass(slots=True)
class Topic:
    """The history of one topic: publications by event, and subscribers by name."""

    publications: dict[Any, Operation] = field(default_factory=dict)
    subscribers: dict[str, Subscriber] = field(default_factory=dict)


def check_event_delivery(
    operations: Sequence[Operation], clock_error_ns: int = 0, gaps: bool = False
) -> JudgedCheck:
    """Check a history of the workload `events`; with `gaps`, operations may be missing. Pure."""
    began = time.monotonic()
    topics = topics_of(operations)
    faults = {key: list(faults_of(topic, clock_error_ns, gaps)) for key, topic in topics.items()}
    anomalies = [
        anomaly_of([Finding(key, one.sentence, one.operations, kind=one.kind) for one in own], _drawn)
        for key, own in sorted(faults.items())
        if own
    ]
    undecided = {key: undecided_of(topics[key], clock_error_ns) for key, own in faults.items() if not own}
    open_keys = {key: own for key, own in sorted(undecided.items()) if own}
    deliveries = sum(len(one.sequence) for topic in topics.values() for one in topic.subscribers.values())
    doubts = [f"key {key}: {reason}" for key, reason in open_keys.items()]
    doubts += [] if deliveries else ["nothing was delivered"]
    return concluded(
        NAME, len(topics), len(operations), anomalies, len(open_keys), next(iter(doubts), ""),
        events=sum(len(topic.publications) for topic in topics.values()), deliveries=deliveries,
        seconds=round(time.monotonic() - began, 3),
    )  # fmt: skip


def topics_of(operations: Sequence[Operation]) -> dict[str, Topic]:
    """Return the history of each topic; raises ValueError for an unknown operation."""
    topics: dict[str, Topic] = {}
    for one in sorted(operations, key=lambda operation: operation.invoke_ns):
        topic = topics.setdefault(one.key, Topic())
        if one.f not in ("publish", "subscribe", "poll"):
            raise ValueError(f"given the operation {one.f!r}; allowed: publish, subscribe, poll")
        if one.outcome == "drop":
            continue
        if one.f == "publish":
            topic.publications[one.value] = one
            continue
        subscriber = topic.subscribers.setdefault(one.value["subscriber"], Subscriber())
        if one.outcome == "ok" and one.f == "poll":
            subscriber.polls.append(one)
        elif one.outcome == "ok" and subscriber.subscribed_ns is None:
            subscriber.subscribed_ns = one.complete_ns
    return {key: topic for key, topic in topics.items() if topic.publications or topic.subscribers}


def faults_of(topic: Topic, clock_error_ns: int, gaps: bool) -> Iterator[Fault]:
    """Yield all faults of a topic; with `gaps`, only those that missing operations cannot explain."""
    if gaps:
        yield from (
            one for one in _all_faults(topic, clock_error_ns, gaps) if one.kind not in EXPLAINED_BY_GAPS
        )
        return
    for name, subscriber in topic.subscribers.items():
        _require_all_polls(name, subscriber)
    yield from _all_faults(topic, clock_error_ns, gaps)


def _all_faults(topic: Topic, clock_error_ns: int, gaps: bool) -> Iterator[Fault]:
    for name, subscriber in topic.subscribers.items():
        yield from _sent_back(name, subscriber)
        yield from _wrong_deliveries(topic, name, subscriber, clock_error_ns, gaps)
        yield from _against_time(topic, name, subscriber, clock_error_ns)
        yield from _lost(topic, name, subscriber, clock_error_ns)
    yield from _two_orders(topic)
    yield from _forks(topic, clock_error_ns)


def _require_all_polls(name: str, subscriber: Subscriber) -> None:
    """Raise ValueError if a poll does not continue from the one before it."""
    for before, poll in pairwise(subscriber.polls):
        if poll.value["after"] != before.value["revision"]:
            raise ValueError(f"{name} continued from {poll.value['after']}, not {before.value['revision']}")


def _sent_back(name: str, subscriber: Subscriber) -> Iterator[Fault]:
    """Check that a subscriber's position never moves back."""
    for poll in subscriber.polls:
        if poll.value["revision"] < poll.value["after"]:
            sentence = f"{name} was sent back from {poll.value['after']} to {poll.value['revision']}"
            yield Fault("non-monotonic read", sentence, (poll,))


def _wrong_deliveries(
    topic: Topic, name: str, subscriber: Subscriber, clock_error_ns: int, gaps: bool
) -> Iterator[Fault]:
    """Check that each delivered event was published earlier, did not fail, and is delivered once."""
    first: dict[Any, Operation] = {}
    for event, poll in subscriber.sequence:
        published = topic.publications.get(event)
        if published is None:
            if not gaps:
                sentence = f"{name} got {event} at {ended_at(poll)}, which was never published here"
                yield Fault("unexpected", sentence, (poll,))
            continue
        if published.outcome == "fail":
            sentence = f"{name} got {event} at {ended_at(poll)}, whose publication had failed"
            yield Fault("unexpected", sentence, (published, poll))
        if ended_ns(poll) + clock_error_ns < published.invoke_ns:
            sentence = f"{name} got {event} at {ended_at(poll)}, before it was published"
            yield Fault("unexpected", sentence, (poll, published))
        if event in first:
            sentence = f"{name} got {event} twice, at {ended_at(first[event])} and {ended_at(poll)}"
            yield Fault("duplicate", sentence, (published, first[event], poll))
        first.setdefault(event, poll)


def _against_time(topic: Topic, name: str, subscriber: Subscriber, clock_error_ns: int) -> Iterator[Fault]:
    """Check that an event is delivered before all events published after its acknowledgement."""
    latest: tuple[Operation, Operation] | None = None
    for event, poll in subscriber.sequence:
        published = topic.publications.get(event)
        if published is None:
            continue
        if latest and _acknowledged(published) and ended_ns(published) + clock_error_ns < latest[0].invoke_ns:
            sentence = (
                f"{name} got {event} at {ended_at(poll)} after {latest[0].value}, though {event} was "
                f"acknowledged at {ended_at(published)}, before {latest[0].value} was published"
            )
            yield Fault("reordered", sentence, (published, latest[0], latest[1], poll))
        if latest is None or published.invoke_ns > latest[0].invoke_ns:
            latest = (published, poll)


def _two_orders(topic: Topic) -> Iterator[Fault]:
    """Check that all subscribers get events in the same order."""
    places = {
        name: {event: (place, poll) for place, (event, poll) in enumerate(subscriber.sequence)}
        for name, subscriber in topic.subscribers.items()
    }
    names = list(places)
    for number, one in enumerate(names):
        for other in names[number + 1 :]:
            common = [event for event in places[one] if event in places[other]]
            for a, b in pairwise(common):
                if places[other][a][0] > places[other][b][0]:
                    sentence = f"{one} got {a} before {b}, and {other} got {b} before {a}"
                    polls = (places[one][a][1], places[one][b][1], places[other][b][1], places[other][a][1])
                    yield Fault("reordered", sentence, tuple({id(poll): poll for poll in polls}.values()))


def _forks(topic: Topic, clock_error_ns: int) -> Iterator[Fault]:
    """Find two subscribers that each miss an event of the other: the earlier event was skipped."""
    owed = {name: _owed(topic, subscriber, clock_error_ns) for name, subscriber in topic.subscribers.items()}
    for one, other in combinations(filter(owed.get, owed), 2):
        first = [pair for pair in topic.subscribers[one].sequence if pair[0] in owed[other]]
        second = [pair for pair in topic.subscribers[other].sequence if pair[0] in owed[one]]
        if first and second:
            (a, poll_a), (b, poll_b) = first[0], second[0]
            sentence = f"{one} got {a} but not {b}, and {other} got {b} but not {a}"
            yield Fault("long fork", sentence, (owed[other][a], owed[one][b], poll_a, poll_b))


def _owed(topic: Topic, subscriber: Subscriber, clock_error_ns: int) -> dict[Any, Operation]:
    """Return the events that a subscriber must get but has not."""
    if subscriber.subscribed_ns is None:
        return {}
    got = {event for event, _poll in subscriber.sequence}
    seen = {event for one in topic.subscribers.values() for event, _poll in one.sequence}
    return {
        event: published
        for event, published in topic.publications.items()
        if event not in got
        and (_acknowledged(published) or (event in seen and published.outcome != "fail"))
        and published.invoke_ns > subscriber.subscribed_ns + clock_error_ns
    }


def _lost(topic: Topic, name: str, subscriber: Subscriber, clock_error_ns: int) -> Iterator[Fault]:
    """Find events that a subscriber must get, but that were skipped or are missing at the end."""
    owed = _owed(topic, subscriber, clock_error_ns)
    if not owed:
        return
    sequence = subscriber.sequence
    got = [topic.publications[event] for event, _poll in sequence if event in topic.publications]
    newest = max(got, key=lambda published: published.invoke_ns, default=None)
    behind = _followers(topic, owed, dict(sequence))
    last = next((poll for poll in reversed(subscriber.polls) if poll.phase == "final"), None)
    for event, published in owed.items():
        acknowledged = _acknowledged(published)
        if acknowledged and newest and ended_ns(published) + clock_error_ns < newest.invoke_ns:
            sentence = (
                f"{name} never got {event}, acknowledged at {ended_at(published)}, but {newest.value}, later"
            )
            yield Fault("lost", sentence, (published, newest))
        elif event in behind:
            sentence = f"{name} never got {event}, but {behind[event][0]}, which others got after it"
            yield Fault("lost", sentence, (published, behind[event][1]))
        elif acknowledged and last and last.invoke_ns > ended_ns(published) + DRAINED_NS + clock_error_ns:
            sentence = (
                f"{name} had not got {event}, acknowledged at {ended_at(published)}, by {ended_at(last)}"
            )
            yield Fault("lost", sentence, (published, last))


def _followers(
    topic: Topic, owed: Mapping[Any, Operation], got: Mapping[Any, Operation]
) -> dict[Any, tuple[Any, Operation]]:
    """For each missing event, return a later one (in the order of others) that did arrive, with its poll."""
    followers: dict[Any, tuple[Any, Operation]] = {}
    for subscriber in topic.subscribers.values():
        later: tuple[Any, Operation] | None = None
        for event, _poll in reversed(subscriber.sequence):
            if event in owed and later is not None:
                followers.setdefault(event, later)
            elif event in got:
                later = (event, got[event])
    return followers


def undecided_of(topic: Topic, clock_error_ns: int) -> str:
    """Return why a topic without a fault is undecided; empty if it is decided."""
    for name, subscriber in topic.subscribers.items():
        owed = _owed(topic, subscriber, clock_error_ns)
        if any(
            topic.publications[event].phase == "final"
            for event, _poll in subscriber.sequence
            if event in topic.publications
        ):
            # Each generator marks the end with an event of its own; one of them is enough.
            owed = {event: published for event, published in owed.items() if published.phase != "final"}
        # Without a fault, unacknowledged events come after all that this subscriber got, so ignore them.
        missing = [event for event, published in owed.items() if _acknowledged(published)]
        if missing or (owed and not subscriber.sequence):
            event = next(iter(missing or owed))
            return f"it is unknown whether {name} got {event}, as it did not read to the end"
    return ""


def _acknowledged(published: Operation) -> bool:
    return published.outcome == "ok"


def _drawn(operation: Operation) -> Any:
    """Return the value of an operation, shortened for the diagram."""
    if operation.f != "poll":
        return operation.value
    events = operation.value["events"]
    return f"{len(events)} events, {events[0]} to {events[-1]}" if events else "nothing"
