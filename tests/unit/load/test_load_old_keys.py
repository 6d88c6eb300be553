# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""After the faults, the replicas must hold the load's keys, and those keys must take writes again."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.load import convergence, rewriting
from ansible_collections.foundation.testbed.plugins.module_utils.load.duties import Habits, owes_writes
from ansible_collections.foundation.testbed.plugins.module_utils.load.recovery import has_recovered
from ansible_collections.foundation.testbed.plugins.module_utils.workloads.set import Set
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.planting import Planter
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import read_history
from load_replicas import ANY, GENERATOR, LEADER, Store, pinned

NODES = ["n1", "n2", "n3"]
REFUSED = ("fail", "status 503")

pytestmark = pytest.mark.usefixtures("after_the_faults")


@pytest.fixture(autouse=True)
def _short_quiet_period(monkeypatch):
    monkeypatch.setattr(convergence, "QUIET_S", 0.01)


@pytest.fixture
def store(tmp_path):
    return Store(tmp_path)


def rewrites(records):
    return records.of("ok", phase="rewrite")


@pytest.mark.parametrize(
    ("name", "promise"),
    [
        *((name, None) for name in ("set", "register", "counter", "bank", "list_append", "rw_register")),
        ("ycsb", None),
        ("queue", None),
        ("queue", "at least once in order"),
        ("set", "eventual"),
        ("counter", "eventual"),
        ("register", "linearizable writes"),
        ("list_append", "serializable"),
    ],
)
def test_a_correct_store_takes_recorded_writes_through_every_node_and_passes(tmp_path, name, promise):
    store = Store(tmp_path, name, promise)
    records = store.load([ANY], wait_s=30)
    report = records.summary["recovery"]
    assert has_recovered(report) and "skipped" not in report and not report["rewrite"]["unchecked"]
    assert sorted({event["node"] for event in rewrites(records)}) == NODES
    assert len({event["key"] for event in rewrites(records)}) == report["rewrite"]["keys"] > 0
    assert records.summary["sent"] == len(records.of("invoke"))
    assert store.verdict() == "pass"


@pytest.mark.parametrize("name", ["set", "register", "counter", "bank", "list_append", "rw_register"])
def test_a_replica_that_skipped_some_writes_differs_and_nothing_is_rewritten(
    tmp_path, after_the_faults, name
):
    store = Store(tmp_path, name)
    after_the_faults(
        lambda: store.own.update({("n3", key): store.workload.initial for key in store.old_keys[:2]})
    )
    records = store.load([LEADER])
    differing = records.summary["recovery"]["comparison"]["differing"]
    assert {node: entry["keys"] for node, entry in differing.items()} == {"n3": 2}
    assert not rewrites(records)


@pytest.mark.parametrize("worst", [0, 1])
def test_the_example_of_a_replica_that_differs_is_its_worst_key(store, after_the_faults, worst):
    def invent_elements():
        for place, key in enumerate(store.old_keys[:2]):
            store.own["n3", key] = store.states[key] + ((-2, -1) if place == worst else (-1,))

    after_the_faults(invent_elements)
    entry = store.load([LEADER]).summary["recovery"]["comparison"]["differing"]["n3"]
    assert f"run/{entry['example']}" == store.old_keys[worst]
    assert entry["difference"] == "had 2 more (-2, -1)"


def test_two_replicas_that_agree_are_blamed_if_they_differ_from_the_leader(store, after_the_faults):
    after_the_faults(lambda: store.own.update({(node, store.old_keys[0]): () for node in ("n2", "n3")}))
    assert sorted(store.load([LEADER]).summary["recovery"]["comparison"]["differing"]) == ["n2", "n3"]


def test_a_replica_that_catches_up_within_the_wait_has_recovered(store, after_the_faults):
    reads = []

    def catch_up_late(node, _is_write, key):
        if (node, key) in store.own:
            reads.append(key)
            if len(reads) == 5:
                store.own.clear()

    after_the_faults(lambda: store.own.update({("n3", store.old_keys[0]): ()}))
    store.trouble = catch_up_late
    assert has_recovered(store.load([LEADER], wait_s=30).summary["recovery"])
    assert len(reads) == 5


