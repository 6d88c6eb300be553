# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A slow and a faulty service each fail their own stage of a pipeline."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.kind import Kind
from support import (
    HERE,
    ROOT,
    Lab,
    left_on_machine,
    nothing_left_of,
    own_inventory,
    record,
    traces_on_machine,
)

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.safety]
SLOW = {
    "name": "slow",
    "system": "foundation",
    "duration": "10s",
    "workload": {"type": "registry", "rate": 20, "operation_timeout": "5s"},
    "options": {"faulty": "slow_answers"},
    "excuse_starvation": False,
}
STALE = {
    **yaml.safe_load((HERE / "scenarios/registry_partition.yml").read_text()),
    "options": {"faulty": "registry_local_reads"},
}
STAGES = [
    {"name": "Performance", "cluster": "cluster", "scenarios": ["slow.yml"], "required": False},
    {"name": "Chaos", "cluster": "cluster", "scenarios": ["stale.yml"]},
    {"name": "Publish", "commands": ["true"]},
]


@pytest.mark.alone
def test_each_stage_fails_for_its_own_reason_and_only_a_required_one_stops_the_rest(tmp_path):
    pipeline = {"name": "Planted Bugs", "stages": [{**stage, "time_limit": "7m"} for stage in STAGES]}
    for name, content in {"slow": SLOW, "stale": STALE, "pipeline": pipeline}.items():
        (tmp_path / f"{name}.yml").write_text(yaml.safe_dump(content))
    (tmp_path / "cluster").mkdir()
    lab = Lab(own_inventory(ROOT / "inventories/ci", 7, tmp_path / "cluster"), tmp_path / "runs")
    with nothing_left_of(lab):
        before = traces_on_machine(lab.testbed_id)
        outcome = lab.playbook("pipeline", "-e", f"pipeline={tmp_path / 'pipeline.yml'}")
        assert left_on_machine(before, lab.testbed_id) == []

    assert outcome.status == 10, outcome.output[-3000:]
    (folder,) = lab.runs_dir.glob("*-pipeline")
    assert record(folder, "pipeline.json")["left_over"] == []
    slow, stale, _publish = stages = record(folder, "pipeline.json")["stages"]
    assert [stage["outcome"] for stage in stages] == ["fail", "fail", "not run"]
    missed = [criterion["name"] for step in slow["steps"] for criterion in step["missed"]]
    assert missed == ["average_response_time", "p95_response_time"]
    assert "linearizable-registry" in stale["reason"]


def test_a_stage_runs_the_findings_and_then_searches(tmp_path):
    fixed = yaml.safe_load((HERE / "scenarios/minikv/early_commit.yml").read_text())
    fixed |= {"options": {}, "finding": {"kind": "lost", "failed": 20, "runs": 20}}
    stage = {"name": "Search", "time_limit": "12m", "cluster": "cluster", "regress": ["all"]}
    stage["searches"] = [{"scenario": "minikv_early_commit", "budget": "110s"}]
    (tmp_path / "findings").mkdir()
    for name, content in {"findings/fixed": fixed, "pipeline": {"name": "p", "stages": [stage]}}.items():
        (tmp_path / f"{name}.yml").write_text(yaml.safe_dump(content))
    lab = Lab(own_inventory(ROOT / "inventories/minikv", 7, tmp_path / "cluster"), tmp_path / "runs")

    with nothing_left_of(lab):
        outcome = lab.playbook("pipeline", "-e", f"pipeline={tmp_path / 'pipeline.yml'}")
    assert outcome.status == 10, outcome.output[-3000:]
    (folder,) = lab.runs_dir.glob("*-pipeline")
    regress, search = record(folder, "pipeline.json")["stages"][0]["steps"]
    assert (regress["verdict"], search["verdict"]) == ("pass", "fail")
    assert Kind("lost").title in search["reason"] and (folder / "1-search" / search["report"]).exists()
