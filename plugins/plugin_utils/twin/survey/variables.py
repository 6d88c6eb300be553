# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Resolve Ansible's variables as far as that is possible without hosts, lookups and vaults. Pure."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from functools import lru_cache
from itertools import islice
from typing import Any

from jinja2 import StrictUndefined, Undefined, meta
from jinja2.sandbox import ImmutableSandboxedEnvironment

UNKNOWN = "\ufffc"
"""Stands for a value, or a part of a text, that cannot be known or is secret."""
MAX_VALUES = 5000
"""The most values that are read of one variable or task; aliases can make a small YAML file endless."""
MAX_KEY_DEPTH = 4
MAX_KEY_PARTS = 20

_EXPRESSION = re.compile(r"\{\{-?(.{1,1000}?)-?\}\}", re.DOTALL)
_JINJA = ImmutableSandboxedEnvironment(undefined=StrictUndefined)
_JINJA.filters["bool"] = lambda value: str(value).lower() in ("true", "yes", "on", "1")


class Variables(Mapping[str, Any]):
    """The variables of one host, with their templates resolved on first use.

    What cannot be resolved is `UNKNOWN`. `special` has values that need no resolving, such as facts.
    """

    def __init__(self, written: Mapping[str, Any], special: Mapping[str, Any] | None = None):
        self.written = written
        self._resolved = dict(special or {})

    def __getitem__(self, name: str) -> Any:
        if name not in self._resolved:
            value = self.written[name]
            self._resolved[name] = UNKNOWN  # for a variable that refers to itself
            self._resolved[name] = self.resolve(value)
        return self._resolved[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self.written)

    def __len__(self) -> int:
        return len(self.written)

    def with_value(self, name: str, value: Any) -> Variables:
        """Return these variables and one more, such as the item of a loop."""
        return Variables(self.written, {**self._resolved, name: value})

    def text(self, *names: str) -> str:
        """Return the first of these variables that is set, as text; empty if none is."""
        return next((str(self[name]).strip() for name in names if self.get(name) not in (None, "")), "")

    def resolve(self, value: Any) -> Any:
        """Return a value with the templates in it resolved."""
        remaining = iter(range(MAX_VALUES))

        def resolve_part(part: Any) -> Any:
            if next(remaining, None) is None:
                return UNKNOWN
            if isinstance(part, dict):
                if "__ansible_vault" in part:  # these two are how ansible-inventory lists !vault and !unsafe
                    return UNKNOWN
                if "__ansible_unsafe" in part:
                    return part["__ansible_unsafe"]
                return {key: resolve_part(inner) for key, inner in part.items()}
            if isinstance(part, list):
                return [resolve_part(inner) for inner in part]
            if isinstance(part, str) and "{{" in part:
                whole = _EXPRESSION.match(part.strip())
                return self.evaluate(whole[1]) if whole and whole[0] == part.strip() else self.render(part)
            return part

        try:
            return resolve_part(value)
        except RecursionError:
            return UNKNOWN

    def render(self, text: str) -> str:
        """Return a text with each `{{ }}` replaced; statements such as `{% for %}` stay."""
        return _EXPRESSION.sub(lambda match: str(self.evaluate(match[1])), text)

    def evaluate(self, expression: str) -> Any:
        """Return the value of an expression."""
        compiled = _compile(expression.strip())
        if compiled is None:
            return UNKNOWN
        function, names = compiled
        given = {name: self[name] for name in names if name in self}
        if UNKNOWN in given.values():
            return UNKNOWN
        try:
            value = function(given)
            if isinstance(value, Iterator):
                value = list(islice(value, MAX_VALUES))
        except Exception:  # the user's expression
            return UNKNOWN
        return UNKNOWN if isinstance(value, (Undefined, Variables)) else value

    def leads_to(self, text: str, name: str) -> bool:
        """Return whether a text contains a name, or uses a variable that does, at any depth."""
        pending = [text]
        followed: set[str] = set()
        while pending:
            current = pending.pop()
            if name in current:
                return True
            for word in set(re.findall(r"\w+", current)) - followed:
                followed.add(word)
                pending += [inner for _path, inner in leaves(self.written.get(word))]
        return False

    def rules_out(self, condition: Any) -> bool:
        """Return whether a `when` is known to be false."""
        value = self.evaluate(condition) if isinstance(condition, str) else condition
        return value is False

    def leaves(self, pattern: re.Pattern[str]) -> Iterator[tuple[str, str]]:
        """Yield each text in the variables whose path, such as `lb.vips.0`, matches; with that path."""
        for name, written in self.written.items():
            if pattern.search(name) or any(map(pattern.search, _keys_in(written))):
                yield from ((path, text) for path, text in leaves(self[name], name) if pattern.search(path))


def leaves(value: Any, path: str = "") -> Iterator[tuple[str, str]]:
    """Yield each text in nested lists and mappings, with its path."""
    pending = [(path, value)]
    for _ in range(MAX_VALUES):
        if not pending:
            return
        path, value = pending.pop()
        if isinstance(value, str):
            yield path, value
        elif isinstance(value, (dict, list)):
            parts = value.items() if isinstance(value, dict) else enumerate(value)
            pending += reversed([(f"{path}.{key}", part) for key, part in parts])


def _keys_in(value: Any) -> set[str]:
    """Return the keys near the top of nested lists and mappings."""
    keys: set[str] = set()
    level = [value] if isinstance(value, (dict, list)) else []
    for _ in range(MAX_KEY_DEPTH):
        keys.update(str(key) for part in level if isinstance(part, dict) for key in part)
        inner = (one for part in level for one in (part.values() if isinstance(part, dict) else part))
        level = list(islice((one for one in inner if isinstance(one, (dict, list))), MAX_KEY_PARTS))
    return keys


def words_of(path: str) -> set[str]:
    """Return the words in the name or path of a variable."""
    return set(re.findall(r"[a-z]+(?:(?<=v)[46])?", path.lower()))


@lru_cache(maxsize=2**15)
def _compile(expression: str) -> tuple[Callable[..., Any], set[str]] | None:
    """Return an expression as a function, with the variables in it; None if it needs Ansible's filters."""
    try:
        names = meta.find_undeclared_variables(_JINJA.parse("{{ " + expression + " }}"))
        return _JINJA.compile_expression(expression, undefined_to_none=False), names
    except Exception:  # the user's expression
        return None
