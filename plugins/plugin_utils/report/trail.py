# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Choose the events that a page shows: the few that tell how a failure came about, and the timeline. Pure."""

from __future__ import annotations

import heapq
import re
from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from itertools import accumulate, islice, zip_longest

from ..records.log_lines import LogLine
from ..records.log_message import ERROR, FIELDS, INFO, WARNING, template_of
from ..records.tracebacks import fold_tracebacks
from .events import LOG, Course, Event
from .focus import Facts, Focus, circumstances
from .new_lines import bursts_by_node, new_lines

MOST_EVENTS, MOST_NAMING, MOST_MESSAGES = 30, 20, 25
"""The rows of a story: faults and roles, lines that name the key or value, and other kinds of lines."""
MOST_NEW = 20
"""The further rows for kinds of lines that first appear after a fault. Every node gets at least one."""
FEW_LINES = 40
"""If a run has no more log lines than this, its story has them all."""
MOST_MORE = 200
"""The rows that are folded away below a story."""
MOST_LINES, MOST_OPERATIONS = 2000, 500
"""The rows of a page's timeline."""
MAX_ERROR_DELAY_S = 5.0
"""An error may belong to an earlier line of its node for this long."""
_CHANGE = re.compile(
    r"(?i)\b(corrupt\w*|exited|killed|started|stopped|shutting down|elected|promot\w+|demot\w+|failover"
    r"|switch-master|(^|(became|becomes|becoming|is now|lost|changed|new)( \w+)? )"
    r"(leader|follower|candidate|primary|master|replica|standby)|stepp\w+ down)\b"
)
_DROPPED_DATA = re.compile(r"(?i)\b(truncat(ed|ing)|rewind(ing)?|roll(ed|ing) back|old data|full resync)\b")


@dataclass(frozen=True)
class Row:
    """An event of a story, and the later ones that are `alike`; `style` is a class of the style sheet."""

    event: Event
    style: str = ""
    facts: Facts = field(default_factory=dict)
    alike: Sequence[Event] = ()
    before: Sequence[Event] = ()
    """The other new lines of a burst that ends with this one."""
    is_new: bool = False
    """Whether it is its node's first line of this kind, and follows a fault."""

    @property
    def other_nodes(self) -> list[str]:
        """The further nodes that logged such a line."""
        return sorted({node for each in self.alike for node in each.nodes} - set(self.event.nodes))


@dataclass(frozen=True)
class Trail:
    """The story of a failure in `rows`, those for which it had no room, and the run's timeline."""

    terms: list[str]
    rows: list[Row]
    more_rows: list[Row]
    timeline: list[Event]


def trail_of(course: Course, focus: Focus, lines: Sequence[LogLine]) -> Trail:
    """Return the story and the timeline of a run."""
    folded = [Event.of(*entry) for entry in fold_tracebacks(lines)]
    logged = [event for event in folded if event not in focus.steps]
    new = new_lines(folded, course.first_fault_s)
    mentions = [event for event in logged if focus.is_named_in(event.text)]
    naming = [event for event in mentions if focus.is_labelled_in(event.text)] or mentions
    events = [event for event in course.events() if event not in focus.steps]
    rows = [Row(event, "step", facts) for event, facts in focus.steps.items()]
    rows += _naming_rows(course, focus, naming)
    if not focus.key:  # many operations use one key, so an error after it may be that of any
        rows += [Row(error, "names") for error in _errors_after(rows, logged)]
    around = Focus({row.event: row.facts for row in rows if row.facts})
    events.sort(key=lambda event: around.distance(event.at_s))
    shown, named = {row.event for row in rows}, set(naming)
    mentioned = set(mentions)
    notable = [each for each in logged if each not in shown and (each in mentioned or _is_notable(each))]
    messages = _grouped(notable, around)
    if len(logged) <= FEW_LINES:
        rows += [Row(event, "names" if event in named else LOG) for event in logged if event not in shown]
        messages = []
    rows += [*(Row(event, event.kind) for event in events[:MOST_EVENTS]), *messages[:MOST_MESSAGES]]
    more = [*(Row(event, event.kind) for event in events[MOST_EVENTS:]), *messages[MOST_MESSAGES:]]
    rows, more = _with_new_rows(rows, more, new)
    nearest = _nearest(logged, {row.event for row in (*rows, *more[:MOST_MORE])}, around)
    timeline = [*focus.steps, *events[:MOST_LINES], *nearest, *_operations(course, focus.key, around)]
    timeline.sort(key=lambda event: event.at_s)
    story = _in_order(rows, new, folded) if focus.steps else []
    return Trail(focus.terms, story, _in_order(more[:MOST_MORE], new, folded), timeline)


def _with_new_rows(
    rows: list[Row], more: list[Row], new: Iterable[Sequence[Event]]
) -> tuple[list[Row], list[Row]]:
    """Add the new kinds of lines to the rows of a story; those without room go to its `more` rows."""
    further = _new_rows(new, rows)
    room = max(MOST_NEW, len({row.event.nodes for row in further}))
    moved = {event for row in further for event in (*row.before, row.event)}
    others = [row for row in more if row.event not in moved]
    return rows + further[:room], others + further[room:]


