# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""One event of another tool's history: the invocation or the completion of an operation."""

from __future__ import annotations

from functools import lru_cache
from typing import Any

from ...module_utils.values import quoted
from .edn import LineError, as_text

Event = tuple[int, str, str, Any, Any, Any, Any, Any, Any, Any]
"""Its line, and `type`, `f`, `process`, `value`, `time`, `key`, `node`, `error` and `final?` as in Jepsen.

The first two are in lower case, and missing ones are None. It is a plain tuple, as there may be millions.
"""


@lru_cache(maxsize=1024)
def word(name: str) -> str:
    """Return a name in lower case, without the colon of a keyword."""
    return name.strip().lower().removeprefix(":")


def function_name(f: Any) -> str:
    """Return the name of an operation. Elle's histories may leave it out."""
    return word(as_text(f) or "txn")


def event_of(line: int, value: Any) -> Event:
    """Return a map as an event; raises LineError if it is none."""
    fields = {word(str(key)): item for key, item in value.items()} if isinstance(value, dict) else {}
    if "type" not in fields:
        given = f"a map with the keys {quoted(list(fields))}" if fields else quoted(value)
        allowed = "a map with :process, :type, :f and :value, as EDN or JSON, or a line of Jepsen's log"
        raise LineError(line, f"is in no supported format: given {given}; allowed: {allowed}")
    get = fields.get
    return (
        line, word(str(get("type"))), function_name(get("f")), get("process"), get("value"), get("time"),
        get("key"), get("node"), get("error"), get("final?"),
    )  # fmt: skip
