# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A node takes part in one run at a time, and in none while an operator has locked it."""

from __future__ import annotations

import json
import threading

import pytest
from ansible.module_utils.testing import patch_module_args
from ansible_collections.foundation.testbed.plugins.module_utils.agent import ansible_module, claim, lock
from ansible_collections.foundation.testbed.plugins.module_utils.paths import unit_name
from ansible_collections.foundation.testbed.plugins.modules import lock as lock_module


@pytest.fixture
def units(monkeypatch, tmp_path):
    """The node's active units, as a list that tests change; the node is not locked."""
    units = []
    monkeypatch.setattr(claim, "active_units", lambda: list(units))
    monkeypatch.setattr(claim, "require_unlocked", lambda: lock.require_unlocked(tmp_path / "lock.json"))
    return units


@pytest.mark.parametrize(
    ("run", "active", "allowed"),
    [
        ("second", "first", False),
        ("second", "adhoc-cut-1", False),
        ("adhoc-cut-1", "first", False),
        ("adhoc-cut-1", "adhoc-slow-1", True),
    ],
)
def test_a_run_has_its_nodes_to_itself(units, tmp_path, run, active, allowed):
    units.append(unit_name(active))
    if allowed:
        with claim.claimed(run, tmp_path / "claim"):
            return
    with (
        pytest.raises(claim.NodeBusy, match=f"the run {active} is active"),
        claim.claimed(run, tmp_path / "claim"),
    ):
        pass


def test_of_runs_that_begin_at_the_same_time_one_gets_the_node(units, tmp_path):
    together, refused = threading.Barrier(8), []

    def stage(run):
        together.wait()
        try:
            with claim.claimed(run, tmp_path / "claim"):
                units.append(unit_name(run))
        except claim.NodeBusy:
            refused.append(run)

    threads = [threading.Thread(target=stage, args=[f"run{number}"]) for number in range(8)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert (len(units), len(refused)) == (1, 7)


def test_a_locked_node_refuses_every_run_and_says_who_locked_it(units, tmp_path):
    (tmp_path / "lock.json").write_text('{"by": "alice", "since": "today", "reason": "a demo"}')
    with pytest.raises(lock.Locked, match="since today by alice"), claim.claimed("r", tmp_path / "claim"):
        pass


@pytest.mark.parametrize("text", ["", "{", "[]", "null "])
def test_a_damaged_lock_still_locks_unless_it_is_null(tmp_path, text):
    path = tmp_path / "lock.json"
    path.write_text(text)
    assert (lock.read_lock(path) is None) == (text.strip() == "null")


@pytest.fixture
def ask(monkeypatch, tmp_path, capsys):
    """A function that runs the module `lock`; returns whether it changed anything, and the lock's holder."""
    path = tmp_path / "lock.json"
    monkeypatch.setattr(ansible_module, "require", lambda testbed_id: None)
    monkeypatch.setattr(lock_module, "LOCK", path)
    monkeypatch.setattr(lock_module, "read_lock", lambda: lock.read_lock(path))
    monkeypatch.setattr(lock_module, "exclusively", lambda: claim.exclusively(tmp_path / "claim"))

    def run(**arguments):
        with patch_module_args({"testbed_id": "t", **arguments}), pytest.raises(SystemExit):
            lock_module.main()
        answer = json.loads(capsys.readouterr().out)
        return answer["changed"], (answer["lock"] or {}).get("by")

    return run


def test_a_lock_waits_for_a_run_that_is_being_started(ask, tmp_path, monkeypatch):
    """Otherwise the run would start after the hosts were healed, and nothing would stop it."""
    monkeypatch.setattr(
        "signal.signal", lambda *_handler: None
    )  # ansible-core 2.22 sets one; a thread cannot
    locking = threading.Thread(target=ask)
    with claim.exclusively(tmp_path / "claim"):
        locking.start()
        locking.join(0.3)
        assert not (tmp_path / "lock.json").exists()
    locking.join()
    assert (tmp_path / "lock.json").exists()


def test_the_first_lock_stays_until_the_node_is_unlocked(ask, tmp_path):
    assert ask(by="alice", _ansible_check_mode=True) == (True, "alice")
    assert not (tmp_path / "lock.json").exists()
    assert ask(by="alice") == (True, "alice")
    assert ask(by="bob") == (False, "alice")
    assert ask(state="absent") == (True, None)
    assert ask(state="absent") == (False, None)
