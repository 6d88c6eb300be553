# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A load whose unanswered operations excuse nearly every loss is no pass, and a search avoids such loads."""

from __future__ import annotations

import random
from collections import Counter

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules import visible_losses
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.draw import draw_plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.episode_scenario import scenario_of
from ansible_collections.foundation.testbed.tests.support.simulated_campaign import space_of
from ansible_collections.foundation.testbed.tests.support.small_run import by_rule, plan

MS = 1_000_000


def queue_history(seed, unanswered, dequeue_share):
    """Return a history of a queue that passes its check; its first dequeues get no answer."""
    rng = random.Random(seed)
    held = []
    history = []

    def send(f, outcome="ok", phase="main"):
        number = len(history)
        value = None
        if f == "enqueue":
            value = number
            held.append(number)
        elif outcome == "ok" and held:
            value = held.pop(0)
        at_ns = 10 * MS * number
        history.append(
            Operation(
                "g",
                number,
                number,
                "failover",
                f,
                "q",
                value,
                at_ns,
                at_ns + MS,
                at_ns,
                "n1",
                outcome,
                None,
                phase,
            )
        )

    for _ in range(unanswered):
        send("dequeue", "info")
    for _ in range(200):
        send("dequeue" if rng.random() < dequeue_share else "enqueue")
    if unanswered > len(held):  # a queue that drops what it holds gets away with that
        held.clear()
    for _ in range(len(held) + 1):
        send("dequeue", phase="final")
    return history


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("promise", [None, "at least once"])
@pytest.mark.parametrize(
    ("unanswered", "dequeue_share", "is_blind"),
    [(200, 0.55, True), (200, 0.3, True), (0, 0.55, False), (1, 0, False)],
)
def test_a_queue_is_unknown_just_if_its_unanswered_dequeues_hide_the_losses(
    seed, promise, unanswered, dequeue_share, is_blind
):
    planned = plan(load=[{"workload": "queue", "promise": promise}])
    judged = by_rule(
        visible_losses, planned, operations=queue_history(seed, unanswered, dequeue_share)
    ).judged
    assert [one.doubt for one in judged] == (["load cannot show a loss"] if is_blind else [])
    assert all(one.verdict == "unknown" and "`mix: {enqueue: 1}`" in one.reason for one in judged)


def mixes(**workload):
    space = space_of(workload={"type": "queue", **workload})
    scenarios = (scenario_of(draw_plan(space, seed), seed, space) for seed in range(40))
    return Counter(tuple(scenario["workload"].get("mix", ())) for scenario in scenarios)


@pytest.mark.parametrize("workload", [{}, {"rate": 50}])
def test_a_search_of_a_queue_mostly_enqueues_and_sometimes_sends_the_whole_mix(workload):
    counts = mixes(**workload)
    assert counts[("enqueue",)] > 2 * counts[()] > 0


def test_a_search_keeps_the_users_mix_and_detection_power():
    assert set(mixes(mix={"enqueue": 1, "dequeue": 1})) == {("enqueue", "dequeue")}
    subject = space_of(success_criteria={"detection_power": 0.5}).subject
    assert subject.keys["success_criteria"]["detection_power"] == 0.5
