# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An episode ends early only after an outage that was clearly too long, and then never passes."""

import random
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.decided import (
    allowed_outage_s,
    is_decided,
    serves_again,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules import outages
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.early_ends import EarlyEnds
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import Judgement
from ansible_collections.foundation.testbed.tests.support.applications import application, plan_for

PROMISE = {"longest_outage": "5s"}


def samples_of(seconds):
    """Return the progress of a load in whose seconds all requests succeed (.), are slow (s) or fail (x)."""
    return [
        {
            "t_s": at,
            "sent": 50 * at,
            "answered": 50 * (at - seconds[:at].count("x")),
            "unanswered": 50 * seconds[:at].count("x"),
            "in_flight": 25 if seconds[at - 1 : at] == "s" else 0,
        }
        for at in range(len(seconds) + 1)
    ]


def test_an_episode_is_decided_after_one_long_outage_its_heal_and_a_second_of_answers():
    rng = random.Random(1)
    for _ in range(300):
        seconds = "".join(rng.choices("xx.", k=rng.randrange(20)))
        expected = "xxxxxx" in seconds and len(seconds) > 10 and seconds.endswith(".")
        assert is_decided(samples_of(seconds), allowed_s=5, healed_s=10) == expected


def test_a_held_fault_ends_only_after_an_outage_of_its_own_and_five_seconds_of_service():
    rng = random.Random(2)
    for _ in range(300):
        seconds = "".join(rng.choices("xs......", k=rng.randrange(20)))
        expected = bool(seconds[2:].strip(".")) and seconds.endswith(".....")
        assert serves_again(samples_of(seconds), from_s=2, failing=0.1, slow_s=1) == expected


@pytest.mark.usefixtures("project")
def test_a_fault_that_is_healed_early_moves_the_tail_of_the_load_and_does_not_cut_it():
    plan = plan_for(application(load="http://app/"), success_criteria=PROMISE)
    heal_s = plan.last_fault.start_s + 0.5
    ended = plan.ended(EarlyEnds(load_s=plan.duration_s - 1, faults_s={plan.last_fault.id: heal_s}))
    assert (ended.last_fault.end_s, ended.lacks_its_tail) == (heal_s, False)


@pytest.mark.usefixtures("project")
def test_only_a_url_load_with_a_promise_may_end_early_and_it_then_cannot_pass(monkeypatch):
    assert allowed_outage_s(plan_for(application(), success_criteria=PROMISE)) is None
    plan = plan_for(application(load="http://app/"), success_criteria=PROMISE)
    assert allowed_outage_s(plan) == 5
    monkeypatch.setattr(outages, "judge_criterion", lambda *_given: Judgement(verdict="pass"))
    for own, verdicts in ((plan, ["pass"]), (plan.ended(EarlyEnds(load_s=8)), ["pass", "unknown"])):
        assert [one.verdict for one in outages.judge(SimpleNamespace(plan=own))] == verdicts
