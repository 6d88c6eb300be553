# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Cells that cannot affect each other share a run, and only a cell's own runs can fail it."""

from __future__ import annotations

import random

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.grid_results import CellState
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.outage import FaultCost
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.site_map import End, Flow
from ansible_collections.foundation.testbed.plugins.plugin_utils.site_map.ties import tied_units
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.fault_plan import units_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.outcome import Rehearsed, UnitReturn
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.redeploying import Redeployed
from ansible_collections.foundation.testbed.tests.support.simulated_grid import Simulation, plan_of, space_of
from ansible_collections.foundation.testbed.tests.support.simulated_site import LONG, site
from ansible_collections.foundation.testbed.tests.support.site_maps import link, request, site_map

pytestmark = pytest.mark.usefixtures("project")
WORKERS = [f"w{number:02}.service" for number in range(12)]
WAY = [request("load", "lb2/haproxy"), *(request("lb2/haproxy", f"web{n}/nginx") for n in (1, 2))]
DOWN = {"failures": {"server down": "Down."}}


def units_in(job):
    return [unit for fault in plan_of(job).faults for unit in units_of(fault)]


def grid_of_workers(trouble=lambda _units: {}, needs=None, flows=(), only=("web", "restarted"), **settings):
    """Run a grid of web servers with idle workers. `trouble` changes the outcome of a fault on some units."""
    names = [unit.removesuffix(".service") for unit in WORKERS]
    space = space_of(site(units={"lb": ["haproxy"], "web": ["nginx", *names], "cache": ["redis"]}), only)
    own_needs = {unit: (needs or {}).get(unit, []) for unit in [*WORKERS, "nginx.service"]}
    described = dict.fromkeys(settings.pop("described", ["web1", "web2"]), own_needs)
    mapped = site_map(space.services.groups, [*WAY, *flows], needs=described)

    def changed(_said, job):
        units = units_in(job)
        if not units:
            return {"site_map": mapped}
        returns = {unit: UnitReturn(back_s=1.0 + WORKERS.index(unit)) for unit in units if unit in WORKERS}
        return {"units": returns if len(units) > 1 else {}, "back_s": 0.5, **trouble(units)}

    return Simulation(space, changed=changed, **settings)


def companies(grid):
    return [units_in(job) for job in grid.jobs if set(units_in(job)) & set(WORKERS)]


def failed_rows(grid):
    return [cell.row for cell in grid.summary.grid.cells if cell.state != CellState.PASSED]


def test_units_that_no_request_reaches_get_one_run_and_each_its_own_time():
    grid = grid_of_workers()
    assert companies(grid) == [WORKERS]
    assert [units_in(job) for job in grid.runs("nginx")] == [["nginx.service"]]
    assert [grid.cell(f"web/w{number:02}", "restarted").text for number in (0, 7)] == [
        "back in 1.0 s",
        "back in 8.0 s",
    ]
    assert (grid.summary.verdict, failed_rows(grid)) == ("pass", [])


def test_the_units_of_a_host_that_has_not_told_their_dependencies_run_alone():
    assert sorted(companies(grid_of_workers(described=[]))) == [[unit] for unit in WORKERS]


@pytest.mark.parametrize("seed", range(6))
def test_a_unit_never_shares_a_run_with_one_that_it_needs_or_calls(seed):
    dice = random.Random(seed)
    first, middle, last, caller, callee = dice.sample(WORKERS, 5)
    calls = [link(f"{host}/{caller[:3]}", f"{host}/{callee[:3]}") for host in ("web1", "web2")]
    grid = grid_of_workers(needs={first: [middle], middle: [last]}, flows=calls, seed=seed)
    for company in map(set, companies(grid)):
        assert len(company & {first, middle, last}) <= 1 and len(company & {caller, callee}) <= 1
    assert sorted(unit for company in companies(grid) for unit in company) == WORKERS
    assert len(companies(grid)) == 3


def test_an_unknown_caller_on_the_same_host_may_be_any_unit():
    unknown = Flow(caller=End(host="a"), callee=End(host="a", unit="x"), port="80")
    mapped = site_map([], [unknown], needs={"a": {"x": [], "y": [], "z": []}})
    assert tied_units(mapped, "a") == {"x": {"y", "z"}, "y": {"x"}, "z": {"x"}}


@pytest.mark.parametrize("is_named", [True, False])
@pytest.mark.parametrize("seed", range(5))
def test_exactly_the_defective_units_fail_and_only_by_their_own_runs(seed, is_named):
    dice = random.Random(seed)
    defective = set(dice.sample(WORKERS, dice.randint(1, 3)))

    def trouble(units):
        hit = sorted(defective.intersection(units))
        return DOWN | {"troubled_units": hit if is_named else []} if hit else {}

    grid = grid_of_workers(trouble, seed=seed)
    assert failed_rows(grid) == [f"web/{unit[:3]}" for unit in sorted(defective)]
    assert all(len(finding.faults) == 1 and finding.cells for finding in grid.summary.findings)
    if is_named:
        assert sum(len(company) > 1 for company in companies(grid)) == 2


