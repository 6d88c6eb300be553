# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The lock of a lab on the machine that has its files."""

from __future__ import annotations

import contextlib
import fcntl
import os
from collections.abc import Iterator
from typing import TextIO

from .paths import LabPaths


@contextlib.contextmanager
def locked(paths: LabPaths, how: int = fcntl.LOCK_EX) -> Iterator[None]:
    """Hold a lab's lock, so that another provision or destroy of the lab waits."""
    paths.state_dir.mkdir(parents=True, exist_ok=True)
    with _acquire(paths, how):
        try:
            yield
        finally:
            if not paths.home.exists():
                paths.lock.unlink(missing_ok=True)


def _acquire(paths: LabPaths, how: int) -> TextIO:
    """Acquire the lock and return its file; a file that its last holder removed does not count."""
    while True:
        lock = paths.lock.open("w")
        fcntl.flock(lock, how)
        with contextlib.suppress(FileNotFoundError):
            if os.path.samestat(os.fstat(lock.fileno()), paths.lock.stat()):
                return lock
        lock.close()
