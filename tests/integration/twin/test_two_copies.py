# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Two worktrees of one project each have a twin, and one command at a time changes it."""

from __future__ import annotations

import json
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.exit_status import ExitStatus
from judging import last_campaign
from own_project import call, labs_below
from support import left_on_machine, traces_on_machine, wait_until

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(1800)]
NAME = "twocopies"
CLUSTER = {
    "plugin": "foundation.testbed.cluster",
    "testbed_id": NAME,
    "subnet": "10.77.162.0/24",
    "applications": ["site"],
    "allow_outages": True,
    "metrics": False,
    "twin": {"inventories": "hosts", "playbooks": "site.yml", "networks": [{"subnet": "10.77.163.0/24"}]},
    "nodes": [{"name": "web1", "interfaces": {"eth0": "10.77.163.11"}, "groups": ["web"]}],
}
SYSTEM = {
    "title": "site",
    "units": {"web": ["page"]},
    "single_points": {"web": "60s"},
    "load": {"url": "http://10.77.163.11:8080/", "rate": 10},
}
PLAY = """
- hosts: web
  gather_facts: false
  tasks:
    - copy: {content: "{{ playbook_dir | basename }}", dest: /opt/index.html}
    - copy:
        dest: /etc/systemd/system/page.service
        content: |
          [Service]
          ExecStart=/usr/bin/python3 -m http.server -d /opt 8080
          Restart=always
          [Install]
          WantedBy=multi-user.target
    - systemd: {name: page, state: started, enabled: true, daemon_reload: true}
"""
FILES = {
    "inventories/site/cluster.yml": yaml.safe_dump(CLUSTER),
    "roles/site/system.yml": yaml.safe_dump(SYSTEM),
    "hosts": "[web]\nweb1 ansible_host=10.77.163.11\n",
    "site.yml": PLAY,
}
GRID = ("grid", "--only", "crashed", "--labs", "1")


def write_worktrees(first, second):
    for name, text in FILES.items():
        (first / name).parent.mkdir(parents=True, exist_ok=True)
        (first / name).write_text(text)
    git = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"]
    for arguments in (["init"], ["add", "."], ["commit", "-m", "Add the site"], ["worktree", "add", second]):
        subprocess.run([*git, *arguments], cwd=first, check=True, capture_output=True)


def cells_of(project):
    return {cell.column: cell.state for cell in last_campaign(project).grid.cells}


@pytest.fixture
def worktrees(tmp_path):
    first, second = tmp_path / "first", tmp_path / "second"
    write_worktrees(first, second)
    yield first, second
    for lab in labs_below(tmp_path).values():
        call(tmp_path, "down", "--lab", lab["name"])


def test_two_worktrees_run_their_grids_side_by_side_and_down_in_one_leaves_the_other(worktrees, tmp_path):
    first, second = worktrees
    before = traces_on_machine(NAME[:6])  # the id of a further copy ends with this
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda project: call(project, "up"), worktrees))
        grids = [pool.submit(call, project, *GRID) for project in worktrees]
        wait_until(lambda: all(any(one.glob("runs/*-grid-*")) for one in worktrees), "both grids", 300)
        refusal = call(first, "down", status=ExitStatus.TESTBED_FAILED)
        labs = labs_below(tmp_path)
        assert [labs[name]["command"] for name in ("first", "second")] == ["testbed grid"] * 2
        assert f"pid {labs['first']['pid']}" in refusal
        for grid in grids:
            grid.result()
    assert cells_of(first) == cells_of(second) == {"no fault": "held", "crashed": "held"}

    call(first, "down")
    moved = second.rename(tmp_path / "moved")
    assert json.loads(call(moved, "status", "--json"))["cluster"] == labs["second"]["name"]
    assert call(moved, "ssh", "web1", "cat /opt/index.html") == "second"

    shutil.rmtree(moved)
    (orphan,) = labs_below(tmp_path).values()
    assert orphan["project_is_gone"]
    call(tmp_path, "down", "--lab", orphan["name"])
    assert not left_on_machine(before, NAME[:6])
