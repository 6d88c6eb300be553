# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The failure that a report follows: its decisive steps, and the words that identify it in a log. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cached_property
from itertools import islice

from ..inputs.secrets import text_without_secrets
from ..records import judgement, verifications
from ..records.history import Operation
from ..records.kind import Kind, check_key, log_error_key
from ..records.log_lines import journal_line
from ..records.log_message import ERROR, INFO
from ..records.results import Anomaly, NamedCheck, ProofOperation
from .events import CHECK, EXIT, OPERATION, Course, Event
from .requests import question_of
from .spacetime import label
from .told import command_behind, ids_in, told_step

MOST_WRITES, MOST_TERMS = 4, 3
SHORTEST_VALUE = 3
"""A shorter value of a workload would be found in many lines that have nothing to do with it."""
_CELL, _ID_COLUMN = re.compile(r"\w[\w@.:+-]*"), re.compile(r"(?i)(id|key|number|_no)$")
_TABLE = re.compile(r"""(?i)\b(?:from|join)\s+([\w."`]+)""")
Facts = dict[str, str]


@dataclass
class Focus:
    """A failure; each of its `steps` has facts by label, such as its request."""

    steps: dict[Event, Facts]
    terms: list[str] = field(default_factory=list)
    key: str | None = None
    labels: list[str] = field(default_factory=list)
    """If a term could be any number, the words that say what it stands for, such as `invoice`."""

    def distance(self, at_s: float) -> float:
        """Return the seconds between an instant and the nearest step."""
        return min((abs(at_s - step.at_s) for step in self.steps), default=at_s)

    def is_named_in(self, text: str) -> bool:
        """Whether a text has one of the terms, other than as a part of a number, a time or an identifier."""
        for term in self.terms:  # much faster than a search with the pattern
            place = text.find(term)
            while place >= 0:
                if self._pattern.match(text, place):
                    return True
                place = text.find(term, place + 1)
        return False

    def is_labelled_in(self, text: str) -> bool:
        """Whether a text has a term after a label and at most one more word, as in `invoice_id=10`."""
        if not self.labels:
            return False
        label = rf"(?i)(?:{'|'.join(self.labels)})[a-z_]*(?:\W{{1,4}}[a-z_]+)?\W{{0,4}}(?=\d)"
        return any(self._pattern.match(text, found.end()) for found in re.finditer(label, text))

    @cached_property
    def _pattern(self) -> re.Pattern[str]:
        terms = "|".join(map(re.escape, self.terms))
        return re.compile(rf"(?<![^\W_])(?<!\d[.:#-])(?:{terms})(?![^\W_]|[.-]\w|[:#]\d+[:.]|:[A-Z] )")


def focus_of(course: Course, kind: str = "") -> Focus:
    """Return the failure of a finding's kind, or else the gravest one of the run."""
    results = course.results
    name = Kind.read(kind).name
    violated = [one for one in results.named_checks if one.verdict == "fail"]
    for check in (one for one in violated if check_key(one.name) == kind):
        return _of_check(course, check)
    troubles = dict(reversed(list(_troubles(course))))
    if kind not in troubles and results.anomalies:
        return _of_anomaly(
            course, min(results.anomalies, key=lambda one: (one.kind != name, name not in one.kinds))
        )
    if kind not in troubles and violated:
        return _of_check(course, violated[0])
    event = troubles.get(kind) or min(troubles.values(), default=None)
    return Focus({event: circumstances(course, event.at_s)} if event else {})


def circumstances(course: Course, from_s: float, to_s: float | None = None) -> Facts:
    """Return the faults and the roles of an instant or a period."""
    return {"faults": course.faults_at(from_s, to_s or from_s), "roles": course.roles_at(from_s)}


def _troubles(course: Course) -> Iterator[tuple[str, Event]]:
    """Yield the failures of servers, each after its kind."""
    results, end_s = course.results, course.plan.duration_s
    for one in (each for each in results.exits if each.verdict == "fail"):
        yield (
            judgement.SERVER_CRASHED,
            Event(one.at_s, (one.node,), EXIT, ERROR, text_without_secrets(one.reason)),
        )
    for down in (each for each in results.down if each.verdict == "fail"):
        reason = text_without_secrets(down.reason)
        yield judgement.SERVER_DOWN, Event(end_s + down.waited_s, (down.node,), EXIT, ERROR, reason)
    for recovery in (each for each in results.recovery if each.verdict == "fail"):
        yield recovery.kind, Event(end_s, (), CHECK, ERROR, recovery.reason)
    for failure in results.judgements:
        if failure.verdict == "fail" and failure.rule in ("restarts", "outages", "floating_addresses"):
            yield failure.kinds[0], Event(failure.at_s or 0.0, (), CHECK, ERROR, failure.reason)
    for pattern in course.plan.logs.errors:
        errors = (each for each in course.records.log_errors if re.search(pattern, each["text"]))
        lines = (journal_line(course.records.run, each["node"], each["text"]) for each in errors)
        if line := min(filter(None, islice(lines, 1000)), default=None):
            yield log_error_key(pattern), Event.of(line)


