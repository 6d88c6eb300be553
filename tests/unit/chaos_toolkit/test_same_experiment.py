# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An experiment becomes the same experiment, or a refusal or warning that names the function."""

from __future__ import annotations

import json
import re

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.importing import Importing, compiled
from experiment_support import AWS, CLUSTER, K8S, KILL, NODES, TOXIC, command, of, python
from hypothesis import given
from hypothesis import strategies as st

NETEM, DROP = "tc qdisc add dev eth0 root netem", "iptables -A INPUT -s n2"
DELETE_NODES, PROXY = "chaosk8s.node.actions.delete_nodes", "chaostoxi.proxy.actions.create_proxy"
UNKNOWN = {**python("acme.probes.lag"), "type": "probe"}
HEALTH = {"type": "probe", "provider": {"type": "http", "url": "http://n1/health"}}


def ssh(line: str, after: float = 0, node: str = "n1", **more: object) -> dict[str, object]:
    return {**command("ssh", f"{node} {line}"), "pauses": {"after": after}, **more}


@pytest.fixture
def imported(tmp_path):
    def compile_experiment(*method, nodes=(), skipping=False, **more):
        (tmp_path / "e.json").write_text(json.dumps({"title": "t", "method": method, **more}, indent="\t"))
        return compiled(tmp_path / "e.json", CLUSTER, Importing(skipping, nodes))

    return compile_experiment


def spans(read) -> list[tuple[str, float, float]]:
    return [("+".join(each["targets"]), each["start_s"], each["end_s"]) for each in read.data["faults"]]


STOP, START = ssh("systemctl stop etcd"), ssh("systemctl start etcd")
WAIT = {**HEALTH, "pauses": {"after": 30}}


@pytest.mark.parametrize(
    ("method", "expected"),
    [
        ([STOP, {**UNKNOWN, "pauses": {"before": 1, "after": 60}}, START], [("n1", 5, 66)]),
        ([ssh("pkill -STOP etcd", 0.5), ssh("pkill -CONT etcd", 9)], [("n1", 5, 5.5)]),
        ([ssh("systemctl stop etcd", 7), ssh("systemctl restart etcd", 30)], [("n1", 5, 12)]),
        ([ssh("systemctl stop etcd", 40, background=True), WAIT, START], [("n1", 5, 35)]),
        ([STOP, {**START, "background": True, "pauses": {"before": 8}}, WAIT], [("n1", 5, 13)]),
        ([ssh(f"{NETEM} loss 5", 40, background=True)], [("n1", 5, 45)]),
        ([ssh(f"{NETEM} loss 5", 9), ssh("tc qdisc del dev lo root", 9)], [("n1", 5, 23)]),
        (
            [ssh(f"{DROP} -j DROP", 9), ssh("iptables -F OUTPUT", 9), ssh("iptables -F", 9)],
            [("n1+n2", 5, 23)],
        ),
        (
            [
                {
                    **python(f"{AWS}.stop_instances", instance_ids=["n1", "n2"], force=True),
                    "pauses": {"after": 6},
                },
                python(f"{AWS}.start_instances", instance_ids=["n2"]),
                WAIT,
                python(f"{AWS}.start_instances", instance_ids=["n3", "n1"]),
                WAIT,
            ],
            [("n1", 5, 41), ("n2", 5, 11)],
        ),
    ],
)
def test_a_fault_lasts_as_long_as_in_the_toolkit(imported, method, expected):
    assert sorted(spans(imported(*method, skipping=True))) == expected


def test_pauses_of_the_hypothesis_come_before_the_rollbacks(imported):
    read = imported(STOP, rollbacks=[START], **{"steady-state-hypothesis": {"probes": [WAIT]}})
    assert spans(read) == [("n1", 5, 35)]


def test_rollbacks_that_are_switched_off_cause_no_fault(imported):
    read = imported(STOP, rollbacks=[ssh("reboot", node="n2")], runtime={"rollbacks": {"strategy": "never"}})
    assert spans(read) == [("n1", 5, 10)] and "runtime.rollbacks" in read.warnings[0]


