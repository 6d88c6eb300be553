# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read a tar file that may be hostile, in little memory.

`tarfile` holds headers of any size in memory, and takes a broken header for the end. It also finds other
entries than umoci does in some files. This reader follows the rules of Go's `archive/tar`, which umoci uses.
"""

from __future__ import annotations

import bz2
import contextlib
import gzip
import lzma
import re
import tarfile
import zlib
from collections.abc import Callable, Iterator
from compression import zstd
from dataclasses import dataclass
from pathlib import Path
from typing import IO, Any

from ...module_utils.values import quoted

BLOCK, CHUNK, LONGEST_NAME, MOST_EXTENSIONS = 512, 2**20, 4096, 8
GZIP = b"\x1f\x8b\x08"
OPENERS: dict[bytes, Callable[[Path], Any]] = {
    GZIP: gzip.open, b"\x28\xb5\x2f\xfd": zstd.open, b"\xfd7zXZ\0": lzma.open, b"BZh": bz2.open,
}  # fmt: skip
FILE, HARD_LINK, LINK, FOLDER, SPARSE, GLOBAL = b"0", b"1", b"2", b"5", b"S", b"g"
WITHOUT_CONTENT = b"123456"
PAX, LONG_NAME, LONG_TARGET = b"x", b"L", b"K"

Read = Callable[[int], bytes]


@dataclass(frozen=True)
class Entry:
    """A header with its extensions. `stored` bytes follow it; a sparse file unpacks to a larger `size`."""

    name: str
    kind: bytes
    target: str
    stored: int
    size: int


def compression(path: Path) -> bytes:
    """Return the magic number of a compressed file; empty for any other."""
    with path.open("rb") as file:
        return next(filter(file.read(8).startswith, OPENERS), b"")


@contextlib.contextmanager
def decompressed(path: Path) -> Iterator[IO[bytes]]:
    """Open a file that may be compressed; raises OSError or ValueError."""
    try:
        with OPENERS[magic](path) if (magic := compression(path)) else path.open("rb") as file:
            yield file
    except (EOFError, zlib.error, lzma.LZMAError, zstd.ZstdError) as error:
        raise ValueError(f"its compressed data is damaged: {error}") from None


def padded(size: int) -> int:
    """Return a size rounded up to whole blocks."""
    return size + -size % BLOCK


def content(read: Read, size: int) -> Iterator[bytes]:
    """Yield the content after a header in chunks, and skip its padding; raises ValueError."""
    for start in range(0, size, CHUNK):
        if len(chunk := read(wanted := min(CHUNK, size - start))) < wanted:
            raise ValueError("a tar file is cut short")
        yield chunk
    read(padded(size) - size)


def entries(read: Read) -> Iterator[Entry]:
    """Yield each entry; the caller must consume its content before the next. Raises ValueError."""
    extensions: dict[bytes, bytes] = {}
    count = 0
    while (block := read(BLOCK)).strip(b"\0"):
        header = _header(block)
        if header.kind not in (PAX, LONG_NAME, LONG_TARGET):
            yield header if header.kind == GLOBAL else _extended(header, extensions)
            extensions, count = {}, 0
        elif (count := count + 1) > MOST_EXTENSIONS or header.stored > CHUNK:
            raise ValueError("a tar header is too long")
        else:
            extensions[header.kind] = b"".join(content(read, header.stored))


def _header(block: bytes) -> Entry:
    try:
        header = tarfile.TarInfo.frombuf(block, "utf-8", "surrogateescape")
    except tarfile.HeaderError:
        raise ValueError("a tar header is not valid") from None
    field = block[124:136]
    size = int.from_bytes(field[1:]) if field[0] == 0x80 else _number(field.strip(b" \0"), 8)
    has_slash = block[:100].partition(b"\0")[0].endswith(b"/")
    return Entry(header.name.rstrip("/") + "/" * has_slash, block[156:157], header.linkname, size, size)


def _extended(header: Entry, extensions: dict[bytes, bytes]) -> Entry:
    pax = {key: value for key, value in dict(_records(extensions.get(PAX, b""))).items() if value}
    name = _text(extensions.get(LONG_NAME)) or _text(pax.get(b"path")) or header.name
    target = _text(extensions.get(LONG_TARGET)) or _text(pax.get(b"linkpath")) or header.target
    kind = header.kind.replace(b"\0", FOLDER if name.endswith("/") else FILE)
    stored = _number(pax[b"size"], 10) if b"size" in pax else header.stored
    if kind in WITHOUT_CONTENT:
        stored = 0
    sizes = [_number(pax[key], 10) for key in (b"GNU.sparse.size", b"GNU.sparse.realsize") if key in pax]
    if any(key.startswith(b"GNU.sparse.") for key in pax):
        name, kind = _text(pax.get(b"GNU.sparse.name")) or name, SPARSE
    return Entry(name, kind, target, stored, max([stored, *sizes]))


def _records(data: bytes) -> Iterator[tuple[bytes, bytes]]:
    """Yield the keys and values of a pax header, whose records are `LENGTH KEY=VALUE` and a line break."""
    start = 0
    while start < len(data):
        digits = data[start : start + 20].partition(b" ")[0]
        end = start + _number(digits, 10)
        key, sign, value = data[start + len(digits) + 1 : end].partition(b"=")
        if not (sign and value.endswith(b"\n")):
            raise ValueError("a tar header is not valid")
        yield key, value[:-1]
        start = end


def _number(digits: bytes, base: int) -> int:
    if not re.fullmatch(rb"\d{0,20}", digits):
        raise ValueError("a tar header is not valid")
    return int(digits or b"0", base)


def _text(data: bytes | None) -> str:
    text = (data or b"").partition(b"\0")[0].decode("utf-8", "surrogateescape")
    if len(text) > LONGEST_NAME:
        raise ValueError(f"the name {quoted(text)} is too long")
    return text
