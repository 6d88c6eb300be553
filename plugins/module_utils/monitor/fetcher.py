# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The fetcher: copies a run's series from Prometheus to `metrics.jsonl`, piece by piece during the run.

One query at the end would not do: Prometheus returns at most 11,000 points of a series, and deletes old data.
"""

from __future__ import annotations

import math
import threading
import time
from pathlib import Path
from typing import Any

from ..linux.files import Lines
from ..words import size
from . import prometheus

# Seconds of the run in one piece, and between two rounds of queries.
PIECE_S, EVERY_S = 600, 30.0
# Seconds after which a scrape is surely stored; it may take almost the longest scrape interval.
STORED_S = 60
# Seconds for which a piece is asked for again while Prometheus does not answer.
RETRY_S = 1800
# Seconds for all queries at the end. Pieces that are not answered by then are missing, so the run can end.
QUERIES_S = 10.0
# A quarter of what the controller accepts from a host; with more, it might refuse the history, too.
MOST_BYTES = 2**30


class Fetcher:
    """Fetches the series of `monitor`, the plan's part, with one point for each second since `start_s`."""

    def __init__(self, monitor: dict[str, Any], start_s: float, out: Path):
        self._url, self._queries = monitor["prometheus"], [series["query"] for series in monitor["series"]]
        self._start_s = round(start_s, 3)  # Prometheus counts in milliseconds
        self._next_s = [0] * len(self._queries)
        self._pieces = Lines(out / "metrics.jsonl")
        self._pieces.path.touch()
        self._deadline = math.inf
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._follow, daemon=True)

    def start(self) -> None:
        """Fetch pieces in the background from now on."""
        self._thread.start()

    def _follow(self) -> None:
        while not self._ended.wait(EVERY_S):
            self.catch_up(time.time())

    def catch_up(self, now_s: float) -> None:
        """Fetch the whole pieces that Prometheus has at this wall-clock time."""
        stored_s = now_s - self._start_s - STORED_S
        for place, query in enumerate(self._queries):
            if prometheus.needs_end(query):
                continue
            while (to_s := self._next_s[place] + PIECE_S - 1) <= stored_s:
                if not self._fetch(place, to_s, now_s, may_wait=stored_s - to_s < RETRY_S):
                    break

    def finish(self, end_s: float) -> None:
        """Fetch the rest, up to this wall-clock time; raises OSError if it cannot be written."""
        self._deadline = time.monotonic() + QUERIES_S
        self._ended.set()
        if self._thread.is_alive():
            self._thread.join()
        for place, next_s in enumerate(self._next_s):
            last_s = max(next_s, math.floor(end_s - self._start_s))
            for to_s in (*range(next_s + PIECE_S - 1, last_s, PIECE_S), last_s):
                self._fetch(place, to_s, end_s, last=to_s == last_s)
        self._pieces.flush()

    def _fetch(self, place: int, to_s: int, now_s: float, may_wait: bool = False, last: bool = False) -> bool:
        """Record the next piece of a series, or why it is missing; returns False if it is left for later."""
        piece: dict[str, Any] = {"series": place, "from_s": self._next_s[place], "to_s": to_s, "last": last}
        query = prometheus.anchored(self._queries[place], self._start_s, now_s)
        try:
            piece.update(self._content(query, piece["from_s"], to_s))
        except prometheus.BadQuery as error:
            piece["problem"] = f"Prometheus rejected the query: {error}"
        except prometheus.NotAnswered as error:
            if may_wait:
                return False
            piece["problem"] = f"Prometheus on the observer did not answer: {error}"
        self._pieces.append(piece)
        self._next_s[place] = to_s + 1
        return True

    def _content(self, query: str, from_s: int, to_s: int) -> dict[str, Any]:
        if self._pieces.path.stat().st_size >= MOST_BYTES:
            return {"problem": f"the run's metrics reached their limit of {size(MOST_BYTES)}"}
        timeout_s = min(prometheus.TIMEOUT_S, self._deadline - time.monotonic())
        if timeout_s <= 0:
            raise prometheus.NotAnswered(f"the time for queries ({QUERIES_S:g} s) was used up")
        return {"lines": prometheus.lines(self._url, query, self._start_s, (from_s, to_s), timeout_s)}
