# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The libvirt daemon that the testbed starts on a machine without systemd."""

from __future__ import annotations

import contextlib
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.lab.command import run
from ansible_collections.foundation.testbed.plugins.module_utils.vms import libvirt

pytestmark = [pytest.mark.lab, pytest.mark.safety]


def test_the_daemon_does_not_hold_a_disk_that_another_lab_unmounts(tmp_path):
    if not libvirt.needs_daemon():
        pytest.skip("libvirt is already running")
    disk = tmp_path / "disk"
    with contextlib.ExitStack() as cleanup:
        run(["mount", "--make-shared", "-t", "tmpfs", "lab", str(tmp_path)])
        cleanup.callback(run, ["umount", "--recursive", str(tmp_path)])
        disk.mkdir()
        run(["mount", "-t", "tmpfs", "disk", str(disk)])
        cleanup.callback(libvirt.stop)
        libvirt.ensure()
        run(["umount", str(disk)])
        assert str(disk) not in Path(f"/proc/{libvirt.our_daemon()}/mounts").read_text(encoding="utf-8")
        assert "qemu.conf" not in Path("/proc/mounts").read_text(encoding="utf-8")
