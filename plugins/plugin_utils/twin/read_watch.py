# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Report each file and folder that a command opens inside the seal, whichever of its programs does so."""

from __future__ import annotations

import contextlib
import ctypes
import os
import select
import struct
import threading
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

# See fanotify_init(2) and fanotify(7).
CLOEXEC, NONBLOCK, UNLIMITED_QUEUE = 0x1, 0x2, 0x10
EVENT = struct.Struct("IBBHQii")
BATCH_BYTES = 128 * EVENT.size
"""Each event takes a file descriptor until it is closed."""
POLL_S = 0.1


@dataclass
class ReadWatch:
    """A group of fanotify, to which `entering.py` adds the seal's overlays, and what it has reported."""

    descriptor: int | None
    """None if this machine's kernel has no fanotify for the testbed."""
    opened: set[Path] = field(default_factory=set)

    def is_complete(self, folder: Path) -> bool:
        """Return whether the kernel has reported on a repository. Ansible always opens something there."""
        return any(path.is_relative_to(folder) for path in self.opened)


@contextlib.contextmanager
def watching_reads() -> Iterator[ReadWatch]:
    """Yield a watch, which has all paths once the block has ended."""
    flags = os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC | os.O_LARGEFILE
    descriptor = ctypes.CDLL(None).fanotify_init(CLOEXEC | NONBLOCK | UNLIMITED_QUEUE, flags)
    if descriptor < 0:
        yield ReadWatch(None)
        return
    watch = ReadWatch(descriptor)
    has_ended = threading.Event()
    names: set[str] = set()
    thread = threading.Thread(target=_collect, args=(descriptor, names, has_ended), daemon=True)
    thread.start()
    try:
        yield watch
    finally:
        has_ended.set()
        thread.join()
        os.close(descriptor)
        watch.opened.update(map(Path, names))


def _collect(descriptor: int, names: set[str], has_ended: threading.Event) -> None:
    while select.select([descriptor], [], [], POLL_S)[0] or not has_ended.is_set():
        with contextlib.suppress(OSError):  # there is no event, or its file cannot be opened any more
            for *_header, file, _pid in EVENT.iter_unpack(os.read(descriptor, BATCH_BYTES)):
                with contextlib.suppress(OSError):
                    # The path is that inside the seal, which has the controller's files in their places.
                    names.add(str(Path(f"/proc/self/fd/{file}").readlink()))
                with contextlib.suppress(OSError):
                    os.close(file)
