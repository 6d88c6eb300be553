# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""From a search to a regression test, with Redis in another project."""

from __future__ import annotations

import shutil

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import Results
from judging import assert_judged, failed_regression, last_campaign
from own_project import call, cluster
from support import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.slow]
CLUSTER = {
    "plugin": "foundation.testbed.cluster", "testbed_id": "irdb", "subnet": "10.77.61.0/24", "node_count": 2,
    "partition_tolerance": 1, "nodes": [{"name": "n1", "applications": ["redis"]}],
}  # fmt: skip


def test_redis_with_snapshots_only_loses_writes_in_a_kill_until_it_gets_a_log(tmp_path):
    tasks = shutil.copytree(ROOT / "examples/roles/redis", tmp_path / "roles/redis") / "tasks/main.yml"
    with_log = tasks.read_text()
    tasks.write_text(with_log.replace("appendonly yes", "save 1 1"))
    (tmp_path / "inventories/irdb").mkdir(parents=True)
    (tmp_path / "inventories/irdb/cluster.yml").write_text(yaml.safe_dump(CLUSTER))
    with cluster(tmp_path, "irdb"):
        call(tmp_path, "search", "redis", "--budget", "8m", status=10)
        (finding,) = [finding for finding in last_campaign(tmp_path).findings if finding.name == "data-loss"]
        assert [finding.needs(fault) for fault in finding.faults] == [True]
        (fault,) = yaml.safe_load((tmp_path / "findings/redis-data-loss.yml").read_text())["conditions"]
        assert fault["action"] == "kill"
        call(tmp_path, "run", "findings/redis-data-loss.yml", "--repeat", "3", status=10)
        call(tmp_path, "regress", "redis-data-loss", status=10)
        assert_judged(Results.read(failed_regression(tmp_path)), "history", "fail", kind="lost")

        tasks.write_text(with_log)
        call(tmp_path, "search", "redis", "--resume", status=12)
        call(tmp_path, "regress", "redis-data-loss")
