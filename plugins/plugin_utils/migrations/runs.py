# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The migrations of the records of a run. Pure."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterable, Mapping
from functools import partial
from typing import Any

from ...module_utils.record_format import FORMAT
from .chain import Chain, Record, with_each, with_part, without

_REPLACED = ("asked_operation_timeout_s", "asked_rate_per_s", "max_in_flight", "observer", "rate_per_s")
_REFUSALS = (
    "already_exists", "already_registered", "already_voted", "closed", "insufficient_funds", "mismatch",
    "no_winner", "not_closed", "not_found", "too_low",
)  # fmt: skip


def _plan_to_2(plan: Record) -> Record:
    return with_each(plan, "load", _generator)


def _generator(old: Record) -> Record:
    """Convert one generator. Its rate was its own share, and its clients had one limit in common."""
    rate, weights = float(old["rate_per_s"]), sum(client["weight"] for client in old["clients"])
    return {
        **without(old, _REPLACED),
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


def _with_expected_steps(plan: Record) -> Record:
    """Up to 0.15.0, only an outage of the scenario's system could call for its `recovery_step`."""
    if plan.get("recovery_step_in_run") and not plan.get("expected_steps"):
        return plan | {"expected_steps": {plan["scenario"]["system"]: "an outage"}}
    return plan


def _steady_state_to_2(run: Record) -> Record:
    """Rename what was `found` of the steady state."""

    def renamed(state: Record) -> Record:
        return {"actual": state.get("found")} | without(state, ["found"])

    for moment in ("before", "after"):
        run = with_part(run, "steady_state", partial(with_each, key=moment, convert=renamed))
    return run


def history_header(header: Record) -> Record:
    """Return the header of a history with its refusals. Runs of format 1 had the same for every workload."""
    return {"refusals": _REFUSALS} | header


def load_records(
    stated: int, load: list[Record], operations: Iterable[Any], checksums: Mapping[str, Record]
) -> list[Record]:
    """Return the records in `load.json` of a run whose plan has a format.

    Generators of format 1 wrote no checksum, so their counts are the only proof of a complete history. Each
    gets the checksum of its history if none of the `operations` that it counted is missing.
    """
    if stated >= 2:
        return load
    recorded = Counter((one.generator, one.phase) for one in operations if one.complete_ns is not None)

    def with_checksum(own: Record) -> Record:
        name = str(own.get("generator"))
        try:
            ended = sum(own.get(key) or 0 for key in ("ok", "fail", "indeterminate", "dropped"))
            final_reads = min((own.get("final_read") or {}).get("read") or 0, 1)
        except AttributeError, TypeError:  # damaged counts prove nothing
            return own
        is_complete = recorded[name, "main"] >= ended and recorded[name, "final"] >= final_reads
        return own | {"history": checksums[name]} if is_complete and name in checksums else own

    return list(map(with_checksum, load))


PLAN = Chain(FORMAT, {2: _plan_to_2}, within_newest=_with_expected_steps)
RUN = Chain(FORMAT, {2: _steady_state_to_2}, unstated=1)
"""For both `run.json` and `results.json`."""
