# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How much the answer to a check lists, and whether it only says "none". Pure."""

from __future__ import annotations

import json
import re
from typing import Any

_JSON_STRING = re.compile(r'"(?:[^"\\]|\\.)*"?', re.DOTALL)
_NONE = re.compile(r"|[-+]?0+(\.0*)?|f|false|null|none|nil|\(nil\)", re.IGNORECASE)


def size_of(answer: str, lines: int) -> int:
    """Return a number that falls with a backlog: that of the lines, or of the values in JSON.

    Counting commas finds the values at any depth, and also works for JSON that was cut short.
    """
    if not answer.startswith(("[", "{")):
        return lines
    return max(lines, _JSON_STRING.sub("", answer).count(",") + 1)


def is_none(answer: str) -> bool:
    """Return whether an answer has only zeros, `false` and empty values, as one JSON text or in each line."""
    try:
        return _is_empty(json.loads(answer))
    except (ValueError, RecursionError):
        lines = answer.splitlines()
    if len(lines) > 1:
        return all(is_none(line) for line in lines)
    return bool(_NONE.fullmatch(answer.strip()))


def _is_empty(value: Any) -> bool:
    if isinstance(value, dict):
        return all(map(_is_empty, value.values()))
    if isinstance(value, list):
        return all(map(_is_empty, value))
    if isinstance(value, str):
        return bool(_NONE.fullmatch(value))
    return not value
