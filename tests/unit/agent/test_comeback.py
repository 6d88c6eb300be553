# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""After a run, a node waits for its server, and records one that stays unhealthy."""

from __future__ import annotations

import asyncio
import json
import sys
import time

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import comeback
from ansible_collections.foundation.testbed.plugins.module_utils.agent.ledger import STOPPED_EARLY, Ledger
from ansible_collections.foundation.testbed.plugins.module_utils.linux.files import Lines
from ansible_collections.foundation.testbed.plugins.module_utils.linux.service_units import UnitState
from ansible_collections.foundation.testbed.plugins.module_utils.run_clock import RunClock


def unit(active="active", sub="running", invocation="a"):
    return UnitState("db.service", "loaded", active, sub, 0, 0, invocation, 0.0, False)


@pytest.fixture
def events(tmp_path, monkeypatch):
    """A function that waits for a server that is healthy once the file `up` exists; returns the ledger."""
    health = lambda _name, short: {"healthy": (tmp_path / "up").exists(), "error": "refused"}  # noqa: E731
    monkeypatch.setattr(comeback.systems, "status", health)
    monkeypatch.setattr(comeback.service_units, "show", lambda _units: [unit("failed", "failed")])

    def wait(step=(), ended_s=1.0, runs=("run",)):
        monkeypatch.setattr(comeback, "active_units", lambda: map(comeback.unit_name, runs))
        start_wall_ns = int((time.time() - 10 - ended_s) * 1e9)
        program = {"run": "run", "node": "n1", "duration_s": 10, "start_wall_ns": start_wall_ns}
        (tmp_path / "program.json").write_text(json.dumps(program))
        comeback.await_comeback(tmp_path, "db", ["db.service"], 0.0, list(step))
        return Lines(tmp_path / "ledger.jsonl").records()

    return wait


def test_a_healthy_server_leaves_no_entry_and_needs_no_step(events, tmp_path):
    (tmp_path / "up").touch()
    assert events(["false"]) == []


def test_a_server_that_stays_down_is_recorded_with_its_units(events):
    (entry,) = events()
    assert (entry["event"], entry["error"], entry["exited"]) == ("unhealthy", "refused", ["db.service"])


def test_the_operators_step_may_bring_the_server_back(events, tmp_path):
    (entry,) = events([sys.executable, "-c", f"open({str(tmp_path / 'up')!r}, 'w')"])
    assert (entry["event"], entry["outcome"]) == ("recovery_step", "exit status 0")


def test_a_step_that_cannot_run_leaves_the_server_down(events):
    assert [entry["event"] for entry in events(["/no/such/step"])] == ["recovery_step", "unhealthy"]


@pytest.mark.parametrize("circumstance", [{"ended_s": 3600.0}, {"runs": ["another"]}])
def test_health_long_after_the_run_or_during_another_is_not_recorded(events, circumstance):
    assert events(**circumstance) == []


def test_a_run_that_was_stopped_does_not_wait(events, tmp_path):
    Lines(tmp_path / "ledger.jsonl").append({"message": STOPPED_EARLY})
    assert len(events()) == 1


@pytest.mark.parametrize(
    ("before", "now", "exited"),
    [
        (unit(), unit(), False),
        (unit("inactive", "dead", ""), unit(), False),
        (unit(), unit(invocation="b"), True),
        (unit(), unit("activating", "auto-restart"), True),
        (unit("failed", "failed"), unit("failed", "failed"), True),
    ],
)
def test_a_unit_has_exited_if_it_failed_or_was_restarted(before, now, exited):
    assert comeback.has_exited(before, now) is exited


@pytest.mark.parametrize(
    ("state", "healthy_at", "wait_s", "steps"),
    [
        ("failed", 99, 600.0, 1),
        ("activating", 99, 0.0, 1),
        ("activating", 2, 600.0, 0),
        ("failed", 0, 0.0, 0),
    ],
)
def test_after_an_outage_the_step_runs_once_waiting_is_of_no_use(
    tmp_path, monkeypatch, state, healthy_at, wait_s, steps
):
    looks = iter(range(99))
    monkeypatch.setattr(comeback.systems, "status", lambda _name: {"healthy": next(looks) >= healthy_at})
    monkeypatch.setattr(comeback.service_units, "show", lambda _units: [unit(state)])
    ledger = Ledger(tmp_path / "ledger.jsonl", "n1", RunClock(time.time_ns()))
    asyncio.run(comeback.recover_from_outage(ledger, 0.0, "db", ["db.service"], wait_s, ["true"]))
    assert [entry["in_run"] for entry in Lines(ledger.path).records()] == [True] * steps


def test_a_step_that_ran_after_an_outage_is_not_repeated(events, tmp_path):
    Lines(tmp_path / "ledger.jsonl").append({"event": "recovery_step", "t_s": 10.5, "in_run": True})
    assert [entry["event"] for entry in events(["true"])] == ["recovery_step", "unhealthy"]
