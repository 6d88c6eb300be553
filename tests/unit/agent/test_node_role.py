# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The role `node` on an existing host, as docs/reference/faults.md applies it."""

from __future__ import annotations

import re

import pytest
from ansible_collections.foundation.testbed.tests.support.fake_modules import ROOT, run_ansible

PAGE = (ROOT / "docs/reference/faults.md").read_text(encoding="utf-8")
MODULES = ("baremetal_host", "enrolment", "install_agent", "services")


@pytest.mark.slow
def test_a_plain_inventory_with_a_testbed_id_is_enough(tmp_path):
    """Regression: it needed variables that only a testbed's own inventory has."""
    (inventory,) = re.findall(r"```ini\n(.*?)```", PAGE, re.S)
    (arguments,) = re.findall(r"^ansible -i hosts.ini all -b (-m include_role .*)$", PAGE, re.M)
    command = ["ansible", "all", "--limit", "db1", *arguments.split()]
    done, called = run_ansible(tmp_path, inventory, command, dict.fromkeys(MODULES, False))
    assert called == list(MODULES), done.stdout + done.stderr
    assert done.returncode == 0, done.stdout