def test_a_promise_that_allows_stale_reads_for_ever_needs_no_comparison(tmp_path, after_the_faults):
    store = Store(tmp_path, "list_append", "serializable")
    after_the_faults(lambda: store.own.update({("n3", store.old_keys[0]): store.workload.initial}))
    assert has_recovered(store.load([LEADER]).summary["recovery"])


def test_a_replica_that_answers_only_for_new_keys_is_silent(store, after_the_faults):
    def old_keys_fail(node, _is_write, key):
        return REFUSED if node == "n2" and "probe" not in key else None

    after_the_faults(lambda: setattr(store, "trouble", old_keys_fail))
    report = store.load([LEADER]).summary["recovery"]
    assert list(report["comparison"]["silent"]) == ["n2"]
    assert "rewrite" not in report, "new values could hide the defect from a second wait"


@pytest.mark.parametrize("outcome", [REFUSED, ("fail", "conflict"), ("info", "timeout")])
def test_a_locked_key_is_not_blamed_on_a_node(tmp_path, after_the_faults, outcome):
    store = Store(tmp_path, "counter")

    def first_key_is_locked(_node, is_write, key):
        return outcome if is_write and key == store.old_keys[0] else None

    after_the_faults(lambda: setattr(store, "trouble", first_key_is_locked))
    rewrite = store.load([ANY], wait_s=1).summary["recovery"]["rewrite"]
    assert rewrite["locked"] == {"keys": 1, "example": store.old_keys[0][4:], "error": outcome[1]}
    assert (rewrite["refusing"], store.verdict()) == ({}, "pass")


def test_a_store_that_takes_writes_only_to_new_keys_has_locked_keys(store, after_the_faults):
    def old_keys_are_locked(_node, is_write, key):
        return REFUSED if is_write and "probe" not in key else None

    after_the_faults(lambda: setattr(store, "trouble", old_keys_are_locked))
    rewrite = store.load([ANY]).summary["recovery"]["rewrite"]
    assert rewrite["locked"]["keys"] == rewrite["keys"] and not rewrite["refusing"]


@pytest.mark.parametrize("leaders", [{"n1"}, None])
def test_a_node_that_refuses_writes_for_ever_is_named_and_no_key_is(store, after_the_faults, leaders):
    def n2_refuses(node, is_write, _key):
        return REFUSED if is_write and node == "n2" else None

    store.leaders = leaders
    after_the_faults(lambda: setattr(store, "trouble", n2_refuses))
    rewrite = store.load([ANY], wait_s=1).summary["recovery"]["rewrite"]
    assert rewrite["refusing"] == {"n2": "status 503"} and "locked" not in rewrite


@pytest.mark.parametrize("clients", [[LEADER], [ANY]])
def test_after_a_failover_only_the_new_primary_owes_writes(store, after_the_faults, clients):
    store.only_leaders_write = True
    after_the_faults(lambda: setattr(store, "leaders", {"n2"}))
    records = store.load(clients, wait_s=30)
    rewrite = records.summary["recovery"]["rewrite"]
    assert (rewrite["through"], rewrite["unchecked"], rewrite["open"]) == (["n2"], [], 0)
    assert {event["node"] for event in records.of("invoke", phase="rewrite")} == {"n2"}


def test_a_deposed_primary_that_still_claims_to_lead_gets_no_write(store, after_the_faults):
    apply = store.apply
    questions = []

    def step_down_late(node, f, key, value):
        if f == "leader" and node == "n3" and len(store.leaders) == 2:
            questions.append(node)
            if len(questions) == 15:
                store.leaders = {"n2"}
        return apply(node, f, key, value)

    store.apply = step_down_late
    after_the_faults(lambda: setattr(store, "leaders", {"n1", "n2"}))
    assert store.load([LEADER], wait_s=30).summary["recovery"]["rewrite"]["through"] == ["n2"]


def test_a_node_with_only_reading_clients_gets_no_write_and_is_listed_as_unchecked(store):
    writers = set()
    store.leaders = None
    store.trouble = lambda node, is_write, _key: writers.add(node) if is_write else None
    clients = [pinned("n1", mix={"elements": 1}), pinned("n2")]
    rewrite = store.load(clients, wait_s=30).summary["recovery"]["rewrite"]
    assert (writers, rewrite["unchecked"], rewrite["open"]) == ({"n2"}, ["n1", "n3"], 0)


