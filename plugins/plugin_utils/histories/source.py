# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the histories in a folder, and read the text of one, however it is compressed and encoded."""

from __future__ import annotations

import bz2
import gzip
import lzma
import os
import re
import zlib
from collections.abc import Callable
from compression import zstd
from pathlib import Path
from typing import Any

from ...module_utils.words import listed, size
from ..inputs.text import decode
from ..records.history import HistoryError

MAX_BYTES = 1 << 30
NAMES = ("history.edn", "history.jsonl", "history.json", "history.txt", "jepsen.log")
"""The files in the folder of a run that contain its history, the most complete first."""
RUN_FOLDER = re.compile(r"\d{8}T\d{6}")
"""How the name of a run's folder starts."""
_ENDINGS = ("", ".gz", ".zst", ".xz", ".bz2")
_RUN_FILES = (*(name + end for name in NAMES for end in _ENDINGS), "test.jepsen", "test.fressian")
_OPENERS: dict[bytes, Callable[[Path], Any]] = {
    b"\x1f\x8b": gzip.open, b"\x28\xb5\x2f\xfd": zstd.open, b"\xfd7zXZ\0": lzma.open, b"BZh": bz2.open,
}  # fmt: skip
_UNSUPPORTED = {
    rb"JEPSEN\0": "Jepsen's binary test.jepsen, which is not supported; give the history.edn beside it",
    rb"PK\x03\x04": "a zip archive, which is not supported; unpack it",
    rb"(?s).{257}ustar[\0 ]": "a tar archive, which is not supported; unpack it",
}


def histories_in(path: Path) -> list[Path]:
    """Return a file itself, or the history of each run in a folder, such as Jepsen's `store`."""
    if not path.is_dir():
        return [path]
    histories: dict[Path, str] = {}
    for place, _, files in os.walk(path):  # it follows no links, such as `latest`
        folder = Path(place)
        if not RUN_FOLDER.match(folder.name) and any(one in histories for one in folder.parents):
            continue  # a part of a run: `independent` repeats its history key by key
        if name := next((one for one in _RUN_FILES if one in files), None):
            histories[folder] = name
    if not histories:
        raise HistoryError(path, f"contains none of the files {listed(NAMES)}")
    return sorted(folder / name for folder, name in histories.items())


def text_of(path: Path) -> str:
    """Return the text of a file; raises HistoryError."""
    try:
        data = _content(path)
    except (OSError, EOFError, zlib.error, lzma.LZMAError, zstd.ZstdError) as error:
        raise HistoryError(path, f"cannot be read: {error}") from error
    for start, what in _UNSUPPORTED.items():
        if re.match(start, data):
            raise HistoryError(path, f"is {what}")
    if path.suffix == ".fressian":
        raise HistoryError(path, "is Fressian, which is not supported; give the history.txt beside it")
    try:
        text = decode(data)
    except UnicodeDecodeError as error:
        raise HistoryError(path, f"is not UTF-8 text, or is cut off; save it as UTF-8 ({error})") from error
    return text if "\n" in text else text.replace("\r", "\n")


def _content(path: Path) -> bytes:
    """Return the unpacked content of a file. Its size is checked before it is held in memory."""
    with path.open("rb") as raw:
        start = raw.read(8)
        raw.seek(0)  # raises OSError for a pipe, which cannot be read twice
    opener = next((one for magic, one in _OPENERS.items() if start.startswith(magic)), None)
    if opener is None:
        _check_size(path, path.stat().st_size)
        with path.open("rb") as raw:
            return raw.read(path.stat().st_size)
    with opener(path) as stream:
        while stream.read(1 << 20):
            _check_size(path, stream.tell())
        stream.seek(0)
        return bytes(stream.read())


def _check_size(path: Path, count: int) -> None:
    if count > MAX_BYTES:
        raise HistoryError(path, f"is larger than the limit of {size(MAX_BYTES)}, without compression")