@pytest.mark.parametrize(
    "doubt",
    [
        DOWN,
        {"inconclusive": "undecided", "reason": "Slow."},
        {"suspected": {"outage": "Starved."}},
        {"left_open": ["A port was not checked."]},
        {"cost": FaultCost(failed=1)},
        {"cost": None},
        {"began_in_outage": True},
        {"stayed_down": True},
        {"slow_stop_s": 20.0},
    ],
)
def test_a_shared_run_with_any_doubt_passes_no_cell_and_fails_none(doubt):
    grid = grid_of_workers(lambda units: doubt if len(units) > 1 else {})
    assert sorted(company for company in companies(grid) if len(company) == 1) == [[unit] for unit in WORKERS]
    assert (grid.summary.verdict, grid.summary.findings, grid.summary.suspects) == ("pass", [], [])


def test_a_company_that_was_too_large_to_start_in_time_is_halved():
    def trouble(units):
        late = {"inconclusive": "undecided", "reason": "Late.", "late_s": 1.2, "troubled_units": units[2:]}
        return late if units == WORKERS else {}

    assert [len(company) for company in companies(grid_of_workers(trouble))] == [12, 6, 6]


def test_a_unit_that_the_fault_has_missed_runs_alone():
    def trouble(units):
        return {"units": dict.fromkeys(units[1:], UnitReturn())} if len(units) > 1 else {}

    assert companies(grid_of_workers(trouble)) == [WORKERS, WORKERS[:1]]


@pytest.mark.parametrize("stop_after", [3, 4, 6])
def test_a_grid_with_shared_runs_resumes_to_the_same_cells(stop_after):
    def trouble(units):
        return DOWN if WORKERS[5] in units else {}

    first = grid_of_workers(trouble, labs=1, stop_after=stop_after)
    rest = grid_of_workers(trouble, labs=1)
    whole = grid_of_workers(trouble, labs=1, number=2)
    assert [*companies(first), *companies(rest)] == companies(whole)
    assert failed_rows(rest) == ["web/w05"]


def grid_of_playbooks(changes):
    """Run the cells of the playbooks. `changes` gives the tasks of both runs, by the faults."""

    def changed(said, job):
        if not job.runs_playbooks:
            return {}
        first, again = changes(said)
        is_twice = job.scenario["conditions"][-1].get("twice")
        tasks = {name: ["web1"] for name in [*first, *again]}
        return {"redeployed": Redeployed(cost=FaultCost(), changes=tasks, changes_again=(
            {name: ["web1"] for name in again} if is_twice else None))}  # fmt: skip

    grid = Simulation(space_of(only=["site.yml"]), changed=changed)
    texts = [cell.text for cell in grid.summary.grid.cells if cell.table == "playbook"]
    return texts, sum(job.runs_playbooks for job in grid.jobs)


@pytest.mark.parametrize(
    ("changes", "changed", "runs"),
    [
        (lambda _said: ([], []), [0, 0, 0], 1),
        (lambda _said: ([], ["always"]), [1, 1, 1], 1),
        (lambda _said: (["lost in a reset"], []), [1, 1, 1], 2),
        (lambda said: (["primary"] if "cut off" in said else [], []), [0, 1, 0], 4),
        (lambda said: (["start"] if "reboot" in said else [], ["always"]), [1, 1, 2], 4),
    ],
)
def test_the_playbooks_run_once_unless_a_fault_may_be_the_reason_for_a_change(changes, changed, runs):
    texts = [f"0 s, {count} changed" if count else "0 s" for count in changed]
    assert grid_of_playbooks(changes) == (texts, runs)


@pytest.mark.parametrize(
    ("together", "keys", "hosts"),
    [
        ({}, {}, [["lb1", "web1"]]),
        ({"cost": LONG}, {}, [["lb1", "web1"], ["lb1"], ["web1"]]),
        (
            {"rehearsed": Rehearsed(words="refused", is_checked=False)},
            {},
            [["lb1", "web1"], ["lb1"], ["web1"]],
        ),
        ({}, {"rehearse": {"replacement": {"web1": {"deploy": "join.yml"}}}}, [["lb1"], ["web1"]]),
    ],
)
def test_hosts_with_peers_are_replaced_together_unless_that_goes_wrong(together, keys, hosts):
    def changed(said, job):
        own = together if job.about.trial.cells else {}
        return {"rehearsed": Rehearsed(words="back"), **own} if "replaced" in said else {}

    grid = Simulation(space_of(site(**keys), only=["replaced"]), changed=changed)
    assert [job.scenario["conditions"][0]["nodes"] for job in grid.runs("replaced")] == hosts
    assert {grid.cell(tier, "replaced").state for tier in ("lb", "web")} == {CellState.PASSED}
