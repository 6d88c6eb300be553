# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""On real nodes, random ports, a service behind its socket and a balancer in the kernel are judged truly."""

from __future__ import annotations

import json

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.grid_results import CellState
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.site_map import RunMaps, SiteMap
from ansible_collections.foundation.testbed.tests.support.tuned_site import (
    DIRECT_ADDRESS,
    HOSTS,
    NAT_ADDRESS,
    write_site,
)
from judging import assert_judged, judgements, last_campaign, last_results
from own_project import call, cluster

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(1800)]
SYSTEM_FILE = "roles/site/system.yml"
REBOOT = {"type": "power", "action": "reboot", "nodes": ["web2"], "at": "2s", "for": "4s"}


@pytest.fixture(scope="module")
def deployed(tmp_path_factory):
    """The site's folder, and its `system.yml` as the first `up` has filled it in."""
    folder = write_site(tmp_path_factory.mktemp("site"))
    with cluster(folder, "site"):
        yield folder, (folder / SYSTEM_FILE).read_text()


@pytest.fixture
def site(deployed):
    """The site as it was deployed. A reset must get there without the playbooks, despite its new ports."""
    folder, system = deployed
    (folder / SYSTEM_FILE).write_text(system)
    assert "playbooks site.yml" not in call(folder, "reset")
    return folder


def change_system(site, **keys):
    file = site / SYSTEM_FILE
    file.write_text(yaml.safe_dump(yaml.safe_load(file.read_text()) | keys))


def process(action, units, node):
    return {"type": "process", "action": action, "unit": units, "nodes": [node], "at": "2s", "for": "4s"}


def run(site, *conditions, status=0):
    scenario = {"name": "own", "system": "site", "duration": "12s", "conditions": conditions}
    scenario["recovery_wait"] = "30s"
    (site / "scenarios").mkdir(exist_ok=True)  # a file elsewhere would count as a change of the site
    (site / "scenarios/own.yml").write_text(json.dumps(scenario))
    call(site, "run", "own", status=status)
    return last_results(site)


def test_up_lists_a_service_that_no_request_has_started_and_proposes_the_floating_addresses(deployed):
    _folder, text = deployed
    system = yaml.safe_load(text)
    assert system["units"]["web"] == ["gunicorn", "haproxy"]
    urls = [f"http://{address}/" for address in (DIRECT_ADDRESS, NAT_ADDRESS)]
    assert system["load"]["url"] in urls
    assert max(text.index(url) for url in urls) < text.index(HOSTS["web1"])


@pytest.mark.parametrize(("address", "port"), [(DIRECT_ADDRESS, "80"), (NAT_ADDRESS, "8080")])
def test_the_map_follows_a_request_through_the_kernel_of_the_balancer(deployed, address, port):
    folder, _system = deployed
    change_system(folder, load=f"http://{address}/")
    site_map = SiteMap.model_validate_json(call(folder, "status", "--map", "--json"))
    (load,) = [flow for flow in site_map.flows if flow.is_load and flow.grows]
    assert (load.through, load.callee.host, load.port) == (["lb1"], "web1", port)
    assert site_map.holders[address] == ["lb1"]


def test_a_load_that_goes_around_the_balancer_does_not_reach_it(deployed):
    folder, _system = deployed
    change_system(folder, load=f"http://{HOSTS['web1']}/")
    site_map = SiteMap.model_validate_json(call(folder, "status", "--map", "--json"))
    assert [flow.through for flow in site_map.flows if flow.is_load and flow.grows] == [[]]


def test_random_ports_may_change_but_fixed_ones_in_the_same_range_must_come_back(site):
    restart = process("restart", ["memcached", "reporter"], "cache1")
    run(site, restart, process("restart", ["haproxy"], "web1") | {"at": "7s", "for": "2s"})
    maps = RunMaps.read(site / "runs/latest")
    gone = {(one.end.unit, one.port) for one in maps.before.listeners}
    gone -= {(one.end.unit, one.port) for one in maps.after.listeners}
    assert {unit for unit, _port in gone} == {"haproxy.service", "reporter.service"}

    # memcached moves its TCP port and loses its UDP port. The reporter loses one that no setting names.
    defects = "sed -i 's/-p 11211/-p 11212/; /-U/d' /etc/memcached.conf; rm /opt/with-metrics"
    call(site, "ssh", "cache1", defects)
    failed = [
        one.title.split()[0] for one in judgements(run(site, restart, status=10), "whole_again", "fail")
    ]
    assert sorted(name.partition(":")[0] for name in failed) == ["cache/memcached"] * 2 + ["cache/reporter"]


def test_a_service_behind_its_socket_has_come_back_after_a_crash_or_a_boot_without_any_request(site):
    assert run(site, process("kill", ["gunicorn"], "web2")).faults[0].stayed_down == {}
    assert_judged(run(site, REBOOT), "comeback", "pass")
    assert "gunicorn.service" in RunMaps.read(site / "runs/latest").after.running["web2"]


@pytest.mark.parametrize(
    "defect", ["systemctl disable gunicorn.socket", "echo raise ImportError > /opt/app.py"]
)
def test_a_service_that_its_socket_cannot_start_after_a_boot_is_found(site, defect):
    call(site, "ssh", "web2", defect)
    assert_judged(run(site, REBOOT, status=10), "comeback", "fail", nodes=["web2"])


def test_the_grid_reaches_the_balancer_and_keeps_a_service_down_although_requests_come_to_its_socket(site):
    call(site, "grid", "--only", "web/gunicorn,stopped", "--labs", "1", status=11, timeout_s=1500)
    grid = last_campaign(site).grid
    assert not grid.is_shallow
    cells = {cell.column: cell for cell in grid.cells if cell.state != CellState.NOT_TRIED}
    assert cells["no fault"].state == CellState.PASSED
    assert cells["stopped"].state == CellState.NOT_CHECKED  # the site exempts the tier
    assert cells["stopped"].longest_s > 2
