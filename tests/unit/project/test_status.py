# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`testbed status` from the hosts' answers."""

from __future__ import annotations

from ansible_collections.foundation.testbed.plugins.plugin_utils.project.cluster_status import (
    cluster_status,
    status_lines,
)
from ansible_collections.foundation.testbed.tests.support.json_values import JSON
from hypothesis import given

UP = {"faults": [], "lock": None, "attached": False, "enrolled": "2026-12-31T08:00:05.000+00:00"}
CUT = {"fault": "cut", "type": "partition", "run": "r1", "until": "2026-12-31T09:00:00.000+00:00"}
GONE = {"unreachable": True, "msg": "No route to host"}


def host(name, info=UP, **health):
    results = [{"item": "etcd", "health": {"healthy": True, **health}}] if "lock" in info else []
    return {
        "name": name, "cluster": "local", "provider": "container", "address": "10.0.0.1",
        "is_observer": False, "is_job": False, "fault_info": info, "healthy": results,
    }  # fmt: skip


def test_a_healthy_cluster_has_the_start_of_its_oldest_host():
    status = cluster_status([host("n1", leader=True), host("n2", UP | {"enrolled": "2026-12-31T08:00:01"})])
    assert status.exit_status == 0
    assert status_lines(status) == [
        "local (container) is healthy, started at 2026-12-31 08:00:01 UTC",
        "",
        "n1  10.0.0.1  healthy      etcd (leader)",
        "n2  10.0.0.1  healthy      etcd",
        "",
        "No fault is active.",
    ]


def test_a_node_that_is_cut_off_is_shown_with_its_fault():
    status = cluster_status(
        [host("n1"), host("n2", UP | {"faults": [CUT]}, healthy=False, error="no leader")]
    )
    assert (status.status, status.exit_status) == ("degraded", 13)
    assert "n2  10.0.0.1  unhealthy    etcd (no leader)" in status_lines(status)
    assert status_lines(status)[-1] == "n2  cut (partition) until 2026-12-31 09:00:00 UTC, of the run r1"


def test_a_job_is_shown_as_finished_only_once_it_has_succeeded():
    job = {"is_job": True}
    status = cluster_status([host("n1"), host("n2") | job])
    assert (status.status, status.exit_status) == ("healthy", 0)
    assert [line.split()[2] for line in status_lines(status)[2:4]] == ["healthy", "finished"]
    assert "unhealthy" in status_lines(cluster_status([host("n2", healthy=False) | job]))[2]


def test_a_cluster_is_down_only_if_no_host_answers():
    assert cluster_status([host("n1"), host("n2", GONE)]).status == "degraded"
    status = cluster_status([host("n1", GONE), host("n2", GONE)])
    assert (status.status, status.exit_status) == ("down", 4)
    assert "`testbed up`" in status_lines(status)[0]


@given(JSON)
def test_whatever_a_node_answers_stays_on_its_lines(value):
    fault = dict.fromkeys(CUT, value) | {"type": f"\x1b[2J\n{value}"}
    for info in (dict.fromkeys(UP, value), UP | {"faults": [fault, value]}):
        lines = status_lines(cluster_status([host("n1", info, healthy=value, error=value)]))
        assert not any("\n" in line or "\x1b[2J" in line for line in lines)
