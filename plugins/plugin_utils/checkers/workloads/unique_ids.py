# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check that no source returned an id twice."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ...records.history import Operation
from ...records.results import JudgedCheck
from ..anomaly import ended_at, who
from ..findings import Finding, result_of

NAME = "unique-ids"


def check_unique_ids(
    operations: Sequence[Operation], clock_error_ns: int = 0, gaps: bool = False
) -> JudgedCheck:
    """Check a history of the workload `unique_ids`. Neither clocks nor missing operations matter. Pure."""
    first: dict[tuple[str, Any], Operation] = {}
    findings = []
    for one in operations:
        if one.outcome == "ok":
            earlier = first.setdefault((one.key, one.value), one)
            if earlier is not one:
                sentence = (
                    f"{who(earlier)} got the id {one.value} at {ended_at(earlier)}, "
                    f"and {who(one)} got it again at {ended_at(one)}"
                )
                findings.append(Finding(one.key, sentence, [earlier, one], kind="duplicate"))
    keys = {key for key, _id in first}
    return result_of(
        NAME, len(keys), len(operations), findings, {}, "" if first else "no id was returned", ids=len(first)
    )
