# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The kind of anomaly that a scenario expects."""

from __future__ import annotations

import re

from ...module_utils.mistake import Mistake
from ...module_utils.values import not_among
from ...module_utils.workload import all_workloads
from ..records.anomaly_kinds import KINDS
from .workload import Workload

OTHER_NAMES = {
    "lost write": "lost", "data loss": "lost", "stale read": "stale", "write skew": "G2", "G2-item": "G2",
    "read skew": "G-single", "dirty write": "G0",
}  # fmt: skip


def _plain(name: str) -> str:
    return re.sub(r"[\s_-]+", " ", name).strip().lower().removesuffix("s")


def expected_kind(given: str, workload: Workload) -> str:
    """Return the kind that `expect` names; raises ValueError. A system's own checker may have any kind."""
    if workload.engine != "testbed":
        raise Mistake(
            "expect", given="with the engine locust", allowed="with testbed, whose answers are checked"
        )
    kinds = {_plain(name): OTHER_NAMES.get(name, name) for name in (*KINDS, *OTHER_NAMES)}
    has_own_checker = any(".roles." in all_workloads()[each.type].__module__ for each in workload.workloads)
    if _plain(given) not in kinds and not has_own_checker:
        raise not_among("expect", given, KINDS)
    return kinds.get(_plain(given), given)
