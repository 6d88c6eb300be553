# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An episode ends early only after an outage that was clearly too long, and then never passes."""

import random
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.decided import (
    allowed_outage_s,
    is_decided,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules import outages
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.early_ends import EarlyEnds
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import Judgement
from ansible_collections.foundation.testbed.tests.support.applications import application, plan_for

PROMISE = {"longest_outage": "5s"}


def samples_of(seconds):
    """Return the progress of a load in whose seconds all requests succeed (.) or fail (x)."""
    return [
        {
            "t_s": at,
            "sent": 50 * at,
            "answered": 50 * seconds[:at].count("."),
            "unanswered": 50 * seconds[:at].count("x"),
        }
        for at in range(len(seconds) + 1)
    ]


def test_an_episode_is_decided_after_one_long_outage_its_heal_and_a_second_of_answers():
    rng = random.Random(1)
    for _ in range(300):
        seconds = "".join(rng.choices("xx.", k=rng.randrange(20)))
        expected = "xxxxxx" in seconds and len(seconds) > 10 and seconds.endswith(".")
        assert is_decided(samples_of(seconds), allowed_s=5, healed_s=10) == expected


@pytest.mark.usefixtures("project")
def test_only_a_url_load_with_a_promise_may_end_early_and_it_then_cannot_pass(monkeypatch):
    assert allowed_outage_s(plan_for(application(), success_criteria=PROMISE)) is None
    plan = plan_for(application(load="http://app/"), success_criteria=PROMISE)
    assert allowed_outage_s(plan) == 5
    monkeypatch.setattr(outages, "judge_criterion", lambda *_given: Judgement(verdict="pass"))
    for own, verdicts in ((plan, ["pass"]), (plan.ended(EarlyEnds(load_s=8)), ["pass", "unknown"])):
        assert [one.verdict for one in outages.judge(SimpleNamespace(plan=own))] == verdicts
