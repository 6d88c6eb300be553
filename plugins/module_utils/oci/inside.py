# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Look at and change files and mounts as the container's processes see them."""

from __future__ import annotations

import contextlib
import ctypes
import errno
import os
import re
import signal
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Callable, Optional, TypeVar

from ..linux import processes
from ..waiting import wait_until
from .installed import HOSTS, SPEC, UNIT, main_process

Result = TypeVar("Result")
CLONE_FS, CLONE_NEWNS = 0x200, 0x20000
MS_RDONLY, MS_NODEV, MS_REMOUNT, MS_BIND, MNT_DETACH = 0x1, 0x4, 0x20, 0x1000, 0x2
START_S = 10
_LIBC = ctypes.CDLL(None, use_errno=True)


def _call(name: str, *arguments: Any) -> int:
    result: int = getattr(_LIBC, name)(*(ctypes.c_long(a) if isinstance(a, int) else a for a in arguments))
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result


def _call_inside(function: Callable[[], Result]) -> Optional[Result]:
    """Call a function in a thread with the container's mounts; None if no container runs.

    The function must neither import nor start anything: that would come from the image.
    """

    def enter(namespace: int) -> Result:
        _call("unshare", CLONE_FS)
        _call("setns", namespace, CLONE_NEWNS)
        return function()

    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        if process := main_process():
            with Path(f"/proc/{process.pid}/ns/mnt").open("rb") as file, ThreadPoolExecutor(1) as thread:
                return thread.submit(enter, file.fileno()).result()
    return None


def inside(function: Callable[[], Result]) -> Optional[Result]:
    """Return a function's result with the container's mounts; None after an error or if none runs."""
    with contextlib.suppress(OSError, RuntimeError):  # a node may have no thread left
        return _call_inside(function)
    return None


def sees(path: Path) -> bool:
    """Whether a file has the same words in the container as on the node; also true on a node without one."""
    own = inside(path.read_bytes)
    source = HOSTS if path == Path("/etc/hosts") and HOSTS.exists() else path
    return not SPEC.exists() if own is None else own.split() == source.read_bytes().split()


def set_read_only(path: str, read_only: bool) -> None:
    """Mount a path of the container on itself, or remove that mount; raises OSError or RuntimeError.

    A container copies the node's mounts when it starts, and crun keeps later changes from it.
    """
    if not wait_until(lambda: main_process() or not processes.of_units([UNIT]), START_S, 0.02):
        raise RuntimeError(f"the container has neither started nor ended within {START_S} s")
    _call_inside(lambda: _set_read_only(os.fsencode(path), read_only))


def _set_read_only(path: bytes, read_only: bool) -> None:
    if bool(os.statvfs(path).f_flag & os.ST_RDONLY) == read_only:
        return
    if read_only:
        _call("mount", path, path, None, MS_BIND, None)
    try:
        _call("mount", None, path, None, MS_REMOUNT | MS_BIND | MS_NODEV | MS_RDONLY * read_only, None)
        if not read_only:
            _call("umount2", path, MNT_DETACH)
    except OSError as error:
        if read_only or error.errno != errno.EINVAL:  # no mount point: another fault covers a parent
            raise


def ignores_sigterm(units: list[str]) -> bool:
    """Whether the units have a container whose only process has no handler, and so gets no signal."""
    with contextlib.suppress(OSError):
        process = main_process() if UNIT in units else None
        if process and len(processes.of_units([UNIT])) <= 2:  # with the log's relay
            status = Path(f"/proc/{process.pid}/status").read_bytes()
            masks = re.findall(rb"(?m)^Sig(?:Cgt|Blk):\s(\w+)", status)
            return not any(int(mask, 16) >> (signal.SIGTERM - 1) & 1 for mask in masks)
    return False
