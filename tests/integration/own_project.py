# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The `testbed` command in the folder of another project."""

from __future__ import annotations

import contextlib
import os
import subprocess
import sys

from ansible_collections.foundation.testbed.plugins.plugin_utils.project import command
from support import PLAYBOOK_TIMEOUT_S, ROOT, left_on_machine, traces_on_machine


def call(folder, *arguments, status=0, timeout_s=PLAYBOOK_TIMEOUT_S):
    done = subprocess.run(
        [sys.executable, "-m", command.__name__, *arguments],
        cwd=folder, env={**os.environ, "PYTHONPATH": str(ROOT / ".collections")}, text=True, check=False,
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        timeout=timeout_s,
    )  # fmt: skip
    assert done.returncode == status, done.stdout
    return done.stdout


@contextlib.contextmanager
def cluster(folder, name):
    before = traces_on_machine(name)
    try:
        yield call(folder, "up", "-i", name)
    finally:
        call(folder, "down", "-i", name)
    assert left_on_machine(before, name) == []
