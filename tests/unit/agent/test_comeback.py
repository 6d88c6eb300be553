# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""After a run, a node waits for its server, and records one that stays unhealthy."""

from __future__ import annotations

import asyncio
import json
import sys
import threading
import time
from dataclasses import replace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import comeback
from ansible_collections.foundation.testbed.plugins.module_utils.agent.ledger import STOPPED_EARLY, Ledger
from ansible_collections.foundation.testbed.plugins.module_utils.linux.files import Lines
from ansible_collections.foundation.testbed.plugins.module_utils.linux.service_units import UnitState
from ansible_collections.foundation.testbed.plugins.module_utils.run_clock import RunClock


def unit(active="active", sub="running", invocation="a"):
    return UnitState("db.service", "loaded", active, sub, 0, 0, invocation, 0.0, False)


FAILED = unit("failed", "failed")


def server(system, step=()):
    return {"system": system, "units": [f"{system}.service"], "step": list(step)}


@pytest.fixture
def events(tmp_path, monkeypatch):
    """A function that waits for a server that is healthy once the file `up` exists; returns the ledger."""

    def health(name, short):
        return {"healthy": (tmp_path / ("up" if name == "db" else name)).exists(), "error": "refused"}

    monkeypatch.setattr(comeback.systems, "status", health)
    monkeypatch.setattr(
        comeback.service_units, "show", lambda names: [replace(FAILED, name=n) for n in names]
    )

    def wait(step=(), ended_s=1.0, runs=("run",), others=(), wait_s=0.0, helped_s=0.0):
        monkeypatch.setattr(comeback, "active_units", lambda: map(comeback.unit_name, runs))
        start_wall_ns = int((time.time() - 10 - ended_s) * 1e9)
        program = {"run": "run", "node": "n1", "duration_s": 10, "start_wall_ns": start_wall_ns}
        (tmp_path / "program.json").write_text(json.dumps(program))
        comeback.Comeback(tmp_path, [server("db", step), *others], wait_s, helped_s).await_health()
        return Lines(tmp_path / "ledger.jsonl").records()

    return wait


def test_a_healthy_server_leaves_no_entry_and_needs_no_step(events, tmp_path):
    (tmp_path / "up").touch()
    assert events(["false"]) == []


def test_a_server_that_stays_down_is_recorded_with_its_units(events):
    (entry,) = events()
    assert (entry["event"], entry["error"], entry["exited"]) == ("unhealthy", "refused", ["db.service"])


@pytest.mark.parametrize(("works", "expected"), [(True, ["woken"]), (False, ["woken", "unhealthy"])])
def test_a_server_behind_its_socket_is_started_once_and_must_then_be_healthy(
    events, tmp_path, monkeypatch, works, expected
):
    def wake(units):
        if works:
            (tmp_path / "up").touch()
        return units

    monkeypatch.setattr(comeback.socket_activation, "wake", wake)
    assert [entry["event"] for entry in events(wait_s=0.5)] == expected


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
    assert [(entry["in_run"], entry["system"]) for entry in Lines(ledger.path).records()] == [
        (True, "db")
    ] * steps


def test_a_step_that_ran_after_an_outage_is_not_repeated(events, tmp_path):
    Lines(tmp_path / "ledger.jsonl").append(
        {"event": "recovery_step", "system": "db", "t_s": 10.5, "in_run": True}
    )
    assert [entry["event"] for entry in events(["true"])] == ["recovery_step", "unhealthy"]


def test_a_second_system_that_stays_down_is_recorded_with_its_own_units(events, tmp_path):
    (tmp_path / "up").touch()
    (entry,) = events(others=[server("cache")])
    assert (entry["event"], entry["system"], entry["exited"]) == ("unhealthy", "cache", ["cache.service"])


def test_only_the_system_that_is_down_gets_its_step(events, tmp_path):
    (tmp_path / "up").touch()
    (entry,) = events(["false"], others=[server("cache", ["touch", str(tmp_path / "cache")])])
    assert (entry["event"], entry["system"], entry["outcome"]) == ("recovery_step", "cache", "exit status 0")


def test_the_step_of_one_system_does_not_use_up_that_of_another(events, tmp_path):
    entries = events(["touch", str(tmp_path / "up")], others=[server("cache", ["false"])])
    assert [(entry["event"], entry["system"]) for entry in entries] == [
        ("recovery_step", "db"), ("recovery_step", "cache"), ("unhealthy", "cache"),
    ]  # fmt: skip


def test_a_server_may_come_back_through_the_step_of_a_later_system(events, tmp_path):
    step = ["touch", str(tmp_path / "up"), str(tmp_path / "cache")]
    assert [entry["event"] for entry in events(others=[server("cache", step)])] == ["recovery_step"]


@pytest.mark.parametrize(("helped_s", "expected"), [(0.0, ["unhealthy"]), (110.0, [])])
def test_a_step_on_another_node_starts_the_wait_again(events, tmp_path, monkeypatch, helped_s, expected):
    monkeypatch.setattr(comeback, "LEAST_WAIT_S", 0.0)
    recovery = threading.Timer(0.5, (tmp_path / "up").touch)
    recovery.start()
    entries = events(ended_s=100.0, wait_s=60.0, helped_s=helped_s)
    recovery.cancel()
    assert [entry["event"] for entry in entries] == expected


def test_a_second_wait_is_never_too_late(events, tmp_path):
    too_late_s = 2 * comeback.TOO_LATE_S
    Lines(tmp_path / "ledger.jsonl").append({"event": "asked_again", "t_s": 10 + too_late_s})
    assert [entry["event"] for entry in events(ended_s=too_late_s)] == ["asked_again", "unhealthy"]
