# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Turn the activities of an experiment, each at its time, into faults with a start and an end. Pure."""

from __future__ import annotations

import itertools
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from ...module_utils.mistake import Mistake
from ..inputs.validation import as_duration
from .words import Begin, End, Origin, Params

# Seconds that a fault lasts if the experiment gives it no time.
SHORTEST_S = 5


@dataclass(frozen=True)
class Event:
    """An action at its time."""

    at_s: float
    origin: Origin
    done: Begin | End


@dataclass
class Span:
    """A fault, the action that starts it, and its times; `end_s` is None while it is active."""

    begin: Begin
    origin: Origin
    at_s: float
    end_s: float | None = None


class Timeline:
    """The faults of an experiment, and lines about actions that cannot be kept as they are."""

    def __init__(self, events: Sequence[Event], end_s: float):
        self.spans: list[Span] = []
        self.unmapped: list[Mistake] = []
        self.warnings: list[Mistake] = []
        for event in sorted(events, key=lambda event: event.at_s):
            if begin := self._end(event.done, event) if isinstance(event.done, End) else event.done:
                self._begin(begin, event)
        for span in self.spans:
            if span.end_s == span.at_s:
                self.warnings.append(
                    span.origin.remark("", f"it is undone at once; here it lasts {SHORTEST_S} s")
                )
                span.end_s = span.at_s + SHORTEST_S
            span.end_s = span.end_s or max(end_s, span.at_s + SHORTEST_S)

    def _active(self, undo: tuple[str, ...], nodes: Sequence[str]) -> list[Span]:
        """Return the active faults whose `undo` starts with these words, on any of the nodes if given."""
        spans = (span for span in self.spans if span.end_s is None and span.begin.undo[: len(undo)] == undo)
        return [span for span in spans if not nodes or set(nodes) & set(span.begin.nodes)]

    def _begin(self, begin: Begin, event: Event) -> None:
        if begin.exclusive and self._active(begin.undo, begin.nodes):
            self.unmapped.append(
                event.origin.remark("", "it would fail, as an earlier one is already active")
            )
            return
        self.spans.append(
            Span(begin, event.origin, event.at_s, event.at_s + begin.lasts_s if begin.lasts_s else None)
        )
        if begin.differs:
            self.warnings.append(event.origin.remark("", begin.differs))

    def _end(self, end: End, event: Event) -> Begin | None:
        """End faults, and split those that go on on other nodes; returns what starts on unaffected nodes."""
        untouched, spans = list(end.nodes), self._active(end.undo, end.nodes)
        if not spans and not end.otherwise and self._active(end.undo[:1], end.nodes):
            self.warnings.append(
                event.origin.remark("", "it ends no fault, as no active one has the same target")
            )
        for span in spans:
            nodes = untouched if end.only_first else end.nodes
            if end.only_first and set(nodes).isdisjoint(span.begin.nodes):
                continue
            untouched = [node for node in untouched if node not in span.begin.nodes]
            if rest := [node for node in span.begin.nodes if nodes and node not in nodes]:
                self.spans.append(replace(span, begin=span.begin.on(rest)))
                span.begin = span.begin.on([node for node in span.begin.nodes if node in nodes])
            span.end_s = event.at_s
        return end.otherwise.on(untouched) if end.otherwise and untouched else None

    def conditions(self) -> Iterator[Params]:
        """Yield the faults as conditions of a scenario, named after their actions."""
        ids: set[str] = set()
        for span in self.spans:
            kind = span.begin.condition["type"]
            ids.add(name := next(each for each in _ids(span.origin.name or kind) if each not in ids))
            times = {"at": as_duration(span.at_s), "for": as_duration((span.end_s or 0) - span.at_s)}
            yield {"type": kind, "id": name, **times, **span.begin.condition}


def _ids(name: str) -> Iterator[str]:
    stem = re.sub(r"[^a-z0-9]+", "-", name.lower()).strip("-")
    stem = (stem if re.match("[a-z]", stem) else f"a-{stem}")[:18].rstrip("-")
    yield stem
    yield from (f"{stem[: 20 - len(str(number))]}-{number}" for number in itertools.count(2))
