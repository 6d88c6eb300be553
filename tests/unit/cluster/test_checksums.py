# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The checksums by which a run notices that a role or the inventory has changed."""

from __future__ import annotations

import os
import subprocess
import sys

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.checksums import role_checksum
from ansible_collections.foundation.testbed.plugins.plugin_utils.packing.agent_archive import ROOT

FILES = {
    "db/tasks/main.yml": "- block: [{include_role: {name: base}}]\n- copy: {src: client_lib.py}",
    "db/meta/main.yml": "dependencies: [{role: acme.db.users}, db]",
    "base/tasks/main.yml": "- import_role: {name: db}",
    "users/tasks/main.yml": "{ not YAML",
}


@pytest.mark.parametrize(
    ("edited", "deploys"),
    [
        ("db/templates/db.conf.j2", True),
        ("db/files/deep/server.py", True),
        ("db/files/client_lib.py", True),
        ("base/defaults/main.yml", True),
        ("users/files/keys", True),
        ("db/files/client.py", False),
        ("db/workloads/mine.py", False),
        ("db/tasks/.main.yml.swp", False),
        ("db/files/__pycache__/client.pyc", False),
        ("other/tasks/main.yml", False),
    ],
)
def test_the_checksum_of_a_role_changes_only_with_what_it_deploys(tmp_path, edited, deploys):
    checksums = set()
    for files in (FILES, {edited: "edited"}):
        for name, text in files.items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_text(text)
        checksums.add(role_checksum(tmp_path / "db"))
    assert (len(checksums) == 2) == deploys


@pytest.mark.slow
def test_the_variables_of_hosts_are_the_same_in_every_process():
    command = [sys.executable, "-m", "ansible", "inventory", "-i", "examples/inventories/servers", "--list"]
    outputs = {
        subprocess.run(
            command, env=os.environ | {"PYTHONHASHSEED": seed, "ANSIBLE_ROLES_PATH": "examples/roles"},
            cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=True,
        ).stdout
        for seed in "12"
    }  # fmt: skip
    assert len(outputs) == 1
    assert "testbed_checksums" in outputs.pop()
