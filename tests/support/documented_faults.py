# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Every example of a fault in the docs, as a condition of a scenario."""

from __future__ import annotations

import re
from pathlib import Path

import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.fault import fault_class

DOCS = Path(__file__).parents[2] / "docs/reference/faults"


def documented(kind):
    """Return the rows of a fault type's catalogue and the examples of its page, without their times."""
    rows = [{"type": kind, **yaml.safe_load(f"{{{row.example}}}")} for row in fault_class(kind).catalogue]
    blocks = re.findall(r"```yaml\n(?!actions:)(.*?)```", (DOCS / f"{kind}.md").read_text(), re.S)
    conditions = [*rows, *(each for block in blocks for each in yaml.safe_load(block))]
    return [
        {key: each[key] for key in each if key != "at" and (key != "for" or "every" in each)}
        for each in conditions
    ]


def in_sequence(conditions, for_s=6, pause_s=4):
    """Return a scenario for five nodes with etcd, in which one condition follows the other."""
    timed, at_s = [], 2
    for each in conditions:
        timed.append({"for": f"{for_s}s", **each, "at": f"{at_s}s"})
        repeated_s = int(each.get("every", "0s")[:-1]) * (each.get("count", 1) - 1)
        at_s += repeated_s + int(timed[-1]["for"][:-1]) + pause_s
    return {
        "name": "documented faults", "system": "etcd", "duration": f"{at_s}s", "conditions": timed,
        "workload": {"rate": 20, "minimum_operations": 20}, "success_criteria": {"data_consistency": 1},
    }  # fmt: skip
