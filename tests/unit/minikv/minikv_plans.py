# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Fault plans for the simulation. As a script, it prints the rates of docs/figures.md: `RUNS [BUG ...]`."""

from __future__ import annotations

import itertools
import sys
from collections import Counter
from pathlib import Path
from random import Random

import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.values import parse_duration
from minikv.raft import BUGS
from minikv_simulation import Fault, Simulation

SCENARIOS = Path(__file__).parents[2] / "integration/scenarios/minikv"
KINDS = ("partition", "kill", "pause", "link")


def scenario_plan(bug):
    """Return the faults and the duration of a bug's scenario."""
    scenario = yaml.safe_load((SCENARIOS / f"{bug}.yml").read_text())
    return [_fault_of(one) for one in scenario["conditions"]], parse_duration(scenario["duration"])


def _fault_of(condition):
    node = "leader" if condition["nodes"] == "leader" else int(condition["nodes"][0][1:]) - 1
    peer = int(condition["peers"][0][1:]) - 1 if "peers" in condition else None
    times = parse_duration(condition["at"]), parse_duration(condition["for"])
    return Fault(condition.get("action", "cut"), node, *times, peer)


def draw_fault(random, kind, duration_s, for_s, size=3):
    """Return a fault at a uniform time: half of them on the leader, the others on any node."""
    node = random.choice(["leader", random.randrange(size)])
    details = {}
    if kind == "partition":
        kind = random.choice(["cut", "cut", "cut", "cut", "mute", "deaf"])
        if node != "leader" and random.random() < 0.5:
            details = {"peer": (node + random.randrange(1, size)) % size}
    elif kind == "link":
        delay_s = random.choice([0, random.uniform(0.01, 0.3)])
        details = {
            "delay_s": delay_s,
            "jitter_s": random.uniform(0, delay_s),
            "loss": random.choice([0, random.uniform(0, 0.6)]),
            "duplicate": random.choice([0, random.uniform(0, 0.5)]),
        }
    return Fault(kind, node, random.uniform(0, duration_s - for_s), for_s, **details)


def blind_plan(seed, count=None):
    """Return 1 to 7 faults of 0.2 to 2 s within 3 to 6 s, with at most one node down at a time."""
    random = Random(f"blind {seed}")
    duration_s, count, faults = random.uniform(3, 6), count or random.randint(1, 7), []
    while len(faults) < count:
        fault = draw_fault(random, random.choice(KINDS), duration_s, random.uniform(0.2, 2))
        down = sorted((one.at_s, one.for_s) for one in (*faults, fault) if one.kind in ("kill", "pause"))
        if all(sum(first) <= second[0] for first, second in itertools.pairwise(down)):
            faults.append(fault)
    return faults, duration_s


def run_storm(seed):
    """Run the correct store with up to 30 faults and power cuts, slow disks, and any number of nodes down."""
    random = Random(f"storm {seed}")
    size, kinds = random.choice([3, 3, 4, 5]), random.sample([*KINDS, "power"], random.randint(2, 5))
    faults = [
        draw_fault(random, random.choice(kinds), 5, random.uniform(0.01, random.choice([0.3, 1.5])), size)
        for _ in range(random.randint(5, 30))
    ]
    simulation = Simulation(seed, (), size, random.choice([20, 60, 150]), random.choice([0.002, 0.04]))
    return simulation.run(faults, 5)


def print_rate(title, results):
    kinds = Counter("+".join(sorted(result)) for result in results if result)
    print(f"{title}: {kinds.total()} of {len(results)} {dict(kinds)}", flush=True)


def measure(runs, name):
    """Print how often `correct`, a bug, or several bugs with commas fail."""
    if name == "correct":
        print_rate("correct, storms", [run_storm(seed) for seed in range(runs)])
        return
    plans = {"blind": [blind_plan(seed) for seed in range(runs)]}
    if name in BUGS:
        faults, duration_s = scenario_plan(name)
        plans["scenario"] = [(faults, duration_s)] * (runs // 20)
        fewer = len(faults) - 1
        plans["one fault fewer"] = [
            blind_plan(seed, fewer) if fewer else ([], 3) for seed in range(runs // 2)
        ]
    for title, some in plans.items():
        results = [Simulation(seed, name.split(",")).run(*plan) for seed, plan in enumerate(some)]
        print_rate(f"{name}, {title}", results)


if __name__ == "__main__":
    for argument in sys.argv[2:] or ("correct", *BUGS):
        measure(int(sys.argv[1]), argument)
