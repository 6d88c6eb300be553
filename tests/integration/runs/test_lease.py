# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Every fault ends on time, whatever dies."""

from __future__ import annotations

import time
from concurrent.futures import ThreadPoolExecutor
from itertools import permutations

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.faults import _cut_rules
from ansible_collections.foundation.testbed.plugins.module_utils.paths import AGENT
from support import NODES, Timeline, measure_pace, record, wait_until

pytestmark = [pytest.mark.lab, pytest.mark.safety]

START_S, END_S = 4, 16


def reaches(lab, node, peer):
    """Whether a node can open a connection to a peer's etcd."""
    command = f"timeout 3 bash -c '</dev/tcp/{peer}/2380' && echo yes || true"
    return lab.on(node, command, check=False).strip() == "yes"


def reached(lab, where, *pairs):
    """Return the pairs of nodes that can connect; all are tried at once, because a cut does not last long."""
    with ThreadPoolExecutor() as pool:
        answers = pool.map(lambda pair: reaches(lab, pair[0], where[pair[1]]), pairs)
        return {pair for pair, answer in zip(pairs, answers, strict=True) if answer}


def addresses(lab):
    return {node: lab.on(node, "hostname -I").strip() for node in NODES}


def load_by_hand(lab, address, window_s, timeout_ms):
    """Load the rules of a partition on n1, with a process that ends at once."""
    window = tuple(int(at_s * 1e9) for at_s in window_s)
    call = f"load('foundation_testbed_by_hand', [{address!r}], {window}, {timeout_ms})"
    lab.on("n1", f"PYTHONPATH={AGENT} python3 -B -", stdin=f"from {_cut_rules.__name__} import load; {call}")


def assert_cut(lab, where):
    """Fail if n3 is not cut off; on a busy machine it may be a moment late."""
    pairs = (("n1", "n3"), ("n3", "n1"), ("n1", "n2"))
    wait_until(lambda: reached(lab, where, *pairs) == {("n1", "n2")}, "n3 cut off", 20)


def assert_whole(lab, where):
    pairs = set(permutations(NODES, 2))
    assert reached(lab, where, *pairs) == pairs


def test_the_controllers_death_changes_nothing(whole):
    """SIGKILL the controller in mid-partition: the cut lasts until its planned end, and the run passes."""
    where = addresses(whole)
    controller = whole.begin("long_partition")
    controller.wait_for(START_S + 2)
    controller.kill()
    assert_cut(whole, where)
    controller.wait_for(END_S + 1)
    assert_whole(whole, where)
    wait_until(lambda: not any(map(whole.tables, NODES)), "the rules removed", 20)
    controller.wait_for(36)
    outcome = whole.playbook("report", "-e", f"run={controller.folder.name}")
    assert outcome.status == 0, outcome.output[-3000:]
    assert record(controller.folder, "results.json")["verdict"] == "pass", outcome.output[-3000:]


@pytest.mark.slow
def test_the_agents_death_heals_its_node(whole):
    """SIGKILL the agents in mid-partition: their units revert the fault, and the verdict is unknown."""
    where = addresses(whole)
    controller = whole.begin("long_partition")
    controller.wait_for(START_S + 2)
    assert_cut(whole, where)
    for node in NODES:
        whole.on(node, "systemctl kill --signal=SIGKILL 'foundation-testbed-run-*'")
    controller.wait_for(END_S + 1)
    assert_whole(whole, where)
    wait_until(lambda: not any(map(whole.tables, NODES)), "the rules removed", 20)
    outcome = controller.finish()
    assert (outcome.status, record(controller.folder, "results.json")["verdict"]) == (11, "unknown")


@pytest.mark.slow
def test_heal_ends_a_run_at_once_and_twice_is_once(whole):
    where = addresses(whole)
    controller = whole.begin("to_interrupt")
    controller.wait_for(START_S + 1)
    controller.kill()
    first = whole.playbook("heal")
    assert first.status == 0 and first.changed() >= 3
    assert_whole(whole, where)
    second = whole.playbook("heal")
    assert (second.status, second.changed()) == (0, 0)


def test_the_kernel_alone_holds_the_lease(whole):
    """Rules loaded by hand start and end on their own, without any process of the testbed."""
    where = addresses(whole)
    pace = measure_pace()
    timeline = Timeline(int(time.time()) + 5 * pace, pace)
    load_by_hand(whole, where["n3"], (timeline.at(0), timeline.at(8)), 60000)
    assert reaches(whole, "n1", where["n3"])
    timeline.wait_for(0.5)
    assert not reaches(whole, "n1", where["n3"])
    timeline.wait_for(8.5)
    assert reaches(whole, "n1", where["n3"])
    assert whole.playbook("heal").changed() == 1


def test_a_moved_clock_cannot_prolong_it(whole):
    """The rule's window lasts an hour, but the set's own timeout ends the cut after ten seconds."""
    where = addresses(whole)
    now = int(time.time())
    load_by_hand(whole, where["n3"], (now - 5, now + 3600), 10000)
    assert not reaches(whole, "n1", where["n3"])
    wait_until(lambda: reaches(whole, "n1", where["n3"]), "the end of the cut")
    whole.playbook("heal")


def test_a_host_of_another_testbed_is_refused(whole):
    own = whole.testbed_id
    whole.on("n2", f"sed -i s/{own}/other/ /etc/foundation-testbed/enrolment.json")
    try:
        outcome = whole.playbook("heal", "--limit", "n2")
    finally:
        whole.on("n2", f"sed -i s/other/{own}/ /etc/foundation-testbed/enrolment.json")
    assert outcome.status != 0
    assert "'other'" in outcome.output and f"'{own}'" in outcome.output