@pytest.mark.parametrize(
    ("activity", "expected"),
    [
        (python(f"{K8S}.terminate_pods", grace_period="0"), {"action": "kill"}),
        (python(f"{K8S}.terminate_pods", grace_period="${grace}"), {"action": "kill"}),
        (python(f"{K8S}.terminate_pods", grace_period=-1), {"action": "terminate"}),
        (python(f"{K8S}.terminate_pods", all="${everywhere}"), {"nodes": ["n1"]}),
        (python(DELETE_NODES, rand=True, count=2), {"nodes": {"random": 1}}),
        (python(DELETE_NODES, count=2), {"nodes": {"random": 2}}),
        (
            python(f"{TOXIC}.create_bandwith_degradation_toxic", for_proxy="n1", rate=200001),
            {"rate": "1600008kbit"},
        ),
        (ssh(f"{NETEM} delay 100 20"), {"delay": "100us", "jitter": "20us"}),
        (ssh(f"{NETEM} rate 1Mbps loss 0%"), {"rate": "8000000bit", "loss": None}),
        (ssh(f"{NETEM} rate 1mibit"), {"rate": "1048576bit"}),
        (ssh(f"{DROP} -p tcp --dport 2379:2381 -j DROP"), {"ports": [2379, 2380, 2381]}),
        (ssh("poweroff -f -n"), {"action": "off"}),
        (ssh("stress-ng --cpu 0 -t 1h"), {"for": "3600s"}),
        (command("ssh", "-J n2 -p22 -vi key $victim reboot"), {"nodes": ["n3"]}),
        (
            command("tc", "qdisc add dev eth0 root netem loss 1"),
            {"peers": ["n1", "n2", "n3", "n5", "observer1"]},
        ),
    ],
)
def test_arguments_mean_what_they_mean_to_their_program(activity, expected):
    configuration = {
        "grace": {"type": "env", "key": "G", "default": "0"},
        "everywhere": {"type": "env", "key": "E", "default": "false", "env_var_type": "bool"},
        "victim": "n3",
    }
    condition = of(activity, configuration=configuration).scenario["conditions"][1]
    assert {key: condition.get(key) for key in expected} == expected


def test_netem_on_several_nodes_also_delays_their_clients(imported):
    read = imported(command("tc", "qdisc add dev eth0 root netem delay 500us"), nodes=["n1", "n2"])
    assert set(read.data["faults"][0]["nodes"]["n1"]["affected"]) == {*NODES, "observer1"} - {"n1"}


def test_a_toxic_affects_only_the_port_behind_its_proxy(imported):
    proxy = python(PROXY, proxy_name="p", upstream_host="n1", upstream_port="2379")
    read = imported(proxy, python(f"{TOXIC}.create_latency_toxic", for_proxy="p", latency=9))
    assert read.data["faults"][0]["params"]["ports"] == [2379]


@pytest.mark.parametrize(("program", "matches"), [("pkill", True), ("killall", False)])
def test_only_pkill_matches_part_of_a_name(program, matches):
    pattern = of(ssh(f"{program} redis")).scenario["conditions"][1]["pattern"]
    assert bool(re.search(pattern, "/usr/bin/redis-server *:6379")) == matches
    assert re.search(pattern, "/bin/redis -v") and not re.search(pattern, "/opt/redis/bin/java redis")


@pytest.mark.parametrize(
    ("activity", "name", "reason"),
    [
        (ssh("tc qdisc add dev lo root netem delay 100ms"), "tc", "loopback"),
        (ssh(f"{NETEM} delay 9ms 2ms 25%"), "tc", "has no counterpart"),
        (ssh(f"{NETEM} loss x%"), "tc", "given 'x%'"),
        (ssh(f"{NETEM} delay 1ms 9ms"), "tc", "at most the delay"),
        (ssh(f"{DROP} -j REJECT"), "iptables", "REJECT answers"),
        (ssh(f"{DROP} -p tcp --dport http -j DROP"), "iptables", "'http'"),
        (ssh(f"{DROP} -p tcp --dport 1 --sport 2 -j DROP"), "iptables", "has no counterpart"),
        (ssh("poweroff"), "poweroff", "clean shutdown"),
        (ssh("reboot --halt"), "reboot", "has no counterpart"),
        (ssh("'reboot; rm x'"), "ssh", "shell"),
        (ssh("pkill $NAME"), "ssh", "shell"),
        (ssh("pkill 'etcd"), "ssh", "quotation"),
        (ssh("pkill 'a+b'"), "pkill", "has no counterpart"),
        (ssh("stress-ng --cpu 1 --vm-bytes 9% -t 9"), "stress-ng", "has no counterpart"),
        (ssh("stress-ng --cpu 1 --cpu-load high -t 9"), "stress-ng", "given 'high'"),
        (
            {"provider": {**ssh("stress-ng --cpu 0 -t 60")["provider"], "timeout": 9}},
            "stress-ng",
            "cut short",
        ),
        (python(f"{AWS}.stop_instance", instance_id="n1"), "stop_instance", "clean shutdown"),
        (python(f"{K8S}.terminate_pods", name_pattern="("), "terminate_pods", "regular expression"),
        (python(f"{K8S}.terminate_pods", all="false"), "terminate_pods", "true or false"),
        (python(f"{K8S}.terminate_pods", mode="half"), "terminate_pods", "'half'"),
        (python(f"{K8S}.terminate_pods", qty=1.5), "terminate_pods", "whole number"),
        (python(f"{K8S}.terminate_pods", all=True), "terminate_pods", "5 nodes down at once"),
        (python(f"{TOXIC}.create_toxic", for_proxy="n1", attributes=7), "create_toxic", "not a mapping"),
        (python(PROXY, upstream_host="n1", enabled=False), "create_proxy", "disabled"),
        ({**KILL, "pauses": 9}, "terminate_pods", "not a mapping"),
        ({**KILL, "dry": "actions"}, "terminate_pods", "dry"),
        (UNKNOWN, "acme.probes.lag", "has no counterpart"),
    ],
)
def test_a_refusal_names_the_activity_and_its_function(imported, activity, name, reason):
    with pytest.raises(InputError) as refused:
        imported(activity)
    (line,) = (line for line in refused.value.problems if "method[0]" in line)
    assert name in line and reason in line


