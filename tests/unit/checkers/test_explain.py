# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A failure is explained by the first answer that no valid order can include."""

from __future__ import annotations

import random
from dataclasses import replace

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.explain import (
    explain,
    explanation_of,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.histories.file import MODELS
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.checks import checkers_of
from ansible_collections.foundation.testbed.tests.support.subjects import SUBJECTS
from ansible_collections.foundation.testbed.tests.support.tiny_histories import COUNT, has_order, history


@pytest.mark.parametrize("name", sorted(SUBJECTS.keys() - {"auctions"}))
def test_the_first_answer_is_the_one_that_a_brute_force_judge_finds(name):
    subject, (checker,) = SUBJECTS[name], checkers_of(MODELS[name]).values()
    for seed in range(COUNT // 10):
        operations = subject.spoilt(random.Random(seed))
        answers = sorted((one for one in operations if one.answered), key=lambda one: one.complete_ns)
        for count, answer in enumerate(answers, 1):
            rest = [one for one in operations if one not in answers[:count] and one.outcome != "fail"]
            prefix = answers[:count] + [replace(one, outcome="info") for one in rest]
            if not has_order(prefix, subject.step, subject.initial):
                assert explanation_of("r0-1", checker, operations).first.op == answer.op, f"seed {seed}"
                break


def test_a_failure_that_involves_several_keys_is_explained():
    opened, read = history(("open", 5, 0, 1), ("accounts", {"revision": 3, "accounts": {}}, 2, 3))
    checker = checkers_of(MODELS["auctions"])["money-conserved"]
    explanation = explanation_of("r0-1", checker, [opened, replace(read, key="all", phase="final")])
    assert (explanation.at_s, explanation.cause) == (3, "it was opened but does not exist")


def test_a_crash_while_explaining_leaves_the_failure():
    operations = history(("add", 1, 0, 1), ("elements", [], 2, 3))
    check = checkers_of(MODELS["set"])["linearizable-set"](operations)
    explain(check, lambda *_: 1 / 0, operations, 0)
    assert (check.verdict, check.anomalies[0].explanation) == ("fail", None)
