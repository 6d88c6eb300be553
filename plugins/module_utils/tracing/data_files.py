# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the files of a server's data that a system call changes."""

from __future__ import annotations

import contextlib
import ctypes
import os
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Optional

from ..linux.processes import live_thread
from .points import pattern_of

Place = tuple[Optional[int], Optional[int]]
"""The arguments of a call that name one file: a descriptor, a path, or a path relative to a descriptor."""
FD: Sequence[Place] = [(0, None)]
PATH: Sequence[Place] = [(None, 0)]
AT: Sequence[Place] = [(0, 1)]
TWO_PATHS: Sequence[Place] = [(None, 0), (None, 1)]
TWO_AT: Sequence[Place] = [(0, 1), (2, 3)]
MSYNC = 26
SYNCFS = 306
OPENAT2 = 437
MS_SYNC = 4
# By their numbers on x86-64.
SYSTEM_CALLS: dict[int, tuple[str, Sequence[Place]]] = {
    **dict.fromkeys((1, 18, 20, 40, 296, 328), ("write", FD)),  # write, its variants, sendfile
    **dict.fromkeys((275, 326), ("write", [(2, None)])),  # splice, copy_file_range
    **dict.fromkeys((74, 75, 277), ("sync", FD)),  # fsync, fdatasync, sync_file_range
    76: ("truncate", PATH), 77: ("truncate", FD), 285: ("allocate", FD),
    2: ("create", PATH), 85: ("create", PATH), 257: ("create", AT), OPENAT2: ("create", AT),
    88: ("create", [(None, 1)]), 266: ("create", [(1, 2)]),  # symlink, symlinkat
    133: ("create", PATH), 259: ("create", AT),  # mknod, mknodat
    MSYNC: ("sync", []), SYNCFS: ("sync", FD),
    **dict.fromkeys((188, 189, 197, 198), ("xattr", PATH)),  # setxattr, removexattr, and the same for links
    **dict.fromkeys((190, 199), ("xattr", FD)),
    82: ("rename", TWO_PATHS), 264: ("rename", TWO_AT), 316: ("rename", TWO_AT),
    86: ("link", TWO_PATHS), 265: ("link", TWO_AT),
    84: ("unlink", PATH), 87: ("unlink", PATH), 263: ("unlink", AT),
    83: ("mkdir", PATH), 258: ("mkdir", AT),
}  # fmt: skip
NEVER_PREVIOUS = {MSYNC, SYNCFS, *(number for number, (call, _) in SYSTEM_CALLS.items() if call == "xattr")}
"""Calls that are not the `after` of the next one. Releases up to 0.19.0 named points without seeing them."""
# The argument with the flags of each form of open.
OPEN_FLAGS = {2: 1, 257: 2, OPENAT2: 2}
AT_FDCWD, PATH_MAX = -100, 4096
# Mappings that show asynchronous writes.
RINGS = {"anon_inode:[io_uring]": "io_uring", "/[aio] (deleted)": "io_submit"}


class DataFiles:
    """The files below `paths`, but not below `ignored`. With `in_container`, both are the container's."""

    def __init__(self, paths: Sequence[str], ignored: Sequence[str] = (), in_container: bool = False):
        self._in_container, self._ignored = in_container, tuple(f"{each}/" for each in ignored)
        self._prefixes = {
            f"{form.rstrip('/')}/": f"{Path(path).name}/" * (len(paths) > 1)
            for path in paths
            for form in (path, path if in_container else os.path.realpath(path))
        }

    def name_of(self, path: str) -> str:
        """Return a file's name relative to its data path; empty if it has none. Pure."""
        path = f"{path.rstrip('/')}/"
        for folder, prefix in self._prefixes.items():
            if path.startswith(folder) and not path.startswith(self._ignored):
                return (prefix + path[len(folder) :]).strip("/") or "."
        return ""

    def changed_by(self, thread: int, number: int, *arguments: int) -> list[str]:
        """Return the files of one of the `SYSTEM_CALLS`; none unless the call changes the data."""
        try:
            names = [self.name_of(path) for path in _paths(thread, number, arguments)]
            if not any(names) or (self._in_container and Path(f"/proc/{thread}/root").samefile("/")):
                return []
        except (OSError, OverflowError):  # the call will fail too
            return []
        return [name or "elsewhere" for name in names]

    def unseen_writes(self, pid: int) -> Iterator[str]:
        """Yield the ways in which a process can write without a call that is traced."""
        with contextlib.suppress(OSError):
            for line in _mappings(live_thread(pid)):
                path = line.split(None, 5)[-1] if " rw-s " in line else ""
                if path in RINGS:
                    yield RINGS[path]
                elif path and not path.endswith(" (deleted)") and (name := self.name_of(path)):
                    yield f"mmap of {pattern_of(name)}"


def has_no_effect(thread: int, number: int, *arguments: int) -> bool:
    """Return whether a call makes a folder that exists, or removes a file that does not."""
    call, places = SYSTEM_CALLS[number]
    if call not in ("mkdir", "unlink"):
        return False
    try:
        exists = os.path.lexists(f"/proc/{thread}/root{_path(thread, arguments, *places[0])}")
    except (OSError, OverflowError):
        return False
    return exists if call == "mkdir" else not exists


def _paths(thread: int, number: int, arguments: Sequence[int]) -> list[str]:
    """Return the paths that a call may change; raises OSError or OverflowError."""
    if number == MSYNC:
        return _mapped_at(thread, arguments[0]) if arguments[2] & MS_SYNC else []
    if number in OPEN_FLAGS:
        flags = arguments[OPEN_FLAGS[number]]
        if number == OPENAT2:  # its argument points to the flags
            flags = int.from_bytes(_read_memory(thread, flags, 8), "little")
        if not flags & (os.O_CREAT | os.O_TRUNC):
            return []
    return [_path(thread, arguments, *place) for place in SYSTEM_CALLS[number][1]]


def _mapped_at(thread: int, address: int) -> list[str]:
    """Return the path of the file that is mapped at an address, if there is one."""
    for line in _mappings(thread):
        addresses, *fields = line.split(None, 5)
        start, end = (int(text, 16) for text in addresses.split("-"))
        if start <= address < end:
            return [path.removesuffix(" (deleted)") for path in fields[4:]]
    return []


def _mappings(thread: int) -> list[str]:
    return [os.fsdecode(line) for line in Path(f"/proc/{thread}/maps").read_bytes().split(b"\n") if line]


def _read_memory(thread: int, address: int, size: int) -> bytes:
    with Path(f"/proc/{thread}/mem").open("rb", 0) as memory:
        return os.pread(memory.fileno(), size, address)


def _path(thread: int, arguments: Sequence[int], descriptor: Optional[int], text: Optional[int]) -> str:
    number = AT_FDCWD if descriptor is None else ctypes.c_int(arguments[descriptor]).value
    link = f"/proc/{thread}/cwd" if number == AT_FDCWD else f"/proc/{thread}/fd/{number}"
    if text is None:
        return os.readlink(link).removesuffix(" (deleted)")  # noqa: PTH115  # pathlib is too slow here
    given = os.fsdecode(_read_memory(thread, arguments[text], PATH_MAX).partition(b"\0")[0])
    return os.path.normpath(given if given.startswith("/") else Path(link).readlink() / given)
