# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Notice when the assertions of this node's container do not reach the files that the testbed reads.

An empty file may mean that nothing has failed, or that an SDK reports elsewhere or not at all. Each function
here recognizes one such case by evidence that a correct setup does not leave.
"""

from __future__ import annotations

import contextlib
import os
import stat
import time
from collections.abc import Iterator
from pathlib import Path

from ..linux import processes
from ..oci import root
from ..oci.installed import ASSERTIONS, UNIT, spec_of
from ..oci.voidstar import LIBRARY
from .assertions import FOLDER_VARIABLE, SHARED
from .sighting import ALWAYS, UNABLE, Sighting

ARRIVE = "assertions reach the testbed"
CPP_MARK = b"antithesis-sdk-cpp"
CPP_MODE = 0o644
"""Of all SDKs, only the one for C++ changes the mode of its file."""
SECOND_LOOK_S = 0.5
PIECE_BYTES, MAX_PROGRAM_BYTES = 2**20, 2**30


def lost_assertions(system: str) -> Iterator[Sighting]:
    """Yield an error for each reason why assertions of the container are lost."""
    for reason in _reasons(system):
        yield Sighting(ARRIVE, ALWAYS, UNABLE, reason)


def _reasons(system: str) -> Iterator[str]:
    spec = spec_of(system)
    if not spec:
        return
    if FOLDER_VARIABLE not in spec["environment"]:
        yield f"its container was created without {FOLDER_VARIABLE}; run `testbed up`."
        return
    if root.resolve(LIBRARY).exists():
        yield (
            f"the SDKs report to {LIBRARY}, which the testbed could not move aside. "
            "Link with -lvoidstar, not by that path, and keep the library in /usr/local/lib."
        )
    file = ASSERTIONS / SHARED
    if is_buffered(file):
        time.sleep(SECOND_LOOK_S)  # a program that has just started may not have written its first line
        if is_buffered(file):
            yield "the C++ SDK keeps assertions in a buffer. Use a version that writes each one at once."
    for process in processes.of_units([UNIT]):
        if is_locked_out(process.pid, file):
            yield (
                f"{process.name} uses the C++ SDK, which reports only as root or as the service's `user`. "
                "Set `user` to the one that runs it."
            )
            return


def is_buffered(file: Path) -> bool:
    """Return whether the C++ SDK has opened the file, but left it empty or in the middle of a line."""
    with contextlib.suppress(OSError):
        status = file.lstat()
        if stat.S_ISREG(status.st_mode) and stat.S_IMODE(status.st_mode) == CPP_MODE:
            with os.fdopen(os.open(file, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), "rb") as stream:
                stream.seek(max(status.st_size - 1, 0))
                return stream.read(1) != b"\n"
    return False


def is_locked_out(pid: int, file: Path) -> bool:
    """Return whether a process has the C++ SDK, which gives up on a file whose mode it cannot change."""
    folder = processes.PROC / str(pid)
    with contextlib.suppress(OSError):  # the process may end at any time
        status = file.lstat()
        if _user_of(folder) in (0, status.st_uid) or _has_open(folder, status):
            return False
        return _contains(folder / "exe", CPP_MARK)
    return False


def _user_of(folder: Path) -> int:
    """Return the user whose rights a process has on files."""
    lines = (folder / "status").read_bytes().split(b"\n")
    return next((int(line.split()[-1]) for line in lines if line.startswith(b"Uid:")), 0)


def _has_open(folder: Path, file: os.stat_result) -> bool:
    for descriptor in (folder / "fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            if os.path.samestat(descriptor.stat(), file):
                return True
    return False


def _contains(program: Path, mark: bytes) -> bool:
    overlap = b""
    with program.open("rb") as stream:
        while stream.tell() < MAX_PROGRAM_BYTES and (piece := stream.read(PIECE_BYTES)):
            if mark in overlap + piece:
                return True
            overlap = piece[-len(mark) :]
    return False
