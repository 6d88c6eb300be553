# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Fetch a page several times, so that the controller sees which text stays the same, and what it costs."""

from __future__ import annotations

import contextlib
import http.client
import time
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple, Optional

from ..checks.http_request import message_of
from .port_probes import PAGE_S, connect

MAX_BYTES = 2**16
SAMPLES = 8
PAUSE_S = 0.15
"""The samples span more than a second, so that a clock on the page shows."""
MISSING_PATH = "/foundation-testbed-no-such-page"


class _Answer(NamedTuple):
    status: int = 0
    """It is 0 without an answer."""
    text: str = ""
    took_s: float = 0.0
    """The time from the request to the answer, without the handshakes."""

    @property
    def page(self) -> Optional[str]:
        return self.text if self.status // 100 == 2 else None


def sample_pages(check: bool, request: dict[str, Any], others: list[list[Any]]) -> dict[str, Any]:
    """Return the start of some answers to a load's `request`; None stands for a request that has failed.

    `others` are further servers, each an address, a port and whether it has TLS. They get the same request.
    `error_page` is what the site shows for a page that it does not have. `fastest_s` is the time of the
    fastest page, on which a cold cache or a busy machine has the least effect.
    """
    samples = []
    for _sample in range(SAMPLES):
        samples.append(_answer(request))
        time.sleep(PAUSE_S)
    requests = [{**request, "host": host, "port": port, "tls": tls} for host, port, tls in others]
    with ThreadPoolExecutor(len(requests) or 1) as pool:
        of_others = list(pool.map(_answer, requests))
    missing = _answer({**request, "path": MISSING_PATH})
    return {
        "pages": [sample.page for sample in samples],
        "of_others": [sample.page for sample in of_others],
        "error_page": missing.text if missing.status >= 400 else "",
        "fastest_s": min((sample.took_s for sample in samples if sample.page is not None), default=0.0),
    }


def _answer(request: Mapping[str, Any]) -> _Answer:
    """Send the very bytes that the load would."""
    name = request["headers"].get("Host", "")
    try:
        with connect(request["host"], request["port"], request["tls"], PAGE_S, name) as connection:
            sent_s = time.monotonic()
            connection.sendall(message_of(request))
            with contextlib.closing(http.client.HTTPResponse(connection)) as answer:
                answer.begin()
                text = answer.read(MAX_BYTES).decode(errors="replace")
                return _Answer(answer.status, text, time.monotonic() - sent_s)
    except (OSError, ValueError, http.client.HTTPException):
        return _Answer()
