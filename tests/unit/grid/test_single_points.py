# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A single point of failure promises a time to serve again, instead of `longest_outage`."""

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.display import grid_tables
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.serving_again import time_to_serve
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.compiler import compile_plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.outage import (
    FaultCost,
    Outage,
    ServingAgain,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.site_map import (
    End,
    Flow,
    Return,
    SiteMap,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.scenario import Scenario
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.fault_plan import CellFault
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.single_points import (
    time_to_serve_ms,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.inventory import SiteInventory
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.tier_proposal import (
    propose_single_points,
)
from ansible_collections.foundation.testbed.tests.support.simulated_grid import Simulation, space_of
from ansible_collections.foundation.testbed.tests.support.simulated_site import site
from hypothesis import given
from hypothesis import strategies as st

pytestmark = pytest.mark.usefixtures("project")


def plans(grid, said):
    cluster = grid.space.cluster
    return [compile_plan("own", Scenario.model_validate(job.scenario), cluster) for job in grid.runs(said)]


def test_its_cell_has_one_short_fault_and_shows_the_time_while_other_tiers_keep_their_limit():
    def served(said, _job):
        return {"serving_again": ServingAgain(from_s=6.5, least_s=1, most_s=1.2)} if "cache1" in said else {}

    space = space_of(site(single_points={"cache": "60s"}), only=["paused"])
    grid = Simulation(space, lambda said, _job: 1000.0 if "cache1" in said else 0.0, served)
    (single,) = plans(grid, "redis on cache1 paused")
    (replicated,) = plans(grid, "nginx on")
    assert single["serving_again"] == {"fault": "paused-1", "nodes": ["cache1"], "within_s": 60.0}
    assert (single["criteria"], single["faults"][0]["for_s"]) == ([], 5)
    assert "serving_again" not in replicated
    assert [criterion["name"] for criterion in replicated["criteria"]] == ["longest_outage"]
    assert grid_tables.cell_words(grid.cell("cache/redis", "paused")) == "back in 1.2 s"
    assert grid.summary.verdict == "pass"


@pytest.mark.parametrize(
    ("node", "keys", "wait_s"),
    [
        ("cache1", {}, 86),
        ("cache1", {"duration": "80s"}, 30),
        ("cache1", {"recovery_wait": "10s"}, 10),
        ("web1", {}, 30),
    ],
)
def test_a_run_that_ends_early_waits_for_the_rest_of_the_time(node, keys, wait_s):
    space = space_of(site(single_points={"cache": "90s"}))
    kill = {"type": "process", "action": "kill", "nodes": [node], "at": "1s", "for": "5s"}
    run = {"name": "short", "system": space.system, "duration": "10s", "conditions": [kill]}
    scenario = Scenario.model_validate(run | {"workload": {"engine": "command"}} | keys)
    assert compile_plan("own", scenario, space.cluster)["recovery_wait_s"] == wait_s


@pytest.mark.parametrize(("unit", "within_ms"), [("nginx.service", 0), ("cron.service", 9000), (None, 0)])
def test_a_replica_on_such_a_host_must_still_fail_over_if_the_load_needs_nothing_else_there(unit, within_ms):
    space = space_of(site(units={"web": ["nginx"], "web1": ["cron"]}, single_points={"web1": "9s"}))
    ends = [End(host=host, unit="nginx.service") for host in ("web1", "web2")]
    flows = [Flow(caller=End(), callee=end, port="80", is_load=True, grows=True) for end in ends]
    space.services = space.services.having_map(SiteMap(flows=flows, has_load=True))
    assert (
        time_to_serve_ms(CellFault("paused", ("web1",), (("unit", unit),) if unit else ()), space)
        == within_ms
    )


@pytest.mark.parametrize("given", [{"cash": "60s"}, {"cache": "5m"}, {"cache": "soon"}, ["cache"]])
def test_a_wrong_name_or_time_is_refused(given, capsys):
    with pytest.raises((InputError, SystemExit)) as refusal:  # the inventory's plugin prints its error
        space_of(site(single_points=given))
    assert "single_points" in f"{refusal.value} {capsys.readouterr().err}"


def outage(from_s, to_s, **keys):
    return Outage(from_s=from_s, to_s=to_s, proved_s=to_s - from_s, **keys)


@pytest.mark.parametrize(
    ("returned", "outages", "bounds_s"),
    [
        (Return(whole_s=10.3), [], (0, 0.3)),
        (Return(missing_s=21.5, whole_s=22), [], (11.5, 12)),
        (Return(whole_s=10.3), [outage(2, 14)], (4, 4)),
        (Return(whole_s=10.3), [outage(2, 14), outage(17, 30)], (20, 20)),
        (Return(whole_s=10.3), [outage(2, 14), outage(72, 73)], (4, 4)),
        (Return(whole_s=10.3), [outage(2, 78, until_end=True)], (68, None)),
        (Return(missing_s=77), [], (67, None)),
    ],
)
def test_the_time_ends_once_the_units_are_back_and_the_requests_keep_succeeding(returned, outages, bounds_s):
    served = time_to_serve(10, returned, outages)
    assert (served.least_s, served.most_s) == bounds_s


@given(st.floats(0, 100), st.floats(0, 5), st.lists(st.floats(0, 100), max_size=8))
def test_the_lower_bound_never_passes_the_upper_one(missing_s, look_s, edges_s):
    edges_s.sort()
    outages = [outage(*pair) for pair in zip(edges_s[::2], edges_s[1::2], strict=False)]
    served = time_to_serve(10, Return(missing_s=missing_s, whole_s=missing_s + look_s), outages)
    assert 0 <= served.least_s <= served.most_s


def test_only_a_tier_with_one_host_in_the_whole_inventory_is_proposed():
    groups = {"db": ["db1"], "web": ["web1", "web2"], "mail": ["mail1", "mail2"]}
    listing = {"all": {"children": list(groups)}} | {name: {"hosts": hosts} for name, hosts in groups.items()}
    places = {"db": ["db1"], "web": ["web1"], "web1": ["web1"], "db1": ["db1"], "mail": ["mail1", "mail2"]}
    assert propose_single_points(places, SiteInventory(listing, {})) == ["db", "db1"]


def test_a_crash_of_a_single_point_is_repeated_for_longer_however_long_its_outage_was():
    def starting(said, job):
        is_too_short = "crashed" in said and job.about.plan.faults[0].for_ms < 10_000
        cost = FaultCost(during=Outage(from_s=1.5, to_s=7.5, proved_s=6, during=["crashed-1"]))
        return {"inconclusive": "undecided", "cost": cost} if is_too_short else {}

    space = space_of(site(single_points={"cache": "60s"}), only=["cache", "crashed"])
    grid = Simulation(space, changed=starting)
    assert [job.about.plan.faults[0].for_ms for job in grid.runs("crashed")] == [5000, 20_000]


def test_a_crash_whose_unit_is_still_starting_is_repeated_for_much_longer():
    def starting(said, job):
        is_too_short = "crashed" in said and job.about.plan.faults[0].for_ms < 60_000
        return {"inconclusive": "undecided"} if is_too_short else {}

    grid = Simulation(space_of(only=["web", "crashed"]), changed=starting)
    assert [job.about.plan.faults[0].for_ms for job in grid.runs("crashed")] == [8000, 32_000, 120_000]
