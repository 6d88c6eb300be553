# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The `acknowledged` check on real nodes: a correct server, and one with planted defects."""

from __future__ import annotations

import json
import shutil

import pytest
import yaml
from ansible_collections.foundation.testbed.tests.support.oci_images import debian_layers, write_image
from judging import last_campaign
from own_project import call, cluster
from support import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.slow]
CHECKS = {
    "served": {"http": "http://server/", "within": "2s"},
    "stored": {"in": "server", "command": "cat /orders", "within": "2s"},
}
POST = "import sys, urllib.request as web; print(web.urlopen(sys.argv[1], bytes(), 2).read().decode())"
KILL = {"type": "process", "action": "kill", "hold": True, "nodes": ["server"], "at": "2s", "for": "1s"}


def edit(path, **keys):
    path.write_text(yaml.safe_dump(yaml.safe_load(path.read_text()) | keys))


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    """A running project with a server and two customers. Nothing resets it between runs."""
    folder = tmp_path_factory.mktemp("told")
    write_image(folder / "python.tar", debian_layers())
    shutil.copytree(ROOT / "tests/integration/images/acknowledging", folder / "app")
    same = {"image": "docker-archive:python.tar"}
    services = {
        "server": same | {"command": "python3 /app/server.py", "volumes": ["./app:/app:ro"], "expose": [80]},
        "customer": same | {"command": "sleep infinity", "init": True, "deploy": {"replicas": 2}},
    }
    (folder / "compose.yaml").write_text(yaml.safe_dump({"services": services}))
    call(folder, "new", "told", "--compose", "compose.yaml", "--load", "true")
    assert "# acknowledged: {" in (folder / "roles/told/system.yml").read_text()
    edit(folder / "inventories/told/cluster.yml", subnet="10.77.185.0/24")
    edit(folder / "roles/told/system.yml", acknowledged=CHECKS)
    edit(folder / "scenarios/told_killed.yml", duration="5s", excuse_starvation=False)
    with cluster(folder, "told"):
        yield folder


def curl(defect):
    return f"curl -fsS -m 2 -X POST server/{defect}/$TESTBED_ID"


def run(folder, load, status, conditions=()):
    """Return the results of both checks in a run."""
    edit(folder / "roles/told/system.yml", load=load)
    edit(folder / "scenarios/told_killed.yml", conditions=list(conditions))
    call(folder, "run", "told_killed", status=status)
    checks = json.loads((folder / "runs/latest/results.json").read_text())["named_checks"]
    assert len(checks) == len(CHECKS)
    return checks


@pytest.mark.parametrize("defect", ["loses", "doubles"])
def test_one_lost_or_doubled_order_fails_and_the_story_has_its_request(project, defect):
    for check in run(project, curl(defect), 10):
        _totals, violation = check["output"].splitlines()
        assert violation.split()[0].endswith("-7")
    page = (project / "runs/latest/report.html").read_text()
    assert "&lt;b&gt;stored&lt;/b&gt; 7" in page


@pytest.mark.parametrize("defect", ["truncates", "refuses"])
def test_truncated_ids_or_no_success_decide_nothing(project, defect):
    assert {check["verdict"] for check in run(project, curl(defect), 11)} == {"unknown"}


def test_a_correct_server_passes_with_failed_commands_of_several_hosts_and_users(project):
    load = {"in": "customer", "users": 2, "command": f"python3 -c '{POST}' http://server/none/$TESTBED_ID"}
    assert all(check["is_seen"] for check in run(project, load, 0, [KILL]))


def test_a_search_notices_the_loss_of_what_an_earlier_episode_has_acknowledged(project):
    edit(project / "roles/told/system.yml", load=curl("forgets_earlier"))
    edit(
        project / "scenarios/told_killed.yml", search={"faults": ["pause"], "episode": "4s", "max_faults": 1}
    )
    call(project, "search", "told_killed", "--budget", "5m", "--fail-fast", status=10)
    assert any(finding.is_of_check and finding.chained > 1 for finding in last_campaign(project).findings)
