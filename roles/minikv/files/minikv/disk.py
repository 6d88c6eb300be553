# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The write-ahead log: each sync appends one line, which holds a checksum and a list of records."""

from __future__ import annotations

import json
import os
from binascii import crc32

from .raft import Record


def _line_of(text: bytes) -> bytes:
    return b"%08x %s\n" % (crc32(text), text)


class Disk:
    """The file `log` in a folder."""

    def __init__(self, folder: str) -> None:
        self._file = open(f"{folder}/log", "a+b")  # noqa: PTH123, SIM115 - pathlib would slow the start
        descriptor = os.open(folder, os.O_RDONLY)
        os.fsync(descriptor)
        os.close(descriptor)

    def recover(self) -> list[Record]:
        """Return all records, and remove a torn last line; raises ValueError for earlier damage."""
        self._file.seek(0)
        records, size = [], 0
        for line in self._file:
            text = line[9:-1]
            if line != _line_of(text):
                if self._file.read(1):
                    raise ValueError(f"the log is damaged after byte {size}")
                self._file.truncate(size)
                break
            records += json.loads(text)
            size += len(line)
        os.fdatasync(self._file)  # the last process may have been killed before its sync
        return records

    def append(self, records: list[Record]) -> None:
        """Make records durable; after a power cut, all of them are there or none."""
        self._file.write(_line_of(json.dumps(records).encode()))
        self._file.flush()
        os.fdatasync(self._file)
