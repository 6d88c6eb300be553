# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A node's records state their format, and the emergency stop works on the agent of every release."""

from __future__ import annotations

import json
import zipfile
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import (
    enrolment,
    format_1,
    preflight,
    tasks,
)
from ansible_collections.foundation.testbed.plugins.module_utils.agent.install import install
from ansible_collections.foundation.testbed.plugins.module_utils.agent.undo import UndoJournal
from ansible_collections.foundation.testbed.plugins.module_utils.faults.partition import FAULT as PARTITION
from ansible_collections.foundation.testbed.plugins.module_utils.host.record import Record
from ansible_collections.foundation.testbed.plugins.module_utils.record_format import FORMAT, UnknownFormat
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter import node_task

NEWER = {"format": FORMAT + 1}


@pytest.fixture
def journal(tmp_path, monkeypatch):
    """A journal with one fault, its entry's file, and the undo records that were reverted."""
    reverted, undo = [], UndoJournal(tmp_path, tmp_path / "volatile")
    monkeypatch.setattr(PARTITION, "revert", reverted.append)
    undo.add("run", "cut", "partition", {"trace": "table"})
    return undo, next(tmp_path.rglob("run.cut.json")), reverted


def test_an_entry_of_the_journal_is_reverted_without_its_format(journal):
    undo, path, reverted = journal
    entry = json.loads(path.read_text())
    assert entry.pop("format") == FORMAT
    path.write_text(json.dumps(entry))
    assert undo.revert() == ["cut"] and reverted == [{"trace": "table"}]


def test_an_entry_of_a_newer_release_stays_in_the_journal(journal):
    undo, path, reverted = journal
    path.write_text(json.dumps(json.loads(path.read_text()) | NEWER))
    with pytest.raises(RuntimeError, match="a newer release wrote it"):
        undo.revert()
    assert path.exists() and reverted == []


def test_the_enrolment_of_a_newer_release_is_refused(tmp_path):
    for name in ("enrolment.json", "record.json"):
        (tmp_path / name).write_text(json.dumps({"testbed_id": "lab", **NEWER}))
    with pytest.raises(enrolment.UnknownEnrolment, match="a newer release wrote it"):
        enrolment.require("lab", tmp_path / "enrolment.json")
    with pytest.raises(UnknownFormat):
        Record(tmp_path)


def ask(module):
    """Return the result of a task, and the commands sent, if only an agent that is sent along answers."""
    commands = []

    def execute(command, in_data):
        commands.append(command)
        sent_along = in_data.startswith(b"PK")
        return {
            "rc": 0,
            "stdout": '{"changed": true}' * sent_along,
            "stderr": "no such file" * (not sent_along),
        }

    action = SimpleNamespace(
        _task=SimpleNamespace(check_mode=False),
        _connection=SimpleNamespace(become=None),
        _low_level_execute_command=execute,
    )
    return node_task.ask_agent(action, module, {"testbed_id": "lab"}), commands


@pytest.mark.parametrize("module", ["heal", "fault_info", "collect"])
def test_the_emergency_tasks_bring_their_own_agent_to_enrolled_hosts(module):
    result, (_first, second) = ask(module)
    assert result == {"changed": True} and "eval 'test -e /etc/foundation-testbed/enrolment.json &&" in second


def test_no_fault_is_started_by_an_agent_that_would_not_stay_to_end_it():
    result, commands = ask("fault")
    assert result["failed"] and "`testbed up`" in result["msg"] and len(commands) == 1


@pytest.fixture
def old_agent(tmp_path, monkeypatch):
    """The path of the present agent, beside an agent of format 1 that has one active fault."""
    with zipfile.ZipFile(tmp_path / "agent.pyz", "w") as archive:
        archive.writestr("__main__.py", """import sys; print('{"reverted": ["%s"]}' % sys.argv[1])""")
    for function in (format_1.in_charge, format_1.ask):
        monkeypatch.setattr(function, "__defaults__", (tmp_path / "agent",))
    return tmp_path / "agent"


def test_the_agent_of_format_1_heals_its_own_faults(old_agent):
    assert [tasks.heal(check)["reverted"] for check in (False, True)] == [["heal"], ["to-heal"]]


def test_the_agent_of_format_1_is_not_replaced_while_its_faults_are_active(old_agent):
    with pytest.raises(SystemExit, match="testbed heal"):
        install(old_agent.with_suffix(".pyz"), old_agent)
    assert not old_agent.exists()


def test_a_kept_node_without_the_clients_packages_refuses_to_generate_load():
    (blocker,) = preflight.missing_for_load(["dpkg", "python3-no-such-client"])
    assert "without python3-no-such-client;" in blocker and "generators: observers" in blocker
