# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Single faults, as a task or ad hoc: started only once, listed, reverted, or refused in one line."""

from __future__ import annotations

import json

import pytest
from own_project import call
from support import ad_hoc

pytestmark = pytest.mark.lab


def active(lab, node):
    return ad_hoc(lab, node, "fault_info", f"testbed_id={lab.testbed_id}")["faults"]


def test_a_fault_is_started_once_listed_and_reverted(whole):
    """One fault, ad hoc first, then by tasks of a playbook."""
    would = ad_hoc(whole, "n1", "partition", "peers=n2 for=10m", "--check")
    started = ad_hoc(whole, "n1", "partition", "peers=n2 for=10m")
    assert would["changed"] and started["changed"]
    assert started["evidence"]["present"] and started["evidence"]["effective"]
    info = ("fault_info", {"testbed_id": whole.testbed_id})
    again, other, listed, reverted, nothing, once_more = whole.tasks(
        "n1",
        [
            ("partition", {"peers": "n2", "for": "10m"}),
            ("partition", {"peers": "n3", "for": "10m"}),
            info,
            ("partition", {"state": "absent"}),
            info,
            ("partition", {"state": "absent"}),
        ],
    )
    assert (again["changed"], again["run"]) == (False, started["run"])
    assert "id: given 'partition', the name of another active fault" in other["msg"]
    (fault,) = listed["faults"]
    assert (fault["fault"], fault["type"], fault["run"]) == ("partition", "partition", started["run"])
    assert 0 < fault["left_s"] < 600 and fault["until"].startswith(started["until"][:16])
    assert reverted["changed"] and nothing["faults"] == [] and not once_more["changed"]


@pytest.mark.slow
def test_status_shows_the_health_of_each_node_and_an_active_fault(whole, tmp_path):
    ad_hoc(whole, "n1", "process", "action=pause for=10m")
    try:
        status = json.loads(call(tmp_path, "status", "--json", "-i", str(whole.inventory), status=13))
    finally:
        ad_hoc(whole, "n1", "process", "state=absent")
    nodes = {node["name"]: node for node in status["nodes"]}
    assert (status["cluster"], status["status"]) == (whole.testbed_id, "degraded") and status["started_at"]
    assert (nodes["n1"]["status"], nodes["observer1"]["status"]) == ("unhealthy", "healthy")
    assert [(name, fault["type"]) for name in nodes for fault in nodes[name]["faults"]] == [("n1", "process")]


@pytest.mark.safety
@pytest.mark.slow
def test_heal_reverts_ad_hoc_faults_and_finds_strays(whole):
    ad_hoc(whole, "n1", "link", "peers=n2 delay=20ms for=10m")
    whole.on("n2", "nft add table inet foundation_testbed_stray")
    assert [fault["run"] for fault in active(whole, "n2")] == [None]
    assert whole.playbook("heal").changed() == 2
    assert active(whole, "n1") == active(whole, "n2") == []
    assert whole.playbook("heal").changed() == 0


@pytest.mark.slow
def test_a_reset_wipes_the_data_and_leaves_a_healthy_cluster(whole):
    whole.on("n1", "etcdctl put of_yesterday 1")
    outcome = whole.playbook("reset")
    assert outcome.status == 0, outcome.output[-3000:]
    assert whole.on("n2", "etcdctl get of_yesterday") == ""


@pytest.mark.safety
@pytest.mark.slow
def test_what_is_wrong_is_one_line_each_and_nothing_is_touched(whole, tmp_path):
    gateway = whole.variables("n1")["testbed_gateway"]
    mistakes = [
        (
            "partition",
            {"peers": "n9", "for": "9s"},
            "peers: given 'n9'; allowed: n1, n2, n3, observer1; or an IPv4 address",
        ),
        ("partition", {"peers": gateway, "for": "9s"}, f"peers: given '{gateway}', the management address"),
        ("partition", {"peers": "n2"}, "for: is required but missing"),
        (
            "partition",
            {"peers": "n2", "for": "-5s"},
            "for: given '-5s'; allowed: a positive number with a unit",
        ),
        (
            "partition",
            {"peers": "n2", "for": "7h"},
            "for: given '7h'; allowed: at most 6h, the longest fault",
        ),
        ("link", {"loss": 101, "for": "9s"}, "loss: given 101; allowed: a percentage above 0, up to 100"),
        ("process", {"action": "kill", "unit": "nosuch.service", "for": "9s"}, "nosuch.service"),
        (
            "clock",
            {"action": "step", "offset": "30s", "for": "9s"},
            "this provider's nodes share the host's clock",
        ),
    ]
    answers = whole.tasks("n1", [(module, arguments) for module, arguments, _words in mistakes])
    for (_module, arguments, words), answer in zip(mistakes, answers, strict=True):
        assert answer["failed"] and words in answer["msg"], (arguments, answer)
        assert "\n" not in answer["msg"].strip()
    assert active(whole, "n1") == []


@pytest.mark.safety
@pytest.mark.parametrize(
    ("module", "arguments"), [("partition", "peers=n2 for=9s"), ("power", "action=crash for=9s")]
)
def test_a_host_that_is_not_enrolled_is_refused(whole, module, arguments):
    whole.on("n3", "mv /etc/foundation-testbed/enrolment.json /root/")
    try:
        answer = ad_hoc(whole, "n3", module, arguments)
    finally:
        whole.on("n3", "mv /root/enrolment.json /etc/foundation-testbed/")
    assert "this host is not enrolled in any testbed" in answer["msg"]
