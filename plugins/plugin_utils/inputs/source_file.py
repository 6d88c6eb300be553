# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read YAML and JSON files, and record the line of every key for error messages."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from copy import deepcopy
from dataclasses import replace
from functools import lru_cache
from pathlib import Path
from typing import Any

import yaml

from ...module_utils.logins_in_text import without_passwords
from ...module_utils.mistake import Mistake
from .secrets import is_secret
from .text import YamlLoader, read_text
from .unquoted_text import cut_texts, quoting_hint
from .validation import InputError, Source, key_text, word

# More than any real file has. Nested aliases could expand to far more and exhaust the memory.
MAX_VALUES = 100_000
# PyYAML is recursive; without this limit, deep nesting would raise RecursionError at an arbitrary place.
MAX_DEPTH = 100
MAX_NUMBER_LENGTH = 200
NEAR_PASSWORD = "a character on this line has a meaning in YAML; put the URL or the password in single quotes"
_OCTAL_OR_BASE_60 = re.compile(r"[+-]?(0[0-9]{1,99}|[0-9]{1,99}:[0-9:.]{1,99})")


def read_source(path: Path, name: str | None = None) -> tuple[Any, Source]:
    """Return the data of a YAML or JSON file and the line of each key; raises InputError."""
    called = name or str(path)
    text = read_text(path, called)
    data, source = deepcopy(_parsed(text, called))
    try:
        return json.loads(text), source  # YAML 1.1 reads 1e3 and surrogate pairs differently
    except ValueError:
        return data, source


@lru_cache(maxsize=64)  # a process reads the same system.yml many times
def _parsed(text: str, called: str) -> tuple[Any, Source]:
    loader = None
    try:
        loader = _Loader(text)
        root = loader.get_single_node()
        data = None if root is None else loader.construct_document(root)
        lines = {"": 1} if root is None else _lines(root)
    except yaml.reader.ReaderError as error:
        line = text.encode().count(b"\n", 0, error.position) + 1
        problem = f"{error.reason}: {chr(error.character)!r}"
        raise InputError(Mistake(reason=f"is not valid YAML: {problem}", file=called, line=line)) from error
    except yaml.MarkedYAMLError as error:
        mark = error.problem_mark or error.context_mark
        line = 1 if mark is None else mark.line + 1
        hint = _invisible_cause(text, line) or quoting_hint(text, error)
        problem = f"{_problem_of(error, text)}{hint}"
        raise InputError(Mistake(reason=f"is not valid YAML: {problem}", file=called, line=line)) from error
    except Exception as error:
        # PyYAML does not wrap errors of value constructors, such as those for 31 February or !!int x.
        reason = " ".join(str(error).split()) or "no details"
        line = loader.value_line if loader else 1
        if _may_have_password(text, line - 1):
            reason = NEAR_PASSWORD
        problem = f"holds a value that cannot be read: {type(error).__name__}: {reason}"
        raise InputError(Mistake(reason=problem, file=called, line=line)) from error
    if loader.problems:
        raise InputError(replace(problem, file=called) for problem in loader.problems)
    warnings = map(Source(called, lines).located, _misread_numbers(root, (), loader))
    return data, Source(called, lines, list(warnings))


def _problem_of(error: yaml.MarkedYAMLError, text: str) -> str:
    """Return PyYAML's words, unless they quote a line with a password, such as the alias in `*secret`."""
    problem = str(error.problem or error.context)
    mark = error.problem_mark or error.context_mark
    if mark and "flow" not in str(error.context) and (indent := _wrong_indent(text, mark.line)):
        return indent
    if mark and re.search("['\"]", problem) and _may_have_password(text, mark.line):
        return NEAR_PASSWORD
    return problem


def _may_have_password(text: str, line_index: int) -> bool:
    line = _line(text, line_index)
    return without_passwords(line) != line


def _line(text: str, index: int) -> str:
    return "".join(text.split("\n")[index : index + 1])


def _wrong_indent(text: str, line_index: int) -> str:
    """Return the problem of a line whose indentation only looks right; otherwise nothing."""
    blank = {"\t": "a tab", "\u00a0": "a no-break space"}.get(_line(text, line_index).lstrip(" ")[:1])
    return f"{blank} indents this line; use spaces" if blank else ""


def _invisible_cause(text: str, last_line: int) -> str:
    """Return a hint if a no-break space, as in text from a web page, follows a key or a dash up to a line."""
    lines = enumerate(text.split("\n")[:last_line], 1)
    number = next((number for number, line in lines if re.search("[:-]\u00a0", line)), None)
    return f"; line {number} has a no-break space" if number else ""


