# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A system must work again after the faults, and one that only promises to converge gets the time for it."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import Doubt
from judging import assert_judged, finding_names, judgements, last_results
from own_project import call
from shared_projects import plant_defects

pytestmark = [pytest.mark.lab, pytest.mark.slow]
CUT = {"type": "partition", "shape": "alone", "nodes": ["n3"], "at": "2s", "for": "1.5s"}
RUN, SEARCH = ["run"], ["search", "--budget=60s", "--labs=1"]
EVENTUAL = {"promise": "eventual", "final_read_timeout": "10s"}
WRITES_EVERYWHERE = {"clients": [{"to": "leader"}, {"to": "each", "mix": {"add": 1}}]}


def carry_out(folder, command, options, status, **workload):
    scenario = {
        "name": "cut", "system": "tally", "duration": "5s", "recovery_wait": "8s", "options": options,
        "excuse_starvation": False, "workload": {"type": "set", "rate": 50, **workload},
        "conditions": [CUT], "success_criteria": {"data_consistency": 1.0},
    }  # fmt: skip
    (folder / "cut.yml").write_text(yaml.safe_dump(scenario))
    call(folder, *command, "cut.yml", status=status)


@pytest.mark.parametrize(("variant", "workload"), [(None, {}), ("forwards", WRITES_EVERYWHERE)])
def test_a_correct_store_passes_with_all_its_nodes_checked(tally, variant, workload):
    plant_defects(variant)
    carry_out(tally, RUN, {}, 0, **workload)
    for rule in ("recovery", "old_keys"):
        assert judgements(last_results(tally), rule, "pass", doubt=Doubt.NOT_CHECKED) == []


@pytest.mark.parametrize(
    ("defects", "workload", "kind", "nodes"),
    [
        ("skips", {}, "replica differs", ["n3"]),
        ("locks", {}, "locked keys", ["n1", "n2", "n3"]),
        ("forwards,stops_forwarding", WRITES_EVERYWHERE, "refuses writes", ["n3"]),
    ],
)
def test_a_defect_that_a_new_key_does_not_show_fails_the_run(tally, defects, workload, kind, nodes):
    plant_defects(defects)
    carry_out(tally, RUN, {}, 10, **workload)
    assert_judged(last_results(tally), "old_keys", "fail", kind=kind, nodes=nodes)


def test_a_correct_queue_gets_time_to_deliver(tally):
    carry_out(tally, RUN, {"delay": "1500ms"}, 0, **EVENTUAL)


def test_a_queue_that_is_still_delivering_is_unknown(tally):
    carry_out(tally, RUN, {"delay": "13s"}, 11, **EVENTUAL)
    assert_judged(last_results(tally), "history", "unknown", excused_by="arriving writes")


@pytest.mark.parametrize(
    ("defect", "workload", "finding"),
    [
        ("read_only", {}, "no-writes"),
        ("unavailable", {}, "no-reads"),
        ("stops_applying", {}, "stuck-replica"),
        ("drops", EVENTUAL, "data-loss"),
        ("repeats", EVENTUAL, "duplicate"),
    ],
)
def test_a_search_with_the_default_faults_finds_each_defect(tally, defect, workload, finding):
    plant_defects(defect)
    carry_out(tally, SEARCH, {}, 10, **workload)
    assert any(name.startswith(finding) for name in finding_names(tally))
