# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Move Antithesis's native library to where its SDKs do not look for it.

An SDK that finds the library at its usual path reports to it, and the library writes no file. Removing it
would stop the programs that are linked to it, so it moves beside the C library, where the loader finds it by
name. It stays if anything needs its full path; the run is then `unknown` (`checks/lost_assertions.py`).
"""

from __future__ import annotations

import contextlib
import os
import shutil
import stat
import struct
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import BinaryIO, Callable, Optional

NAME = "libvoidstar.so"
LIBRARY = f"/usr/lib/{NAME}"
LOADER_FOLDERS = {
    "/usr/lib/x86_64-linux-gnu/libc.so.6": "/usr/lib/x86_64-linux-gnu",
    "/lib/x86_64-linux-gnu/libc.so.6": "/lib/x86_64-linux-gnu",
    "/usr/lib64/libc.so.6": "/usr/lib64",
    "/lib/ld-musl-x86_64.so.1": "/usr/local/lib",
}
"""A folder that the loader searches, by the image's C library. Antithesis runs only on x86-64."""

ELF_64 = b"\x7fELF\x02\x01"
_HEADER = struct.Struct("<32xQ14xHH")
_SEGMENT = struct.Struct("<I4xQQ8xQ")
_DYNAMIC_ENTRY = struct.Struct("<qQ")
PT_LOAD, PT_DYNAMIC = 1, 2
DT_NEEDED, DT_STRTAB = 1, 5
MAX_ENTRIES = 1000


def move_aside(resolve: Callable[[str], Path], environment: Mapping[str, str]) -> None:
    """Move the library if that breaks nothing; `resolve` finds a path of a container that has not started."""
    library = resolve(LIBRARY)
    entry = resolve("/usr/lib") / NAME  # unlike `library`, this may be a link
    folder = _loader_folder(resolve)
    if not library.is_file() or folder is None or folder == entry.parent:
        return
    if _is_preloaded(resolve, environment) or _is_linked_by_path(resolve("/")):
        return
    folder.mkdir(parents=True, exist_ok=True)
    if library != folder / NAME:
        (folder / NAME).unlink(missing_ok=True)
        shutil.copyfile(library, folder / NAME)
        (folder / NAME).chmod(0o755)
    entry.unlink()


def _loader_folder(resolve: Callable[[str], Path]) -> Optional[Path]:
    for c_library, folder in LOADER_FOLDERS.items():
        if resolve(c_library).is_file():
            return resolve(folder)
    return None


def _is_preloaded(resolve: Callable[[str], Path], environment: Mapping[str, str]) -> bool:
    preload = resolve("/etc/ld.so.preload")
    if preload.is_file() and NAME.encode() in preload.read_bytes():
        return True
    return any(f"/{NAME}" in value for value in environment.values())


def _is_linked_by_path(root: Path) -> bool:
    for folder, _subfolders, names in os.walk(root):
        for name in names:
            path = Path(folder, name)
            mode = path.lstat().st_mode
            if stat.S_ISREG(mode) and (mode & 0o111 or ".so" in name):
                with path.open("rb") as file:
                    if any(needed.endswith(f"/{NAME}".encode()) for needed in needed_libraries(file)):
                        return True
    return False


def needed_libraries(file: BinaryIO) -> Iterator[bytes]:
    """Yield the libraries that a 64-bit ELF file is linked to; nothing for any other file."""

    def read(offset: int, size: int) -> bytes:
        file.seek(offset)
        return file.read(size)

    if read(0, len(ELF_64)) != ELF_64:
        return
    with contextlib.suppress(struct.error, OSError, OverflowError, ValueError):
        table, step, count = _HEADER.unpack(read(0, _HEADER.size))
        places = (table + number * step for number in range(min(count, MAX_ENTRIES)))
        segments = [_SEGMENT.unpack(read(place, _SEGMENT.size)) for place in places]
        entries: list[tuple[int, int]] = []
        for kind, offset, _address, size in segments:
            if kind == PT_DYNAMIC:
                dynamic = read(offset, min(size, MAX_ENTRIES * _DYNAMIC_ENTRY.size))
                entries = list(_DYNAMIC_ENTRY.iter_unpack(dynamic))
        strings = dict(entries).get(DT_STRTAB, -1)
        for kind, offset, address, size in segments:
            if kind == PT_LOAD and address <= strings < address + size:
                for tag, value in entries:
                    if tag == DT_NEEDED:
                        yield read(offset + strings - address + value, 4096).partition(b"\0")[0]
                return
