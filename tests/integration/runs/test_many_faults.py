# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A scenario with many faults, some overlapping or triggered by a system's state; all must be proved."""

from __future__ import annotations

import re

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import Results
from judging import judgements
from support import record

pytestmark = pytest.mark.lab


@pytest.mark.slow
def test_faults_of_all_sorts_overlap_and_are_proved_each(whole):
    """A fault on the leader leaves the other nodes idle; the node that was off comes back."""
    outcome = whole.run("many_faults")
    results = record(whole.newest(), "results.json")
    faults = {fault["id"]: fault for fault in results["faults"]}
    assert {name: fault["reason"] for name, fault in faults.items()} == dict.fromkeys(faults, "")
    assert (outcome.status, results["verdict"]) == (0, "pass"), outcome.output[-3000:]
    for name in ("kill-leader", "leader-alone"):
        evidence = faults[name]["evidence"]
        assert len(evidence["nodes"]) == 1 and len(evidence["idle"]) == 2
    assert faults["on-term"]["applied_s"] > 6, "the term changed when the leader was killed"
    journal = whole.on("n1", "journalctl --unit=etcd --output=cat --no-pager")
    times = re.findall(r'"election-timeout":"([^"]+)"', journal)
    assert "1.2s" in times and times[-1] == "1s", "as the scenario says for the run, then as before"


@pytest.mark.slow
def test_what_no_node_can_do_is_refused_with_its_name_and_reason(whole, tmp_path):
    """Containers share the host's clock, so the run ends before any change and names each node."""
    scenario = tmp_path / "clock.yml"
    scenario.write_text(
        "{name: clock, system: etcd, duration: 10s, workload: {rate: 10}, success_criteria: {error_rate: 1},"
        " conditions: [{type: clock, at: 1s, for: 5s, nodes: [n1, n2], action: step, offset: 30s}]}"
    )
    outcome = whole.playbook("run", "-e", f"scenario={scenario}")
    assert outcome.status == 12
    refusals = judgements(Results.read(whole.newest()), "ending", "unknown")
    assert [refusal.summary.split()[0] for refusal in refusals] == ["n1", "n2"]
