# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Break a service's answers in every way that its contract forbids; the contract itself lists the ways."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from ansible_collections.foundation.testbed.plugins.module_utils.contracts.check import Check, problem_schema
from ansible_collections.foundation.testbed.plugins.module_utils.contracts.exchange import (
    Answer,
    Ask,
    Request,
)
from ansible_collections.foundation.testbed.plugins.module_utils.contracts.matching import mismatches
from ansible_collections.foundation.testbed.plugins.module_utils.contracts.substitution import variables

About = tuple[str, ...]
OTHER = {"something": ["else"]}


class Recording:
    """Records answers that keep a contract, and replays them."""

    def __init__(self) -> None:
        self.answers: dict[About, list[Answer]] = {}

    def recording(self, ask: Ask) -> Ask:
        """Return `ask`, wrapped so that every answer is recorded."""

        def asked(request: Request) -> Answer:
            answer = ask(request)
            self.answers.setdefault(request.about, []).append(answer)
            return answer

        return asked

    def results(
        self, contract: Mapping[str, Any], unique: str, about: About = (), instead: Any = None
    ) -> list:
        """Check a contract against the recorded answers.

        With `about`, check only the case of that request, and use `instead` as its answer.
        """
        seconds = [0.0]
        if about:
            cases = [case if case["name"] == about[0] else _empty(case) for case in contract["cases"]]
            contract = {**contract, "cases": cases}

        def asked(request: Request) -> Answer:
            if request.about == about:
                return instead
            return self.answers[request.about][-1]

        def sleep(pause_s: float) -> None:
            seconds[0] += 1000 * pause_s  # replayed answers never change, so one more attempt is enough

        return list(Check(contract, asked, unique, lambda: seconds[0], sleep).results())


def _empty(case: Mapping[str, Any]) -> dict[str, Any]:
    return {**case, "steps": []}  # keep the case, so that the numbers of the others do not change


class Mutant(NamedTuple):
    """A wrong answer, and the clause of the contract that it breaks."""

    about: About
    how: str
    answer: Answer
    clause: tuple[str, str, str, str]


def mutants(contract: Mapping[str, Any], recording: Recording) -> Iterator[Mutant]:
    """Yield wrong answers for every clause that the recording covers."""
    steps = {
        (case["name"], str(number)): step
        for case in contract["cases"]
        for number, step in enumerate(case["steps"], 1)
    }
    for about, answers in recording.answers.items():
        case, number, what = about
        step = steps[case, number]
        outcome = contract["operations"][step["operation"]]["outcomes"][step["outcome"]]
        where = (case, step["operation"], step["outcome"])
        for how, clause, answer in _of(contract, outcome, what, answers[-1]):
            yield Mutant(about, how, answer, (*where, clause))


def _of(contract: Any, outcome: Any, what: str, answer: Answer) -> Iterator[tuple[str, str, Answer]]:
    if what.endswith("asked"):
        for how, clause, tampered in answers_against(outcome, answer):
            yield how, what.removesuffix("asked") + clause, tampered
    elif what in outcome["side_effects"]:
        effect = outcome["side_effects"][what]
        seen = contract["operations"][effect["operation"]]["outcomes"][effect["outcome"]]
        for how, _clause, tampered in answers_against(seen, answer):
            yield how, what, tampered
        for how, body in bodies_against(effect["answer"], answer.body):
            yield how, what, answer._replace(body=body)
    elif what.endswith(" after"):
        clause = f"{what.removesuffix(' after')} is unchanged"
        yield "another status", clause, answer._replace(status=answer.status + 1)
        yield "another answer", clause, answer._replace(body=OTHER)


def answers_against(outcome: Any, answer: Answer) -> Iterator[tuple[str, str, Answer]]:
    """Yield answers that break one clause of an outcome: what is wrong, the clause, and the answer."""
    yield "another status", "status", answer._replace(status=answer.status + 1)
    yield "no answer", "status", Answer(0, "", error="refused")
    yield "another media type", "media type", answer._replace(media_type="text/html")
    if answer.body is not None:
        yield "no JSON", "media type", answer._replace(body=None, error="no JSON")
    if outcome["problem"]:
        for how, body in bodies_against(problem_schema(outcome), answer.body):
            yield how, "problem document", answer._replace(body=body)
    for how, body in bodies_against(outcome["answer"], answer.body):
        yield how, "answer", answer._replace(body=body)
    for name in outcome["bind"]:
        yield f"nothing to bind {name} to", name, answer._replace(body={})


def bodies_against(schema: Mapping[str, Any], value: Any) -> Iterator[tuple[str, Any]]:
    """Yield variants of a value that each break one keyword of a schema, with a description."""
    for word, answer in schema.items():
        for how, tampered in WORDS[word](answer, value):
            yield f"{word}{': ' if how else ''}{how}", tampered


def _members(given: Any, value: Any) -> Iterator[tuple[str, Any]]:
    for name, inner in given.items():
        name = name if name in value else _named(name, value)
        for how, tampered in bodies_against(inner, value[name]):
            yield f"{name} {how}", {**value, name: tampered}


def _named(template: str, value: Any) -> str:
    """Return the only member of a value, for a name that contains a variable."""
    assert variables(template) and len(value) == 1, template
    return next(iter(value))


def _required(given: Any, value: Any) -> Iterator[tuple[str, Any]]:
    for name in given:
        if variables(name):  # the name is not known, so remove every member
            yield name, {}
        else:
            yield name, {key: each for key, each in value.items() if key != name}


def _contains(given: Any, value: Any) -> Iterator[tuple[str, Any]]:
    yield "nothing", []
    fitting = [each for each in value if not mismatches(_shape(given), each)]
    for how, tampered in bodies_against(given, fitting[0]):
        yield how, [tampered]


def _shape(schema: Mapping[str, Any]) -> dict[str, Any]:
    """Return the part of a schema that can be checked without the values of variables."""
    return {word: answer for word, answer in schema.items() if word == "required"}


def _items(given: Any, value: Any) -> Iterator[tuple[str, Any]]:
    for how, tampered in bodies_against(given, value[0]):
        yield how, [tampered, *value[1:]]


WORDS: dict[str, Any] = {
    "additionalProperties": lambda rule, value: [("", {**value, "surprise": 1})] if rule is False else [],
    "const": lambda rule, value: [("", [value, OTHER])],
    "contains": _contains,
    "description": lambda rule, value: [],
    "enum": lambda rule, value: [("", OTHER)],
    "items": _items,
    "maxItems": lambda rule, value: [("", [*value, *[OTHER] * (rule + 1)])],
    "maxLength": lambda rule, value: [("", "x" * (rule + 1))],
    "maximum": lambda rule, value: [("", rule + 1)],
    "minItems": lambda rule, value: [("", value[: rule - 1])],
    "minLength": lambda rule, value: [("", value[: rule - 1])],
    "minimum": lambda rule, value: [("", rule - 1)],
    "pattern": lambda rule, value: [("", "\n")],
    "properties": _members,
    "required": _required,
    "type": lambda rule, value: [("", {"another": "type"} if "object" not in rule else ["another type"])],
}
