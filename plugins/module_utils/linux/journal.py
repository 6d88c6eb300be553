# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read this node's journal: its entries, its text, and the headers of its files."""

from __future__ import annotations

import contextlib
import json
import re
import struct
import subprocess
from collections.abc import Generator, Iterator, Mapping, Sequence
from pathlib import Path
from typing import IO, Any, NamedTuple, Optional, cast

Entry = Mapping[str, Any]
PERSISTENT = Path("/var/log/journal")
VOLATILE = Path("/run/log/journal")
MACHINE_ID = Path("/etc/machine-id")
BLOCK_BYTES = 1 << 20
# Signature, file_id, boot_id, n_entries and tail_entry_monotonic; see systemd.io/JOURNAL_FILE_FORMAT.
_HEADER = struct.Struct("<8s16x16s16x16s80xQ40xQ")
_SIGNATURE = b"LPKSHHRH"
_COLOUR_OR_LINK = re.compile(rb"\x1b(?:\[[0-9;]*m|\][ -~]*\x07)")
_FINAL_RETURNS = re.compile(rb"\r(?<!\r\r)\r*\n")
_CONTROLS = bytes([*range(10), *range(11, 32), 127])
_CONTROLS_TO_SPACES = bytes.maketrans(_CONTROLS, b" " * len(_CONTROLS))


class JournalFile(NamedTuple):
    """A file of the journal. It keeps its `file_id` when journald rotates it, or renames it after a crash."""

    file_id: str
    boot_id: str
    entry_count: int
    last_entry_mono_ns: int
    is_active: bool


def files_in(root: Path, only_active: bool = False) -> list[JournalFile]:
    """Return this machine's journal files below `PERSISTENT` or `VOLATILE`."""
    paths = []
    with contextlib.suppress(OSError, ValueError):
        folder = root / MACHINE_ID.read_text(encoding="ascii").strip()
        paths = [path for path in folder.glob("*.journal*") if _is_active(path) or not only_active]
    return [file for file in map(_read_header, paths) if file]


def _is_active(path: Path) -> bool:
    return "@" not in path.name


def _read_header(path: Path) -> Optional[JournalFile]:
    with contextlib.suppress(OSError, struct.error), path.open("rb") as file:
        signature, file_id, boot_id, entry_count, last_entry_us = _HEADER.unpack(file.read(_HEADER.size))
        if signature == _SIGNATURE:
            return JournalFile(
                file_id.hex(), boot_id.hex(), entry_count, last_entry_us * 1000, _is_active(path)
            )
    return None


def starting_at(boot_id: str, mono_ns: int, wall_ns: int) -> str:
    """Return the option of journalctl that skips everything before an instant. Pure.

    `--since` would also skip what was logged later, while a fault had set the clock back.
    """
    return f"--cursor=b={boot_id};m={max(mono_ns, 0) // 1000:x};t={max(wall_ns, 0) // 1000:x}"


def entries(fields: str, arguments: Sequence[str]) -> Generator[Entry, None, None]:
    """Yield the entries that arguments of journalctl select; raises OSError or ValueError."""
    with _journalctl(["--quiet", "--output=json", f"--output-fields={fields}", *arguments]) as output:
        yield from map(json.loads, output)


def text_blocks(arguments: Sequence[str]) -> Iterator[bytes]:
    """Yield the lines that arguments of journalctl select, about a megabyte at a time; raises OSError."""
    # Without --all, a line with a control character or invalid UTF-8 is replaced by "[80B blob data]".
    with _journalctl(["--all", "--output=short-iso-precise", *arguments]) as output:
        while block := output.read(BLOCK_BYTES):
            yield plain_text(block + output.readline(BLOCK_BYTES))


def plain_text(lines: bytes) -> bytes:
    """Remove colours and expand tabs, as journalctl does; other control characters become spaces. Pure."""
    lines = _FINAL_RETURNS.sub(b"\n", _COLOUR_OR_LINK.sub(b"", lines))
    return lines.replace(b"\t", b" " * 8).translate(_CONTROLS_TO_SPACES)


@contextlib.contextmanager
def _journalctl(arguments: Sequence[str]) -> Iterator[IO[bytes]]:
    command = ["journalctl", "--no-pager", *arguments]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
        try:
            yield cast("IO[bytes]", process.stdout)
            if process.wait():
                raise OSError(f"journalctl ended with status {process.returncode}")
        finally:
            process.kill()
