# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""YCSB's core workloads with etcd's client: a correct etcd passes, and one with a defect fails."""

from __future__ import annotations

import base64
import re
from collections import Counter
from pathlib import Path

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.workloads.ycsb import (
    Ycsb,
    record_of,
    version_of,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.checks import checkers_of
from ansible_collections.foundation.testbed.tests.support.fake_etcd import FakeEtcd
from ansible_collections.foundation.testbed.tests.support.simulated_load import history_of

PAGE = Path(__file__).parents[3] / "docs/reference/workloads.md"
MIXES = {
    name: yaml.safe_load(mix)
    for name, mix in re.findall(r"^\| ([A-F]), .*`(\{.*\})`", PAGE.read_text(encoding="utf-8"), re.M)
}


class Stale(FakeEtcd):
    """Every fifth read returns old data."""

    def _range(self, body):
        old = max(1, self.revision - 3) if len(self.asked) % 5 == 0 else self.revision
        return super()._range({**body, "revision": old})


class Damaging(FakeEtcd):
    """Cuts off the end of every written record."""

    def _put(self, body):
        half = base64.b64encode(base64.b64decode(body["value"])[:-100]).decode()
        return super()._put({**body, "value": half})


def run(core_workload, store, seed=1, doubtful=0.0):
    """Run a core workload on a store; return the history and what its checker concludes."""
    workload = Ycsb(0, 1)
    workload.mix = MIXES[core_workload]
    history = history_of(workload, store, seed, doubtful)
    (check,) = checkers_of(Ycsb).values()
    return history, check(history)


def loaded(keys):
    """Return a workload that has inserted its records, and their keys."""
    workload = Ycsb(0, 1)
    workload.start(keys)
    operations = [workload.choose(number, "update", "", "any") for number in range(keys)]
    for f, key, value in operations:
        workload.observe(f, key, value, "ok")
    return workload, [key for _f, key, _value in operations]


def shares(workload, f, keys):
    """Return how often each key is chosen for an operation, most often first."""
    chosen = Counter(workload.choose(len(keys) + number, f, "", "any")[1] for number in range(20_000))
    return {key: count / 20_000 for key, count in chosen.most_common()}


def test_the_page_has_all_core_workloads():
    assert list(MIXES) == list("ABCDEF")


@pytest.mark.parametrize("doubtful", [0.0, 0.3])
@pytest.mark.parametrize("core_workload", MIXES)
def test_a_correct_etcd_passes_with_and_without_lost_answers(core_workload, doubtful):
    history, result = run(core_workload, FakeEtcd(), doubtful=doubtful)
    assert (result.verdict, result.reason) == ("pass", "")
    wanted = {f.replace("latest", "record") for f in MIXES[core_workload]}
    assert wanted | {"insert"} == {one.f for one in history if one.phase == "main"}


@pytest.mark.parametrize("core_workload", "ABDF")
def test_old_records_are_found(core_workload):
    assert run(core_workload, Stale())[1].verdict == "fail"


@pytest.mark.parametrize("core_workload", "CE")
def test_damaged_records_are_found(core_workload):
    assert run(core_workload, Damaging())[1].verdict == "fail"


def test_a_record_has_a_thousand_bytes_and_reveals_its_version():
    record = record_of(1234)
    assert len(record.encode()) == 1000
    assert version_of(record) == 1234
    assert {version_of(each) for each in ("", record[:-1], record[:-1] + "!", "x" * 1000)} == {-1}


@pytest.mark.parametrize(("f", "first", "ten"), [("update", 0.038, 0.119), ("read_latest", 0.129, 0.382)])
def test_some_records_are_as_popular_as_in_ycsb(f, first, ten):
    workload, keys = loaded(1000)
    most = list(shares(workload, f, keys).values())
    assert most[0] == pytest.approx(first, abs=0.01)
    assert sum(most[:10]) == pytest.approx(ten, abs=0.02)


def test_new_records_are_read_most():
    workload, keys = loaded(10)
    assert list(shares(workload, "read_latest", keys))[:3] == keys[:-4:-1]
