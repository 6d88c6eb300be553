# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Turn a system's `metrics.path`, as written in a URL, into Prometheus's settings."""

from __future__ import annotations

import contextlib
from typing import Any
from urllib.parse import parse_qs, unquote

from ...module_utils.mistake import Mistake
from ...module_utils.values import quoted


def scrape_target(text: str) -> dict[str, Any]:
    """Return `path` and `params`, both decoded, as Prometheus encodes them itself; raises ValueError."""
    path, _, query = text.partition("?")
    if "%2f" in path.lower():
        raise Mistake(given=quoted(text), allowed="a path without %2F, which Prometheus cannot send")
    with contextlib.suppress(UnicodeDecodeError):
        if unquote(text, errors="strict").isprintable():
            return {"path": unquote(path), "params": parse_qs(query, keep_blank_values=True)}
    raise Mistake(given=quoted(text), allowed="a path and a query of printable characters in UTF-8")


def checked_path(text: str) -> str:
    """Return the text unchanged; raises ValueError if Prometheus cannot request it."""
    scrape_target(text)
    return text
