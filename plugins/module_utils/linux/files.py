# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read and write small files safely while other processes do the same or remove them."""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Optional


def write_text(path: Path, text: str, durable: bool = False, mode: Optional[int] = None) -> None:
    """Replace a file atomically; `durable` also syncs it to disk before returning."""
    fresh = path.with_name(f".{path.name}.new")
    try:
        fresh.write_text(text, encoding="utf-8")
        if mode is not None:
            fresh.chmod(mode)
        if durable:
            sync(fresh)
        fresh.replace(path)
    except OSError:  # for example a full disk: leave no partial file
        fresh.unlink(missing_ok=True)
        raise
    if durable:  # the folder entry too
        sync(path.parent)


def write_json(path: Path, data: Any, durable: bool = False) -> None:
    """Replace a JSON file, as `write_text` does."""
    write_text(path, json.dumps(data, sort_keys=True), durable)


@contextlib.contextmanager
def lock_file(path: Path) -> Iterator[None]:
    """Wait for the exclusive lock of a file, and hold it. The file and its folders are created."""
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("w") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield


@contextlib.contextmanager
def lock_folder(folder: Path) -> Iterator[None]:
    """Wait for the exclusive lock of a folder, and hold it. The folder is created."""
    folder.mkdir(parents=True, exist_ok=True)
    handle = os.open(folder, os.O_RDONLY)
    try:
        fcntl.flock(handle, fcntl.LOCK_EX)
        yield
    finally:
        os.close(handle)


def sync(path: Path) -> None:
    """Sync a file, or the entries of a folder, to disk; raises OSError."""
    handle = os.open(path, os.O_RDONLY)
    try:
        os.fsync(handle)
    finally:
        os.close(handle)


def text_of(path: Path) -> str:
    """Return the text of a file; empty if it cannot be read, such as that of a process that has ended."""
    try:
        return path.read_text(encoding="utf-8", errors="replace")
    except OSError:
        return ""


def read_json(path: Path) -> Any:
    """Return the content of a JSON file, or None if there is none; raises ValueError for invalid JSON."""
    try:
        return json.loads(path.read_text(encoding="utf-8"))
    except FileNotFoundError:
        return None


def read_all(folder: Path, pattern: str = "*.json") -> list[Any]:
    """Return the contents of the JSON files in a folder, sorted by name; skips missing and invalid ones."""
    contents = []
    for path in sorted(folder.glob(pattern)):
        with contextlib.suppress(ValueError):
            contents.append(read_json(path))
    return [each for each in contents if each is not None]


class Lines:
    """A file to which whole lines are appended, so that several processes can write and a kill loses none.

    While the disk is full, lines are kept in memory, in order.
    """

    def __init__(self, path: Path):
        self.path = path
        self._unwritten = b""
        self._lock = threading.Lock()

    def append(self, record: Any) -> None:
        """Append one record as JSON; never raises OSError."""
        with self._lock:
            self._unwritten += (json.dumps(record) + "\n").encode()
            with contextlib.suppress(OSError):
                self._write()

    @property
    def whole(self) -> bool:
        """Whether every line has reached the file."""
        return not self._unwritten

    def flush(self) -> None:
        """Write the lines that are still in memory; raises OSError if that fails."""
        with self._lock:
            self._write()

    def _write(self) -> None:
        descriptor = os.open(self.path, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
        try:
            while self._unwritten:
                self._unwritten = self._unwritten[os.write(descriptor, self._unwritten) :]
        finally:
            os.close(descriptor)

    def mend(self) -> None:
        """Remove a partial last line after a power cut; no other process may be writing."""
        with contextlib.suppress(FileNotFoundError):
            os.truncate(self.path, self.path.read_bytes().rfind(b"\n") + 1)

    def records(self) -> list[dict[str, Any]]:
        """Return the records in the file; skips partial lines, which a power cut may leave."""
        if not self.path.exists():
            return []
        records = (_record(line) for line in self.path.read_bytes().split(b"\n"))
        return [record for record in records if record is not None]


def _record(line: bytes) -> Optional[dict[str, Any]]:
    try:
        record = json.loads(line)
    except ValueError:
        return None
    return record if isinstance(record, dict) else None
