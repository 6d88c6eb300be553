# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Who is told of an outage by Debian's Prometheus and Monit, and whether a pool recovers from overload."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.grid_results import CellState
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import (
    NOT_ALERTED,
    STAYS_OVERLOADED,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import Results
from ansible_collections.foundation.testbed.tests.support.monitored_site import choose_mistakes, write_twin
from ansible_collections.foundation.testbed.tests.support.one_host_site import change_system
from judging import last_campaign
from own_project import call, cluster
from rehearsing import kinds, rehearse

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(1800)]
NAME = "monitored"


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = write_twin(tmp_path_factory.mktemp(NAME) / "site", NAME)
    with cluster(folder, NAME):
        yield folder


def test_the_corrected_site_tells_someone_of_each_outage_and_keeps_its_key(site):
    choose_mistakes(site)
    call(site, "grid", "--only", "alerted", timeout_s=900)
    cells = {cell.row: cell for cell in last_campaign(site).grid.cells if cell.column == "alerted"}
    assert {row: cell.state for row, cell in cells.items()} == dict.fromkeys(
        ["lb", "web", "mon", "the monitoring"], CellState.PASSED
    )
    assert "BalancerDown" in cells["lb"].text and "ShopDown" in cells["web"].text
    assert not [path for path in (site / "runs").rglob("*.json*") if b"secret-key" in path.read_bytes()]


@pytest.mark.parametrize(
    ("mistake", "nodes", "template"),
    [
        ("idle rule", ["lb1"], "rules.yml"),
        ("wrong port", ["lb1"], "prometheus.yml"),
        ("wrong route", ["web1", "web2"], "alertmanager.yml"),
        ("refusing relay", ["lb1"], "main.cf"),
    ],
)
def test_each_mistake_is_found_with_its_task(site, mistake, nodes, template):
    choose_mistakes(site, mistake)
    results = rehearse(site, NAME, "alerts", 10, nodes=nodes)
    assert kinds(results) == {NOT_ALERTED}
    assert results.rehearsal.items[0].where[0].endswith(f"templates/{template}")


def test_a_url_can_search_for_its_limit(site):
    choose_mistakes(site)
    workload = {"engine": "command", "rate": 400, "find_limit": {"criterion": "p95_response_time"}}
    scenario = {"name": "limit", "system": NAME, "duration": "40s", "workload": workload}
    (site / "limit.yml").write_text(yaml.safe_dump(scenario))
    call(site, "run", "limit.yml")
    steps = Results.read(max((site / "runs").glob("*-limit"))).load.steps
    assert 50 < max(step.rate for step in steps if step.held) < 250  # its pools serve 160 a second


@pytest.mark.alone
def test_a_sound_pool_recovers_from_overload_and_a_leaking_one_does_not(site):
    """It needs an idle machine, or that gives way first."""
    choose_mistakes(site)
    assert [item.status for item in rehearse(site, NAME, "overload", 0).rehearsal.items] == ["passed"]
    choose_mistakes(site, "leaking pool")
    results = rehearse(site, NAME, "overload", 10)
    assert kinds(results) == {STAYS_OVERLOADED}
    assert any("templates/shop" in line for line in results.rehearsal.items[0].where)
    choose_mistakes(site)


def test_monit_and_on_failure_count_and_their_silence_fails_only_with_a_limit(tmp_path):
    folder = write_twin(tmp_path / "site", "monit", monitoring="monit")
    with cluster(folder, "monit"):
        call(folder, "grid", "--only", "alerted", timeout_s=900)
        texts = {cell.row: cell.text for cell in last_campaign(folder).grid.cells if cell.column == "alerted"}
        assert texts["lb"].startswith("mail") and texts["web"].startswith("pager.example.net")
        choose_mistakes(folder, "idle rule", monitoring="monit")
        change_system(folder, "monit", rehearse={"alerts": "30s"})
        assert kinds(rehearse(folder, "monit", "alerts", 10, nodes=["lb1"], unit="haproxy")) == {NOT_ALERTED}