def _misread_numbers(
    node: yaml.Node | None, path: tuple[Any, ...], loader: _Loader, is_text: bool = False
) -> Iterator[Mistake]:
    """Yield a warning for each number that YAML 1.1 does not read as it is typed; secrets are not shown.

    A number `is_text` in the end if it is a header, or follows a word in a list, as an argument does.
    """
    if isinstance(node, yaml.SequenceNode):
        starts_with_word = bool(node.value) and node.value[0].tag.endswith(":str")
        for i, value in enumerate(node.value):
            yield from _misread_numbers(value, (*path, i), loader, starts_with_word)
    elif isinstance(node, yaml.MappingNode):
        for key, value in node.value:
            yield from _misread_numbers(value, (*path, key.value), loader, path[-1:] == ("headers",))
    elif node and node.tag.endswith((":int", ":float")) and len(node.value) <= MAX_NUMBER_LENGTH:
        number = loader.construct_object(node)
        if cause := _cause_of_misreading(node.value, number, is_text):
            meaning = "is another number" if any(map(is_secret, path)) else f"{node.value} means {number}"
            yield Mistake(key_text(path), f"{meaning}, as YAML reads {cause}")


def _cause_of_misreading(typed: str, number: float, is_text: bool) -> str:
    """Return the rule by which a number differs from what was typed, with advice; empty if it does not."""
    if _OCTAL_OR_BASE_60.fullmatch(typed):
        if ":" in typed:
            return "colons as base 60; write the plain number, or quote it"
        if number != int(typed):
            return "a leading zero as octal; write the plain number, or quote it"
    if is_text and str(number) != typed:
        return "it as a number; quote it to keep it as it is typed"
    return ""


class _Loader(YamlLoader):
    """A safe loader that also records duplicate keys, and texts that a comma has cut short.

    `value_line` is the line of the value that is being constructed.
    """

    def __init__(self, text: str):
        super().__init__(text)
        self.problems: list[Mistake] = []
        self.value_line = 1
        self._depth = 0
        self._text = text

    def compose_node(self, parent: yaml.Node | None, index: Any) -> yaml.Node:
        """Raise MarkedYAMLError if the file is nested too deeply."""
        self._depth += 1
        if parent is not None and self._depth > MAX_DEPTH:
            problem = f"nested deeper than {MAX_DEPTH} levels"
            raise yaml.MarkedYAMLError(problem=problem, problem_mark=parent.start_mark)
        node = super().compose_node(parent, index)
        self._depth -= 1
        return node

    def compose_scalar_node(self, anchor: Any) -> yaml.ScalarNode:
        """Raise MarkedYAMLError if a no-break space indents a line: it would become part of a key."""
        node = super().compose_scalar_node(anchor)
        is_unquoted_blank = not node.style and node.value.startswith("\u00a0")
        if is_unquoted_blank and (problem := _wrong_indent(self._text, node.start_mark.line)):
            raise yaml.MarkedYAMLError(problem=problem, problem_mark=node.start_mark)
        return node

    def construct_object(self, node: yaml.Node, deep: bool = False) -> Any:
        """Remember the line of the value, for errors that its constructor raises."""
        self.value_line = node.start_mark.line + 1
        return super().construct_object(node, deep)

    def compose_mapping_node(self, anchor: Any) -> yaml.MappingNode:
        """Record duplicate keys before merges (`<<`) are resolved."""
        mapping = super().compose_mapping_node(anchor)
        if cut := list(cut_texts(mapping, self._text)):
            self.problems += cut
            return mapping
        first: dict[tuple[str, str], yaml.ScalarNode] = {}
        for key in (key for key, _value in mapping.value if isinstance(key, yaml.ScalarNode)):
            before = first.setdefault((key.tag, key.value), key)
            if before is not key:
                given = f"again, first on line {before.start_mark.line + 1}"
                line = key.start_mark.line + 1
                self.problems.append(
                    Mistake(word(key.value), given=given, allowed="each key once", line=line)
                )
        return mapping


def key_lines(text: str) -> dict[str, int]:
    """Return the line of every key in a YAML text, whatever tags it has; raises YAMLError."""
    root = _Loader(text).get_single_node()
    return {} if root is None else _lines(root)


def _lines(root: yaml.Node) -> dict[str, int]:
    """Return the line of every key and list item, by its path as error messages write it."""
    lines: dict[str, int] = {}
    _walk(root, (), lines, set())
    return lines


def _walk(node: yaml.Node, path: tuple[Any, ...], lines: dict[str, int], above: set[int]) -> None:
    lines.setdefault(key_text(path), node.start_mark.line + 1)
    if id(node) in above:
        raise yaml.MarkedYAMLError(problem="a value contains itself", problem_mark=node.start_mark)
    if len(lines) > MAX_VALUES:
        raise yaml.MarkedYAMLError(problem=f"more than {MAX_VALUES} values, including aliases")
    if isinstance(node, yaml.SequenceNode):
        for i, value in enumerate(node.value):
            _walk(value, (*path, i), lines, above | {id(node)})
    elif isinstance(node, yaml.MappingNode):
        for key, value in node.value:
            if isinstance(key, yaml.ScalarNode):
                here = (*path, key.value)
                # merged keys come first, so a key that overrides one also replaces its line
                lines[key_text(here)] = key.start_mark.line + 1
                _walk(value, here, lines, above | {id(node)})
