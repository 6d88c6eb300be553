# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Make a line of a structured log readable."""

from __future__ import annotations

import json

from ...module_utils.words import plain


def message_first(text: str) -> str:
    """Return a line in JSON as its message and its other fields; any other line unchanged."""
    try:
        fields = json.loads(text)
        rest = {name: fields[name] for name in fields if name not in ("msg", "ts", "caller", "stacktrace")}
        return f"{fields['msg']} · {plain(rest)}"
    except (ValueError, TypeError, LookupError, RecursionError):
        return text
