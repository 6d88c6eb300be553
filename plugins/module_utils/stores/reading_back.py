# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read back what a load has written to a store.

A replica may lag, and a deposed primary still has writes that are doomed. So a read counts only on a
connection that has just written a marker, and only if it returns that marker. If acknowledged values are
missing, they are read again until two reads in a row miss the same ones.

A store may also remove values by its own settings. The result then says so, and the judge decides which of
the missing values that explains.
"""

from __future__ import annotations

import json
import re
import secrets
import time
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any, NamedTuple, Optional

from ..load.recorder import FIELDS
from .connection import Store, connected, error_words
from .places import CONNECT_S

READ_S = 60.0
AGAIN_S = 3.0
"""The pause before a loss is confirmed."""
RETRY_S = 0.5
MAX_READS = 10
Ranges = dict[str, list[list[int]]]
"""For the prefix of each generator, the first and the last number of each stretch of values."""
_VALUE = re.compile(r"([0-9a-f]{8})-([0-9]{1,12})", re.ASCII)
EXPIRY = "messages vanished between two reads, as under a policy with message-ttl or max-length"


class Read(NamedTuple):
    """The values of a place, and what the server says about evictions."""

    values: set[str]
    eviction: str


def acknowledged_values(folder: Path, generators: Sequence[str]) -> set[str]:
    """Return the values whose writes succeeded in the histories of a run's folder."""
    values = set()
    for generator in generators:
        with (folder / f"history.{generator}.jsonl").open("rb") as lines:
            for event in map(json.loads, lines):
                if isinstance(event, list) and event[FIELDS.index("type")] == "ok":
                    values.add(event[FIELDS.index("value")])
    return values


def read_once(store: Store, acknowledged: set[str]) -> Read:
    """Read all values of a place; raises the driver's errors, or LookupError if the marker is missing."""
    marker = f"marker-{secrets.token_hex(8)}"
    with connected(store, CONNECT_S, READ_S) as connection:
        connection.create()  # if the place itself was lost, so were its values
        connection.write(marker)
        values = set(connection.read())
        eviction = "" if acknowledged <= values else connection.describe_eviction()
    if marker not in values:
        raise LookupError("the store did not return a marker that it had just acknowledged")
    return Read(values, eviction)


def read_back(store: Store, acknowledged: set[str], patience_s: float) -> dict[str, Any]:
    """Return the values that were `found`, and why the store `drops` some; or else the last `error`."""
    deadline_s = time.monotonic() + patience_s
    earlier: Optional[set[str]] = None
    reads = 0
    while reads < MAX_READS:
        try:
            values, eviction = read_once(store, acknowledged)
        except Exception as error:
            if time.monotonic() >= deadline_s:
                return {"error": error_words(error)}
            time.sleep(RETRY_S)
            continue
        if acknowledged <= values:
            return {"found": as_ranges(values)}
        if earlier is not None:
            # AMQP cannot show a queue's policy. But all faults are over, so nothing else removes messages.
            if store["kind"] == "amqp" and earlier - values:
                return {"found": as_ranges(earlier | values), "drops": EXPIRY}
            if acknowledged - values == acknowledged - earlier:
                return {"found": as_ranges(values), "drops": eviction}
        earlier = values
        reads += 1
        time.sleep(AGAIN_S)
    return {"error": f"each of {MAX_READS} reads missed other values"}


def as_ranges(values: Iterable[str]) -> Ranges:
    """Return values such as `PREFIX-NUMBER` in short; any others are left out. Pure."""
    matches = filter(None, map(_VALUE.fullmatch, values))
    ranges: Ranges = {}
    for prefix, number in sorted({(match[1], int(match[2])) for match in matches}):
        own = ranges.setdefault(prefix, [])
        if own and own[-1][1] == number - 1:
            own[-1][1] = number
        else:
            own.append([number, number])
    return ranges
