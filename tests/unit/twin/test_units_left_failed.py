# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A unit that the playbooks have left failed is a finding, unless the twin or the user excuses it."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign import words
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.diagnosis import Diagnosis
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.host_facts import UnitFacts
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.log_lines import LogLine
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.log_message import level_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.origins import Origin
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.system_model import System
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.deployed_state import DeployedHost
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.deployed_units import (
    DeployedUnits,
    FailedUnit,
    HostUnits,
    compare_systems,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.failed_units import (
    Evidence,
    explain,
    failed_units,
    unsettled_units,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.running import Survey, Unit
from ansible_collections.foundation.testbed.tests.support.simulated_grid import Simulation, space_of

FAILED = {"name": "guard.service", "state": "failed", "sub_state": "failed", "result": "exit-code"}
WAITING = {"state": "activating", "sub_state": "auto-restart"}


@pytest.mark.parametrize(
    ("keys", "is_named"),
    [
        ({}, True),
        ({"is_one_shot": True}, True),
        (WAITING, True),
        (WAITING | {"result": "success"}, False),
        ({"state": "inactive", "sub_state": "dead", "result": "success"}, False),
        ({"is_touched": False}, False),
        ({"is_transient": True}, False),
        ({"name": "systemd-modules-load.service"}, False),
    ],
)
def test_only_a_failed_unit_of_the_playbooks_is_named(keys, is_named):
    assert failed_units(Survey(units=[Unit(**FAILED | keys)])) == ["guard"] * is_named


def test_a_reset_neither_starts_nor_stops_a_failed_unit():
    assert DeployedHost.of(Survey(units=[Unit(**FAILED)])) == DeployedHost(failed=["guard"])


@pytest.mark.parametrize(
    ("name", "is_service"),
    [
        *(
            (name, True)
            for name in ("cloud-api", "apt-daily-report", "spagetty", "sshd-exporter", "cron@web")
        ),
        *((name, False) for name in ("cloud-init", "apt-daily", "getty@tty1", "user@1000", "systemd-logind")),
    ],
)
def test_a_unit_whose_name_only_resembles_one_of_the_base_system_is_a_service(name, is_service):
    assert bool(Survey(units=[Unit(name=f"{name}.service", is_of_package=True)]).services) == is_service


def test_a_unit_of_the_users_that_is_named_like_systemds_can_fail_although_no_tier_may_list_it():
    own = {"name": "systemd-exporter.service", "is_own_file": True}
    assert failed_units(Survey(units=[Unit(**FAILED | own)])) == ["systemd-exporter"]
    assert not Survey(units=[Unit(**own)]).services


@pytest.mark.parametrize(
    ("now", "is_unsettled"),
    [
        ({"restarts": 1}, False),
        ({"restarts": 2}, True),
        (WAITING | {"result": "signal"}, True),
        (FAILED, False),
    ],
)
def test_a_unit_is_watched_for_as_long_as_it_restarts(now, is_unsettled):
    earlier = Survey(units=[Unit(name="guard.service", restarts=1)])
    later = Survey(units=[Unit(**{"name": "guard.service"} | now)])
    assert bool(unsettled_units(earlier, later)) == is_unsettled


def explained(*lines, unit=None, **keys):
    journal = [LogLine(100.0, "web1", text, level_of(text)) for text in lines]
    origins = [
        Origin(host="web1", verb="wrote", name="/etc/systemd/system/guard.service", place="site.yml:3"),
        Origin(host="web1", verb="started", name="guard", place="site.yml:6"),
        Origin(host="web1", verb="started", name="nginx", place="site.yml:9"),
    ]
    facts = UnitFacts(FragmentPath="/etc/systemd/system/guard.service")
    return explain(Evidence("web1", Unit(**FAILED | (unit or {})), facts, journal, origins, {"db1"}, **keys))


STARTED = "Started guard.service - Guard."
OUTSIDE = "curl: (7) Failed to connect to api.example.net port 443"
UNNAMED = "URLError: <urlopen error [Errno 111] Connection refused>"
KERNEL = "modprobe: FATAL: Module dummy not found"


def test_a_failed_unit_has_its_last_error_and_its_tasks():
    lines = ("error: old", STARTED, "error: no relay", "guard.service: Failed with result 'exit-code'.")
    diagnosis = explained(*lines).diagnosis
    assert diagnosis.log.endswith("error: no relay")
    assert [place.split()[0] for place in diagnosis.where] == ["site.yml:3", "site.yml:6"]


@pytest.mark.parametrize(
    ("tasks", "is_retired"),
    [
        ([("started", "guard")], False),
        ([("started", "nginx")], True),
        ([("wrote", "/etc/systemd/system/guard.service"), ("disabled", "guard")], True),
    ],
)
def test_a_failed_unit_stops_counting_once_the_playbooks_drop_or_disable_it(tasks, is_retired):
    origins = [Origin(host="web1", verb=verb, name=name, place="site.yml:1") for verb, name in tasks]
    assert explained().is_retired(origins) == is_retired
    assert not failure("web1", "started-by-a-script").is_retired(origins)


@pytest.mark.parametrize(
    ("lines", "keys", "is_excused"),
    [
        ([OUTSIDE], {}, True),
        ([OUTSIDE, STARTED, "error: bad settings"], {}, False),
        ([OUTSIDE, *["working"] * 5, "error: bad settings"], {}, False),
        (["could not connect to 127.0.0.1: Connection refused"], {"refused": {99.9: "a.net"}}, False),
        (["db1: Connection refused"], {"refused": {99.9: "a.net"}}, False),
        ([UNNAMED], {"refused": {99.9: "a.net"}}, True),
        (["URLError: tlsv1 alert access denied"], {"refused": {99.9: "a.net"}}, True),
        (["HTTP Error 403: Forbidden"], {}, False),
        ([UNNAMED], {"refused": {90.0: "a.net"}}, False),
        (["error: bad settings"], {"refused": {99.9: "a.net"}}, False),
        ([KERNEL], {}, True),
        ([KERNEL], {"is_container": False}, False),
        ([], {"unit": {"name": "nvmf-autoconnect.service"}}, True),
        ([], {"unit": {"name": "nvmf-autoconnect.service"}, "is_container": False}, False),
        ([], {"unit": {"name": "atop.service"}}, False),
        ([], {"unit": {"result": "oom-kill"}, "memory_kills": 1}, True),
        ([], {"unit": {"result": "oom-kill", "has_memory_limit": True}, "memory_kills": 1}, False),
        ([], {"memory_kills": 1}, False),
    ],
)
def test_only_the_seal_or_the_container_excuses_a_failed_unit(lines, keys, is_excused):
    assert bool(explained(*lines, **keys).obstacle) == is_excused


GROUPS = {"web": ["web1", "web2"], "db": ["db1"]}
HOSTS = ["web1", "web2", "db1"]


def compare(services=None, failed=(), **keys):
    given = {"title": "a", "load": "http://10.0.0.1/", "units": {"web": ["nginx", "app"], "db": ["redis"]}}
    hosts = {host: HostUnits(real_names={"redis.service": "redis-server.service"}) for host in HOSTS}
    for host, names in (services or {}).items():
        hosts[host].services = [f"{name}.service" for name in names]
    deployed = DeployedUnits(hosts=hosts, failed=failed)
    return compare_systems({"a": System.model_validate(given | keys)}, {"a": HOSTS}, GROUPS, deployed)["a"]


def tiers(comparison, without_failed=False):
    amended = comparison.amended(without_failed).tiers
    return {tier: [unit.removesuffix(".service") for unit in units] for tier, units in amended.items()}


def failure(host, name, obstacle=""):
    diagnosis = Diagnosis(title=f"{name} has failed", cause=name, why=["It has exited."])
    return FailedUnit(host=host, unit=f"{name}.service", diagnosis=diagnosis, obstacle=obstacle)


def test_a_new_service_joins_the_tier_that_has_it_unless_it_is_listed_by_an_alias_or_left_out():
    services = {"web1": ["api", "agent", "one"], "web2": ["api", "agent"], "db1": ["redis-server", "agent"]}
    assert tiers(compare(services, left_out={"db/agent": "no need", "app": "a toy"})) == {
        "web": ["nginx", "api", "agent"],
        "db": ["redis"],
        "web1": ["one"],
    }


def test_a_listed_unit_that_has_failed_leaves_its_tier_only_with_an_excuse_or_a_finding():
    comparison = compare({"web2": ["app"]}, [failure("web1", "app")], may_stay_down={"web/app": "by hand"})
    assert [(row.name, row.hosts, row.excuse) for row in comparison.failed_rows] == [
        ("web/app", ["web1"], "")
    ]
    assert tiers(comparison)["web"] == ["nginx", "app"]
    assert tiers(comparison, without_failed=True) == {"web": ["nginx"], "db": ["redis"]}
    assert not comparison.amended(without_failed=True).may_stay_down
    assert tiers(compare(failed=[failure("web1", "app", "the seal")]))["web"] == ["nginx"]


def test_one_hosts_excuse_does_not_cover_another():
    [row] = compare(failed=[failure("web1", "guard", "the seal"), failure("web2", "guard")]).failed_rows
    assert (row.name, row.hosts, row.excuse) == ("web/guard", ["web2"], "")


@pytest.mark.usefixtures("project")
@pytest.mark.parametrize(
    ("obstacle", "left_out", "state"),
    [("", {}, "broken"), ("the seal", {}, "not checked"), ("", {"web/guard": "retired"}, "not checked")],
)
def test_a_failed_unit_is_a_cell_of_every_grid_whose_other_cells_still_run(obstacle, left_out, state):
    failed = [failure(host, "guard", obstacle) for host in GROUPS["web"]]
    rows = compare(failed=failed, left_out=left_out).failed_rows
    summary = Simulation(space_of(only=["lb/haproxy", "paused"]), failed_rows=rows).summary
    own, *others = summary.grid.possible
    assert (own.row, own.state, bool(own.notes)) == ("web/guard", state, state == "not checked")
    assert {cell.state for cell in others} == {"held"}
    assert [finding.kind for finding in summary.findings] == ["unit failed"] * (state == "broken")
    assert summary.verdict == ("fail" if state == "broken" else "pass")
    assert "web/guard" in words.terminal_text(summary, "runs")
