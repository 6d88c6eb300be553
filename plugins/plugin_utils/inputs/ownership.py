# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Give the files that root has written into a user's project to that user."""

from __future__ import annotations

import atexit
import contextlib
import os
import stat
import time
from collections.abc import Iterator
from pathlib import Path

HANDS_OVER = "TESTBED_HANDS_OVER"
"""Set in the environment of a command's playbook, but not in that of the playbooks that this one starts."""
RESULTS = ("runs", "findings")
"""Everything in these folders is the testbed's, also what a command that was killed has left."""
SHARED = ("inventories", "roles", "scenarios", "ansible.cfg", ".gitignore", ".testbed-schemas")
"""These files and folders may be the testbed's or the user's."""
CLOCK_TICK_S = 0.05
"""The times of files lag behind the clock by less than this."""


def hand_over_at_exit() -> None:
    """Hand over the project in which this process ends."""
    began_s = time.time() - CLOCK_TICK_S
    atexit.register(lambda: hand_over(Path(), began_s))


def hand_over(project: Path, since_s: float) -> None:
    """Give the owner of a project root's results, and root's other files that were written since then."""
    with contextlib.suppress(OSError):  # such as a file system without owners
        owner = project.stat()
        if os.geteuid() != 0 or owner.st_uid == 0:
            return
        for name in (*RESULTS, *SHARED):
            for folder, entry in _entries(project / name):
                _hand_over_entry(folder, entry, owner, 0.0 if name in RESULTS else since_s)


def _entries(top: Path) -> Iterator[tuple[int | None, str]]:
    """Yield a file or a folder with its content, each as its folder's descriptor and its name."""
    yield None, str(top)
    if top.is_dir() and not top.is_symlink():
        for _path, folders, files, descriptor in os.fwalk(top):
            yield from ((descriptor, name) for name in (*folders, *files))


def _hand_over_entry(folder: int | None, name: str, owner: os.stat_result, since_s: float) -> None:
    """Change one owner. No link is followed, and a file that has a second name elsewhere stays as it is."""
    with contextlib.suppress(FileNotFoundError):
        status = os.stat(name, dir_fd=folder, follow_symlinks=False)
        has_one_name = stat.S_ISDIR(status.st_mode) or status.st_nlink == 1
        if status.st_uid == 0 and has_one_name and status.st_mtime >= since_s:
            os.chown(name, owner.st_uid, owner.st_gid, dir_fd=folder, follow_symlinks=False)
