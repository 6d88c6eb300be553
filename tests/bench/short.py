# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Measure faults of 0.2 s under load: how many are proved, and how exactly they start and end."""

from __future__ import annotations

import json
from typing import Any

from ansible_collections.foundation.testbed.tests.bench.lab import must, new_lab, say
from ansible_collections.foundation.testbed.tests.integration.support import Lab, record

COUNT = 20
LEADER = {"nodes": "leader", "max_down": COUNT}
# Each kind of fault, with the seconds that etcd gets between two of them.
KINDS: dict[str, tuple[dict[str, Any], float]] = {
    "partition": ({"type": "partition", "shape": "majority"}, 1),
    "pause": ({"type": "process", "action": "pause", "nodes": ["n5"]}, 1),
    "kill": ({"type": "process", "action": "kill", "nodes": ["n5"]}, 2),
    "kill with hold": ({"type": "process", "action": "kill", "hold": True, "nodes": ["n5"]}, 2),
    "partition of the leader": ({"type": "partition", "shape": "alone", "nodes": "leader"}, 1),
    "pause of the leader": ({"type": "process", "action": "pause", **LEADER}, 1),
    "kill of the leader": ({"type": "process", "action": "kill", **LEADER}, 4),
}


def main() -> None:
    """Measure every kind on a new lab of five nodes."""
    lab = new_lab()
    try:
        must(lab, "provision")
        must(lab, "deploy")
        for name in KINDS:
            measure(lab, name)
    finally:
        must(lab, "destroy")


def measure(lab: Lab, name: str) -> None:
    """Run one kind of fault repeatedly, at random milliseconds, and print its figures."""
    file = lab.runs_dir / "short.yml"
    file.write_text(json.dumps(scenario(*KINDS[name])), encoding="utf-8")
    outcome = lab.playbook("run", "-e", f"scenario={file}")
    if outcome.status not in (0, 11):
        raise SystemExit(outcome.output[-3000:])
    starts_s = [fault["start_s"] for fault in record(lab.newest(), "plan.json")["faults"]]
    faults = record(lab.newest(), "results.json")["faults"]
    reasons = [fault["reason"] for fault in faults if not fault["proved"]]
    print(f"{name} for 0.2 s: {COUNT - len(reasons)} of {COUNT} proved", *reasons, sep="\n  ")
    seen = [pair for pair in zip(faults, starts_s, strict=True) if pair[0]["reverted_s"] is not None]
    say("  start after its time", [(fault["applied_s"] - at_s) * 1e3 for fault, at_s in seen], "ms", "<= 100")
    say("  length", [(fault["reverted_s"] - fault["applied_s"]) * 1e3 for fault, _ in seen], "ms", "200")
    if name == "partition":
        say("  skew of the cut", [f["skew_ms"] for f in faults if f["skew_ms"] is not None], "ms", "<= 3")


def scenario(fault: dict[str, Any], interval_s: float) -> dict[str, Any]:
    """Return a scenario that repeats a fault."""
    every = {"interval": f"{interval_s}s", "jitter": "200ms"}
    return {
        "name": "short faults", "system": "etcd", "duration": f"{2 + COUNT * interval_s}s",
        "workload": {"rate": 200}, "success_criteria": {"data_consistency": 1.0},
        "conditions": [{**fault, "at": "1s", "for": "200ms", "every": every, "count": COUNT}],
    }  # fmt: skip
