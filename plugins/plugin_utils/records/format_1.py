# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Convert the records of format 1 to the present format, in memory; the files stay as they are."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterable, Mapping
from typing import Any

from ...module_utils.mistake import Mistake
from ..inputs.validation import InputError
from .history import Operation
from .ledger_entry import number

Entry = dict[str, Any]

REPLACED = ("asked_operation_timeout_s", "asked_rate_per_s", "max_in_flight", "observer", "rate_per_s")


def converted_plan(data: Any) -> Any:
    """Return a plan with its load as it is described today; raises InputError if that load is damaged."""
    if not isinstance(data, Mapping) or data.get("format") != 1:
        return data
    try:
        return {**data, "load": [_generator(part) for part in data["load"]]}
    except (ArithmeticError, AttributeError, KeyError, TypeError, ValueError) as error:
        what = f"no {error}" if isinstance(error, KeyError) else "a value of the wrong type"
        raise InputError(Mistake("load", given=what, allowed="as compiled for format 1")) from None


def _generator(old: Entry) -> Entry:
    """Convert one generator. Its rate was its own share, and its clients had one limit in common."""
    rate, weights = float(old["rate_per_s"]), sum(client["weight"] for client in old["clients"])
    return {
        **{key: value for key, value in old.items() if key not in REPLACED},
        "host": old["observer"],
        "closed": False,
        "think_time_s": 0.0,
        "levels": [[at_s, rate * old["generators"]] for at_s in (0.0, old["duration_s"])],
        "requested_peak": float(old.get("asked_rate_per_s") or rate) * old["generators"],
        "requested_timeout_s": old.get("asked_operation_timeout_s") or old["operation_timeout_s"],
        "clients": [
            {**client, "connections": math.ceil(old["max_in_flight"] * client["weight"] / weights)}
            for client in old["clients"]
        ],
    }


def with_checksums(
    load: Iterable[Entry], operations: Iterable[Operation], parts: Mapping[str, Entry]
) -> list[Entry]:
    """Add the checksum of its history to each generator's record, if no operation that it counted is missing.

    Generators of format 1 wrote no checksum, so their counts are the only proof of a complete history.
    """
    recorded = Counter((one.generator, one.phase) for one in operations if one.complete_ns is not None)

    def is_complete(name: str, own: Entry) -> bool:
        final = own.get("final_read")
        read = number(final.get("read"), 0.0) if isinstance(final, Mapping) else 0.0
        ended = sum(number(own.get(key), 0.0) for key in ("ok", "fail", "indeterminate", "dropped"))
        return name in parts and recorded[name, "main"] >= ended and recorded[name, "final"] >= min(read, 1)

    return [
        {**own, "history": parts[name]} if is_complete(name := str(own.get("generator")), own) else own
        for own in load
    ]
