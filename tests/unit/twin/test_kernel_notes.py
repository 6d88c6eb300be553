# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a user is told about the kernel that a twin's containers do not have."""

from __future__ import annotations

import json

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import read_run
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.without_effect import (
    describe_settings,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.summary import verdict_table
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.outcome_verdict import outcome_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin import kernel_limits
from ansible_collections.foundation.testbed.tests.support.small_run import judge
from ansible_collections.foundation.testbed.tests.support.synthetic_run import Shape, write_run
from hypothesis import given
from hypothesis import strategies as st

ANYTHING = st.recursive(
    st.none() | st.integers() | st.text(), lambda inner: st.lists(inner) | st.dictionaries(st.text(), inner)
)


def test_each_setting_is_named_once_with_its_hosts():
    assert describe_settings({"a": ["vm.x", "vm.y"], "b": ["vm.x"], "c": []}) == (
        "2 kernel settings would need `provider: vm` to take effect: vm.x on a and b; vm.y on a."
    )


@given(ANYTHING)
def test_whatever_hosts_report_becomes_one_printable_line(reported):
    assert describe_settings(reported).isprintable()


def test_the_settings_are_a_note_of_a_run_and_a_remark_of_an_episode_but_change_no_verdict(tmp_path):
    folder = write_run(tmp_path / "run", Shape(rate_per_s=50.0))
    before = judge(folder)
    names = [f"vm.setting_{number}" for number in range(60)]
    state = json.loads((folder / "run.json").read_text())
    (folder / "run.json").write_text(json.dumps({**state, "without_effect": {"n1": names}}))
    results = judge(folder)
    assert results.verdict == before.verdict
    assert results.notes == [describe_settings({"n1": names}), *before.notes]
    assert "note    60 kernel settings" in verdict_table(results)
    assert results.notes[0] in outcome_of(results, read_run(folder)).remarks.values()


@pytest.mark.parametrize(
    ("action", "message", "limit"),
    [
        ("community.general.modprobe", "", kernel_limits.MODULES),
        ("command", "modprobe: FATAL: Module dummy not found in directory", kernel_limits.MODULES),
        ("command", "swapon: /swapfile: swapon failed: Operation not permitted", kernel_limits.SWAP),
        ("shell", "sh: 1: cannot create /sys/kernel/mm/x: Read-only file system", kernel_limits.KERNEL_FILES),
        ("shell", "cannot create /proc/sys/vm/swappiness: Read-only file system", kernel_limits.KERNEL_FILES),
        ("copy", "Destination /sys/kernel/mm/transparent_hugepage not writable", kernel_limits.KERNEL_FILES),
        ("command", "sysctl: cannot stat /proc/sys/vm/swapiness: No such file or directory", ""),
        ("shell", "modprobe dummy; false\nnon-zero return code", ""),
        ("command", "could not create session key: operation not permitted", kernel_limits.CONTAINERS),
        ("command", "unable to join session keyring: Operation not permitted", kernel_limits.CONTAINERS),
        ("", "crun: create keyring `4f2a`: Operation not permitted", kernel_limits.CONTAINERS),
        ("", "bpf_prog_query(BPF_CGROUP_DEVICE) failed: operation not permitted", kernel_limits.CONTAINERS),
        ("", "crun: create keyring `4f2a`: Disk quota exceeded", ""),
        ("command", "docker: chown /data: operation not permitted", ""),
        ("community.general.snap", 'Failed to find required executable "snap"', kernel_limits.SNAPS),
        ("copy", "/mnt/data: Read-only file system", ""),
    ],
)
def test_vms_are_proposed_only_for_what_needs_a_kernel(action, message, limit):
    assert kernel_limits.beyond_containers(action, message) == limit
