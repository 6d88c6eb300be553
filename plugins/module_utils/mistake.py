# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The record of an error in a user's input, and the one place that turns it into a sentence."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass, replace
from typing import Optional

_LEADING_KEY = re.compile(r"([\w.\[\]-]+): ")


@dataclass(unsafe_hash=True)
class Mistake(ValueError):
    """One error in a user's input: where it is, what was given, and what is allowed.

    A parser raises it, and a check that finds several yields them. Each caller adds what it knows: the
    parent key, and at last the file and line. Code reads only the fields; `str` writes the sentence, as in
    `cluster.yml:3: nodes[0].name: given 7; allowed: a string`. A warning is a record with only a reason.

    Never change a record; it is not frozen only because Python sets attributes on what it raises.
    """

    key: str = ""
    """The path of the key, such as `workload.clients[0].to`; empty for the value itself."""
    reason: str = ""
    """What is wrong, where `given` and `allowed` do not say it."""
    given: Optional[str] = None
    """What the user gave, as the sentence shows it: `'dance'`, or `3 nodes`."""
    allowed: Optional[str] = None
    advice: str = ""
    """What else the user can do, or should know."""
    file: str = ""
    """The file, or whatever else the input came from, such as a module."""
    line: Optional[int] = None

    def __post_init__(self) -> None:
        self.args = (str(self),)  # as in any ValueError: users' faults catch the errors of our parsers

    def __str__(self) -> str:
        place = self.file if self.line is None else f"{self.file}:{self.line}"
        clauses = [self.reason] if self.reason else []
        if self.given is not None:
            clauses.append(f"given {self.given}")
        if self.allowed is not None:
            clauses.append(f"allowed: {self.allowed}")
        if self.advice:
            clauses.append(self.advice)
        sentence = ": ".join(part for part in (place, self.key, "; ".join(clauses)) if part)
        return "".join(character if character.isprintable() else " " for character in sentence)

    def under(self, parent: str) -> Mistake:
        """Return the mistake with its key inside a parent: `b` under `a` is `a.b`, and `[0]` is `a[0]`."""
        needs_dot = parent and self.key and not self.key.startswith("[")
        return replace(self, key=f"{parent}.{self.key}" if needs_dot else parent + self.key)

    def unplaced(self) -> Mistake:
        """Return the mistake without its file and line."""
        return replace(self, file="", line=None)

    def with_advice(self, advice: str) -> Mistake:
        """Return the mistake with one more clause at the end of its sentence."""
        return replace(self, advice="; ".join(filter(None, (self.advice, advice))))

    def enclosing_keys(self) -> list[str]:
        """Return the key and all its parents, innermost first: `a.b[0]`, `a.b`, `a` and the empty key."""
        ends = [place for place, character in enumerate(self.key) if character in ".["]
        return [self.key[:end] for end in sorted({len(self.key), *ends, 0}, reverse=True)]

    def is_within(self, key: str) -> bool:
        """Return whether the mistake is in the value of a key, at any depth."""
        return key in self.enclosing_keys()

    def moved(self, old: str, new: str) -> Mistake:
        """Return a mistake within the key `old` as one within `new`, and any other mistake unchanged."""
        if not self.is_within(old):
            return self
        return replace(self, key=self.key[len(old) :].removeprefix(".")).under(new)


class Mistakes(ValueError):
    """Several mistakes in one value."""

    def __init__(self, mistakes: Iterable[Mistake]):
        self.mistakes = list(mistakes)
        super().__init__(self.mistakes)

    def __str__(self) -> str:
        return "; ".join(map(str, self.mistakes))


def mistakes_in(error: Exception, key: str = "") -> list[Mistake]:
    """Return the mistakes that an error reports, under the key whose value has caused it."""
    if isinstance(error, Mistakes):
        return [mistake.under(key) for mistake in error.mistakes]
    if isinstance(error, Mistake):
        return [error.under(key)]
    return [Mistake(key, str(error))]


def mistakes_of_fault(error: ValueError | str, key: str = "") -> list[Mistake]:
    """Return the mistakes that a fault type reports, under a key.

    A user's own fault type reports plain text that starts with a key, as in `peer: given ...`. This is the
    only function that takes a key out of a sentence.
    """
    if isinstance(error, (Mistake, Mistakes)):
        return mistakes_in(error, key)
    keys = [key] if key else []
    text = str(error)
    while leading := _LEADING_KEY.match(text):
        keys.append(leading[1])
        text = text[leading.end() :]
    return [Mistake(".".join(keys), text)]
