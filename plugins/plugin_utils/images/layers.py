# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check a layer before a program unpacks or converts it."""

from __future__ import annotations

from collections import deque
from hashlib import sha256
from itertools import takewhile
from pathlib import Path
from posixpath import normpath

from ...module_utils.values import quoted
from . import tar_stream
from .allowance import LEAST_FILE_BYTES, Allowance

# umoci 0.4 takes these for orders to delete a folder or its parent, even at the top of an image.
BAD_WHITEOUTS = (".wh..", ".wh...")


def check_layer(path: Path, allowance: Allowance) -> str:
    """Count what a layer unpacks to, and return the digest of its tar file; raises ValueError or OSError."""
    digest, counted = sha256(), Allowance(allowance.limit, allowance.used)
    with tar_stream.decompressed(path) as file:

        def read(count: int) -> bytes:
            digest.update(data := file.read(count))
            counted.take(len(data))
            return data

        _count_entries(read, allowance)
        while read(tar_stream.CHUNK):
            pass
    allowance.used = max(allowance.used, counted.used)  # headers and trailing bytes can outweigh the files
    return f"sha256:{digest.hexdigest()}"


def _count_entries(read: tar_stream.Read, allowance: Allowance) -> None:
    previous = [""]
    for entry in tar_stream.entries(read):
        parts = normpath(f"/{entry.name}").split("/")
        if parts[-1] in BAD_WHITEOUTS:
            raise ValueError(f"a layer has {quoted(entry.name)}, which would delete the folder around it")
        allowance.take(
            max(entry.size, LEAST_FILE_BYTES) + _new_folders(parts[:-1], previous) * LEAST_FILE_BYTES
        )
        deque(tar_stream.content(read, entry.stored), maxlen=0)
        previous = parts


def _new_folders(folders: list[str], previous: list[str]) -> int:
    """Return how many folders of a path the previous entry has not already created."""
    shared = takewhile(lambda pair: pair[0] == pair[1], zip(folders, previous, strict=False))
    return len(folders) - len(list(shared))
