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
from typing import Optional

from . import own_limits, own_proc
from .kernel_settings import COPIES, LEAKING_KEYS, OWN_KEYS, STATE, TUNED_FOLDERS, Kernel

FOLDER = Path("/", STATE)
REFRESH_S = 1.0
ONLINE_PROCESSORS = Path("/sys/devices/system/cpu/online")
"""The C library counts the processors in this file."""
APPARMOR_SWITCH = Path("/sys/module/apparmor/parameters/enabled")
"""If this file says Y, systemd tries to load profiles, which a container cannot."""
# Flags of mount(2).
READ_ONLY = 1
REMOUNT = 32
BIND = 4096
PRIVATE = 262144


def mount_all() -> None:
    """Put the node's own files over the machine's, and open its own kernel settings; raises OSError."""
    FOLDER.mkdir(exist_ok=True)
    _mount_limits()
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
    _overwrite("online", _online())
    _bind(FOLDER / "online", ONLINE_PROCESSORS, READ_ONLY)
    _overwrite("apparmor", "N\n")
    _bind(FOLDER / "apparmor", APPARMOR_SWITCH, READ_ONLY)
    for pattern in TUNED_FOLDERS:
        for folder in Path("/").glob(pattern):
            copy = Path(f"/{COPIES}{folder}")
            copy_kernel_folder(folder, copy)
            _bind(copy, folder, 0)


def _mount_limits() -> None:
    """Let a node that has cgroup v2 on a machine with v1 read its limits and counters, which lie in v1."""
    if not Path("/sys/fs/cgroup/cgroup.controllers").exists():
        return
    for line in Path("/proc/self/cgroup").read_text(encoding="utf-8").splitlines():
        controllers = line.split(":")[1]
        if {"memory", "cpu", "pids"} & set(controllers.split(",")):
            place = FOLDER / "groups" / controllers
            place.mkdir(parents=True, exist_ok=True)
            _mount(Path("cgroup"), place, 0, b"cgroup", controllers.encode())
            _mount(place, place, BIND | REMOUNT | READ_ONLY)


def copy_kernel_folder(original: Path, copy: Path) -> None:
    """Copy a folder of /sys with its present values; the kernel allows no overlay on it."""
    copy.mkdir(parents=True, exist_ok=True)
    for entry in os.scandir(original):
        target = copy / entry.name
        if entry.is_dir(follow_symlinks=False):
            copy_kernel_folder(Path(entry.path), target)
        elif entry.is_file(follow_symlinks=False):
            target.touch(entry.stat().st_mode & 0o777)
            with contextlib.suppress(OSError):  # some can only be written
                target.write_bytes(Path(entry.path).read_bytes())
            os.utime(target, (0, 0))


def _online() -> str:
    return ",".join(map(str, sorted(os.sched_getaffinity(1)))) + "\n"


def keep_fresh() -> None:
    """Write the memory's figures every second, and the processors when their limit changes; never returns."""
    shown_cpus = None
    while True:
        _overwrite("meminfo", _meminfo())
        if (cpus := own_limits.cpu_limit()) != shown_cpus:
            _overwrite("cpuinfo", own_proc.cpuinfo(_machine("cpuinfo"), cpus))
            _overwrite("online", _online())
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


def _mount(
    source: Path, target: Path, flags: int, kind: Optional[bytes] = None, options: Optional[bytes] = None
) -> None:
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.mount(bytes(source), bytes(target), kind, ctypes.c_ulong(flags), options) != 0:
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
