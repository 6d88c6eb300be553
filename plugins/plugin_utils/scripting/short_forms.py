# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The short names of faults in `Lab.fault`."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...module_utils.fault import fault_kinds
from ...module_utils.faults.process import HAPPENED, ONLY_FOR
from ...module_utils.mistake import Mistake
from ...module_utils.values import not_among

NEED_LOAD = ("call", "crash_point")
"""Fault types that have no effect until the test sends requests."""


def spell_out(kind: str, parameters: Mapping[str, Any]) -> tuple[str, dict[str, Any]]:
    """Return the fault type and all parameters that a name stands for; raises ValueError."""
    if kind not in (allowed := [*HAPPENED, *fault_kinds()]):
        raise not_among("kind", kind, allowed)
    if kind in HAPPENED:
        if "action" in parameters:
            raise Mistake("action", given=f"with {kind}", allowed="with the kind process")
        holds = kind in ONLY_FOR["hold"] and "pattern" not in parameters
        return "process", {"action": kind, "hold": holds, **parameters}
    if kind == "partition" and not {"groups", "shape", "peers"} & set(parameters):
        return kind, {"shape": "alone", **parameters}
    return kind, dict(parameters)
