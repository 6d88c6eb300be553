# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the fault `call` accepts, and what its trap does to the segments of a connection."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.calls.segments import (
    ACK,
    FIN,
    RST,
    SYN,
    End,
    Segment,
    parse,
    reset_packet,
)
from ansible_collections.foundation.testbed.plugins.module_utils.calls.trap import DROP, HOLD, PASS, Trap
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import (
    InputError,
    parse_model,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.compiler import compile_plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.scenario import Scenario
from ansible_collections.foundation.testbed.tests.support.simulated_campaign import cluster_of
from hypothesis import given
from hypothesis import strategies as st

CALLEE = End("10.0.0.2", 80)
POST = b"POST /orders HTTP/1.1\r\n\r\n"
OK = b"HTTP/1.1 200 OK\r\n\r\n"


class Wire:
    """A connection that was open before its trap; each end acknowledges what has passed."""

    def __init__(self, trap, port=40_000, first=2**32 - 30):
        self.trap = trap
        self.caller = End("10.0.0.1", port)
        self.seq = {self.caller: first, CALLEE: first}
        self.now_s = 10.0

    def send(self, data, flags=ACK, back=False):
        source, target = (CALLEE, self.caller) if back else (self.caller, CALLEE)
        segment = Segment(source, target, self.seq[source], self.seq[target], flags, len(data), data)
        fate = self.trap.take(segment, not back, self.now_s)
        if fate == PASS:
            self.seq[source] = segment.next_seq
        return fate

    def call(self, data=POST):
        return self.send(data), self.send(OK, back=True)


def trap_of(action, **keys):
    return Trap({"action": action, "call": "post /orders", "callees": {"db": [CALLEE.address]}, **keys})


@given(st.sampled_from(["lose_request", "lose_reply"]), st.integers(1, 4), st.integers(2**32 - 99, 2**32 - 1))
def test_lost_bytes_never_pass_and_each_end_is_reset_where_it_stands(action, occurrence, first):
    trap = trap_of(action, occurrence=occurrence)
    wire = Wire(trap, first=first)
    for _ in range(occurrence - 1):
        assert wire.call() == wire.call(b"GET / HTTP/1.1") == (PASS, PASS)
    assert wire.call() == (DROP if action == "lose_request" else PASS, DROP)
    assert Wire(trap, port=40_001).call() == (PASS, PASS)
    trap.end(11)
    assert {reset.source: reset.seq for reset in trap.resets} == wire.seq
    assert wire.call() == (DROP, DROP) and not trap.hit.has_leaked
    assert [parse(reset_packet(reset)) for reset in trap.resets] == trap.resets


def test_a_caller_that_gives_up_ends_the_connection_and_may_use_its_port_again():
    wire = Wire(trap_of("lose_reply"))
    wire.call()
    wire.send(b"", FIN | ACK)
    assert len(wire.trap.resets) == 2 and wire.send(b"", RST) == PASS
    assert wire.send(b"", SYN) == PASS and wire.call() == (PASS, PASS)


def test_a_lost_reply_that_the_caller_acknowledges_has_leaked():
    wire = Wire(trap_of("lose_reply"), first=5)
    wire.call()
    wire.seq[CALLEE] += len(OK)
    wire.send(b"")
    assert wire.trap.hit.has_leaked


def test_a_delayed_reply_keeps_its_connection():
    wire = Wire(trap_of("delay_reply"))
    assert wire.call() == (PASS, HOLD)
    wire.trap.end(11)
    assert wire.call() == (PASS, PASS) and not wire.trap.resets


def test_a_body_a_retransmission_and_an_interim_reply_belong_to_their_call():
    wire = Wire(trap_of("lose_reply", occurrence=2), first=5)
    wire.call()
    wire.seq[wire.caller] = 5
    assert (
        wire.send(POST) == wire.send(POST) == wire.send(b"HTTP/1.1 100 Continue\r\n\r\n", back=True) == PASS
    )
    assert wire.call(b"the body") == (PASS, DROP)
    assert wire.trap.calls == {("db", "POST /orders"): 2}


def test_other_calls_are_counted_from_a_silence_or_a_named_call():
    wire = Wire(trap_of("trace"))
    for sent in (b"one", b"two", POST, b"one"):
        wire.call(sent)
    wire.now_s += 1
    wire.call(b"one")
    assert (wire.trap.calls["db", "port 80 call 1"], wire.trap.calls["db", "port 80 call 2"]) == (3, 1)


def test_a_connection_that_the_peer_opens_has_no_calls_of_this_node():
    wire = Wire(trap_of("reset"))
    wire.send(b"", SYN, back=True)
    assert wire.call() == (PASS, PASS) and not wire.trap.calls


@pytest.mark.parametrize(
    ("keys", "problem"),
    [
        ({"action": "reset"}, "call: is required but missing for reset"),
        ({"action": "trace", "call": "COMMIT"}, "call: given for trace"),
        ({"action": "delay_reply", "call": "COMMIT"}, "delay: is required"),
        ({"action": "reset", "call": "COMMIT", "delay": "1s"}, "delay: given for reset"),
        ({"action": "reset", "call": "SELECT 'x'"}, "allowed: a name that `action: trace` lists"),
        ({"action": "trace", "peers": "n1"}, "the caller itself"),
        ({"action": "trace", "peers": "n9"}, "peers: given 'n9'"),
    ],
)
def test_a_wrong_fault_is_refused(keys, problem):
    fault = {"type": "call", "nodes": "n1", "at": "1s", "for": "2s", **keys}
    scenario = {
        "name": "s",
        "system": "etcd",
        "duration": "9s",
        "workload": {"rate": 50},
        "conditions": [fault],
    }
    with pytest.raises(InputError, match=problem):
        compile_plan(
            "",
            parse_model(Scenario, scenario | {"success_criteria": {"data_consistency": 1}}, ""),
            cluster_of(3),
        )
