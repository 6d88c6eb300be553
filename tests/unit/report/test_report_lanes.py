# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The report says what the nodes did: who was hit, who led, who refused writes, and what they logged."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.verdict import judge
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.lane_story import lane_sentences
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.lanes import Span, health_spans
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.page import write_report
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.probes import probe_spans
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.refusals import with_refusals
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.sentence import sentence
from ansible_collections.foundation.testbed.tests.support.small_run import judged_fault, plan, results
from ansible_collections.foundation.testbed.tests.support.synthetic_run import Shape, write_run


@pytest.mark.parametrize(
    ("leads", "hit", "words"),
    [(True, ["n2"], "the leader n2 "), (False, ["n1", "n3"], "the followers n1 and n3 ")],
)
def test_a_fault_on_a_state_names_the_nodes_that_were_hit(leads, hit, words):
    nodes = ["n1", "n2", "n3"]
    kill = {"type": "process", "params": {"action": "kill"}, "where": {"state": "leader", "is": leads}}
    planned = plan(faults=[{**kill, "targets": nodes, "nodes": {name: {} for name in nodes}}])
    evidence = {"nodes": dict.fromkeys(hit, {"proved": True}), "idle": dict.fromkeys({*nodes} - {*hit}, "")}  # noqa: RUF024
    assert words in sentence(results("pass", faults=[judged_fault(evidence=evidence)]), planned)


def test_two_leaders_at_once_are_named_but_not_a_change_of_leader():
    leaders = [Span("n1", "leader", 0, 31), Span("n3", "leader", 10, 40), Span("n2", "leader", 39, 50)]
    assert lane_sentences([], leaders, 1.0) == ["n1 and n3 were both leader for 21 s."]


def test_nodes_with_the_same_trouble_share_a_sentence():
    health = [Span(node, "not healthy", 5, 17) for node in ("n4", "n5")] + [Span("n1", "silent", 2, 6)]
    assert lane_sentences(health, [], 1.0) == [
        "n4 and n5 were not healthy for 12 s.",
        "n1 reported nothing for 4 s.",
    ]


def test_a_replica_that_refuses_every_write_is_not_drawn_as_up():
    def operation(f, node, at_s, outcome):
        return SimpleNamespace(
            f=f, node=node, invoke_ns=at_s * 1e9, outcome=outcome, refused=False, phase="main"
        )

    operations = [
        operation(f, node, at_s, "fail" if (f, node) == ("write", "n2") and at_s < 6 else "ok")
        for at_s in range(10)
        for node in ("n1", "n2")
        for f in ("read", "write")
    ]
    samples = [{"node": node, "t_s": at_s, "healthy": True} for node in ("n1", "n2") for at_s in range(10)]
    spans = health_spans(with_refusals(samples, plan(), operations), 10, 1.0)
    assert [(span.node, span.kind, span.to_s) for span in spans] == [
        ("n1", "up", 10), ("n2", "refuses writes", 5), ("n2", "up", 10),
    ]  # fmt: skip


@pytest.mark.parametrize(
    ("error", "kind"),
    [
        ("READONLY You can't write against a read only replica.", "refused"),
        ("cannot execute INSERT in a read-only transaction", "refused"),
        ("status 503", "refused"),
        ("timeout", "no answer"),
        ("refused", "no answer"),
        ("[Errno 111] Connection refused", "no answer"),
    ],
)
def test_a_probe_that_the_server_refuses_has_been_answered(error, kind):
    probe = {"node": "n1", "t_s": 0.5, "kind": "write", "ok": False, "error": error}
    assert [span.kind for span in probe_spans([probe], 5.0)["write"]] == [kind]


@pytest.fixture(scope="module")
def failed(tmp_path_factory):
    folder = write_run(tmp_path_factory.mktemp("run"), Shape(stale=True, rate_per_s=40.0))
    return folder, *judge(folder)


def test_the_lanes_follow_the_story_and_show_only_the_systems_nodes(failed):
    folder, _results, records = failed
    stranger = records.plan.nodes[0].model_copy(update={"name": "stranger"})
    records.plan.nodes.append(stranger)
    page = write_report(folder, records).read_text()
    assert page.index('id="anomalies"') < page.index('id="chart-lanes"') < page.index('id="criteria"')
    assert '"stranger"' not in page and '<td class="first">stranger' not in page
