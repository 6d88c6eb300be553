# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Fetch a page several times, so that the controller can see which of its text stays the same."""

from __future__ import annotations

import contextlib
import http.client
import time
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Optional

from ..checks.http_request import message_of
from .port_probes import PAGE_S, connect

MAX_BYTES = 2**16
SAMPLES = 8
PAUSE_S = 0.15
"""The samples span more than a second, so that a clock on the page shows."""
MISSING_PATH = "/foundation-testbed-no-such-page"


def sample_pages(check: bool, request: dict[str, Any], others: list[list[Any]]) -> dict[str, Any]:
    """Return the start of some answers to a load's `request`; None stands for a request that has failed.

    `others` are further servers, each an address, a port and whether it has TLS. They get the same request.
    `error_page` is what the site shows for a page that it does not have.
    """
    pages = []
    for _sample in range(SAMPLES):
        pages.append(_page(request))
        time.sleep(PAUSE_S)
    requests = [{**request, "host": host, "port": port, "tls": tls} for host, port, tls in others]
    with ThreadPoolExecutor(len(requests) or 1) as pool:
        of_others = list(pool.map(_page, requests))
    status, text = _answer({**request, "path": MISSING_PATH})
    return {"pages": pages, "of_others": of_others, "error_page": text if status >= 400 else ""}


def _page(request: Mapping[str, Any]) -> Optional[str]:
    status, text = _answer(request)
    return text if status // 100 == 2 else None


def _answer(request: Mapping[str, Any]) -> tuple[int, str]:
    """Send the very bytes that the load would. Returns the status and the body; 0 without an answer."""
    name = request["headers"].get("Host", "")
    try:
        with connect(request["host"], request["port"], request["tls"], PAGE_S, name) as connection:
            connection.sendall(message_of(request))
            with contextlib.closing(http.client.HTTPResponse(connection)) as answer:
                answer.begin()
                return answer.status, answer.read(MAX_BYTES).decode(errors="replace")
    except (OSError, ValueError, http.client.HTTPException):
        return 0, ""
