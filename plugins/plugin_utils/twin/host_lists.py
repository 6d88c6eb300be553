# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Add a host to one of the lists under `twin` in the text of a `cluster.yml`, and keep all the rest. Pure."""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Iterator, Sequence
from typing import Any

import yaml

from ..inputs.printable import printable

DOWNLOADS = ("twin", "downloads")
NOTIFICATIONS = ("twin", "stand_ins", "notifications")
BYTE_ORDER_MARK = "\ufeff"
_LINE_END = re.compile(r"\r\n|\r|\n|\Z")
_START_OF_LINE = r"(?<=[\r\n])"


def with_host(content: bytes, path: Sequence[str], host: str, comment: str = "") -> bytes:
    """Return a `cluster.yml` that also lists a host. Raises ValueError if no simple edit does just that."""
    text = content.decode()
    mark = BYTE_ORDER_MARK if text.startswith(BYTE_ORDER_MARK) else ""
    text = text.removeprefix(mark)
    try:
        hosts, others = _meaning(text, path)
    except yaml.YAMLError:
        raise ValueError("it is not valid YAML") from None
    if host in hosts:
        return content
    for edited in _edits(text, path, host, f" # {printable(comment)}" if comment else ""):
        with contextlib.suppress(yaml.YAMLError, ValueError):
            if _meaning(edited, path) == ({*hosts, host}, others):
                return (mark + edited).encode()
    raise ValueError(f"its {'.'.join(path)} is no plain list")


def _meaning(text: str, path: Sequence[str]) -> tuple[set[str], Any]:
    """Return the listed hosts, and the rest of the file's data; raises ValueError or YAMLError."""
    data = yaml.safe_load(text)
    if not (isinstance(data, dict) and isinstance(data.get("twin"), dict)):
        raise ValueError("it has no twin")
    parent = data
    for key in path[:-1]:
        parent = parent.setdefault(key, {})
        if not isinstance(parent, dict):
            raise ValueError(f"its {key} is no mapping")
    hosts = parent.pop(path[-1], None) or []
    return set(map(str, hosts if isinstance(hosts, list) else [hosts])), data


def _edits(text: str, path: Sequence[str], host: str, comment: str) -> Iterator[str]:
    """Yield texts that may list the host, the best first. The caller checks what each one means."""
    hosts: yaml.Node | None = yaml.compose(text, yaml.SafeLoader)
    missing = list(path)
    while missing and isinstance(hosts, yaml.MappingNode):
        parent, hosts = hosts, _value_of(missing[0], hosts)
        missing = missing if hosts is None else missing[1:]
    quoted = json.dumps(host)
    plain = host if re.fullmatch(r"[a-z][a-z0-9-]*(\.[a-z0-9-]+)+", host) else quoted
    if hosts is None and parent.flow_style:
        entry = f'"{missing[-1]}": [{quoted}]'
        for key in reversed(missing[:-1]):
            entry = f'"{key}": {{{entry}}}'
        first = parent.value[0][0].start_mark.index if parent.value else parent.end_mark.index - 1
        yield _inserted(text, first, f"{entry}, " if parent.value else entry)
    elif hosts is None:
        yield from _with_new_keys(text, parent, missing, host, f"- {plain}{comment}")
    elif isinstance(hosts, yaml.ScalarNode):
        start = hosts.start_mark.index
        end = hosts.end_mark.index
        items = f"[{text[start:end]}, {plain}]" if hosts.value else f" [{plain}]"
        yield text[:start] + items + text[end:]
    elif isinstance(hosts, yaml.CollectionNode) and hosts.flow_style:
        item = quoted if parent.flow_style else plain  # the file may be JSON
        if hosts.value:
            yield _inserted(text, hosts.value[-1].end_mark.index, f", {item}")
        else:
            yield _inserted(text, hosts.end_mark.index - 1, item)
    else:
        last_end = hosts.value[-1].end_mark.index
        yield _uncommented(text, host)
        yield _with_line_after(text, last_end, f"{_dash_indent(text, last_end)}- {plain}{comment}")


def _with_new_keys(text: str, parent: yaml.Node, keys: Sequence[str], host: str, item: str) -> Iterator[str]:
    """Yield texts with some keys, each below the one before, and the first item of the last.

    `testbed new` proposes `downloads` in a comment. That line is used, or the user would later get a second
    key by removing its #.
    """
    first_key = parent.value[0][0].start_mark
    indent = " " * first_key.column
    proposed = re.compile(rf"{_START_OF_LINE}{indent}# ?{keys[0]}:(?=[ \t]*[\r\n])").search(
        text, first_key.index
    )
    if proposed:
        with_key = f"{text[: proposed.start()]}{indent}{keys[0]}:{text[proposed.end() :]}"
        yield _uncommented(with_key, host)
        yield _with_line_after(with_key, proposed.start(), f"{indent}  {item}")
    end = _line_end(text)
    lines = [*(f"{key}:" for key in keys), item]
    block = "".join(f"{indent}{'  ' * depth}{line}{end}" for depth, line in enumerate(lines))
    for key, _value in reversed(parent.value):  # not between a key and the comment above it, if that can be
        above = text[: key.start_mark.index - key.start_mark.column]
        if key.start_mark is first_key or not above.splitlines()[-1].lstrip().startswith("#"):
            yield _inserted(text, len(above), block)


def _value_of(key: str, mapping: yaml.Node) -> yaml.Node | None:
    return next((value for name, value in mapping.value if name.value == key), None)


def _uncommented(text: str, host: str) -> str:
    """Return the text without the # before a host that `testbed new` has proposed."""
    line = rf'{_START_OF_LINE}( *)# (?= *- "?{re.escape(host)}"?(\s|\Z))'
    return re.sub(line, r"\1", text, count=1)


def _dash_indent(text: str, item_end: int) -> str:
    line = text[:item_end].splitlines()[-1]
    return " " * (len(line) - len(line.lstrip(" ")))


def _with_line_after(text: str, place: int, line: str) -> str:
    """Return the text with a new line below the one that has a place."""
    end = next(_LINE_END.finditer(text, place)).start()
    return _inserted(text, end, _line_end(text) + line)


def _line_end(text: str) -> str:
    return next(_LINE_END.finditer(text))[0] or "\n"


def _inserted(text: str, place: int, addition: str) -> str:
    return text[:place] + addition + text[place:]
