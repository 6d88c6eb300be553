# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Every host waits for each system that had to be healthy before the run."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine import collecting
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.hosts import Hosts, Settings
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_state import RunState
from ansible_collections.foundation.testbed.tests.support import small_run

CACHE = {"system": "cache", "units": ["cache.service"], "step": []}


@pytest.fixture
def requests(tmp_path, monkeypatch):
    """A function that collects from a node with two systems, one with the second, and an observer."""
    systems = {"n1": ["etcd", "cache"], "n2": ["cache"], "observer1": []}
    monkeypatch.setattr(collecting, "uncollected", lambda _run: list(systems))

    def collect(steps=None, helped_s=None, **state):
        sent = []

        def host(name):
            def ask(task, arguments, _timeout_s):
                sent.append((task, name, arguments))
                return {"helped_s": helped_s} if task == "recovery_steps" else {"failed": True}

            variables = {
                "testbed_id": "t", "testbed_applications": systems[name],
                "testbed_system_units": {"cache": ["cache.service"]},
                "testbed_recovery_steps": steps if name == "n1" else {},
            }  # fmt: skip
            return SimpleNamespace(name=name, ask=ask, settings=Settings.of(variables))

        run = SimpleNamespace(
            name="20261230T000000Z-s", folder=tmp_path, plan=small_run.plan(), start_wall_ns=0,
            state=RunState(**state),
        )  # fmt: skip
        hosts = Hosts({name: host(name) for name in systems}, None, bytes)
        collecting.collect_all(run, hosts, SimpleNamespace(enter=str))
        return sent

    return collect


def comebacks(sent):
    return {name: arguments.get("comeback") for task, name, arguments in sent if task == "collect"}


def test_each_host_waits_for_its_own_systems_and_an_observer_for_none(requests):
    waits = comebacks(requests())
    assert [server["system"] for server in waits["n1"]["servers"]] == ["etcd", "cache"]
    assert (waits["n2"]["servers"], waits["observer1"]) == ([CACHE], None)


def test_the_steps_run_first_and_every_host_waits_from_their_end(requests):
    (task, name, arguments), *rest = requests({"cache": "warm 'it up'"}, helped_s=70)
    assert (task, name, arguments["servers"][1]) == (
        "recovery_steps",
        "n1",
        CACHE | {"step": ["warm", "it up"]},
    )
    assert comebacks(rest)["n2"]["helped_s"] == 70


@pytest.mark.parametrize("answer", ["soon", [], 10**400, float("nan"), -1])
def test_a_host_that_answers_nonsense_stops_no_collection(requests, answer):
    assert comebacks(requests({"cache": "warm"}, helped_s=answer))["n2"]["helped_s"] == 0


@pytest.mark.parametrize("state", [{"wall_s": 1.0}, {"versions": {"testbed": "0.14.0"}}])
def test_no_host_waits_for_a_run_that_is_over_or_of_another_release(requests, state):
    assert set(comebacks(requests({"cache": "warm"}, **state)).values()) == {None}
