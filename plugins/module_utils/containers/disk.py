# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A node's own disk: an ext4 file system in a sparse file, so that a full node cannot fill this machine.

It holds the node's upper and work folders, which overlayfs needs on one file system.
"""

from __future__ import annotations

import contextlib
import errno
import fcntl
import os
import stat
import struct
import time
from pathlib import Path
from typing import Optional

from ..lab.command import LabError, run
from ..lab.holders import with_holders
from ..lab.paths import NodePaths
from ..waiting import wait_until
from .disk_limit import DiskLimit, disk_limit

# A large value means few inodes: enough for a node, and a fault can use them all up within a second.
BYTES_PER_INODE = 131072
# A twin's hosts install their software on their disks, and one virtualenv can have 30,000 files. With this
# many inodes, `disk_fill` can still use them all up.
SERVER_INODES = 190_000
USUAL_BYTES_PER_INODE = 16384
RELEASE_S = 20.0
"""How long another process, or the kernel, may keep a node's disk in use."""
AGAIN_S = 0.2
# ioctl that stops ext4 at once, as in xfstests: data in memory no longer reaches the disk.
EXT4_IOC_SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, struct.pack("I", 2)


def server_bytes_per_inode(size_bytes: int) -> int:
    """Return the ratio that gives a twin's host about `SERVER_INODES`, within the usual range. Pure."""
    return min(max(size_bytes // SERVER_INODES, USUAL_BYTES_PER_INODE), BYTES_PER_INODE)


def make(paths: NodePaths, size_bytes: Optional[int], bytes_per_inode: int = BYTES_PER_INODE) -> None:
    """Create a node's disk: an empty file system of this size, or a plain folder; raises LabError."""
    paths.disk.mkdir(parents=True, exist_ok=True)
    if size_bytes is None or paths.disk_image.exists():
        return
    fresh = paths.disk_image.with_suffix(".new")
    with fresh.open("wb") as file:
        file.truncate(size_bytes)
    run(mkfs_command(str(fresh), bytes_per_inode))
    fresh.rename(paths.disk_image)


def mkfs_command(image: str, bytes_per_inode: int = BYTES_PER_INODE) -> list[str]:
    """Return the command that creates the file system: nothing reserved for root, the journal not zeroed.

    The inode tables are zeroed at once; the kernel would do it later and delay new files.
    """
    extended = "lazy_itable_init=0,lazy_journal_init=1,nodiscard"
    return ["mkfs.ext4", "-q", "-F", "-m", "0", "-i", str(bytes_per_inode), "-E", extended, image]


def mount(paths: NodePaths) -> None:
    """Mount the node's disk, unless it is mounted or a plain folder; raises LabError."""
    if paths.disk_image.exists() and not os.path.ismount(paths.disk):
        _mount_image(paths)
        with contextlib.suppress(LabError):  # avoids caching twice, which slows down syncs
            run(["losetup", "--direct-io=on", device(paths)])


def _mount_image(paths: NodePaths) -> None:
    command = ["mount", "-t", "ext4", "-o", "loop,noatime,discard", str(paths.disk_image), str(paths.disk)]
    while True:
        before = _loop_devices()
        try:
            run(command)
            return
        except LabError:
            if _loop_devices() <= before:  # otherwise the kernel has just added the device that was missing
                raise


def _loop_devices() -> set[Path]:
    """Return the kernel's loop devices, and create their files: /dev of a container gets no new ones."""
    devices = set()
    for folder in Path("/sys/block").glob("loop*"):
        with contextlib.suppress(OSError):
            major, minor = map(int, (folder / "dev").read_text(encoding="ascii").split(":"))
            devices.add(file := Path("/dev", folder.name))
            os.mknod(file, stat.S_IFBLK | 0o600, os.makedev(major, minor))
    return devices


def await_release(paths: NodePaths) -> None:
    """Wait until the kernel has released an unmounted disk; mounted earlier, it would keep its old state."""
    attached = ["losetup", "--noheadings", "--output=NAME", f"--associated={paths.disk_image}"]
    if not wait_until(lambda: not run(attached).strip(), RELEASE_S):
        devices, problem = run(attached).split(), f"{paths.disk_image} is still in use after {RELEASE_S:g} s"
        raise with_holders(problem, [*map(Path, devices), paths.disk, paths.root], mounted=devices)


def device(paths: NodePaths) -> str:
    """Return the mounted loop device; raises LabError if there is none."""
    return run(["findmnt", "--noheadings", "--output=SOURCE", f"--mountpoint={paths.disk}"]).strip()


def limit(paths: NodePaths, group: Optional[Path]) -> Optional[DiskLimit]:
    """Return the limit of the mounted disk, or None if it cannot have one; `group` is its node's."""
    rdev = Path(device(paths)).stat().st_rdev
    mounts = Path("/proc/mounts").read_text(encoding="utf-8")
    return disk_limit(f"{os.major(rdev)}:{os.minor(rdev)}", group, mounts)


def shut_down(paths: NodePaths) -> None:
    """Make every access to the disk fail with EIO until it is mounted again; unwritten data is lost."""
    handle = os.open(paths.disk, os.O_RDONLY)
    try:
        fcntl.ioctl(handle, EXT4_IOC_SHUTDOWN, NO_LOG_FLUSH)
    except OSError as error:
        raise LabError(
            f"the kernel refuses to shut down the file system on the disk {paths.disk}: {error}"
        ) from error
    finally:
        os.close(handle)


def fails(paths: NodePaths) -> bool:
    """Return whether creating a file on the disk fails with EIO."""
    path = paths.disk / ".asked"
    try:
        os.close(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600))
        path.unlink()
    except OSError as error:
        return error.errno == errno.EIO
    return False


def unmount(paths: NodePaths) -> None:
    """Unmount the node's disk, which detaches its loop device; raises LabError."""
    if os.path.ismount(paths.disk):
        # with cgroup v1, the limit stays on the loop device and would slow down its next user
        if paths.disk_image.exists() and (held := limit(paths, None)) is not None and held.get() is not None:
            held.set(None)
        unmount_point(paths.disk)


def unmount_point(point: Path) -> None:
    """Unmount a node's disk or root; raises LabError, which names the processes that use it.

    A process that only walks through the files, such as `find /` or a backup, is waited for.
    """
    deadline_s = time.monotonic() + RELEASE_S
    while True:
        try:
            run(["umount", str(point)])
            return
        except LabError as error:
            if time.monotonic() >= deadline_s or not os.path.ismount(point):
                raise with_holders(error, [point]) from None
        time.sleep(AGAIN_S)
