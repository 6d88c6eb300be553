# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Campaigns against a function that stands in for a system, for the unit tests of their decisions."""

from __future__ import annotations

import random
import tempfile
from dataclasses import replace
from functools import cache
from pathlib import Path

import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.beginning import new_summary
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.certificates import (
    certificates,
    open_hangs,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.drawable import build_space
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.fault_plan import (
    DrawnFault,
    FaultPlan,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.subject import read_subject
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.timing import Timing
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.placed_commands import PlacedCommands
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import read_system
from ansible_collections.foundation.testbed.tests.support.clusters import with_every_system
from ansible_collections.foundation.testbed.tests.support.outcomes import flat_outcome

SCENARIO = {"name": "s", "system": "etcd", "workload": {"rate": 150}}
SEVEN = FaultPlan(
    6000,
    (
        DrawnFault(300, 300, "pause", 0, ("n3",), 1),
        DrawnFault(700, 300, "cut", 0, ("n2", "n3"), 2),
        DrawnFault(1200, 1600, "isolate", 0, ("n1",), 3),
        DrawnFault(1300, 200, "pause", 0, ("n3",), 4),
        DrawnFault(2900, 800, "kill", 0, ("n2",), 5),
        DrawnFault(4000, 400, "mute", 0, ("n3",), 6),
        DrawnFault(5000, 400, "pause", 0, ("n1",), 7),
    ),
)
# What a cluster needs for a sweep and for actions.
SWEPT = {
    "units": {"etcd": ["etcd.service"]},
    "data_paths": {"etcd": ["/var/lib/etcd"]},
    "actions": {"etcd": PlacedCommands(read_system("etcd"), []).actions()},
}
RUN_S = 8
cluster_of = cache(with_every_system)


def space_of(nodes=3, cluster=None, **keys):
    """Return the space of a scenario with these keys, on a cluster with these changes."""
    view = replace(cluster_of(nodes), **cluster or {})
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "s.yml")
        path.write_text(yaml.safe_dump(SCENARIO | keys, sort_keys=False), encoding="utf-8")
        return build_space(read_subject(str(path), view, None), view)


def cut_then_kill(plan):
    """Whether a node is cut off for 0.7 s, and another one is killed within 0.5 s of the end."""
    return any(
        (cut.variant, kill.variant) == ("isolate", "kill")
        and cut.for_ms >= 700
        and cut.nodes != kill.nodes
        and abs(kill.at_ms - cut.end_ms) <= 500
        for cut in plan.faults
        for kill in plan.faults
    )


def system_with(seed=0, **rates):
    """Return a function from an episode to its outcome; each kind of failure has a function for its rate."""
    dice = random.Random(seed)
    return lambda episode: flat_outcome(
        failures={
            kind: f"It was {kind}." for kind, rate in rates.items() if dice.random() < rate(episode.plan)
        },
        timing=Timing(answers_s=0.2, failover_s=0.7, restart_s=0.3),
    )


def simulate(campaign, system, runs, labs=3):
    """Run a campaign's episodes, several at a time, and return them in the order of their ends."""
    running, done = [], []
    while len(done) < runs:
        while len(running) < labs:
            running.append(campaign.next_episode(running, RUN_S * (runs - len(done))))
        episode = running.pop(len(done) % 2 % labs)
        done.append(episode.model_copy(update={"outcome": system(episode), "at_s": 2.0 * len(done)}))
        campaign.record(done[-1])
    return done


def summary_of(campaign, shard=(1, 1), **parts):
    """Return the summary of a campaign that has run to its end."""
    results = {"totals": campaign.totals, "findings": certificates(campaign), "ended_early": ""}
    results |= {"hangs": open_hangs(campaign), "explained_hangs": campaign.hangs.explained}
    results |= {"suspects": campaign.suspects.listed, "accepted": campaign.accepting.listed}
    about = {
        "run": "r",
        "spent_s": 600.0,
        "variants": campaign.space.variants,
        "sweep": campaign.sweep.results,
        "grid": campaign.whole_grid,
    }
    return new_summary(campaign.space, shard, None, "").model_copy(update=results | about | parts)
