# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What both ends of a pooled connection see when one of its calls is broken."""

from __future__ import annotations

import calling
import leases
import pytest
from fault_examples import EXAMPLES
from fault_lab import stage, unchanged
from foundation_testbed import Lab, NotProved
from support import wait_until

pytestmark = pytest.mark.lab
slow = pytest.mark.slow
RESET = "ConnectionResetError"


@pytest.fixture(scope="module")
def cluster(lab):
    for node in ("n2", "n1"):
        leases.prepare(lab, node)
    yield leases.cluster_of(lab)
    for node in ("n2", "n1"):
        leases.tidy(lab, node)


@pytest.fixture(autouse=True)
def _fresh_log(lab, cluster):
    lab.on("n1", f"rm -f {calling.LOG}")
    await_answer(lab)


def logged(lab, node, word):
    """Return the rest of a node's lines with a word, by their paths."""
    lines = (line.split() for line in lab.on(node, f"cat {calling.LOG}", check=False).splitlines())
    return {path: rest for path, what, *rest in lines if what == word}


def await_answer(lab):
    before = logged(lab, "n1", "answered")
    wait_until(lambda: logged(lab, "n1", "answered") != before, "a further call is answered")


def staged_with(lab, cluster, name, for_s=3, **keys):
    return stage(lab, "n1", [leases.fault(EXAMPLES[f"call: {name}"] | keys, "n1", cluster, 0.5, for_s)])


def last_evidence(lab, cluster, name, **keys):
    """Run a fault that must leave nothing behind."""
    with unchanged(lab, "n1"):
        staged = staged_with(lab, cluster, name, **keys)
        staged.finish()
    await_answer(lab)
    assert staged.ledger("error") == [] and staged.ledger("gone")[0]["traces"] == []
    return staged.ledger("record")[0]


@pytest.mark.parametrize(
    ("action", "is_served"),
    [
        ("lose_reply", True),
        pytest.param("lose_request", False, marks=slow),
        pytest.param("reset", False, marks=slow),
    ],
)
def test_exactly_one_call_is_lost_for_good_and_both_ends_are_closed(lab, cluster, action, is_served):
    record = last_evidence(lab, cluster, action)
    (path,) = logged(lab, "n1", RESET)
    assert record["present"] and record["effective"] and record["callee"] == f"n2:{calling.PORT}"
    assert (path in logged(lab, "n2", "served")) == is_served
    assert len(lab.on("n2", f"ss -Htn state established sport = {calling.PORT}").splitlines()) == 1


@slow
def test_a_delayed_reply_arrives(lab, cluster):
    assert last_evidence(lab, cluster, "delay_reply")["held_ms"] >= 1000
    assert max(float(took) for (took,) in logged(lab, "n1", "answered").values()) >= 1
    assert not logged(lab, "n1", RESET)


@slow
def test_a_killed_caller_never_learns_of_a_call_that_was_served(lab, cluster):
    assert last_evidence(lab, cluster, "kill_caller")["killed"] == 1
    answered = logged(lab, "n1", "answered")
    served = {path for path in logged(lab, "n2", "served") if min(answered) < path < max(answered)}
    assert len(served - set(answered)) == 1 and not logged(lab, "n1", RESET)


@slow
def test_a_call_that_never_comes_is_not_proved_and_nothing_else_is_touched(lab, cluster):
    record = last_evidence(lab, cluster, "reset", call="POST /order/*")
    assert not record["effective"] and f"did you mean '{calling.CALL}'" in record["missed"]
    assert record["calls"][f"n2: {calling.CALL}"] and not logged(lab, "n1", RESET)


@slow
def test_a_fault_whose_rules_are_removed_is_not_proved(lab, cluster):
    staged = staged_with(lab, cluster, "lose_reply", for_s=6)
    wait_until(lambda: any(entry["effective"] for entry in staged.ledger("evidence")), "the reply is lost")
    lab.on("n1", f"nft flush table ip {staged.traces()[0]}")
    staged.finish()
    assert not staged.ledger("record")[0]["present"]


@slow
@pytest.mark.safety
@pytest.mark.parametrize("signal", ["KILL", "STOP"])
def test_calls_go_on_without_the_agent(lab, cluster, signal):
    with unchanged(lab, "n1"):
        staged = staged_with(lab, cluster, "lose_reply", for_s=5)
        wait_until(
            lambda: any(entry["effective"] for entry in staged.ledger("evidence")), "the reply is lost"
        )
        lab.on("n1", f"systemctl kill --signal={signal} {staged.unit}")
        await_answer(lab)
        staged.kill()


@slow
def test_a_block_of_pytest_ends_the_connection_with_its_fault(lab):
    with Lab(lab.inventory) as own:
        with own.fault("call", "n1", action="lose_reply", call=calling.CALL, peers="n2"):
            stuck = f"ss -Htn state established sport = {calling.PORT} | awk '$2 > 5000'"
            wait_until(lambda: lab.on("n2", stuck), "a reply is not acknowledged")
        await_answer(lab)
        assert len(logged(lab, "n1", RESET)) == 1
        with pytest.raises(NotProved, match="did not come"):
            own.fault("call", "n1", action="reset", call="COMMIT").end()
