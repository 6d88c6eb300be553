# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check running services against a contract: run its cases and report for each clause whether it is kept.

A contract is data that `plugin_utils/contracts/file.py` has validated. The functions for requests and time
are passed in, so this module does not depend on the network.
"""

from __future__ import annotations

import json
import time
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Callable, NamedTuple

from .exchange import Answer, Ask, Request, path_with
from .matching import Mismatch, as_json, mismatches, same
from .substitution import filled, filled_path, patched, value_at, without

BETWEEN_S = 0.1
"""Seconds between two checks for a side effect."""
LARGE = "x" * 70_000
"""More than a service accepts in one request."""
JSON, PROBLEM = "application/json", "application/problem+json"
HERE = "here"

Data = Mapping[str, Any]


class Result(NamedTuple):
    """The result of one clause; `mismatches` is empty if it is kept."""

    case: str
    operation: str
    outcome: str
    clause: str
    mismatches: list[Mismatch]


def recorded(result: Result) -> dict[str, Any]:
    """Return a result in the format of the records."""
    return {**result._asdict(), "mismatches": [wrong._asdict() for wrong in result.mismatches]}


class Check(NamedTuple):
    """One contract, and the functions for requests and time."""

    contract: Data
    ask: Ask
    unique: str
    now: Callable[[], float] = time.monotonic
    sleep: Callable[[float], None] = time.sleep

    def results(self) -> Iterator[Result]:
        """Run all cases; a case ends at the first step with a broken clause."""
        for number, case in enumerate(self.contract["cases"], 1):
            yield from self._case(case, {"unique": f"{self.unique}.{number}", "large": LARGE})

    def _case(self, case: Data, values: dict[str, Any]) -> Iterator[Result]:
        values.update(filled(case["variables"], values))
        for number, step in enumerate(case["steps"], 1):
            taken = _Step(self, case["name"], number, step, values)
            yield from taken.results()
            if not taken.kept:
                return


class _Step:
    """One step of a case: an operation and its expected outcome."""

    def __init__(self, check: Check, case: str, number: int, step: Data, values: dict[str, Any]) -> None:
        self.check, self.case, self.number, self.step, self.values = check, case, number, step, values
        self.operation = check.contract["operations"][step["operation"]]
        self.outcome = self.operation["outcomes"][step["outcome"]]
        self.kept = True

    def results(self) -> Iterator[Result]:
        """Yield the result of each clause; side effects are checked only if all other clauses are kept."""
        inputs = self._inputs(self.step["inputs"])
        for variant, text in _texts(self.operation, self.outcome, inputs):
            yield from self._answer(f"{variant}: " if variant else "", text, inputs)
        if self.kept:
            for name, effect in self.outcome["side_effects"].items():
                yield self._result(name, self._awaited(name, effect))

    def _answer(self, prefix: str, text: str | None, inputs: Data) -> Iterator[Result]:
        unchanged = self.outcome["unchanged"]
        before = [self._seen(name, inputs, f"{prefix}{name} before") for name in unchanged]
        answer = self._asked(self.operation, self.step["node"], inputs, f"{prefix}asked", text)
        for clause, wrong in judged(self.outcome, answer, inputs):
            yield self._result(prefix + clause, wrong)
        for name, earlier in zip(unchanged, before):
            later = self._seen(name, inputs, f"{prefix}{name} after")
            volatile = self.check.contract["operations"][name]["volatile"]
            yield self._result(f"{prefix}{name} is unchanged", changed(earlier, later, volatile))
        if self.kept:
            bind = self.outcome["bind"].items()
            self.values.update({name: value_at(answer.body, pointer) for name, pointer in bind})

    def _awaited(self, name: str, effect: Data) -> list[Mismatch]:
        """Wait for a side effect; returns what is missing if it does not occur in time."""
        operation = self.check.contract["operations"][effect["operation"]]
        outcome = operation["outcomes"][effect["outcome"]]
        inputs = self._inputs({**self.step["inputs"], **effect["inputs"]})
        end = self.check.now() + effect["within"]
        while True:
            answer = self._asked(operation, effect["node"], inputs, name)
            clauses = judged(outcome, answer, inputs)
            missing = [wrong for _clause, mismatches_here in clauses for wrong in mismatches_here]
            missing += mismatches(filled(effect["answer"], inputs), answer.body) if not missing else []
            if not missing or self.check.now() >= end:
                return missing
            self.check.sleep(BETWEEN_S)

    def _seen(self, name: str, inputs: Data, when: str) -> Answer:
        return self._asked(self.check.contract["operations"][name], HERE, inputs, when)

    def _asked(self, operation: Data, node: str, inputs: Data, what: str, text: str | None = None) -> Answer:
        text = _text(operation, inputs) if text is None else text
        path = path_with(filled_path(operation["path"], inputs), filled(operation["query"], inputs))
        about = (self.case, str(self.number), what)
        system = operation["system"] or self.check.contract["system"]
        return self.check.ask(Request(system, node, operation["method"], path, text, about))

    def _inputs(self, inputs: Data) -> dict[str, Any]:
        return {**self.values, **filled(inputs, self.values)}

    def _result(self, clause: str, wrong: list[Mismatch]) -> Result:
        self.kept = self.kept and not wrong
        return Result(self.case, self.step["operation"], self.step["outcome"], clause, wrong)


def _text(operation: Data, inputs: Data) -> str | None:
    return None if operation["body"] is None else json.dumps(filled(operation["body"], inputs))


def _texts(operation: Data, outcome: Data, inputs: Data) -> Iterator[tuple[str, str | None]]:
    """Yield the bodies to send: a valid one, or each invalid variant with its name."""
    for name, patch in outcome["patches"].items():
        yield name, json.dumps(patched(filled(operation["body"], inputs), filled(patch, inputs)))
    yield from outcome["malformed"].items()
    if not outcome["patches"] and not outcome["malformed"]:
        yield "", _text(operation, inputs)


def judged(outcome: Data, answer: Answer, inputs: Data) -> Iterator[tuple[str, list[Mismatch]]]:
    """Yield each clause about an answer, with the mismatches between the answer and the outcome."""
    status, media_type = outcome["status"], media_type_of(outcome)
    yield "status", [] if answer.status == status else [Mismatch("", str(status), _given(answer))]
    unread = answer.error or answer.media_type or "no body"
    right = answer.media_type == media_type and not (answer.status and answer.error)
    yield "media type", [] if right else [Mismatch("", media_type or "no body", unread)]
    if outcome["problem"]:
        yield "problem document", mismatches(problem_schema(outcome), answer.body)
    if outcome["answer"]:
        yield "answer", mismatches(filled(outcome["answer"], inputs), answer.body)
    for name, pointer in outcome["bind"].items():
        yield name, _unbound(answer.body, pointer)


def _given(answer: Answer) -> str:
    """Return the status, the error and the detail of a problem document, as far as there are any."""
    detail = answer.body.get("detail") if isinstance(answer.body, dict) else None
    return " ".join(filter(None, [str(answer.status or ""), answer.error, detail and f"({as_json(detail)})"]))


def _unbound(body: Any, pointer: str) -> list[Mismatch]:
    """Return why a variable cannot be bound: it needs a single value, not a list or mapping."""
    try:
        value = value_at(body, pointer)
    except LookupError:
        return [Mismatch(pointer, "a value", "nothing")]
    if isinstance(value, (dict, list)):
        return [Mismatch(pointer, "a string or a number", as_json(value))]
    return []


def media_type_of(outcome: Data) -> str:
    """Return the media type of an outcome; empty if it has no body."""
    if outcome["problem"]:
        return PROBLEM
    return "" if outcome["status"] == 204 else JSON


def problem_schema(outcome: Data) -> dict[str, Any]:
    """Return the schema of an outcome's problem document (RFC 9457)."""
    text = {"type": "string", "minLength": 1}
    return {
        "type": "object",
        "required": ["type", "title", "status", "detail"],
        "properties": {
            "type": {"const": outcome["problem"]},
            "title": text,
            "status": {"const": outcome["status"]},
            "detail": text,
        },
    }


def changed(before: Answer, after: Answer, volatile: Sequence[str] = ()) -> list[Mismatch]:
    """Return the difference between two answers that should be equal, except for `volatile` members."""
    earlier, later = (without(answer.body, volatile) for answer in (before, after))
    if (before.status, before.media_type) == (after.status, after.media_type) and same(earlier, later):
        return []
    return [
        Mismatch("", f"as before: {before.status} {as_json(earlier)}", f"{after.status} {as_json(later)}")
    ]
