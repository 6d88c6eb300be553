# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A chain goes on only after an episode that has left nothing behind, and remembers its keys."""

from __future__ import annotations

import json
import random
from dataclasses import replace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.workload import workload_class
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign import earlier_keys
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.chain import (
    MOST_FILLER_BYTES,
    can_be_chained,
    extended,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.diagnosis import Diagnosis, Topic
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.verdict import judge
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.earlier_keys import (
    EARLIER,
    EarlierKeys,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import NOT_RESTARTED
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.read_back import Loss
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.outcome import Outcome
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.outcome_verdict import outcome_of
from ansible_collections.foundation.testbed.tests.support import small_run
from ansible_collections.foundation.testbed.tests.support.clusters import with_every_system
from ansible_collections.foundation.testbed.tests.support.synthetic_run import Shape, write_run


@pytest.fixture
def folder(tmp_path):
    return write_run(tmp_path, Shape(duration_s=30, rate_per_s=40, cut_s=5, heal_s=8))


def test_a_chain_has_the_length_that_its_first_episode_gave_it(folder):
    judged = (Outcome(inconclusive="too little load"), *judge(folder, plant=False))
    second = extended(extended(None, 3, *judged), 20, *judged)
    assert (len(second.earlier), extended(second, 20, *judged), extended(None, 1, *judged)) == (2, None, None)


SPOILERS = {
    "a failure": lambda outcome, _results, _records: outcome.failures.update(lost=""),
    "a hang": lambda outcome, _results, _records: setattr(outcome.machine, "was_asked_again", True),
    "a fault without an end": lambda _outcome, results, _records: setattr(
        results.faults[0], "reverted_s", None
    ),
    "an undecided key": lambda _outcome, results, _records: setattr(results.checks[0].detail, "undecided", 1),
    "an incomplete history": lambda _outcome, _results, records: records.history_parts.clear(),
    "an allowed loss of a set": lambda _outcome, results, _records: results.losses.append(
        Loss(check="linearizable-set", count=1, from_s=5, to_s=5, is_allowed=True)
    ),
    "a missing record": lambda _outcome, _results, records: records.problems.append("missing"),
    "an agent's error": lambda _outcome, _results, records: records.ledger.append({"event": "error"}),
}


@pytest.mark.parametrize("what", SPOILERS)
def test_a_chain_ends_after(folder, what):
    SPOILERS[what](*(judged := (Outcome(), *judge(folder, plant=False))))
    assert extended(None, 20, *judged) is None


@pytest.mark.parametrize(
    ("kinds", "topic", "is_down", "goes_on"),
    [
        ([NOT_RESTARTED], Topic.NOT_RESTARTED, False, True),
        ([NOT_RESTARTED], Topic.NOT_RESTARTED, True, False),
        ([NOT_RESTARTED], None, False, False),
        ([NOT_RESTARTED, "outage"], Topic.NOT_RESTARTED, False, False),
        (["server down"], Topic.NOT_ENABLED, False, False),
    ],
)
def test_a_unit_without_a_restart_policy_ends_no_chain_if_it_runs_again(
    folder, kinds, topic, is_down, goes_on
):
    outcome = Outcome(failures=dict.fromkeys(kinds, ""))
    outcome.explanations.diagnoses = dict.fromkeys(kinds, Diagnosis(cause="a setting", topic=topic))
    results, records = judge(folder, plant=False)
    results.down = ["n1"] * is_down
    assert bool(extended(None, 20, outcome, results, records)) == goes_on


def test_a_chain_ends_before_its_large_values_fill_a_small_disk(folder):
    results, records = judge(folder, plant=False)
    writes = sum(one.f != "read" and one.outcome != "fail" for one in records.operations)
    load = records.plan.load[0].model_copy(update={"value_size": int(0.4 * MOST_FILLER_BYTES / writes)})
    records.plan = records.plan.model_copy(update={"load": [load]})
    second = extended(extended(None, 20, Outcome(), results, records), 20, Outcome(), results, records)
    assert second and extended(second, 20, Outcome(), results, records) is None


def test_other_options_need_a_reset(folder):
    chain = extended(None, 20, Outcome(), *judge(folder, plant=False))
    assert chain.admits(chain.last) and not chain.admits(small_run.plan(role_variables={"etcd_beat": 1}))


def test_the_system_and_every_workload_must_allow_chains(monkeypatch):
    cluster, plan = with_every_system(), small_run.plan()
    monkeypatch.setattr(workload_class("set", "etcd"), "can_be_chained", False)
    allowing, mixed = replace(cluster, chaining=["etcd"]), small_run.plan(load=[{}, {"workload": "set"}])
    assert can_be_chained(plan, allowing) and not can_be_chained(plan, cluster)
    assert not can_be_chained(mixed, allowing)


def test_a_users_workload_does_not_inherit_the_permission():
    general = workload_class("set", "etcd")
    assert general.promising("eventual").can_be_chained and not type("Own", (general,), {}).can_be_chained


def test_keys_are_not_read_again_under_a_promise_that_allows_lost_writes():
    lists = workload_class("list_append", "etcd")
    assert [each for each in lists.promises if lists.promising(each).forbids_losses()] == [
        "strict serializable"
    ]


@pytest.mark.parametrize("seed", range(40))
def test_a_sample_is_bounded_has_the_oldest_key_and_is_complete_if_it_can_be(seed):
    rng, (load,) = random.Random(seed), small_run.plan().load
    most = rng.choice([1, 20, 3000])
    earlier = [
        EarlierKeys(episode=f"e{place}", namespace="", load=load, keys=keys)
        for place in range(rng.randint(1, 20))
        if (keys := {f"k{key}": (rng.randint(1, most), None) for key in range(rng.randint(1, 30))})
    ]
    chosen = earlier_keys.sample(earlier, seed)

    def fits(sources):
        writes = [count for each in sources for count, _expected in each.keys.values()]
        return len(writes) == 1 or (
            len(writes) <= earlier_keys.MOST_KEYS and sum(writes) <= earlier_keys.MOST_WRITES
        )

    assert fits(chosen) and (chosen == earlier) == fits(earlier)
    assert chosen[0].episode == "e0" and "k0" in chosen[0].keys


def follow(folder, **report):
    """Make a run follow itself, with this report of its earlier keys; returns its outcome."""
    (source,) = earlier_keys.sample(extended(None, 2, Outcome(), *judge(folder, plant=False)).earlier, 1)
    (folder / "earlier.json").write_bytes(EARLIER.dump_json([source]))
    run, (load,) = (json.loads((folder / name).read_text()) for name in ("run.json", "load.json"))
    key = {"episode": source.episode, "workload": "register", "key": next(iter(source.keys))}
    own = {"reads": len(source.keys), "unread": [], "lacking": [], "still_arriving": False}
    own |= {name: [key | each] if isinstance(each, dict) else each for name, each in report.items()}
    (folder / "run.json").write_text(json.dumps(run | {"follows": source.episode}))
    (folder / "load.json").write_text(json.dumps([load | {"earlier": own}]))
    return outcome_of(*judge(folder, plant=False))


def test_lost_old_data_is_the_same_kind_of_failure_as_lost_new_data(folder):
    outcome = follow(folder, lacking={"node": "n1", "value": None, "invoke_ns": 1, "complete_ns": 2})
    assert list(outcome.failures) == ["lost"] and "the earlier episode" in outcome.failures["lost"]


def test_an_old_key_without_an_answer_is_a_hang(folder):
    assert follow(folder, unread={}).hung


@pytest.mark.parametrize("report", [{"reads": 0}, {"lacking": 7}])
def test_a_damaged_report_is_no_pass(folder, report):
    assert follow(folder, **report).inconclusive


def test_an_episode_passes_only_with_the_file_of_its_earlier_keys(folder):
    assert not follow(folder).inconclusive
    (folder / "earlier.json").unlink()
    assert outcome_of(*judge(folder, plant=False)).inconclusive == "incomplete records"
