# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Faults of 0.2 s on real nodes. `make bench BENCH=short` measures how exact they are."""

from __future__ import annotations

import json

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.paths import run_dir
from support import HERE, ad_hoc, record, wait_until

pytestmark = [pytest.mark.lab, pytest.mark.slow]


@pytest.mark.alone
def test_partitions_pauses_and_kills_of_a_fifth_of_a_second_are_proved(whole):
    """A busy machine may miss a fault, so each kind is repeated and must be proved once."""
    outcome = whole.playbook("run", "-e", f"scenario={HERE / 'scenarios/short_faults.yml'}")
    assert outcome.status in (0, 11), outcome.output[-3000:]
    faults = record(whole.newest(), "results.json")["faults"]
    proved = {fault["id"].partition("-")[0] for fault in faults if fault["proved"]}
    assert proved == {"cut", "leader", "pause", "kill"}, [fault["reason"] for fault in faults]


def test_the_kernel_starts_and_ends_an_ad_hoc_partition_between_the_probes_around_its_times(whole):
    ledger = f"cat {run_dir(ad_hoc(whole, 'n1', 'partition', 'peers=n2 for=1234ms')['run'])}/ledger.jsonl"
    wait_until(lambda: '"end"' in whole.on("n1", ledger), "the end of the fault")
    acts = {entry["event"]: entry for entry in map(json.loads, whole.on("n1", ledger).splitlines())}
    start_ns, end_ns = acts["load"]["start_wall_ns"], acts["load"]["end_wall_ns"]
    assert acts["check"]["lapses"] and end_ns - start_ns == 1_234_000_000
    for event, planned_ns in (("apply", start_ns), ("revert", end_ns)):
        edge = acts[event]
        if edge["resolution_ms"] is not None and acts["load"]["wall_ns"] < start_ns:
            last_before_ns = edge["felt_ns"] - round(edge["resolution_ms"] * 1e6)
            assert last_before_ns - 1000 <= planned_ns <= edge["wall_ns"]
