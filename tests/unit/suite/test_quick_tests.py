# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What may never be left to `make test-all`."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.fault import fault_kinds

ROOT = Path(__file__).resolve().parents[3]
# Every other fault type has faults/test_fault_TYPE.py.
TESTED_ELSEWHERE = {
    "action": "labs/test_ways_in.py::test_a_role_",
    "interface": "labs/test_ways_in.py::TestTheTwinOfAPlaybook::test_it_recovers",
    "partition": "runs/test_main_job.py::test_a_partition_passes",
}


def test_every_fault_type_has_a_quick_test_on_real_nodes():
    command = [sys.executable, "-m", "pytest", "--collect-only", "-q", "-m", "not slow", "tests/integration"]
    quick = subprocess.check_output(command, cwd=ROOT, text=True)
    tests = [TESTED_ELSEWHERE.get(kind, f"faults/test_fault_{kind}.py::") for kind in fault_kinds()]
    assert [test for test in tests if test not in quick] == []


@pytest.mark.parametrize("folder", ["judge", "checks", "releases"])
def test_no_test_of_the_judge_or_of_earlier_releases_is_slow(folder):
    files = list((ROOT / "tests/unit" / folder).glob("test_*.py"))
    assert files
    assert [file.name for file in files if "mark.slow" in file.read_text()] == []
