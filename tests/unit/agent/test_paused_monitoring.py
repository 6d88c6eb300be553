# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Monitoring is paused during a campaign, and goes on afterwards."""

from __future__ import annotations

import subprocess
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import monitoring, serve
from ansible_collections.foundation.testbed.plugins.module_utils.linux import processes
from ansible_collections.foundation.testbed.plugins.module_utils.waiting import wait_until


@pytest.fixture
def is_stopped(tmp_path, monkeypatch):
    """Return whether a process that stands for the exporter is stopped."""
    for name in ("PAUSED", "RESUMED"):
        monkeypatch.setattr(monitoring, name, tmp_path / name)
    with subprocess.Popen(["sleep", "600"]) as child:
        monkeypatch.setattr(processes, "of_units", lambda _units: [processes.read_process(child.pid)])
        yield lambda: processes.read_process(child.pid).stopped
        child.kill()


def test_the_standing_agent_resumes_the_monitoring_even_if_it_fails(is_stopped, monkeypatch):
    def fail(*_arguments):
        monitoring.pause()
        assert wait_until(is_stopped, 10)
        raise BrokenPipeError

    monkeypatch.setattr(serve, "_serve", fail)
    with pytest.raises(BrokenPipeError):
        serve.serve()
    assert wait_until(lambda: not is_stopped(), 10)


def test_queries_wait_for_new_samples_only_after_a_pause(is_stopped, monkeypatch):
    results = [[], [], ["enough"], ["not asked"]]
    monkeypatch.setattr(monitoring.prometheus, "ask", lambda *_arguments: {"result": results.pop(0)})
    monitoring.resume()
    monitoring.await_samples("url")
    assert len(results) == 4
    monitoring.pause()
    monitoring.resume()
    monitoring.await_samples("url")
    assert results == [["not asked"]]


@pytest.mark.parametrize(
    ("task", "arguments", "forks"),
    [
        ("preflight", {"systems": [], "faults": [], "locustfile": None}, False),
        ("preflight", {"systems": ["kv"]}, True),
        ("preflight", {"locustfile": {"text": ""}}, True),
        ("collect", {}, False),
        ("collect", {"comeback": {"servers": [{"system": "kv"}]}}, True),
        ("collect", {"comeback": {"servers": [{"system": "site"}]}}, False),
        ("preflight", {"systems": ["site"]}, False),
        ("preflight", {"systems": ["site"], "faults": [{"type": "process"}]}, True),
        ("start_site", {"systems": ["site", "kv"]}, True),
        ("stage", {}, True),
    ],
)
def test_a_users_code_runs_only_in_a_fork_of_the_standing_agent(monkeypatch, task, arguments, forks):
    clients = {"kv": SimpleNamespace(), "site": SimpleNamespace(**serve.no_client.adapter([]))}
    monkeypatch.setattr(serve.system, "client_module", clients.get)
    assert serve.needs_fork(task, arguments) == forks
