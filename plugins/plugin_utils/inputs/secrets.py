# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Keep passwords and tokens, in settings and in log lines, out of the terminal and the report."""

from __future__ import annotations

import re
import threading
from collections.abc import Iterator, Mapping
from typing import Any

import yaml

from ...module_utils.load.client_variables import HIDDEN as HIDDEN
from ...module_utils.load.client_variables import without_values
from .known_secrets import known_secrets
from .text import YamlLoader

_OPTIONS = ("workload", "clients", "options")
_SECRET_NAME = re.compile(r"(?i)auth|cookie|credential|jwt|key(?![a-z])|pass|pwd|secret|session|sign|token")
_LONG_WORD = re.compile(r"(?=.*\d)[\w+/=.-]{20,}$")
_CERTAIN_NAME = (
    r"(password|passwd|passphrase|pwd|secret|token|authorization|cookie|credential|jwt"
    r"|(api|access|auth|private|secret)[-_]?key|(?<![a-z])(pass|auth))s?"
)
# A login in a header or a URL, a private key, a secret after its name or flag, or a long random word.
_CERTAIN_VALUE = re.compile(
    rf"(?i)^(basic|bearer) |://[^/]*:[^/]*@|PRIVATE KEY-|{_CERTAIN_NAME}(=|\"\s*:\s*\")[^$&\"]"
    rf"|(?<!\S)--?[\w-]{{0,30}}?{_CERTAIN_NAME} [^$-]"
    r"|^(?=[\w+/=.-]*$).{0,30}?(?=[a-z]{0,15}\d)(?=\d{0,15}[a-z])[a-z\d]{16}"
)
# A text in lower case without any of these has no secret. This is many times faster than the search itself.
_HINT = re.compile(
    "|".join(
        rf"{name}\w{{0,30}}(?:\\?[\"'])? {{0,9}}[=:']"
        for name in ("pass", "pwd", "secret", "token", "auth", "cookie", "credential", "jwt", "key")
    )
    + r"|--|-u |bearer |requirepass |masterauth |@|identified|mysql|mariadb|redis-cli|eyj"
)
# The `@` of an address may come this many characters after the start of its password.
_LATEST_HINT = 300
# What comes before a secret in a log line or a command.
_BEFORE_SECRET = (
    rf"(?:{_CERTAIN_NAME}|secret_\w{{1,20}})(?:\\?[\"'])? {{0,9}}(?:=>|[=:]) {{0,9}}\[?"
    r"(?:(?:basic|bearer|token|apikey|digest) )?",
    rf"--[\w-]{{0,30}}?{_CERTAIN_NAME} ",
    r"\b(?:bearer|requirepass|masterauth) ",
    r"(?<!\S)(?:-u|--user) [\"']?[^\s:]{1,100}:",
    r"\b(?:mysql|mariadb).{0,200}? (?-i:-p)|\bredis-cli.{0,200}? -a ",
    r"(?:password|identified by) (?=')",
    r"\b(?=eyJ[\w-]{8})",
)
_IN_TEXT = re.compile(
    rf"(?i)(?P<start>{'|'.join(_BEFORE_SECRET)})"
    r"(?:(?P<quote>\\?[\"'])(?:\\.|[^\\]){0,4000}?(?P=quote)|(?![$>])[^\s\"'\\&,;{}\[\]]+)"
)
_IN_ADDRESS = re.compile(
    r"(?i)(://[^/:@\s]{0,100}:)[^/\s]{1,200}(?=@)|(:)[^\s:]{1,200}(?=@tcp\()|(cookie: )[^\"'\\]+"
)


_withholding = threading.Event()


def withhold_quotes() -> None:
    """Quote no log line and no answer from now on, as they have secrets that this process does not know."""
    _withholding.set()


def _without_known(text: str) -> str:
    if text and _withholding.is_set():
        return HIDDEN
    return without_values(known_secrets().hide_in_quote(text))


def marked_secrets(text: str) -> Iterator[str]:
    """Yield each value that a text marks as a secret, such as that of `password=`; a variable is none."""
    for line in text.splitlines():
        if not _HINT.search(line.lower()):
            continue
        line = re.sub(r"\{\{.*?\}\}", "{}", line)
        values = [match[0].removeprefix(match[match.lastindex or 0]) for match in _IN_ADDRESS.finditer(line)]
        values += [match[0].removeprefix(match["start"]).strip("\\\"'") for match in _IN_TEXT.finditer(line)]
        yield from (value for value in values if value and "{}" not in value and value[0] not in "!|$")


def without_marked(text: str) -> str:
    """Return a text without whatever it marks as a secret."""
    if not _HINT.search(text.lower()):
        return text
    return _IN_TEXT.sub(rf"\g<start>\g<quote>{HIDDEN}\g<quote>", _IN_ADDRESS.sub(rf"\1\2\3{HIDDEN}", text))


def is_secret(name: object, value: object = "") -> bool:
    """Whether the name or the form of a setting suggests a secret."""
    is_long = isinstance(value, str) and _LONG_WORD.match(value)
    return bool(_SECRET_NAME.search(str(name)) or is_long or is_certain_secret(name, value))


def is_certain_secret(name: object, value: object = "") -> bool:
    """Whether a setting is so clearly a secret that a file may be changed for it."""
    by_form = isinstance(value, str) and _CERTAIN_VALUE.search(value)
    return bool(by_form or re.search(f"(?i){_CERTAIN_NAME}$", str(name)))


def without_secrets(value: Any, name: object = "") -> Any:
    """Return settings in which each secret is replaced."""
    if is_secret(name, value) and value != "":
        return HIDDEN
    if isinstance(value, Mapping):
        return {key: without_secrets(item, key) for key, item in value.items()}
    return [without_secrets(item) for item in value] if isinstance(value, list) else value


def text_without_secrets(text: str) -> str:
    """Return a log line or a command without the known secrets and whatever is marked as one."""
    return without_marked(_without_known(text))


def start_without_secrets(text: str, length: int) -> str:
    """Return the start of `text_without_secrets`, if possible without searching the rest of a long text."""
    start = _without_known(text)[: length + _LATEST_HINT]
    return (text_without_secrets(text) if _HINT.search(start.lower()) else start)[:length]


def scenario_without_secrets(text: str) -> str:
    """Return a scenario file in which each secret among the client options is replaced."""
    try:
        spans = set(_secret_spans(yaml.compose(text, YamlLoader), ()))
    except yaml.YAMLError, RecursionError:
        return "This file is not valid YAML, so its secrets cannot be hidden."
    for start, end in sorted(spans, reverse=True):
        text = text[:start] + HIDDEN + text[start + len(text[start:end].rstrip()) :]
    return text


def _secret_spans(node: yaml.Node | None, path: tuple[str, ...]) -> Iterator[tuple[int, int]]:
    if isinstance(node, yaml.MappingNode):
        for key, value in node.value:
            yield from _secret_spans(value, path if key.value == "<<" else (*path, str(key.value)))
    elif isinstance(node, yaml.SequenceNode):
        for item in node.value:
            yield from _secret_spans(item, path)
    elif node and path[:3] == _OPTIONS and any(is_secret(name, node.value) for name in path[3:]):
        yield node.start_mark.index, node.end_mark.index
