# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A generator reads the keys of earlier episodes again, and the judge decides from its report."""

from __future__ import annotations

from collections import Counter

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.load import earlier
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules import history
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.earlier_keys import EarlierKeys
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import JudgedCheck
from ansible_collections.foundation.testbed.tests.support.machine_load import IDLE, STARVED, readings
from ansible_collections.foundation.testbed.tests.support.small_run import PLAN, by_rule, plan
from load_fake_client import Client, Completion
from load_support import ENDPOINTS

ALL = [1, 2, 3]


@pytest.fixture
def judged(run, monkeypatch):
    """A function that runs a load after a set; `answer(node, attempt)` is the set, or None for an error."""
    monkeypatch.setattr(earlier, "PAUSE_S", 0.01)

    def call(answer, promise=None, timeout_s=0.3, machine=IDLE):
        terms = {"promise": promise, "replicas": ENDPOINTS} if promise else {}
        (load,) = plan(load=[{"workload": "set", "clients": [{"endpoints": ENDPOINTS}], **terms}]).load
        source = EarlierKeys(episode="e0", namespace="old/", load=load, keys={"k": (3, {"": ALL})})
        asked = Counter()

        class Old(Client):
            def apply(self, f, key, value):
                if (f, key) != ("elements", "old/k"):
                    return super().apply(f, key, value)
                asked[self.node] += 1
                held = answer(self.node, asked[self.node])
                return Completion("fail" if held is None else "ok", held, None, self.node)

        sources = [source.model_dump(exclude_unset=True)]
        summary = run(Old, duration_s=0.05, final_read_timeout_s=timeout_s, earlier=sources).summary
        planned = plan(load=[{"workload": "set"}], monitor={**PLAN["monitor"], "endpoints": {"n1": ""}})
        records = {"load": [summary], "earlier": [source], "cpu": readings(planned.hosts, *machine)}
        records["run"] = {"provider": "container"}
        own = JudgedCheck(name="linearizable-set", verdict="unknown")
        _own, check = by_rule(history, planned, [own], **records).parts(JudgedCheck)
        return check

    return call


@pytest.mark.parametrize("promise", [None, "eventual"])
def test_an_intact_key_passes_even_with_a_write_that_came_late(judged, promise):
    assert judged(lambda *_: [4, *ALL], promise).verdict == "pass"


@pytest.mark.parametrize("promise", [None, "eventual"])
def test_missing_elements_are_lost(judged, promise):
    check = judged(lambda *_: [2], promise)
    assert (check.verdict, check.kinds) == ("fail", {"lost": 2})
    assert check.reason.startswith(
        "2 of 3 acknowledged writes of earlier episodes were lost. Key e0/k: it was"
    )


@pytest.mark.parametrize(("promise", "verdict"), [(None, "fail"), ("eventual", "pass")])
def test_only_a_weak_promise_allows_a_stale_answer(judged, promise, verdict):
    assert judged(lambda _node, attempt: ALL * (attempt > 2), promise, timeout_s=30).verdict == verdict


def test_a_key_that_one_node_lacks_has_diverged(judged):
    assert judged(lambda node, _attempt: ALL * (node != "n3"), "eventual").kinds == {"diverged": 1}


def test_a_starved_machine_may_be_why_writes_are_missing_under_a_weak_promise(judged):
    assert judged(lambda *_: [], "eventual", machine=STARVED).verdict == "unknown"


def test_writes_that_are_still_arriving_are_not_lost(judged):
    check = judged(lambda _node, attempt: [1 + attempt % 2], "eventual")
    assert check.verdict == "unknown" and "still arriving" in check.reason


@pytest.mark.parametrize("answer", [None, 7])
def test_a_key_without_a_usable_answer_is_undecided(judged, answer):
    check = judged(lambda *_: answer)
    assert check.verdict == "unknown" and check.reason.startswith("1 of 1 keys undecided")


def test_a_read_is_repeated_until_it_is_answered(judged):
    assert judged(lambda _node, attempt: ALL if attempt > 2 else None, timeout_s=30).verdict == "pass"
