# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read and write EDN, the data format of Clojure.

When read, symbols, characters and regular expressions become strings, and vectors become lists. Keywords and
sets are subclasses of these. Tags and metadata are left out. The text may come from anywhere: reading never
evaluates it, and limits its depth.
"""

from __future__ import annotations

import json
import math
import re
from collections.abc import Iterator
from functools import lru_cache
from typing import Any

from ...module_utils.values import quoted

MAX_DEPTH = 100

_TOKEN = re.compile(
    r"""
    (?: [\s,]++ | ;[^\n]*+ )*+            # white space and comments
    (
        \#?"(?: [^"\\] | \\. )*+"         # a string or a regular expression
      | \\(?: \w+ | . )                   # a character
      | \#\{ | \#_ | [\[\](){}^]          # brackets, and marks of what is left out
      | [^\s,;"()\[\]{}]++                # a number, keyword, symbol or tag
      | . | \Z                            # an unfinished string, or the end
    )
    """,
    re.VERBOSE | re.DOTALL | re.ASCII,
)
_CLOSING = {"[": "]", "(": ")", "{": "}", "#{": "}"}
_LEFT_OUT = ("#_", "^")
_KEYWORD = re.compile(r"[A-Za-z_][\w?!./*+-]*", re.ASCII)
_INTEGER = re.compile(r"([+-]?[0-9]+)N?")
_FLOAT = re.compile(r"([+-]?[0-9]+(?:\.[0-9]*)?(?:[eE][+-]?[0-9]+)?)M?")
_CONSTANTS = {
    "nil": None, "true": True, "false": False, "##Inf": math.inf, "##-Inf": -math.inf, "##NaN": math.nan,
}  # fmt: skip


class LineError(ValueError):
    """A line of a file violates its format."""

    def __init__(self, line: int, problem: str) -> None:
        super().__init__(problem)
        self.line = line


class Keyword(str):
    """A string that is written as a keyword if it can be one."""


class Set(list[Any]):
    """A list whose order means nothing."""


class Literal(str):
    """A value as its EDN text. It equals neither a string nor a number, as `true` and `1.0` do in Python."""

    __hash__ = str.__hash__

    def __eq__(self, other: object) -> bool:
        return type(other) is Literal and str.__eq__(self, other)

    def __ne__(self, other: object) -> bool:
        return not self == other


keyword = lru_cache(maxsize=1024)(Keyword)


def comparable(value: Any) -> Any:
    """Return a value in a hashable form; two such forms are equal if Clojure finds the values equal."""
    if type(value) is int or value is None or type(value) is str:
        return value
    return Literal(write(_sorted(value)))


def _sorted(value: Any) -> Any:
    """Return a value with all its maps and sets in one order."""
    if isinstance(value, dict):
        return {key: _sorted(value[key]) for key in sorted(value, key=write)}
    if isinstance(value, Set):
        return Set(sorted(map(_sorted, value), key=write))
    return list(map(_sorted, value)) if isinstance(value, list) else value


def as_text(value: Any) -> str | None:
    """Return None unchanged, the text of a string or keyword, and any other value as EDN."""
    return None if value is None else str(value) if isinstance(value, str) else write(_sorted(value))


def read_values(text: str) -> list[Any]:
    """Return all values of a text; raises ValueError."""
    return list(Reader(text).items())


def write(value: Any) -> str:
    """Return a JSON value, which may contain keywords, sets and literals, as EDN on one line."""
    if isinstance(value, Literal):
        return str(value)
    if isinstance(value, Keyword) and _KEYWORD.fullmatch(value):
        return f":{value}"
    if isinstance(value, str):
        return json.dumps(value)
    if isinstance(value, dict):
        return f"{{{', '.join(f'{write(key)} {write(item)}' for key, item in value.items())}}}"
    if isinstance(value, Set):
        return f"#{{{' '.join(map(write, value))}}}"
    if isinstance(value, (list, tuple)):
        return f"[{' '.join(map(write, value))}]"
    if value is None or isinstance(value, bool):
        return "nil" if value is None else str(value).lower()
    if isinstance(value, float) and not math.isfinite(value):
        return "##NaN" if math.isnan(value) else "##Inf" if value > 0 else "##-Inf"
    return repr(value)


class Reader:
    """Reads one text from start to end."""

    def __init__(self, text: str) -> None:
        self._text, self._token_at = text, 0
        self.at = 0
        """Where the next value is read; it may be moved forward between two outermost values."""
        self.began = 0
        """Where the current outermost value starts."""

    def top(self) -> Iterator[Any]:
        """Yield the outermost values; if there is only one, a vector or list, those inside."""
        first = self._token()
        if first not in ("[", "("):
            self.at = 0
            yield from self.items()
            return
        yield from self.items(_CLOSING[first])
        if self._token():
            self.began = self._token_at
            raise ValueError(f"there is more after the closing {_CLOSING[first]}")

    def items(self, closing: str = "", depth: int = 0) -> Iterator[Any]:
        """Yield values up to a closing bracket, or to the end of the text if that is empty."""
        while (token := self._token()) != closing:
            if depth == 0:
                self.began = self._token_at
            if token in _LEFT_OUT:
                self._value(self._token(), depth)
            else:
                yield self._value(token, depth)

    def _token(self) -> str:
        """Return the next token; empty at the end."""
        match = _TOKEN.match(self._text, self.at)
        if match is None:
            raise ValueError("this is not EDN")
        self._token_at, self.at = match.start(1), match.end()
        return match[1]

    def _value(self, token: str, depth: int) -> Any:
        """Return the value that starts with a token."""
        if token[:1] == ":":
            return keyword(token[1:])
        if token[:1] == '"':
            return _string(token)
        if token[:2] == '#"':
            return token[2:-1]
        if depth > MAX_DEPTH:
            raise ValueError(f"it is nested deeper than {MAX_DEPTH} levels")
        if token in _CLOSING:
            items = list(self.items(_CLOSING[token], depth + 1))
            return _map(items) if token == "{" else Set(items) if token == "#{" else items
        if token in _CONSTANTS:
            return _CONSTANTS[token]
        if token[:1] == "#":  # a tag
            return self._value(self._token(), depth + 1)
        return _atom(token)


def _string(token: str) -> str:
    """Return the text of a string; its escape sequences are those of JSON."""
    if len(token) < 2:
        raise ValueError("a string has no end")
    try:
        return str(json.loads(token, strict=False)) if "\\" in token else token[1:-1]
    except json.JSONDecodeError as error:
        raise ValueError(f"the string {quoted(token)} has an invalid escape sequence") from error


def _map(items: list[Any]) -> dict[Any, Any]:
    if len(items) % 2:
        raise ValueError("a map has a key without a value")
    keys = (key if isinstance(key, str) else comparable(key) for key in items[::2])
    return dict(zip(keys, items[1::2], strict=True))


def _atom(token: str) -> Any:
    """Return a number, a symbol or a character."""
    if token in ("", ")", "]", "}"):
        raise ValueError(f"there is an unexpected {token or 'end'}")
    number = _INTEGER.fullmatch(token)
    if number:
        return int(number[1])
    number = _FLOAT.fullmatch(token)
    return float(number[1]) if number else token.removeprefix("\\")
