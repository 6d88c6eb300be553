# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Descriptors that `os` cannot open in a Python built for old systems, such as conda-forge's."""

from __future__ import annotations

import ctypes
import os

PIDFD_OPEN = 434
"""The number of the system call on x86 and Arm. The C library has a function for it only since 2.36."""
MFD_CLOEXEC = 1
_LIBC = ctypes.CDLL(None, use_errno=True)


def open_memory_file(name: str) -> int:
    """Return the descriptor of a new file that is on no disk; raises OSError."""
    return _checked(_LIBC.memfd_create(name.encode(), MFD_CLOEXEC))


def open_process(pid: int) -> int:
    """Return a descriptor that becomes readable when the process ends; raises OSError."""
    return _checked(_LIBC.syscall(PIDFD_OPEN, pid, 0))


def _checked(descriptor: int) -> int:
    if descriptor < 0:
        number = ctypes.get_errno()
        raise OSError(number, os.strerror(number))
    return descriptor
