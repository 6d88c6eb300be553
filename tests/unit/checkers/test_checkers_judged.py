# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The checkers agree with a judge that tries every order of a tiny history.

`make bench BENCH=agreement` tries 100,000 histories of each.
"""

from __future__ import annotations

import random
from typing import Any

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.workload import workload_class
from ansible_collections.foundation.testbed.tests.support.agreement import COMPARISONS
from ansible_collections.foundation.testbed.tests.support.gaps import thinned
from ansible_collections.foundation.testbed.tests.support.named_anomalies import PLANTED, is_named
from ansible_collections.foundation.testbed.tests.support.subjects import SUBJECTS
from ansible_collections.foundation.testbed.tests.support.tiny_histories import (
    COUNT,
)

WITH_RULES = ["set", "queue", "counter", "lock"]


def checker_of(name: str) -> Any:
    (check,) = workload_class(name, "etcd").checkers().values()
    return check


@pytest.mark.parametrize("name", WITH_RULES)
def test_the_operations_of_an_anomaly_prove_it(name: str) -> None:
    subject, check, verdicts = SUBJECTS[name], checker_of(name), set()
    for seed in range(COUNT):
        operations = subject.spoilt(random.Random(seed))
        result = check(operations)
        verdicts.add(result.verdict)
        for anomaly in result.anomalies:
            numbers = {one.op for one in anomaly.operations}
            proof = [one for one in operations if one.op in numbers]
            assert check(proof).verdict == "fail", f"seed {seed}"
    assert verdicts == {"pass", "unknown", "fail"}


@pytest.mark.parametrize("name", WITH_RULES)
def test_a_correct_object_never_fails_even_if_operations_are_missing(name: str) -> None:
    check = checker_of(name)
    for seed in range(COUNT):
        operations = SUBJECTS[name].correct(random.Random(seed))
        assert check(operations).verdict != "fail", f"seed {seed}"
        assert check(thinned(operations, seed), gaps=True).verdict != "fail", f"seed {seed}"


@pytest.mark.parametrize("name", COMPARISONS)
def test_a_checker_agrees_with_the_judge(name: str) -> None:
    checker, judge = zip(*map(COMPARISONS[name], range(COUNT)), strict=True)
    assert checker == judge and len(set(judge)) > 1


@pytest.mark.parametrize(("name", "anomaly"), PLANTED)
def test_a_planted_anomaly_gets_its_name(name: str, anomaly: str) -> None:
    assert [seed for seed in range(10) if not is_named(name, anomaly, seed)] == []
