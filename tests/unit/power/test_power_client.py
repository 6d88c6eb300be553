# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Power programs are queried in the same way on this machine and on a remote hypervisor."""

from __future__ import annotations

import json
import subprocess
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.action import power_program
from ansible_collections.foundation.testbed.plugins.module_utils.lab.command import LabError
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from ansible_collections.foundation.testbed.plugins.module_utils.power.power_requests import records_of
from ansible_collections.foundation.testbed.plugins.module_utils.power.provider_fault import power_dir
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter import power_client
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.power_client import (
    PowerClient,
    offset_ms,
)
from hypothesis import given
from hypothesis import strategies as st


class LocalShell:
    """A shell on this machine that behaves like one over ssh."""

    address = "192.0.2.10"

    def run(self, script, timeout_s=None):
        return subprocess.run(["sh"], input=script, text=True, check=True, capture_output=True).stdout


@pytest.fixture(params=[None, LocalShell()], ids=["here", "elsewhere"])
def client(request, tmp_path):
    return PowerClient(LabPaths(tmp_path, "t"), request.param)


def test_both_clients_get_the_same_answers(client):
    folder = power_dir(client.lab) / "adhoc-power-n1-5"
    folder.mkdir(parents=True)
    fault = {"id": "power", "node": "n1", "start_s": 0, "end_s": 30}
    (folder / "job.json").write_text(json.dumps({"run": "r", "start_wall_ns": 0, "faults": [fault]}))
    entry = {
        "id": "power",
        "node": "n1",
        "type": "power",
        "action": "off",
        "applied": True,
        "ended_ns": 10**9,
    }
    (folder / "cut.power.n1.json").write_text(json.dumps(entry))
    assert client.ask("living")["runs"] == []
    assert client.ask("ad_hoc", prefix="adhoc-power-n1")["job"] is None, "its program does not live"
    (result,) = client.ask("faults", node="n1")["faults"]
    assert (result["action"], result["since_s"], result["until_s"]) == ("off", 1.0, 30.0)
    ledger = records_of(client.lab, "r") / "power-n1" / "ledger.jsonl"
    ledger.parent.mkdir(parents=True)
    ledger.write_text('{"event": "check", "able": false, "reasons": ["no"]}\n')
    answer = client.ask("outcome", run="r", node="n1", timeout_s=5)["entries"]
    assert answer["check"]["reasons"] == ["no"]


def test_what_cannot_be_is_told(client):
    (power_dir(client.lab) / "r").mkdir(parents=True)
    with pytest.raises(LabError, match="'r', which already has a power program"):
        client.ask("start", job={"run": "r", "testbed_id": "t", "ahead_s": 1}, switches={"n1": {}})


def test_ledgers_come_home(client, tmp_path):
    ledger = records_of(client.lab, "r") / "power-n1" / "ledger.jsonl"
    ledger.parent.mkdir(parents=True)
    ledger.write_text("ä\n", encoding="utf-8")
    client.fetch_ledgers("r", tmp_path / "home")
    assert (tmp_path / "home/power-n1/ledger.jsonl").read_text(encoding="utf-8") == "ä\n"


@pytest.mark.parametrize("name", ["..", "../../x", "/etc", "power-../x", "logs"])
def test_a_hypervisor_does_not_choose_where_ledgers_go(tmp_path, name):
    with pytest.raises(LabError, match="it names a ledger"):
        Answers({"ledgers": {name: ""}}).fetch_ledgers("r", tmp_path / "home")
    assert not list(tmp_path.iterdir())


class Answers(PowerClient):
    """A fake client that gives these answers in turn, and then repeats the last one."""

    def __init__(self, *answers):
        self.answers = list(answers)

    def ask(self, _what, _wait_s=0, **_details):
        answer = self.answers.pop(0) if len(self.answers) > 1 else self.answers[0]
        if isinstance(answer, str):
            raise LabError(answer)
        return {"ended": False, "lives": False, **answer}


@pytest.mark.parametrize(
    ("answers", "ended", "why"),
    [
        (["the line broke", {"lives": True}, {"ended": True}], True, "None"),
        ([{"lives": True}, {}], False, "has not finished"),
        (["nobody answers"], False, "nobody answers"),
    ],
)
def test_a_line_that_breaks_is_tried_again(monkeypatch, answers, ended, why):
    monkeypatch.setattr(power_client, "RETRY_S", 0.01)
    problem = Answers(*answers).await_end("r", 0.3 if len(answers) == 1 else 60)
    assert (problem is None) is ended and why in str(problem)


@given(st.integers(0, 10**12), st.integers(0, 10**10), st.integers(-(10**12), 10**12), st.floats(0, 1))
def test_a_clock_is_never_blamed_for_the_way_there(asked_ns, way_ns, ahead_ns, part):
    """The time that a query takes never adds to the reported offset, whenever the clock was read."""
    heard_ns = asked_ns + int(way_ns * part) + ahead_ns
    answer = offset_ms(asked_ns, heard_ns, asked_ns + way_ns)
    assert abs(answer) <= abs(ahead_ns) / 1e6 + 1e-6
    assert answer == 0 or (answer > 0) == (ahead_ns > 0)


def test_a_clock_that_is_too_far_away_keeps_a_plan_from_starting(tmp_path):
    client = PowerClient(LabPaths(tmp_path, "t"), LocalShell())
    assert client.clock_problem({"clock_offset_ms": 200.0}) is None
    assert "of the hypervisor 192.0.2.10 is -300 ms from" in client.clock_problem({"clock_offset_ms": -300.0})
    assert client.clock_problem(client.ask("living")) is None


@pytest.mark.parametrize(
    "given",
    [{"testbed_id": name} for name in ("", "../..", "/", "mine\n")] + [{"testbed_id": "t", "run": "../*"}],
)
def test_nothing_is_healed_outside_a_labs_own_folder(tmp_path, monkeypatch, given):
    monkeypatch.setattr("ansible.plugins.action.ActionBase.run", lambda *_: {})
    monkeypatch.setattr(PowerClient, "ask", lambda *_what, **_details: pytest.fail("it was asked"))
    action = power_program.ActionModule(SimpleNamespace(args=given, check_mode=True), *[None] * 5)
    result = action.run(task_vars={"groups": {}, "testbed_state_dir": str(tmp_path)})
    assert result["failed"] and "; allowed: " in result["msg"]
