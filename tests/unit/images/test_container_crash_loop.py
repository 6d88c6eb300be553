# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A container that crashes at every start is not deployed, and the error has its traceback."""

from __future__ import annotations

import time

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import preflight
from ansible_collections.foundation.testbed.plugins.module_utils.linux import journal, unit_exits
from ansible_collections.foundation.testbed.plugins.module_utils.linux.processes import TICKS_PER_S, Process
from ansible_collections.foundation.testbed.plugins.module_utils.oci import health, last_output, life

WORKER = {"node": "worker", "is_job": False, "serves": False, "health": None}
TRACEBACK = ["Traceback (most recent call last):", 'File "tasks.py", line 1', "KeyError: 'BROKER'"]


class Node:
    """A node whose container exits after `life_s`, `crashes` times, and is restarted at once."""

    def __init__(self, created_s):
        self.created_s = self.now_s = created_s
        self.life_s = 5
        self.crashes = 0

    def sleep(self, seconds):
        self.now_s += seconds

    def starts_s(self):
        exits = min(int((self.now_s - self.created_s) / self.life_s), self.crashes)
        return [self.created_s + number * self.life_s for number in range(exits + 1)]

    def main_process(self):
        return Process(7, round(self.starts_s()[-1] * TICKS_PER_S), "main", "S")

    def entries(self, _fields, arguments):
        logged = [(self.created_s - 1, "of an earlier container", None)]
        for start_s in self.starts_s():
            if start_s > self.created_s:
                logged.append((start_s - 0.5, "Failed with result", unit_exits.FAILURE))
                logged += [(start_s - 0.45, line, None) for line in TRACEBACK]
            logged.append((start_s, "starting", None))
        for at_s, text, kind in reversed(logged):
            if bool(kind) == ("_PID=1" in arguments):
                yield {"__REALTIME_TIMESTAMP": str(round(at_s * 1e6)), "MESSAGE": text, "MESSAGE_ID": kind}


@pytest.fixture
def node(tmp_path, monkeypatch):
    node = Node(tmp_path.stat().st_mtime + 1e-3)
    for clock in ("time", "monotonic", "clock_gettime"):
        monkeypatch.setattr(time, clock, lambda *_: node.now_s)
    monkeypatch.setattr(time, "sleep", node.sleep)
    monkeypatch.setattr(health, "main_process", node.main_process)
    monkeypatch.setattr(life, "_has_ended", lambda: False)
    monkeypatch.setattr(journal, "entries", node.entries)
    monkeypatch.setattr(last_output, "CONFIG", tmp_path)
    return node


def test_a_deployment_fails_with_the_traceback_of_a_container_that_crashes_at_every_start(node):
    node.crashes = 1000
    with pytest.raises(RuntimeError, match="worker: the container has not stayed up for 10 s") as raised:
        life.wait(WORKER)
    assert str(raised.value).endswith("\n".join(TRACEBACK))


@pytest.mark.parametrize(
    ("keys", "crashes", "waited_s"), [({}, 0, 10), ({}, 11, 65), ({"serves": True}, 0, 0)]
)
def test_a_deployment_waits_until_a_container_stays_up_unless_its_client_tells(node, keys, crashes, waited_s):
    node.crashes = crashes
    life.wait(WORKER | keys)
    assert node.now_s - node.created_s == pytest.approx(waited_s, abs=0.3)


def test_the_last_output_is_the_newest_unless_the_container_has_just_exited(node):
    assert last_output.last_output(WORKER) == "Its last output: starting"
    node.crashes = 1
    node.sleep(6)
    assert last_output.last_output(WORKER).endswith(TRACEBACK[-1])
    node.sleep(60)
    assert last_output.last_output(WORKER).endswith("starting")


@pytest.mark.parametrize(("spec", "end"), [(WORKER, TRACEBACK[-1]), (None, "shop: it is not running")])
def test_a_refused_run_has_the_last_output_of_a_container(node, monkeypatch, spec, end):
    node.crashes = 1
    node.sleep(6)
    monkeypatch.setattr(preflight, "spec_of", lambda _system: spec)
    monkeypatch.setattr(
        preflight.system, "status", lambda *_: {"healthy": False, "error": "it is not running"}
    )
    monkeypatch.setattr(preflight.system, "version", lambda _system: "1")
    for blockers in ("_lock", "_leftovers", "_disk"):
        monkeypatch.setattr(preflight, blockers, lambda *_: [])
    (reason,) = preflight.preflight(["shop"], [], 0)["unhealthy"]
    assert reason.endswith(end)