def test_a_second_netem_on_a_device_is_refused_as_tc_would(imported):
    with pytest.raises(InputError, match=r"method\[1\].*already"):
        imported(ssh(f"{NETEM} loss 1", 9), ssh(f"{NETEM} delay 9ms", 9))


@pytest.mark.parametrize(
    ("method", "words"),
    [
        ([STOP, START], "it lasts 5 s"),
        ([python(f"{K8S}.terminate_pods", label_selector="app=web")], "label_selector is ignored"),
        ([ssh(f"{DROP} -p tcp --dport 80 -j DROP")], "both from and to"),
        ([ssh("stress-ng --cpu 1 -t 9")], "all processors"),
        ([ssh("tc qdisc add dev docker0 root netem loss 1")], "docker0"),
        ([{**KILL, "pauses": {"afer": 9}}], "pauses.afer"),
        ([KILL, {**HEALTH, "tolerance": "200"}], "not sent"),
    ],
)
def test_a_remaining_difference_gets_a_warning(imported, method, words):
    (warning,) = imported(*method).warnings
    assert words in warning and re.match(r"e.json:\d+: method\[", warning)


def test_many_faults_may_have_the_same_name():
    ids = [each["id"] for each in of(*[{**KILL, "name": "x" * 30}] * 120).scenario["conditions"]]
    assert len(set(ids)) == 121 and max(map(len, ids)) <= 21


STARTS = [
    f"{NETEM} delay",
    f"{NETEM} rate",
    f"{DROP} -j DROP --dport",
    "stress-ng -t 9 --vm 1",
    "pkill",
    "ssh",
]
WORDS = [
    "1",
    "0",
    "9:1",
    "1%",
    "1e999",
    "nan",
    "²",
    "ms",
    "'",
    "-f",
    "-p",
    "loss",
    "--vm-bytes",
    "$",
    "",
    "[",
]
VALUES = st.sampled_from([*WORDS, "n1", "latency", None, True, -1, 0, 2, 0.5, 1e99, [], ["n1"], {"rate": 1}])
KEYS = "qty all name_pattern grace_period for_proxy attributes toxic_type latency instance_ids count"
FUNCTIONS = [
    f"{K8S}.terminate_pods",
    DELETE_NODES,
    f"{TOXIC}.create_toxic",
    f"{AWS}.restart_instances",
    PROXY,
]
ACTIVITIES = st.one_of(
    st.builds(
        lambda start, rest: ssh(" ".join([start, *rest])),
        st.sampled_from(STARTS),
        st.lists(st.sampled_from(WORDS), max_size=3),
    ),
    st.builds(
        lambda function, arguments: python(function, **arguments),
        st.sampled_from(FUNCTIONS),
        st.dictionaries(st.sampled_from(KEYS.split()), VALUES, max_size=3),
    ),
    st.builds(command, st.sampled_from(["ssh", "tc"]), VALUES),
    st.builds(lambda url: {"type": "probe", "provider": {"type": "http", "url": f"http://{url}"}}, VALUES),
)


@given(st.lists(ACTIVITIES, min_size=1, max_size=3))
def test_any_arguments_give_a_plan_or_a_refusal(imported, method):
    try:
        assert imported(*method, nodes=["n4"], skipping=True).plan.faults
    except InputError as error:
        assert all(line.startswith("e.json:") for line in error.problems)
