# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Look at files and mounts as the container's processes see them."""

from __future__ import annotations

import contextlib
import ctypes
import os
import re
import signal
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Callable, Optional, TypeVar

from ..linux import processes
from .installed import SPEC, UNIT, main_process

Result = TypeVar("Result")
CLONE_FS, CLONE_NEWNS = 0x200, 0x20000
# These system calls have the same numbers on all common processors.
OPEN_TREE, MOVE_MOUNT, MOUNT_SETATTR = 428, 429, 442
AT_FDCWD, AT_EMPTY_PATH, OPEN_TREE_CLONE, MOVE_MOUNT_F_EMPTY_PATH, MOUNT_ATTR_RDONLY = -100, 0x1000, 1, 4, 1
_LIBC = ctypes.CDLL(None, use_errno=True)


def _call(name: str, *arguments: Any) -> int:
    result: int = getattr(_LIBC, name)(*(ctypes.c_long(a) if isinstance(a, int) else a for a in arguments))
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result


def inside(function: Callable[[], Result]) -> Optional[Result]:
    """Call a function in a thread with the container's mounts; None after an OSError or if none runs.

    The function must neither import nor start anything: that would come from the image.
    """

    def enter(namespace: int) -> Result:
        _call("unshare", CLONE_FS)
        _call("setns", namespace, CLONE_NEWNS)
        return function()

    with contextlib.suppress(OSError, RuntimeError):  # a node may have no thread left
        if process := main_process():
            with Path(f"/proc/{process.pid}/ns/mnt").open("rb") as file, ThreadPoolExecutor(1) as thread:
                return thread.submit(enter, file.fileno()).result()
    return None


def sees(path: Path) -> bool:
    """Whether the container has the node's own file at a path; also true on a node without one."""
    own = inside(path.stat)
    return os.path.samestat(own, path.stat()) if own else not SPEC.exists()


def _set_attributes(folder: int, path: bytes, switch_on: int, switch_off: int) -> int:
    attributes = (ctypes.c_uint64 * 4)(switch_on, switch_off)
    return _call("syscall", MOUNT_SETATTR, folder, path, AT_EMPTY_PATH, attributes, ctypes.sizeof(attributes))


def bind_read_only(path: str) -> None:
    """Mount a path on itself, read-only from the start: a later change would not reach the container."""
    tree = _call("syscall", OPEN_TREE, AT_FDCWD, os.fsencode(path), OPEN_TREE_CLONE | os.O_CLOEXEC)
    try:
        _set_attributes(tree, b"", MOUNT_ATTR_RDONLY, 0)
        _call("syscall", MOVE_MOUNT, tree, b"", AT_FDCWD, os.fsencode(path), MOVE_MOUNT_F_EMPTY_PATH)
    finally:
        os.close(tree)


def make_writable(path: str) -> None:
    """Make the container's mount at one of its paths writable, for the processes that still use it."""
    inside(lambda: _set_attributes(AT_FDCWD, os.fsencode(path), 0, MOUNT_ATTR_RDONLY))


def ignores_sigterm(units: list[str]) -> bool:
    """Whether the units have a container whose only process has no handler, and so gets no signal."""
    with contextlib.suppress(OSError):
        process = main_process() if UNIT in units else None
        if process and len(processes.of_units([UNIT])) <= 2:  # with the log's relay
            status = Path(f"/proc/{process.pid}/status").read_bytes()
            masks = re.findall(rb"(?m)^Sig(?:Cgt|Blk):\s(\w+)", status)
            return not any(int(mask, 16) >> (signal.SIGTERM - 1) & 1 for mask in masks)
    return False
