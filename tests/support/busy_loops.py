# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Processes that keep this machine's processors busy."""

from __future__ import annotations

import contextlib
import itertools
import os
import subprocess

SPIN = ["setpriv", "--pdeathsig=KILL", "sh", "-c", "while :; do :; done"]


@contextlib.contextmanager
def busy_loops(count=None, nice=0):
    """Run so many loops, or one for each processor; yields their process ids. They die with this process."""
    processors = os.sched_getaffinity(0)
    with contextlib.ExitStack() as stack:
        pids = []
        for processor in itertools.islice(itertools.cycle(processors), count or len(processors)):
            loop = stack.enter_context(subprocess.Popen(["nice", "-n", str(nice), *SPIN]))
            stack.callback(loop.kill)
            os.sched_setaffinity(loop.pid, {processor})
            pids.append(loop.pid)
        yield pids
