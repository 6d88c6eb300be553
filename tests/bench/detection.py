# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Compare what a pass says it would have caught with what real runs catch.

Each bug strikes once for each name. So a run with one name has one violation, and a run with many names is as
many trials, which gives a narrower interval.
"""

from __future__ import annotations

import time
from typing import Any

import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.detection import Detection
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import Results
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.words import caught
from ansible_collections.foundation.testbed.tests.bench.lab import must, new_lab
from ansible_collections.foundation.testbed.tests.integration.support import Lab

BUGS = {"registry_lost_write": "one lost write", "registry_old_read": "a read 100 ms old"}
ONE_NAME = {"keys": 1, "rate": 40, "duration_s": 5}
MANY_NAMES = {"keys": 40, "rate": 320, "duration_s": 40}
"""Both are long enough for a bug to strike on every name."""


def main(limit_s: float = 780.0) -> None:
    """Print predicted and observed shares; no further round of runs starts after `limit_s`."""
    end_s, lab = time.monotonic() + limit_s, new_lab("inventory_foundation")
    try:
        must(lab, "provision")
        must(lab, "deploy")
        agree = [*_of_names(lab), *_of_runs(lab, end_s)]
    finally:
        must(lab, "destroy")
    if not all(agree):
        raise SystemExit("a prediction was not confirmed")


def _of_names(lab: Lab) -> list[bool]:
    predicted, agree = _predicted(lab, MANY_NAMES), []
    for bug, violation in BUGS.items():
        detail = _run(lab, bug, MANY_NAMES).checks[0].detail
        agree.append(
            _compare(predicted[violation], len(detail.failed_keys), detail.keys - detail.undecided, "names")
        )
    return agree


def _of_runs(lab: Lab, end_s: float) -> list[bool]:
    predicted = _predicted(lab, ONE_NAME)
    failed: dict[str, list[bool]] = {violation: [] for violation in BUGS.values()}
    while time.monotonic() < end_s:
        for bug, violation in BUGS.items():
            results = _run(lab, bug, ONE_NAME)
            if results.anomalies or results.verdict == "pass":
                failed[violation].append(bool(results.anomalies))
    return [
        _compare(predicted[violation], sum(runs), len(runs), "runs") for violation, runs in failed.items()
    ]


def _predicted(lab: Lab, shape: dict[str, int]) -> dict[str, Detection]:
    """Return the figures of a run without a bug; on a busy machine it may take several attempts."""
    for _ in range(3):
        if figures := _run(lab, "", shape).would_have_caught:
            return {one.violation: one for one in figures}
    raise SystemExit("no run without a bug passed")


def _compare(predicted: Detection, failed: int, trials: int, unit: str) -> bool:
    """Print both shares, and return whether their intervals overlap."""
    if not trials:
        raise SystemExit(f"{predicted.violation}: no {unit} were decided")
    observed = Detection(violation=predicted.violation, planted=trials, caught=failed)
    agree = predicted.interval[0] <= observed.interval[1] and observed.interval[0] <= predicted.interval[1]
    print(
        f"{predicted.violation}: predicted {caught(predicted)}; {failed} of {trials} {unit} failed, "
        f"{caught(observed)}: {'agree' if agree else 'DISAGREE'}",
        flush=True,
    )
    return agree


def _run(lab: Lab, bug: str, shape: dict[str, int]) -> Results:
    path, before = lab.runs_dir / "detection.yml", Results.runs(lab.runs_dir)
    path.write_text(yaml.safe_dump(_scenario(bug, **shape)), encoding="utf-8")
    outcome = lab.playbook("run", "-e", f"scenario={path}")
    if Results.runs(lab.runs_dir) == before:
        raise SystemExit(f"run: exit status {outcome.status}\n{outcome.output[-2000:]}")
    results = Results.read(lab.newest())
    print(f"  {bug or 'no bug'}: {results.verdict}", *results.reasons[:1], flush=True)
    return results


def _scenario(bug: str, keys: int, rate: int, duration_s: int) -> dict[str, Any]:
    return {
        "name": "bench, one violation for each name",
        "system": "foundation",
        "seed": time.time_ns() % 1_000_000,
        "duration": f"{duration_s}s",
        "options": {"faulty": bug} if bug else {},
        "workload": {
            "type": "registry",
            "rate": rate,
            "keys": keys,
            "operations_per_key": 100_000,
            "clients": [{"to": "n1", "weight": 1}],
        },
        "success_criteria": {"linearizable-registry": 0},
    }
