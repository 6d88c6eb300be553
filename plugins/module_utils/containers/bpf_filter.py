# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run a command that may use bpf(2) only as a container runtime does, for its rules on devices.

Such a command cannot attach a program to the kernel's own code, or change one that this machine has loaded.
A node's boot runs the text of this file, so it imports only the standard library.

Usage: bpf_filter.py COMMAND ARGUMENT...
"""

from __future__ import annotations

import ctypes
import errno
import os
import signal
import sys
from collections.abc import Sequence

LIBRARY = "libseccomp.so.2"
# Create a map, load a program, attach it to a control group, detach it, and three ways to ask.
ALLOWED_COMMANDS = (0, 5, 8, 9, 13, 15, 16)
OTHER_ARCHITECTURES = {"x86_64": b"x86", "aarch64": b"arm"}
# From seccomp.h.
ACT_ALLOW = 0x7FFF0000
ACT_ERRNO = 0x50000
ATTRIBUTE_BAD_ARCHITECTURE = 2
ATTRIBUTE_NO_NEW_PRIVILEGES = 3
EQUAL = 4
GREATER = 6


class Comparison(ctypes.Structure):
    """libseccomp's `scmp_arg_cmp`."""

    _fields_ = (
        ("argument", ctypes.c_uint),
        ("operator", ctypes.c_int),
        ("value", ctypes.c_uint64),
        ("second_value", ctypes.c_uint64),
    )


def restrict() -> None:
    """Load the filter for this process and all that it starts; raises OSError."""
    library = ctypes.CDLL(LIBRARY)
    library.seccomp_init.restype = ctypes.c_void_p
    rules = ctypes.c_void_p(library.seccomp_init(ACT_ALLOW))
    statuses = [
        library.seccomp_attr_set(rules, ATTRIBUTE_NO_NEW_PRIVILEGES, 0),  # sudo must still work
        library.seccomp_attr_set(rules, ATTRIBUTE_BAD_ARCHITECTURE, ACT_ALLOW),
    ]
    if other := OTHER_ARCHITECTURES.get(os.uname().machine):
        statuses.append(library.seccomp_arch_add(rules, library.seccomp_arch_resolve_name(other)))
    last = max(ALLOWED_COMMANDS)
    refused = [
        (GREATER, last),
        *((EQUAL, command) for command in range(last) if command not in ALLOWED_COMMANDS),
    ]
    call = library.seccomp_syscall_resolve_name(b"bpf")
    for operator, command in refused:
        comparison = ctypes.byref(Comparison(0, operator, command, 0))
        statuses.append(library.seccomp_rule_add_array(rules, ACT_ERRNO | errno.EPERM, call, 1, comparison))
    if any(statuses) or library.seccomp_load(rules):
        raise OSError("the kernel does not take the filter for bpf(2)")


def main(command: Sequence[str]) -> None:
    """Become the command, without the signals that Python ignores."""
    restrict()
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
    os.execvp(command[0], list(command))


if __name__ == "__main__":
    main(sys.argv[1:])
