# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The sessions of a stream follow it to its end: a correct store passes, and one with a defect does not."""

from __future__ import annotations

from collections import defaultdict
from itertools import pairwise

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.load.recovery import has_recovered
from ansible_collections.foundation.testbed.plugins.module_utils.workloads import stream
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge import detection
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import read_history
from ansible_collections.foundation.testbed.tests.support.stream_histories import items_of
from load_replicas import ANY, GENERATOR, Store, pinned

pytestmark = pytest.mark.usefixtures("after_the_faults")


class Streams(Store):
    """`deliver(request, due)` returns the fields that the answer to a watch adds."""

    def __init__(self, folder, promise=None):
        super().__init__(folder, "stream", promise)
        self.logs = defaultdict(list)
        self.deliver = lambda _request, due: {"events": due[:3]}

    def apply(self, node, f, key, value):
        log = self.logs[key]
        if f == "leader":
            return super().apply(node, f, key, value)
        if f == "items":
            return "ok", items_of(log), None
        if f == "watch":
            return "ok", value | self.deliver(value, log[value["after"] :]), None
        log.append([len(log) + 1, f, value["item"]])
        return "ok", value | {"position": len(log)}, None

    def run(self, **changes):
        return self.load([ANY, pinned("n2")], wait_s=30, keys=2, rate_per_s=600.0, **changes)


@pytest.fixture
def store(tmp_path):
    return Streams(tmp_path)


@pytest.mark.parametrize("promise", stream.Stream.promises)
def test_a_correct_store_passes_and_gets_the_violations_that_its_promise_forbids(
    tmp_path, monkeypatch, promise
):
    monkeypatch.setattr(detection, "ROUNDS", 5)
    store = Streams(tmp_path, promise)
    report = store.run().summary["recovery"]
    assert has_recovered(report) and report["comparison"]["keys"] == report["rewrite"]["keys"] == 2
    assert store.verdict() == "pass"
    operations = read_history(tmp_path / f"history.{GENERATOR}.jsonl")
    *_earlier, counts = detection.detections([store.workload._own_planter()(store.workload, operations)])
    shares = {count.violation: count.share for count in counts}
    assert shares["two swapped events"] == shares["a skipped event"] == 1
    assert shares.get("a repeated event") == (1 if promise == "exactly once" else None)


@pytest.mark.parametrize("mix", [stream.Stream.mix, {"append": 1}, {"delete": 1}, {"watch": 1}])
def test_streams_that_were_replaced_are_read_to_their_end_under_any_mix(store, monkeypatch, mix):
    monkeypatch.setattr(stream, "OPERATIONS_PER_STREAM", 20)
    assert not store.run(mix=mix).summary["final_read"]["unread"]
    assert store.verdict() == "pass"


def test_only_the_replaying_session_goes_back(store):
    positions = defaultdict(list)
    for event in store.run().of("ok"):
        if event["f"] == "watch":
            positions[event["key"], event["value"]["session"]].append(event["value"]["after"])
    gone_back = {name for (_key, name), own in positions.items() if any(b < a for a, b in pairwise(own))}
    assert gone_back == {"replay"}


def test_a_session_goes_on_after_a_compaction(store):
    store.deliver = lambda _request, due: (
        {"events": [], "compacted": due[-3][0]} if due[2:] else {"events": due}
    )
    store.run()
    assert store.verdict() == "pass"


def test_a_store_that_delivers_no_deletes_fails(store):
    store.deliver = lambda _request, due: {"events": [event for event in due if event[1] == "append"]}
    store.run()
    assert store.verdict() == "fail"


def test_a_session_that_falls_silent_leaves_the_final_read_incomplete(store):
    store.deliver = lambda request, due: {"events": [] if request["session"] == "n2" else due}
    assert store.run(final_read_timeout_s=0.3).summary["final_read"]["unread"] == ["r0-0", "r0-1"]
    assert store.verdict() == "unknown"


def test_two_generators_never_share_a_stream():
    first, second = (
        {stream.Stream(index, 2).choose(number, "append", "r0-0", "any")[1] for number in (0, 500, 1000)}
        for index in (0, 1)
    )
    assert len(first | second) == 6
