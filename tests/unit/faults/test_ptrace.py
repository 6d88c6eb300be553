# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
from __future__ import annotations

import subprocess
import sys

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.tracing import ptrace

# Runs in a process of its own, as a tracer waits for any child.
SLOW_TRACER = """
import os, runpy, subprocess, sys, time, types
ptrace = types.SimpleNamespace(**runpy.run_path(sys.argv[1]))
calls = {subprocess.Popen("yes", stdout=subprocess.DEVNULL).pid: 0 for _ in range(8)}
try:
    assert all(map(ptrace.attach, calls))
    for _ in range(1000):
        for pid, _status in ptrace.wait():
            calls[pid] += 1
            ptrace.resume(pid)
        if min(calls.values()) >= 20:
            break
        time.sleep(0.005)
    print(min(calls.values()))
finally:
    for pid in calls:
        os.kill(pid, 9)
"""


@pytest.mark.skipif(bool(ptrace.obstacle()), reason="needs ptrace")
def test_a_slow_tracer_serves_every_busy_process():
    assert int(subprocess.check_output([sys.executable, "-c", SLOW_TRACER, ptrace.__file__])) >= 20
