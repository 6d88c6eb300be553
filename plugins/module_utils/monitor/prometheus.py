# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Query the observer's Prometheus over HTTP, and check whether expressions are valid."""

from __future__ import annotations

import http.client
import json
import math
import re
import sys
import urllib.error
import urllib.parse
import urllib.request
from typing import Any, Optional

TIMEOUT_S = 5.0
STEP_S = 1.0
# A string, which is skipped, or the modifier `@ start()` or `@ end()`.
_ANCHOR = re.compile(r""""(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`|@\s*(start|end)\s*\(\s*\)""")


class NotAnswered(Exception):
    """Prometheus did not answer; the message states why."""


class BadQuery(Exception):
    """Prometheus rejected an expression; the message is from Prometheus."""


def ask(base_url: str, path: str, parameters: dict[str, Any], timeout_s: float = TIMEOUT_S) -> Any:
    """Return the `data` of an answer; raises BadQuery or NotAnswered."""
    url = f"{base_url}/api/v1/{path}"
    body = urllib.parse.urlencode(parameters).encode()
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(url, body, timeout=timeout_s) as response:
            return json.loads(response.read())["data"]
    except urllib.error.HTTPError as error:
        message = _message(error.read())
        raise (BadQuery if error.code in (400, 422) else NotAnswered)(message or str(error)) from None
    except (OSError, ValueError, KeyError, http.client.HTTPException) as error:
        raise NotAnswered(str(getattr(error, "reason", "") or error or type(error).__name__)) from None


def _message(body: bytes) -> str:
    try:
        return str(json.loads(body)["error"])
    except (ValueError, KeyError, TypeError):
        return ""


def query_problem(base_url: str, query: str) -> Optional[str]:
    """Return what is wrong with an expression; None if nothing is, or if Prometheus does not answer."""
    try:
        kind = ask(base_url, "query", {"query": query})["resultType"]
    except BadQuery as error:
        return str(error).split('invalid parameter "query": ')[-1]
    except NotAnswered:
        return None
    return None if kind in ("vector", "scalar") else f"it returns a {kind}; allowed: one number per series"


def needs_end(query: str) -> bool:
    """Return whether an expression refers to the end of the run, with `@ end()`."""
    return "end" in _ANCHOR.findall(query)


def anchored(query: str, start_s: float, end_s: float) -> str:
    """Return an expression with these times for `@ start()` and `@ end()`, which would be a piece's own."""
    times = {"start": f"@ {start_s:.3f}", "end": f"@ {end_s:.3f}"}
    return _ANCHOR.sub(lambda match: times.get(match[1], match[0]), query)


def lines(
    base_url: str, query: str, start_s: float, seconds: tuple[int, int], timeout_s: float
) -> list[dict[str, Any]]:
    """Return every line of a query, with a point for each second since `start_s` from first to last."""
    first, last = (f"{start_s + second:.3f}" for second in seconds)
    parameters = {"query": query, "start": first, "end": last, "step": STEP_S}
    data = ask(base_url, "query_range", parameters, timeout_s)
    return [{"labels": one["metric"], "points": points(one["values"], start_s)} for one in data["result"]]


def points(values: list[list[Any]], start_s: float) -> list[list[float]]:
    """Return pairs of time and value; omits NaN, and replaces infinity with the largest float."""
    pairs = ((round(float(at) - start_s, 3), float(text)) for at, text in values)
    top = sys.float_info.max
    return [[at, min(max(value, -top), top)] for at, value in pairs if not math.isnan(value)]
