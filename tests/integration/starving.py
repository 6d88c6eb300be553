# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Busy loops that starve one lab."""

from __future__ import annotations

import contextlib
import os

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.lab import cgroup
from ansible_collections.foundation.testbed.tests.support.busy_loops import busy_loops


@contextlib.contextmanager
def starved_lab(testbed_id):
    """Run busy loops beside the nodes of a lab, with 20 times a node's weight for each processor.

    They take the lab's own share of the machine, so other labs hardly notice.
    """
    (hierarchy,) = cgroup.cpu_hierarchies()
    lab = hierarchy.mount_point / cgroup.LABS_GROUP / testbed_id
    if not lab.is_dir():
        pytest.skip("systemd manages the control groups of this machine")
    group = lab / "_loops"
    group.mkdir()
    try:
        name, most = cgroup.WEIGHTS[hierarchy.version]
        weight = int((group / name).read_text()) * 20 * len(os.sched_getaffinity(0))
        (group / name).write_text(str(min(weight, most)))
        with busy_loops() as pids:
            for pid in pids:
                (group / "cgroup.procs").write_text(str(pid))
            yield
    finally:
        group.rmdir()
