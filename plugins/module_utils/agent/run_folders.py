# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The folders in /run of a twin's host. A boot loses those that a task has created."""

from __future__ import annotations

import contextlib
import os
import re
import stat
from collections.abc import Iterator, Sequence
from itertools import islice
from pathlib import Path
from typing import TypedDict

RUN = Path("/run")
MAX_DEPTH = 3
MAX_FOLDERS = 200
OF_THE_SYSTEM = re.compile(
    r"systemd|udev|user|log|mount|credentials|netns|docker|containerd|containers|libpod|podman|runc|crun"
    r"|foundation-testbed.*"
)
"""Even an empty folder in these may stand for a session, a container or a fault."""
_NAME = re.compile(r"[A-Za-z0-9_][\w.@-]{0,99}(?<!\.lock)", re.ASCII)


class Folder(TypedDict):
    """A folder, by its path below /run."""

    path: str
    uid: int
    gid: int
    mode: int


def list_folders(top: Path = RUN) -> list[Folder]:
    """Return the folders, each before those in it. Links and other file systems are not entered."""
    return list(islice(_folders_in(top, top), MAX_FOLDERS))


def _folders_in(folder: Path, top: Path) -> Iterator[Folder]:
    with contextlib.suppress(OSError):
        for path in sorted(folder.iterdir()):
            own = path.relative_to(top)
            if _is_kept(own.parts) and path.is_dir() and not path.is_symlink():
                status = path.lstat()
                mode = stat.S_IMODE(status.st_mode)
                yield Folder(path=str(own), uid=status.st_uid, gid=status.st_gid, mode=mode)
                if not os.path.ismount(path):
                    yield from _folders_in(path, top)


def _is_kept(parts: Sequence[str]) -> bool:
    is_plain = 0 < len(parts) <= MAX_DEPTH and all(map(_NAME.fullmatch, parts))
    return is_plain and not OF_THE_SYSTEM.fullmatch(parts[0])


def create_missing(folders: Sequence[Folder], top: Path = RUN) -> list[str]:
    """Create those of some folders that are missing, and return their paths."""
    created = []
    for folder in folders:
        path = top / folder["path"]
        if _is_kept(folder["path"].split("/")):
            with contextlib.suppress(OSError):  # it exists, or the boot has just created it
                path.mkdir(mode=0o700)
                os.chown(path, folder["uid"], folder["gid"])
                path.chmod(folder["mode"])
                created.append(str(path))
    return created
