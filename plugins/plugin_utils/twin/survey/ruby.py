# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the literals of a Ruby file, and how they are nested, without running it. Pure.

This is no parser of Ruby. It knows strings, symbols, numbers, keys, brackets, blocks and simple assignments,
which is enough for a Vagrantfile. It ignores whatever is computed, and it accepts any text.
"""

from __future__ import annotations

import re
from collections import ChainMap
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from itertools import pairwise
from typing import NamedTuple

MAX_DEPTH = 50
MAX_ASSIGNED = 20
"""So many values of one variable are kept."""
_TOKEN = re.compile(
    r"""
      (?P<skipped> ^=begin\b.*?(^=end\b|\Z) | \#[^\n]* | \\\n
        | <<[-~]?["']?(?P<marker>[A-Z_]+)\b.*?(^[ \t]*(?P=marker)[ \t]*$|\Z) )
    | (?P<string> "(\\.|\#\{[^{}\n]*\}|[^"\\])*+("|\\?\Z) | '(\\.|[^'\\])*+('|\\?\Z) )
    | (?<!:):(?P<symbol> \w+ )
    | (?P<number> \d+ )
    | (?P<name> [$@]?[A-Za-z_][\w.]* )
    | (?P<sign> => | \|\|= | [=!<>]= | =~ | :: | :(?!\w) | \{[ \t]*\| | [][(){}=,;\n] )
    """,
    re.VERBOSE | re.DOTALL | re.MULTILINE,
)
_INTERPOLATION = re.compile(r"#\{(\$?\w+)\}")
# Elsewhere than at the start of a statement or a value, these only modify it, and have no `end`.
_OPENING_WORDS = ("if", "unless", "case", "while", "until", "begin", "def", "class", "module")
_ASSIGNMENTS = ("=", "||=")


@dataclass(frozen=True)
class Literal:
    """A string, a symbol or a number, with the `key` that it follows, as in `ip: "10.0.0.5"`."""

    text: str
    line: int
    key: str = ""


@dataclass
class Statement:
    """A statement, or an item of a list or a hash. `call` is its first name, such as `config.vm.box`."""

    call: str = ""
    keys: list[str] = field(default_factory=list)
    literals: list[Literal] = field(default_factory=list)
    groups: list[Group] = field(default_factory=list)

    def walk(self) -> Iterator[Statement]:
        """Yield this statement and all that are inside it."""
        yield self
        for group in self.groups:
            yield from group.walk()


@dataclass
class Group:
    """A block of statements, or a list or a hash, which `is_data`."""

    is_data: bool = False
    statements: list[Statement] = field(default_factory=lambda: [Statement()])

    def walk(self) -> Iterator[Statement]:
        """Yield the statements at any depth."""
        for statement in self.statements:
            yield from statement.walk()


class _Token(NamedTuple):
    kind: str
    text: str
    line: int


def read_ruby(text: str) -> Group:
    """Return the statements of a file. A variable stands for all literals that were assigned to it."""
    text = re.sub(r"\r\n?", "\n", text)
    tokens = []
    line = 1
    position = 0
    for match in _TOKEN.finditer(text):
        line += text.count("\n", position, match.start())
        position = match.start()
        if match.lastgroup and match.lastgroup != "skipped":
            tokens.append(_Token(match.lastgroup, match[match.lastgroup], line))
    reader = _Reader()
    for token, following in pairwise([*tokens, _Token("sign", "\n", line)]):
        reader.take(token.kind, token.text, token.line, following.text)
    return reader.top


@dataclass
class _OpenGroup:
    """A group while it is read, with the state of its last statement."""

    group: Group
    variables: ChainMap[str, list[Literal]]
    key: str = ""
    assigned: str = ""
    parentheses: int = 0


class _Reader:
    """Builds the groups from tokens. Parentheses make no group: `f(a)` and `f a` are the same call."""

    def __init__(self) -> None:
        self.top = Group()
        self._open = [_OpenGroup(self.top, ChainMap())]
        self._previous = "\n"

    def take(self, kind: str, token: str, line: int, following: str) -> None:
        if kind == "sign":
            self._take_sign(token)
        elif following in (":", "=>"):
            self._open[-1].key = token.strip("\"'")
            self._statement.keys.append(self._open[-1].key)
        elif kind == "name":
            self._take_name(token, following)
        else:
            text = self._interpolated(token[1:-1]) if kind == "string" else token
            self._add(Literal(text, line))
        if token != "\n" or not self._is_continued():
            self._previous = token

    @property
    def _statement(self) -> Statement:
        return self._open[-1].group.statements[-1]

    def _is_continued(self) -> bool:
        current = self._open[-1]
        awaits_value = self._previous in (",", ":", "=>", *_ASSIGNMENTS)
        return current.group.is_data or current.parentheses > 0 or awaits_value

    def _take_sign(self, sign: str) -> None:
        current = self._open[-1]
        if sign[0] in "[{":
            self._enter(Group(is_data=not sign.endswith("|")), current.variables.new_child())
        elif sign in ("]", "}"):
            self._leave()
        elif sign == "(":
            current.parentheses += 1
        elif sign == ")":
            current.parentheses = max(current.parentheses - 1, 0)
        elif sign == ",":
            current.key = ""
            if current.group.is_data and not current.parentheses:
                self._end_statement()
        elif sign == ";" or (sign == "\n" and not self._is_continued()):
            self._end_statement()

    def _take_name(self, name: str, following: str) -> None:
        current = self._open[-1]
        if name == "do":
            self._enter(Group(), current.variables.new_child())
        elif name in _OPENING_WORDS and self._previous in ("\n", ";", *_ASSIGNMENTS):
            self._enter(Group(), current.variables)
        elif name == "end" or name.startswith("end."):
            self._leave()
        else:
            self._statement.call = self._statement.call or name
            if following in _ASSIGNMENTS:
                current.assigned = name
            else:
                for literal in list(current.variables.get(name, ())):
                    self._add(literal)

    def _add(self, literal: Literal) -> None:
        current = self._open[-1]
        self._statement.literals.append(replace(literal, key=current.key))
        if current.assigned:
            values = current.variables.setdefault(current.assigned, [])
            if len(values) < MAX_ASSIGNED:
                values.append(literal)

    def _interpolated(self, text: str) -> str:
        def value_of(match: re.Match[str]) -> str:
            values = self._open[-1].variables.get(match[1], [])
            return values[0].text[:100] if len(values) == 1 else match[0]

        return _INTERPOLATION.sub(value_of, text)

    def _end_statement(self) -> None:
        current = self._open[-1]
        current.group.statements.append(Statement())
        current.key = ""
        current.assigned = ""

    def _enter(self, group: Group, variables: ChainMap[str, list[Literal]]) -> None:
        if len(self._open) < MAX_DEPTH:
            self._statement.groups.append(group)
            self._open.append(_OpenGroup(group, variables))

    def _leave(self) -> None:
        if len(self._open) > 1:
            self._open.pop()
