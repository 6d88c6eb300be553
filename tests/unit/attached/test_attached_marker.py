# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The marker of an attached host holds against any controller, and a broken site gets no further fault."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import enrolment, preflight, tasks
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign import recovery_guard
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.outcome import Outcome


@pytest.fixture
def marked(tmp_path, monkeypatch):
    marker = tmp_path / "enrolment.json"
    marker.write_text('{"testbed_id": "t", "attached": "abc"}')
    for function in (enrolment.attached_with, enrolment.require):
        monkeypatch.setattr(function, "__defaults__", (marker,))


@pytest.mark.parametrize(
    ("task", "arguments"),
    [
        ("reset", {"command": ["true"], "rest": []}),
        ("deployment", {"state": "started", "roles": {}, "options": {}, "node": None}),
        ("fault", {"type": "process", "id": "a", "for_s": 1, "program": {}}),
        ("container", {"spec": {}, "compare_only": True}),
        ("preflight", {"wanted": {}, "systems": [], "faults": [], "prometheus": "", "queries": {}}),
    ],
)
def test_the_agent_refuses_a_controller_that_takes_the_host_for_its_own(marked, task, arguments):
    answer = tasks.answer({"module": task, "check": True, "arguments": {"testbed_id": "t", **arguments}})
    assert answer["failed"]
    assert answer["msg"].startswith("this host is attached")


def test_the_agent_refuses_other_terms_and_damage_to_files(marked):
    assert not preflight.missing_consent("abc")
    assert "testbed up" in preflight.missing_consent("other")
    assert preflight.objections("storage", {"action": "truncate"}) == [enrolment.IS_ATTACHED]


def guard_with_holders(*holders):
    def node(name):
        return SimpleNamespace(
            name=name, ask=lambda *_task: {"addresses": ["10.0.0.9"] if name in holders else []}
        )

    cluster = SimpleNamespace(nodes=["a", "b"], floating_addresses=["10.0.0.9"], workloads={})
    hosts = SimpleNamespace(by_name={name: node(name) for name in cluster.nodes}, agent=bytes)
    return recovery_guard.RecoveryGuard(cluster, hosts, interrupted=lambda: True)


def test_a_floating_address_needs_exactly_one_holder_before_each_episode():
    assert guard_with_holders("a").objection() == ""
    assert "no host" in guard_with_holders().objection()
    assert "a and b" in guard_with_holders("a", "b").objection()


def test_a_server_that_stays_down_ends_the_search_but_an_outage_that_is_over_does_not():
    guard = guard_with_holders("a")
    results = SimpleNamespace(down=[], not_recovered=[], faults=[], judgements=[])
    guard.note(Outcome(failures={"outage": "It took 8 s."}), results)
    assert guard.objection() == ""
    results.down = [SimpleNamespace(reason="nginx is down.")]
    guard.note(Outcome(), results)
    assert guard.objection() == "nginx is down."
