# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the command in a Chaos Toolkit action of type process, and the host that ssh runs it on."""

from __future__ import annotations

import re
import shlex
from collections.abc import Mapping
from typing import Any

from .words import Params, Unmapped

_SSH_OPTION_WITH_VALUE = re.compile(r"-[46AaCfGgKkMNnqsTtVvXxYy]*[BbcDEeFIiJLlmOoPpQRSWw]")
_QUOTED = re.compile(r"""\\.|'[^']*'|"[^"$`]*\"""")
_SHELL_SYNTAX = re.compile(r"[;&|<>`]|\$[\w({]|\n\s*\S")


def command_of(provider: Mapping[str, Any]) -> tuple[str | None, str, list[str]]:
    """Return the host or None, the program and its arguments; raises Unmapped."""
    if not provider.get("path"):
        raise Unmapped("provider.path", "no program is given")
    host, words = None, [str(provider["path"]), *_arguments(provider.get("arguments") or [])]
    if _program(words) == "ssh":
        host, words = _behind_ssh(words[1:])
    if _program(words) == "sudo":
        words = words[1:]
    return host, _program(words), words[1:]


def _program(words: list[str]) -> str:
    return words[0].rsplit("/", 1)[-1] if words else ""


def _arguments(given: object) -> list[str]:
    if isinstance(given, str):
        return _split(given)
    if isinstance(given, Mapping):
        given = [word for pair in given.items() for word in pair]
    if not isinstance(given, list):
        raise Unmapped("provider.arguments", f"{given!r} is not a string, a list or a mapping")
    return [str(word) for word in given if word not in (None, "")]


def _split(line: str) -> list[str]:
    """Split a line that a shell reads; it must be one command, without variables."""
    if syntax := _SHELL_SYNTAX.search(_QUOTED.sub("_", line)):
        raise Unmapped("provider.arguments", f"the shell's {syntax[0][0]!r} has no counterpart")
    try:
        return shlex.split(line)
    except ValueError as error:
        raise Unmapped("provider.arguments", str(error).lower()) from None


def _behind_ssh(words: list[str]) -> tuple[str, list[str]]:
    while words and words[0].startswith("-"):
        words = words[2:] if _SSH_OPTION_WITH_VALUE.fullmatch(words[0]) else words[1:]
    if not words:
        raise Unmapped("provider.arguments", "no host is given")
    return words[0].rsplit("@", 1)[-1], _split(" ".join(words[1:]))


def no_counterpart(words: list[str]) -> Unmapped:
    """Return the error for arguments that cannot be mapped."""
    return Unmapped("provider.arguments", f"{' '.join(words)!r} has no counterpart")


def options(words: list[str], names: Mapping[str, str]) -> Params:
    """Parse options with one value each, renamed by `names`; raises Unmapped for other or repeated ones."""
    given: Params = {}
    rest = [part for word in words for part in (word.split("=", 1) if word.startswith("--") else [word])]
    while rest:
        if len(rest) < 2 or rest[0] not in names or names[rest[0]] in given:
            raise no_counterpart(words)
        given[names[rest[0]]] = rest[1]
        rest = rest[2:]
    return given
