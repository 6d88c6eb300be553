# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The program that makes a container's /proc and /sys look like those of a server; it runs in the node.

Its meminfo is an ordinary file that is written again every second. A file system in user space would be
exact, but every reader would hang or fail whenever a fault hit its process.
"""

from __future__ import annotations

import contextlib
import ctypes
import os
import time
from collections.abc import Sequence
from pathlib import Path

from . import own_limits, own_proc
from .kernel_settings import (
    APPARMOR_SWITCH,
    CHANGES,
    KERNEL_FOLDERS,
    LEAKING_KEYS,
    ONLINE_PROCESSORS,
    OWN_KEYS,
    STATE,
    Kernel,
)

FOLDER = Path("/", STATE)
REFRESH_S = 1.0
# Flags of mount(2).
READ_ONLY = 1
REMOUNT = 32
BIND = 4096
PRIVATE = 262144


def mount_all() -> None:
    """Put the node's own files over the machine's, and open its own kernel settings; raises OSError."""
    FOLDER.mkdir(exist_ok=True)
    for name in ("meminfo", "cpuinfo"):
        (FOLDER / f"machine-{name}").touch()
        _bind(Path("/proc", name), FOLDER / f"machine-{name}", READ_ONLY)
        _mount(Path("/proc", name), FOLDER / f"machine-{name}", PRIVATE)  # or the node's would cover it too
    _overwrite("cpuinfo", own_proc.cpuinfo(_machine("cpuinfo"), own_limits.cpu_limit()))
    _overwrite("meminfo", _meminfo())
    _overwrite("swaps", own_proc.NO_SWAP)
    for name in ("meminfo", "cpuinfo", "swaps"):
        _bind(FOLDER / name, Path("/proc", name), READ_ONLY)
    for key in OWN_KEYS:
        _bind(Path("/proc/sys", key), Path("/proc/sys", key), 0)
    for key in LEAKING_KEYS:
        _bind(Path("/proc/sys", key), Path("/proc/sys", key), READ_ONLY)
    for name in KERNEL_FOLDERS:
        _cover(name)
    # Otherwise, systemd would try to load profiles exactly on those machines that have AppArmor.
    _replace_kernel_file(APPARMOR_SWITCH, "N")
    _show_processors()


def _cover(name: str) -> None:
    """Let writes to a folder of /sys go to an overlay; without one, they fail."""
    upper = Path("/", CHANGES, name)
    work = FOLDER / "work" / name
    for folder in (upper, work):
        folder.mkdir(parents=True, exist_ok=True)
    with contextlib.suppress(OSError):
        layers = f"lowerdir=/{name},upperdir={upper},workdir={work}"
        _mount(Path("overlay"), Path("/", name), 0, b"overlay", layers.encode())


def _show_processors() -> None:
    """List only the processors that this container runs on; the C library counts them there."""
    _replace_kernel_file(ONLINE_PROCESSORS, ",".join(map(str, sorted(os.sched_getaffinity(1)))))


def _replace_kernel_file(name: str, value: str) -> None:
    path = Path("/", name)
    with contextlib.suppress(OSError):
        if path.exists():
            path.write_text(f"{value}\n", encoding="ascii")


def keep_fresh() -> None:
    """Write the memory's figures every second, and the processors when their limit changes; never returns."""
    shown_cpus = None
    while True:
        _overwrite("meminfo", _meminfo())
        if (cpus := own_limits.cpu_limit()) != shown_cpus:
            _overwrite("cpuinfo", own_proc.cpuinfo(_machine("cpuinfo"), cpus))
            _show_processors()
            shown_cpus = cpus
        time.sleep(REFRESH_S)


def _meminfo() -> str:
    usage = own_limits.number_of(own_limits.group_file("memory", "memory.usage_in_bytes", "memory.current"))
    stat = own_limits.group_file("memory", "memory.stat", "memory.stat") or ""
    return own_proc.meminfo(_machine("meminfo"), own_limits.memory_limit(), usage, stat)


def _machine(name: str) -> str:
    return (FOLDER / f"machine-{name}").read_text(encoding="utf-8")


def _overwrite(name: str, text: str) -> None:
    """Write a file in place, as it is mounted, and without emptying it first, as it may be read."""
    (FOLDER / name).touch(0o644)
    with (FOLDER / name).open("r+", encoding="utf-8") as file:
        file.write(text)
        file.truncate()


def _bind(source: Path, target: Path, flags: int) -> None:
    """Mount `source` at `target`, unless this kernel has no such file."""
    with contextlib.suppress(FileNotFoundError):
        _mount(source, target, BIND)
        _mount(source, target, BIND | REMOUNT | flags)


def _mount(source: Path, target: Path, flags: int, kind: bytes = b"", options: bytes = b"") -> None:
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.mount(bytes(source), bytes(target), kind or None, ctypes.c_ulong(flags), options or None) != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()), str(target))


def _print_without_effect() -> None:
    for setting in Kernel().without_effect():
        print(setting)


def main(arguments: Sequence[str]) -> int:
    """Carry out one command: mount, refresh, remember or list."""
    commands = {
        "mount": mount_all,
        "refresh": keep_fresh,
        "remember": Kernel().remember_configuration,
        "list": _print_without_effect,
    }
    commands[arguments[0]]()
    return 0