def test_a_node_owes_no_writes_that_a_client_of_several_nodes_sent_elsewhere(store):
    class Routing(store.module.Client):
        def __init__(self, endpoints, *arguments):
            super().__init__(endpoints, *arguments)
            self.server = "n1" if "n1" in endpoints else self.node

        def apply(self, f, key, value):
            outcome = super().apply("leader", key, None)
            return outcome._make([*store.apply(self.server, f, key, value), self.node])

    store.only_leaders_write = True
    store.module.Client = Routing
    assert has_recovered(store.load([ANY]).summary["recovery"])


def test_an_acknowledged_rewrite_that_is_lost_fails_the_check(store, after_the_faults):
    def n2_drops(node, is_write, _key):
        return ("ok", None) if is_write and node == "n2" else None

    after_the_faults(lambda: setattr(store, "trouble", n2_drops))
    store.load([ANY])
    assert store.verdict() == "fail"


@pytest.mark.parametrize("promise", [None, "linearizable writes"])
def test_a_rewrite_does_not_hide_that_a_register_lost_its_value(tmp_path, monkeypatch, promise):
    store = Store(tmp_path, "register", promise)
    apply = store.apply

    def forget_at_the_first_read(node, f, key, value):
        if f == "read" and "probe" not in key and key not in forgotten and final_read_has_begun():
            forgotten.add(key)
            store.states[key] = None
        return apply(node, f, key, value)

    def final_read_has_begun():
        history = (tmp_path / f"history.{GENERATOR}.jsonl").read_text()
        return '"final"' in history or '"converge"' in history

    forgotten = set()
    store.apply = forget_at_the_first_read
    assert rewrites(store.load([ANY], mix={"write": 1}))
    assert store.verdict() == "fail"


def test_keys_on_which_the_nodes_never_agreed_are_not_rewritten(tmp_path):
    store = Store(tmp_path, "set", "eventual")
    store.own["n3", "run/r0-0"] = ()
    records = store.load([pinned("n1")], final_read_timeout_s=0.3)
    assert records.summary["recovery"]["skipped"] == "unsettled" and store.verdict() == "fail"


def test_of_many_keys_those_with_an_unanswered_write_are_rewritten(store, monkeypatch, after_the_faults):
    monkeypatch.setattr(rewriting, "MAX_KEYS", 4)
    store.trouble = lambda _node, is_write, key: (
        ("info", "timeout") if is_write and key == "run/r2-1" else None
    )
    after_the_faults(lambda: setattr(store, "trouble", lambda *_: None))
    keys = {event["key"] for event in rewrites(store.load([ANY], wait_s=30))}
    assert len(keys) == 4 and "r2-1" in keys


def test_no_violation_is_planted_in_a_rewrite(store):
    store.load([ANY])
    planter = Planter(Set, read_history(store.folder / f"history.{GENERATOR}.jsonl"))
    assert {write.phase for write in planter._writes} == {"main"}


def test_a_subclass_must_say_itself_that_its_keys_can_be_revisited():
    assert Set.promising("eventual").can_be_revisited
    assert not type("Own", (Set,), {}).can_be_revisited


@pytest.mark.parametrize(
    ("writers", "node", "role", "owes"),
    [
        ({"n1": True}, "n1", True, True),
        ({"n1": True}, "n1", False, False),
        ({"n1": True}, "n1", None, False),
        ({"n1": True}, "n2", True, True),
        ({"n1": True, "n2": False}, "n2", False, True),
        ({"n1": True, "n2": False}, "n1", False, False),
        ({"n1": True, "n2": False, "n3": False}, "n1", False, True),
        ({"n2": True}, "n2", False, False),
    ],
)
def test_a_node_owes_the_writes_that_its_present_role_took(writers, node, role, owes):
    before = {"n1": Habits(True), "n2": Habits(False), "n3": Habits(False)}
    assert owes_writes(before, writers, node, role) is owes
