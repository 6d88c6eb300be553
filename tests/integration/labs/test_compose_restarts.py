# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The containers of a Compose application come back when Docker would start them, and only then."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import (
    NOT_RESTARTED,
    SERVER_DOWN,
)
from ansible_collections.foundation.testbed.tests.support.oci_images import debian_layers, write_image
from judging import last_campaign, last_results
from own_project import call, cluster

pytestmark = [pytest.mark.lab, pytest.mark.slow]
STOPS_CLEANLY = ["sh", "-c", "trap 'exit 0' TERM; sleep infinity & wait"]
HEALTHY = {"test": ["CMD", "true"], "interval": "1s"}
COMMON = {"image": "docker-archive:image.tar", "command": STOPS_CLEANLY, "healthcheck": HEALTHY}
SERVICES = {
    "app": COMMON | {"command": "python3 -m http.server 80", "init": True, "restart": "unless-stopped"},
    "plain": COMMON,
    "twice": COMMON | {"restart": "on-failure:2"},
}


def edit(path, **keys):
    path.write_text(yaml.safe_dump(yaml.safe_load(path.read_text()) | keys))


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    folder = tmp_path_factory.mktemp("policies")
    write_image(folder / "image.tar", debian_layers())
    (folder / "compose.yaml").write_text(yaml.safe_dump({"services": SERVICES}))
    call(folder, "new", "policies", "--compose", "compose.yaml", "--load", "http://app/")
    edit(folder / "inventories/policies/cluster.yml", subnet="10.214.1.0/24", partition_tolerance=3)
    with cluster(folder, "policies"):
        yield folder


def left_down(folder, kind, conditions, duration):
    """Return the nodes of the failures of one kind in a failing run."""
    keys = {"conditions": conditions, "duration": duration, "recovery_wait": "10s"}
    edit(folder / "scenarios/policies_killed.yml", excuse_starvation=False, **keys)
    call(folder, "run", "policies_killed", status=10)
    failed = [one for one in last_results(folder).judgements if one.verdict == "fail" and kind in one.kinds]
    call(folder, "up")
    return [(node, one.at_s) for one in failed for node in one.nodes]


def test_on_failure_gives_up_after_its_restarts(project):
    kill = {"type": "process", "action": "kill", "nodes": ["app", "twice"], "for": "4s"}
    ((node, at_s),) = left_down(project, NOT_RESTARTED, [kill | {"at": f"{at}s"} for at in (2, 8, 14)], "24s")
    assert node == "twice" and at_s > 14


@pytest.mark.parametrize(("action", "expected"), [("reboot", {"plain", "twice"}), ("crash", {"plain"})])
def test_a_boot_starts_on_failure_only_after_an_unclean_end(project, action, expected):
    boot = {"type": "power", "action": action, "nodes": list(SERVICES), "at": "2s", "for": "20s"}
    assert {node for node, _at_s in left_down(project, SERVER_DOWN, [boot], "30s")} == expected


def test_the_finding_has_the_line_of_the_service_without_a_policy(project):
    call(project, "grid", "--only", "app,plain,crashed", "--labs", "1", status=10)
    summary = last_campaign(project)
    assert [cell.row for cell in summary.grid.cells if cell.has_failed] == ["plain"]
    (finding,) = summary.findings
    line = (project / "compose.yaml").read_text().splitlines().index("  plain:") + 1
    assert finding.diagnosis.unrestarted.name == "plain"
    assert finding.diagnosis.where[0].startswith(f"compose.yaml:{line} ")