def _of_check(course: Course, check: NamedCheck) -> Focus:
    planned = next((each for each in course.plan.checks.named if each.name == check.name), None)
    at_s, rows = check.at_s or 0.0, text_without_secrets(check.output).splitlines()
    event = course.violation(check)
    facts = {"request": question_of(planned) if planned else ""} | circumstances(course, at_s)
    if check.rule == verifications.RULE:  # its output has only hosts and lines, which no log explains
        return Focus({event: facts}, [])
    if planned and planned.lists_ids:
        focus = Focus({event: facts}, ids_in(check.output)[:1])
    else:
        focus = Focus({event: facts}, terms_in(rows, is_table=bool(planned and planned.sql)))
    if (
        planned
        and planned.sql
        and any(term.isdecimal() and not _is_distinctive(term) for term in focus.terms)
    ):
        focus.labels = _labels_of(planned.sql, rows[0].partition("|")[0])
    if command := command_behind(course.records.operations, check.output, focus.is_named_in):
        focus.steps.update([told_step(course, command)])
    return focus


def terms_in(rows: list[str], is_table: bool) -> list[str]:
    """Return what identifies the first result of a check: a table's first cell, or words with digits."""
    if is_table:
        column, cell = ("".join(_CELL.findall("".join(rows[at : at + 1]))[:1]) for at in (0, 1))
        return [cell] if cell and (_ID_COLUMN.search(column) or _is_distinctive(cell)) else []
    for row in rows:
        words = (word.rstrip(".-") for word in re.findall(r"\w[\w@.-]*", row) if re.search(r"\d", word))
        if terms := sorted(filter(_is_distinctive, dict.fromkeys(words)), key=len, reverse=True):
            return terms[:MOST_TERMS]
    return []


def _labels_of(query: str, column: str) -> list[str]:
    """Return the words in the names of a query's tables and of its first column, without their plural s."""
    names = " ".join([*_TABLE.findall(query), column]).lower()
    return [word.removesuffix("s") for word in re.findall("[a-z]{3,}", names)]


def _is_distinctive(word: str) -> bool:
    """Whether a word is unlikely to be a count, an amount or a status."""
    return len(word) >= SHORTEST_VALUE + word.isdecimal()


def _of_anomaly(course: Course, anomaly: Anomaly) -> Focus:
    proof = anomaly.proof
    writes = [one for one in proof[:-1] if one.f not in course.reads][-MOST_WRITES:]
    numbers = {one.op for one in proof}
    recorded = {(one.op, one.invoke_ns / 1e9): one for one in course.records.operations if one.op in numbers}
    steps = dict(
        _step(course, one, recorded.get((one.op, one.invoke_s)), anomaly if one is proof[-1] else None)
        for one in (*(writes or proof[-2:-1]), *proof[-1:])
    )
    values = (str(one.value) for one in writes if isinstance(one.value, (int, str)))
    terms = [anomaly.key, *(each for each in values if len(each) >= SHORTEST_VALUE and " " not in each)]
    return Focus(steps, list(dict.fromkeys(filter(None, terms))), anomaly.key)


def _step(
    course: Course, one: ProofOperation, recorded: Operation | None, exposed: Anomaly | None
) -> tuple[Event, Facts]:
    text = f"client {one.process}: {label(one)}"
    if exposed:
        text += f". This is impossible: {(exposed.explanation or exposed).cause}"
    facts = dict(zip(("request", "answer"), course.exchange(recorded), strict=True)) if recorded else {}
    at_s = (one.complete_s or one.invoke_s) if exposed else one.invoke_s
    event = Event(at_s, (one.node,) if one.node else (), OPERATION, ERROR if exposed else INFO, text)
    return event, facts | circumstances(course, one.invoke_s, one.complete_s)
