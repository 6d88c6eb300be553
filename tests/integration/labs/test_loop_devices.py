# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A node's disk can be mounted where /dev has no file for the next loop device, as in a container."""

from __future__ import annotations

import os
import subprocess
import sys

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.containers import disk
from support import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.slow]
BARE_DEV = 'mount -t tmpfs dev /dev && mknod /dev/null c 1 3 && mknod /dev/loop-control c 10 237 && exec "$@"'
MOUNT = f"""
from {disk.__name__} import NodePaths, Path, make, mount, unmount
make(paths := NodePaths(Path.cwd()), 2**25)
mount(paths)
unmount(paths)
"""


def test_a_missing_loop_device_is_created(tmp_path):
    command = [
        "unshare",
        "--mount",
        "--propagation=private",
        "sh",
        "-c",
        BARE_DEV,
        "sh",
        sys.executable,
        "-c",
        MOUNT,
    ]
    subprocess.run(
        command, cwd=tmp_path, env={**os.environ, "PYTHONPATH": str(ROOT / ".collections")}, check=True
    )
