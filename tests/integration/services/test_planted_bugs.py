# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Foundation and mabeam keep each promise under a fault, and its checker finds a bug that breaks it."""

from __future__ import annotations

import pytest
from services_lab import Services
from support import record

pytestmark = [pytest.mark.lab, pytest.mark.slow]

PROMISES = {
    "registry_partition": ("registry_local_reads", "linearizable-registry"),
    "events_partition": ("events_dropped_at_reconnect", "event-delivery"),
    "consensus_cut_off": ("two_coordinators", "agreement-consensus"),
    "auctions_cut_off": ("payment_retried_without_key", "money-conserved"),
}


@pytest.mark.parametrize("scenario", PROMISES)
def test_the_promise_is_kept(services, scenario):
    outcome = services.run(scenario)
    results = record(services.newest(), "results.json")
    assert (outcome.status, results["verdict"]) == (0, "pass"), results["reasons"]
    assert PROMISES[scenario][1] in {check["name"] for check in results["checks"]}


@pytest.mark.safety
@pytest.mark.parametrize(
    "scenario",
    PROMISES,
)
def test_the_planted_bug_is_found_by_its_checker_and_gone_after_the_run(services, scenario):
    bug, checker = PROMISES[scenario]
    outcome = services.run(scenario, faulty=bug)
    results = record(services.newest(), "results.json")
    assert (outcome.status, results["verdict"]) == (10, "fail"), results["reasons"]
    assert [check["name"] for check in results["checks"] if check["verdict"] == "fail"] == [checker]
    service = record(services.newest(), "plan.json")["scenario"]["system"]
    assert Services(services, "n1").ask("GET", "/v1/status", service=service).body["faulty"] == []
