# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The role `lab_vm` on a controller without community.libvirt."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]


@pytest.mark.slow
def test_a_missing_collection_is_reported_before_anything_changes():
    command = ["ansible-playbook", "-i", "inventories/vm", "playbooks/provision.yml", "--check"]
    command += ["-e", "lab_vm_virt=missing.collection.virt"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, timeout=300, check=False)
    assert "bin/setup vm" in done.stdout, done.stdout + done.stderr
    assert "changed=0" in done.stdout
    assert done.returncode != 0
