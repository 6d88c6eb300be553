# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A server that does not come back fails its run, and a suite resets the system before the next one."""

from __future__ import annotations

import pytest
import yaml
from support import record

pytestmark = pytest.mark.lab
SCENARIO = {
    "name": "short", "system": "etcd", "duration": "12s", "recovery_wait": "10s", "workload": {"rate": 30},
    "success_criteria": {"data_consistency": 1},
}  # fmt: skip
KILL = {"type": "process", "action": "kill", "nodes": ["n1"], "at": "2s", "for": "2s"}


@pytest.mark.slow
def test_a_server_that_cannot_start_again_fails_and_is_reset_for_the_next_scenario(whole, tmp_path):
    """The running etcd does not notice that it could no longer open its database."""
    for name, conditions in (
        ("killed", [KILL]),
        ("bridge", [{"type": "partition", "shape": "bridge", "at": "2s", "for": "4s"}]),
    ):
        (tmp_path / f"{name}.yml").write_text(yaml.safe_dump({**SCENARIO, "conditions": conditions}))
    whole.on("n1", "chmod 0 /var/lib/etcd/testbed/member/snap/db")
    before = set(whole.runs_dir.glob("2*"))
    outcome = whole.playbook("run", "-e", f"scenario={tmp_path}/killed.yml,{tmp_path}/bridge.yml")
    killed, bridge = (
        record(folder, "results.json") for folder in sorted(set(whole.runs_dir.glob("2*")) - before)[:2]
    )
    assert (outcome.status, killed["verdict"], bridge["verdict"]) == (10, "fail", "pass"), outcome.output[
        -4000:
    ]
    assert [(server["node"], server["exited"]) for server in killed["down"]] == [("n1", True)]
    assert "permission denied" in " ".join(killed["down"][0]["lines"])
    assert bridge["machine"]["lab"] > 0
