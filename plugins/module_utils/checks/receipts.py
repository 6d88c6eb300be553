# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What each run of the load's command was told. Its *receipt* is the `value` of its operation in the history.

A `TESTBED_ID` is `PREFIX-NUMBER`. Each generator of each run has its own prefix, and counts from 0.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from ..load.recorder import FIELDS
from .executing import Ended

MAX_RECEIPT_OUTPUT = 200
Acknowledged = dict[str, list[str]]
"""For the prefix of each generator that has run a command, the numbers of those that exited with status 0."""


def receipt_of(testbed_id: str, ended: Ended) -> dict[str, Any]:
    """Return the receipt of a command that has ended."""
    return {"id": testbed_id, "status": ended.status, "output": ended.output.strip()[:MAX_RECEIPT_OUTPUT]}


def is_receipt(value: Any) -> bool:
    """Return whether a value of a history is the receipt of a command that has ended."""
    return (
        isinstance(value, dict)
        and value.keys() == {"id", "status", "output"}
        and isinstance(value["id"], str)
        and isinstance(value["output"], str)
    )


def acknowledged_among(values: Iterable[Any]) -> Acknowledged:
    """Return what the values of a history acknowledge."""
    acknowledged: Acknowledged = {}
    for receipt in filter(is_receipt, values):
        prefix, _dash, number = receipt["id"].partition("-")
        numbers = acknowledged.setdefault(prefix, [])
        if receipt["status"] == 0:
            numbers.append(number)
    return acknowledged


def history_values(folder: Path) -> Iterator[Any]:
    """Yield the values in the histories of this host's generators; raises ValueError if one is damaged."""
    for path in folder.glob("history.*.jsonl"):
        with path.open("rb") as lines:
            for event in map(json.loads, lines):
                if isinstance(event, list):
                    yield event[FIELDS.index("value")]
