# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The first program inside a seal: builds the file system, gives up privileges, and runs a command.

`seal.py` starts this file as a script, in new namespaces, so it imports only the standard library.
Usage: entering.py REQUEST_FILE

Every file system of the controller appears as an overlay. That keeps all writes in the lab's folder. It also
closes every Unix socket, such as that of an ssh master: through an overlay, a socket is another inode.
"""

from __future__ import annotations

import contextlib
import ctypes
import hashlib
import json
import os
import re
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

FAILED = 125
"""The exit status if the seal could not be built; the command has then not run."""
INSIDE = Path("/run/twin")
"""Where the command sees the folder that it shares with the controller."""
REPLACED = ("/proc", "/sys", "/dev", "/run")
DEVICES = ("null", "zero", "full", "random", "urandom", "tty")
# Enough for files, users and low ports. Without the others, root cannot mount, enter another namespace,
# load a module, set the clock or reboot.
CAPABILITIES = (
    "chown", "dac_override", "fowner", "fsetid", "kill", "setgid", "setuid",
    "net_bind_service", "net_raw", "sys_chroot", "audit_write",
)  # fmt: skip
# Flags of mount(2) and umount2(2).
READ_ONLY, NO_DEVICES, REMOUNT, BIND, DETACH = 1, 4, 32, 4096, 2
# Flags of fanotify_mark(2).
ADD_MOUNT, OPENED, OF_FOLDERS, IN_CURRENT_FOLDER = 0x11, 0x20, 0x40000000, -100
LIBC = ctypes.CDLL(None, use_errno=True)


def mount(source: str | Path, target: Path, kind: str = "", flags: int = 0, options: str = "") -> None:
    """Call mount(2); raises OSError."""
    if LIBC.mount(
        os.fsencode(source), os.fsencode(target), kind.encode(), ctypes.c_ulong(flags), options.encode()
    ):
        number = ctypes.get_errno()
        raise OSError(number, os.strerror(number), str(target))


def mount_points(mountinfo: str, hidden: Sequence[str]) -> list[Path]:
    """Return the mount points in /proc/self/mountinfo that a seal shows, outer ones first. Pure."""
    points = set()
    for line in mountinfo.splitlines():
        escaped = line.split()[4]
        point = Path(re.sub(r"\\([0-7]{3})", lambda code: chr(int(code[1], 8)), escaped))
        is_automatic = line.partition(" - ")[2].startswith("autofs ")
        if not (is_automatic or any(map(point.is_relative_to, (*REPLACED, *hidden)))):
            points.add(point)
    return sorted(points | {Path("/")})


def forget_outdated(changes: Path, original: Path, as_of: Path) -> None:
    """Remove each change to a file that the user has changed since, so that their own version shows.

    If the changes were copied from another lab, `as_of` was changed by that copying, and modified when they
    were last current.
    """
    copying = as_of.stat() if as_of.exists() else None
    for folder, _folders, names in os.walk(changes):
        for name in names:
            changed = Path(folder, name)
            with contextlib.suppress(OSError):  # the user has no such file
                changed_ns = changed.lstat().st_ctime_ns
                if copying and changed_ns <= copying.st_ctime_ns:
                    changed_ns = copying.st_mtime_ns
                if (original / changed.relative_to(changes)).lstat().st_ctime_ns > changed_ns:
                    changed.unlink()


@contextlib.contextmanager
def _by_descriptor(folder: Path) -> Iterator[str]:
    """Yield a path to a folder without the commas and colons that separate an overlay's options."""
    descriptor = os.open(folder, os.O_PATH | os.O_DIRECTORY)
    try:
        yield f"/proc/self/fd/{descriptor}"
    finally:
        os.close(descriptor)


def overlay(point: Path, layers: Path, root: Path) -> None:
    """Show a file system of the controller below `root`, with its changes in `layers`; raises OSError."""
    own = layers / hashlib.sha256(os.fsencode(point)).hexdigest()[:16]
    changes = own / "changes"
    work = own / "work"
    status = point.stat()
    work.mkdir(parents=True, exist_ok=True)
    changes.mkdir(exist_ok=True)
    changes.chmod(status.st_mode)
    os.chown(changes, status.st_uid, status.st_gid)
    forget_outdated(changes, point, layers / "as-of")
    with _by_descriptor(point) as lower, _by_descriptor(changes) as upper, _by_descriptor(work) as workdir:
        options = f"lowerdir={lower},upperdir={upper},workdir={workdir},index=off"
        mount("seal", _below(root, point), "overlay", NO_DEVICES, options)


