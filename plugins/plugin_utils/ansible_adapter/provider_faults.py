# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Active faults that providers apply to their nodes, from the journals on the machine that has the nodes."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from ...module_utils.lab.paths import LabPaths
from ...module_utils.run_clock import iso

STATE_DIR = "/var/lib/foundation-testbed"

Record = dict[str, Any]


def lab_of(testbed_id: str, task_vars: Mapping[str, Any]) -> LabPaths:
    """Return the paths of a testbed's files on a machine."""
    return LabPaths(Path(str(task_vars.get("testbed_state_dir", STATE_DIR))), testbed_id)


def listed(faults: Iterable[Record]) -> list[Record]:
    """Return a node's active faults in the format of `foundation.testbed.fault_info`."""
    instants = ("since_s", "until_s")
    return [
        {
            **{key: value for key, value in fault.items() if key not in instants},
            **{key.removesuffix("_s"): iso(round(fault[key] * 1e9)) for key in instants},
        }
        for fault in faults
    ]


def unreachable(faults: list[Record]) -> bool:
    """Whether these faults keep the node itself from answering."""
    return any(fault["action"] in ("off", "fail") for fault in faults)