def _new_rows(new: Iterable[Sequence[Event]], told: Iterable[Row]) -> list[Row]:
    """Return rows for the new kinds of lines that are not told yet.

    The nodes take turns, so that a noisy service cannot push out the single line of another.
    """
    covered = {event for row in told for event in (row.event, *row.alike)}
    groups = defaultdict[tuple[str, str], list[Event]](list)
    for lines in new:
        if lines[0] not in covered:
            groups[template_of(lines[0].text), lines[0].frame] += lines
    alike = {first: sorted(rest) for first, *rest in groups.values()}
    turns = zip_longest(*bursts_by_node(alike))
    bursts = (burst for turn in turns for burst in turn if burst)
    return [Row(last, LOG, alike=alike[last], before=before) for *before, last in bursts]


def _nearest(logged: Sequence[Event], told: set[Event], around: Focus) -> list[Event]:
    """Return the log lines of the timeline: those of the story, then the nearest. Folded lines count too."""
    events = heapq.nsmallest(
        MOST_LINES, logged, key=lambda event: (event not in told, around.distance(event.at_s))
    )
    totals = accumulate(len(event.shown_lines) or 1 for event in events)
    chosen = {id(event) for event, total in zip(events, totals, strict=True) if total <= MOST_LINES}
    return [event for event in logged if id(event) in chosen]  # by identity, as lines may be equal


def _naming_rows(course: Course, focus: Focus, naming: Sequence[Event]) -> list[Row]:
    """Return lines that name a term, of as many templates as possible."""
    earlier, ranks = Counter[str](), dict[Event, int]()
    for event in sorted(naming, key=lambda each: focus.distance(each.at_s) if focus.key else each.at_s):
        earlier[template := template_of(event.text)] += 1
        ranks[event] = earlier[template]
    rows = [Row(event, "names") for event in sorted(ranks, key=ranks.__getitem__)[:MOST_NAMING]]
    if rows and not focus.key:  # a check knows no write, so the first line stands for that
        at_s = rows[0].event.at_s
        rows[0].facts.update({"load": course.in_flight(at_s), **circumstances(course, at_s)})
    return rows


def _errors_after(rows: Sequence[Row], logged: Sequence[Event]) -> list[Event]:
    """Return the errors that follow the rows that name a term. An error seldom says what it was about."""
    naming = {row.event for row in rows if row.style == "names"}
    errors = (_next_error(logged, place) for place, event in enumerate(logged) if event in naming)
    return [error for error in dict.fromkeys(errors) if error and error not in naming]


def _next_error(logged: Sequence[Event], place: int) -> Event | None:
    """Return the first error of a node after one of its lines, unless a line like that one comes first."""
    line = logged[place]
    template = template_of(line.text)
    for event in islice(logged, place + 1, None):
        if event.at_s > line.at_s + MAX_ERROR_DELAY_S:
            break
        if event.nodes != line.nodes:
            continue
        if template_of(event.text) == template:  # the node has turned to something else
            break
        if event.level == ERROR:
            return event
    return None


def _is_notable(event: Event) -> bool:
    return event.level in (WARNING, ERROR) or _says(event, _CHANGE) or _says(event, _DROPPED_DATA)


def _says(event: Event, pattern: re.Pattern[str]) -> bool:
    return bool(pattern.search(event.text.partition(FIELDS)[0]))


def _grouped(events: Sequence[Event], around: Focus) -> list[Row]:
    """Return one row for each template: dropped data, errors, lines near a step, lines after the last."""
    groups = defaultdict[tuple[str, str, tuple[str, ...]], list[Event]](list)
    for event in events:  # for a change of state, the node matters
        groups[template_of(event.text), event.frame, event.nodes if event.level == INFO else ()].append(event)
    end_s = max((step.at_s for step in around.steps), default=0.0)
    rows = (Row(first, LOG, alike=rest) for first, *rest in groups.values())
    return sorted(
        rows,
        key=lambda row: (
            not _says(row.event, _DROPPED_DATA),
            row.event.at_s > end_s,
            row.event.level != ERROR,
            around.distance(row.event.at_s),
        ),
    )


def _operations(course: Course, key: str | None, around: Focus) -> list[Event]:
    """Return the operations on a key, and as many others near the steps as there is room for."""
    operations = course.records.operations
    places = (
        bisect_left(operations, step.at_s * 1e9, key=lambda one: one.invoke_ns) for step in around.steps
    )
    near = {at for place in (0, *places) for at in range(place - MOST_OPERATIONS, place + MOST_OPERATIONS)}
    candidates = (one for place, one in enumerate(operations) if one.key == key or place in near)
    chosen = heapq.nsmallest(
        MOST_OPERATIONS, candidates, key=lambda one: (one.key != key, around.distance(one.invoke_ns / 1e9))
    )
    return [course.event_of(one) for one in chosen]


def _in_order(rows: list[Row], new: Iterable[Sequence[Event]], logged: Iterable[Event]) -> list[Row]:
    """Return rows in the order of the logs, with a mark on the first line of each new kind."""
    firsts = {lines[0] for lines in new}
    marked = (replace(row, is_new=row.event in firsts) for row in rows)
    places = {event: place for place, event in enumerate(logged)}
    return sorted(marked, key=lambda row: (row.event.at_s, places.get(row.event, -1)))