def report_opens(watch: int, mounts: Sequence[Path]) -> None:
    """Add mounts to the controller's group of fanotify, and close that. The controller notices a failure."""
    events = ctypes.c_uint64(OPENED | OF_FOLDERS)
    for point in mounts:
        LIBC.fanotify_mark(watch, ADD_MOUNT, events, IN_CURRENT_FOLDER, os.fsencode(point))
    os.close(watch)


def _below(root: Path, path: str | Path) -> Path:
    return root / Path(path).relative_to("/")


def build_root(request: dict[str, Any]) -> tuple[Path, list[Path]]:
    """Mount the seal's file system, and return its root and the places of its overlays; raises OSError."""
    layers = Path(request["layers"])
    root = layers / "root"
    layers.mkdir(0o700, exist_ok=True)
    root.mkdir(exist_ok=True)
    mountinfo = Path("/proc/self/mountinfo").read_text(encoding="utf-8", errors="surrogateescape")
    outermost, *others = mount_points(mountinfo, request["hidden"])
    overlay(outermost, layers, root)
    overlays = [outermost]
    for point in others:
        with contextlib.suppress(OSError):  # what takes no overlay, such as FAT or a single file, stays out
            overlay(point, layers, root)
            overlays.append(point)
    for folder in ("/run", "/dev", *request["hidden"]):
        if _below(root, folder).is_dir():
            mount("seal", _below(root, folder), "tmpfs", options="mode=755")
    _mount_devices(root / "dev")
    _mount_kernel_files(root)
    _below(root, INSIDE).mkdir()
    mount(request["shared"], _below(root, INSIDE), flags=BIND)
    return root, overlays


def _mount_devices(dev: Path) -> None:
    for name in DEVICES:
        (dev / name).touch()
        mount(f"/dev/{name}", dev / name, flags=BIND)
    for name in ("pts", "shm"):
        (dev / name).mkdir()
    (dev / "shm").chmod(0o1777)
    mount("devpts", dev / "pts", "devpts", options="newinstance,ptmxmode=666")
    links = {"ptmx": "pts/ptmx", "fd": "/proc/self/fd", "stdin": "fd/0", "stdout": "fd/1", "stderr": "fd/2"}
    for name, target in links.items():
        (dev / name).symlink_to(target)


def _mount_kernel_files(root: Path) -> None:
    """Mount /proc and /sys so that no setting of the controller's kernel can be changed."""
    mount("proc", root / "proc", "proc")
    for name in ("sys", "sysrq-trigger", "irq", "bus", "fs", "acpi", "scsi"):
        path = root / "proc" / name
        if path.exists():
            mount(path, path, flags=BIND)
            mount(path, path, flags=BIND | REMOUNT | READ_ONLY)
    mount("sysfs", root / "sys", "sysfs", READ_ONLY)


def change_root(root: Path) -> None:
    """Make `root` the only file system of this mount namespace; raises OSError."""
    os.chdir(root)
    if LIBC.pivot_root(b".", b".") or LIBC.umount2(b".", DETACH):
        number = ctypes.get_errno()
        raise OSError(number, os.strerror(number), "pivot_root")
    os.chdir("/")


def replace_file(path: Path, replacement: Path) -> None:
    """Show a file of the shared folder at a path, without storing its content in the overlay."""
    path.parent.mkdir(parents=True, exist_ok=True)
    if path.is_symlink():
        path.unlink()
    if not path.exists():
        path.touch()
    mount(replacement, path, flags=BIND)


def main(request_file: str) -> None:
    """Build the seal, and become the request's command."""
    request = json.loads(Path(request_file).read_text(encoding="utf-8"))
    capabilities = ",".join(["-all", *(f"+{name}" for name in CAPABILITIES)])
    unprivileged = ["setpriv", f"--bounding-set={capabilities}", "--inh-caps=-all", "--"]
    # The shell stays the first process, which collects orphans; its end kills all that remain.
    command = [*unprivileged, "/bin/sh", "-c", '"$@"; exit $?', "seal", *request["command"]]
    try:
        root, overlays = build_root(request)
        change_root(root)
        if request["watch"] is not None:
            report_opens(request["watch"], overlays)
        for path, name in request["replaced"].items():
            replace_file(Path(path), INSIDE / name)
        os.chdir(request["folder"])
        os.execve(request["setpriv"], command, request["environment"])
    except OSError as error:
        print(f"The seal cannot be built: {error}", file=sys.stderr)
        sys.exit(FAILED)


if __name__ == "__main__":
    main(sys.argv[1])
