# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""minikv is correct without its bugs, and each bug needs all the faults of its scenario."""

from __future__ import annotations

import itertools
from dataclasses import replace

import pytest
import yaml
from ansible_collections.foundation.testbed.tests.support.services import ROLES
from minikv.raft import BUGS
from minikv_plans import blind_plan, run_storm, scenario_plan
from minikv_simulation import Simulation

SHOWS = {
    "local_read": "stale",
    "early_commit": "lost",
    "short_log": "lost",
    "old_votes": "lost",
    "old_acks": "stale",
    "late_term": "log error",
}


@pytest.mark.parametrize("seed", range(30))
def test_the_correct_store_survives_any_faults(seed):
    assert run_storm(seed) == set()


def test_a_seed_gives_the_same_history():
    first, second = Simulation(1), Simulation(1)
    assert first.run(*blind_plan(1)) == second.run(*blind_plan(1))
    assert first.history == second.history


@pytest.mark.parametrize("bug", BUGS)
def test_a_scenario_fails_only_with_its_bug(bug):
    plan = scenario_plan(bug)
    assert sum(SHOWS[bug] in Simulation(seed, [bug]).run(*plan) for seed in range(4)) >= 2
    assert Simulation(0).run(*plan) == set()


@pytest.mark.parametrize("bug", BUGS)
def test_a_bug_needs_every_fault_of_its_scenario(bug):
    faults, duration_s = scenario_plan(bug)
    for fewer in itertools.combinations(faults, len(faults) - 1):
        assert Simulation(0, [bug]).run(fewer, duration_s) == set()


@pytest.mark.parametrize("gap_s", [-0.001, 0.199])
def test_late_term_does_not_show_outside_its_window(gap_s):
    (cut, kill), duration_s = scenario_plan("late_term")
    faults = [cut, replace(kill, at_s=cut.at_s + cut.for_s + gap_s)]
    assert Simulation(0, ["late_term"]).run(faults, duration_s) == set()


def test_two_bugs_together_show_as_different_kinds():
    bugs = ["local_read", "short_log"]
    stale, lost = (Simulation(0, bugs).run(*scenario_plan(bug)) for bug in bugs)
    assert stale == {"stale"}
    assert "lost" in lost


def test_the_role_offers_every_bug():
    system = yaml.safe_load((ROLES / "minikv/system.yml").read_text())
    specs = yaml.safe_load((ROLES / "minikv/meta/argument_specs.yml").read_text())
    assert system["options"]["bugs"]["words"] == list(BUGS)
    assert specs["argument_specs"]["main"]["options"]["minikv_bugs"]["choices"] == list(BUGS)
