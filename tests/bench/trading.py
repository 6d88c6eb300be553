# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Compare the CPU time of a trading operation with that of 0.15.0, each with its own trading mix.

The time is that of all nodes and the observer during the load, so it includes the generator and monitoring.
"""

from __future__ import annotations

import json
import os
import statistics
import subprocess
import tempfile
from pathlib import Path

import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.project import command

ROOT = Path(__file__).resolve().parents[2]
EARLIER = "cfad11f8"
RATE, DURATION_S, RUNS = 1000, 30, 3


def check_out(commit: str, folder: Path) -> Path:
    """Unpack a commit as a collection, and return its root."""
    root = folder / "ansible_collections/foundation/testbed"
    root.mkdir(parents=True)
    archive = subprocess.run(["git", "archive", commit], cwd=ROOT, check=True, capture_output=True).stdout
    subprocess.run(["tar", "-x", "-C", root], input=archive, check=True)
    subprocess.run([root / "bin/setup", "run"], check=True)
    return root


def cost_ms(run: Path) -> float:
    """Return the lab's CPU milliseconds for each answered operation of a run."""
    results = json.loads((run / "results.json").read_bytes())
    return 1000 * results["machine"]["lab"] * os.cpu_count() * DURATION_S / results["load"]["answered"]


def measure(root: Path, collections: Path, folder: Path) -> float:
    """Return the median cost in a lab of one release."""
    scenario = yaml.safe_load((root / "scenarios/high_frequency_trading.yml").read_bytes())
    scenario["duration"] = f"{DURATION_S}s"
    scenario["workload"]["rate"] = RATE
    folder.mkdir()
    (folder / "trading.yml").write_text(yaml.safe_dump(scenario), encoding="utf-8")
    paths = dict.fromkeys(("PYTHONPATH", "ANSIBLE_COLLECTIONS_PATH"), str(collections))

    def testbed(*arguments: str, check: bool = True) -> None:
        python = root / ".venv/bin/python"
        words = [python, "-m", command.__name__, *arguments, "-i", root / "inventories/mabeam"]
        subprocess.run(words, cwd=folder, env=os.environ | paths, check=check, stdout=subprocess.DEVNULL)

    costs_ms = []
    try:
        testbed("up")
        for _ in range(RUNS):
            testbed("run", "trading.yml", check=False)
            costs_ms.append(cost_ms(folder / "runs/latest"))
    finally:
        testbed("down")
    print(f"{folder.name}: {', '.join(f'{cost:.2f}' for cost in costs_ms)} CPU ms an operation", flush=True)
    return statistics.median(costs_ms)


def main() -> None:
    """Measure both releases, one after the other."""
    with tempfile.TemporaryDirectory(prefix="testbed-bench-") as name:
        folder = Path(name)
        earlier_ms = measure(check_out(EARLIER, folder), folder, folder / EARLIER)
        now_ms = measure(ROOT, ROOT / ".collections", folder / "now")
    print(f"trading at {RATE} a second: {now_ms / earlier_ms:.2f} of the cost of {EARLIER}")
