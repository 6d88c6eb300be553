# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""After an episode that hung, a generator repeats what it had left open."""

from __future__ import annotations

import json
import os
import signal
import time

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import asking_again
from ansible_collections.foundation.testbed.plugins.module_utils.agent.asking_again import resume_load
from ansible_collections.foundation.testbed.plugins.module_utils.load import convergence
from ansible_collections.foundation.testbed.plugins.module_utils.load.recovery import has_recovered
from ansible_collections.foundation.testbed.plugins.module_utils.workloads.set import Set
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.node_archive import RECORDS
from load_replicas import ANY, GENERATOR, Store
from load_support import Records

REFUSED = ("fail", "status 503")


@pytest.fixture
def episode(tmp_path, monkeypatch, after_the_faults):
    """A function that runs an episode on a store, and leaves its folder as the agent does."""
    monkeypatch.setattr(convergence, "QUIET_S", 0.01)
    monkeypatch.setattr(asking_again, "warm_up", lambda *_: None)
    monkeypatch.setattr(asking_again, "die_with_parent", lambda: None)

    def call(store, **changes):
        records = store.load([ANY], **{"final_read_timeout_s": 0.5, **changes})
        program = {"load": [store.program], "faults": [], "duration_s": 0.5, "episode": True}
        (tmp_path / "program.json").write_text(json.dumps(program))
        (tmp_path / "done.json").write_text("{}")
        monkeypatch.setattr(asking_again, "client_module", lambda _system: store.module)
        return records

    return call


def reads_of_one_key_fail(_node, is_write, key):
    return REFUSED if key == "run/r0-1" and not is_write else None


def heal(store):
    store.trouble = lambda *_: None


@pytest.mark.parametrize(("name", "promise"), [("set", None), ("register", None), ("counter", "eventual")])
def test_an_incomplete_final_read_is_completed_in_the_same_history(tmp_path, episode, name, promise):
    store = Store(tmp_path, name, promise)
    store.trouble = reads_of_one_key_fail
    first = episode(store)
    assert first.summary["final_read"]["unread"]
    heal(store)
    resume_load(tmp_path, GENERATOR)
    second = Records(tmp_path)
    keys = first.summary["final_read"]["keys"]
    assert second.summary["final_read"] == {"keys": keys, "read": keys, "unread": []}
    assert second.summary["recovery"]["rewrite"]["open"] == 0
    assert second.summary["sent"] == first.summary["sent"] and second.summary["finished"]
    assert store.verdict() == "pass"
    later = second.events[len(first.events) :]
    assert min(event["time_ns"] for event in later) > first.events[-1]["time_ns"]
    assert not {event["process"] for event in later} & {event["process"] for event in first.events}


def test_a_system_that_still_hangs_gets_the_full_wait_and_can_be_asked_once_more(tmp_path, episode):
    store = Store(tmp_path)
    store.trouble = reads_of_one_key_fail
    episode(store)
    began_s = time.monotonic()
    resume_load(tmp_path, GENERATOR)
    assert time.monotonic() - began_s >= 0.5
    assert Records(tmp_path).summary["final_read"]["unread"] == ["r0-1"]
    heal(store)
    resume_load(tmp_path, GENERATOR)
    assert store.verdict() == "pass"


@pytest.mark.parametrize("heals", [True, False])
def test_a_node_owes_in_the_second_wait_what_it_did_before_the_faults(
    tmp_path, episode, after_the_faults, heals
):
    store = Store(tmp_path)
    after_the_faults(
        lambda: setattr(store, "trouble", lambda node, is_write, _key: is_write and node == "n2" and REFUSED)
    )
    assert episode(store).summary["recovery"]["rewrite"]["refusing"]
    if heals:
        heal(store)
    resume_load(tmp_path, GENERATOR)
    assert has_recovered(Records(tmp_path).summary["recovery"]) is heals


def test_only_the_unread_keys_of_earlier_episodes_are_read_again(tmp_path, episode):
    store = Store(tmp_path)
    store.states["old/unread"] = (1,)
    store.trouble = lambda _node, _is_write, key: REFUSED if key == "old/unread" else None
    load = {"workload": "set", "system": "etcd", "clients": [ANY]}
    keys = {"unread": (1, {"": [1]}), "lost": (1, {"": [2]})}
    episode(store, earlier=[{"episode": "e0", "namespace": "old/", "load": load, "keys": keys}])
    heal(store)
    store.states["old/lost"] = (2,)
    resume_load(tmp_path, GENERATOR)
    earlier = Records(tmp_path).summary["earlier"]
    assert (earlier["unread"], [read["key"] for read in earlier["lacking"]]) == ([], ["lost"])


def test_a_generator_that_left_nothing_open_changes_nothing(tmp_path, episode):
    first = episode(Store(tmp_path), wait_s=30, final_read_timeout_s=30)
    resume_load(tmp_path, GENERATOR)
    assert asking_again.resume_loads(tmp_path) == []
    assert vars(Records(tmp_path)) == vars(first)


def test_the_controller_does_not_unpack_the_state(tmp_path, episode):
    episode(Store(tmp_path))
    (state,) = tmp_path.glob("*.pickle")
    assert not RECORDS.fullmatch(f"./{state.name}")


def test_a_state_that_cannot_be_saved_is_an_error_only_when_it_is_needed(tmp_path, episode, monkeypatch):
    monkeypatch.setattr(Set, "start", lambda self, _keys: setattr(self, "own", lambda: None))
    store = Store(tmp_path)
    store.trouble = reads_of_one_key_fail
    assert episode(store).summary["finished"]
    with pytest.raises(RuntimeError, match="its state was not saved"):
        resume_load(tmp_path, GENERATOR)


def test_each_generator_is_resumed_in_a_child(tmp_path, episode):
    store = Store(tmp_path)
    store.trouble = reads_of_one_key_fail
    episode(store)
    heal(store)
    assert asking_again.resume_loads(tmp_path) == [GENERATOR]
    assert Records(tmp_path).summary["asked_again"] and store.verdict() == "pass"


def test_a_child_that_overruns_its_time_is_killed(tmp_path, episode, monkeypatch):
    store = Store(tmp_path)
    store.trouble = reads_of_one_key_fail
    episode(store)
    parent = os.getpid()
    store.trouble = lambda *_: os.getpid() != parent and time.sleep(60)
    monkeypatch.setattr(asking_again, "longest_resume_s", lambda _program: 0.5)
    with pytest.raises(RuntimeError, match=f"status -{int(signal.SIGALRM)}"):
        asking_again.resume_loads(tmp_path)
