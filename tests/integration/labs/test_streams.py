# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Sessions follow etcd's watches through faults, and notice a store that starts its revisions again."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import Results
from own_project import call

pytestmark = [pytest.mark.lab, pytest.mark.slow]
ERASE_AT_EACH_START = (
    "printf '[Service]\\nExecStartPre=/usr/bin/find /var/lib/etcd -mindepth 1 -delete\\n' "
    "> /etc/systemd/system/etcd.service.d/erase.conf && systemctl daemon-reload"
)


def run(project, *conditions, status):
    scenario = {
        "name": "streams", "system": "etcd", "duration": "20s", "workload": {"type": "stream", "rate": 60},
        "conditions": list(conditions), "success_criteria": {"data_consistency": 1.0},
    }  # fmt: skip
    (project / "streams.yml").write_text(yaml.safe_dump(scenario))
    call(project, "run", "streams.yml", status=status)
    return Results.read(project / "runs/latest")


def test_etcd_passes_under_faults_and_fails_once_it_forgets_its_data(etcd):
    control = run(
        etcd,
        {"type": "partition", "shape": "alone", "nodes": ["n1"], "at": "2s", "for": "4s"},
        {"type": "power", "action": "crash", "nodes": ["n2"], "at": "10s", "for": "5s"},
        status=0,
    )
    assert {count.violation: count.share for count in control.would_have_caught}["a skipped event"] > 0.5
    for node in ("n1", "n2", "n3"):
        call(etcd, "ssh", node, ERASE_AT_EACH_START)
    kill_all = {"type": "process", "action": "kill", "nodes": "all", "max_down": 3, "at": "4s", "for": "2s"}
    (check,) = run(etcd, kill_all, status=10).checks
    assert {"lost", "reordered"} <= check.kinds.keys()
