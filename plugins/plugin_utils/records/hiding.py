# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Take the known secrets out of a node's records while they are unpacked, without changing a verdict.

A checksum that was right stays right, and a wrong one stays wrong. If a pattern of the plan matches a line of
a log only with its secret or only without, the log notes what the original line did.
"""

from __future__ import annotations

import contextlib
import json
import shutil
import zlib
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import IO

from ...module_utils.log_end import END_PREFIX, GAP_PREFIX, line_with
from ..inputs.known_secrets import KnownSecrets
from .go_reports import may_be_report
from .log_blocks import blocks_of
from .log_errors import JOURNAL_PREFIX, Search, correction_line
from .plan import Plan

PACKED = (".gz", ".xz", ".zst", ".bz2")
"""Rotated logs, in which nothing can be hidden."""


def searches_of(plan: Plan) -> list[Search]:
    """Return each search that the judge makes in the journals of a run."""
    in_messages = [Search((check.log,), True) for check in plan.checks.named if check.log]
    return [*([Search(tuple(plan.logs.errors))] if plan.logs.errors else []), *in_messages]


@dataclass
class Hiding:
    """Writes the files of one node. `journals` are the names of those logs in which the judge searches."""

    secrets: KnownSecrets
    searches: Sequence[Search] = ()
    journals: Collection[str] = ()
    _checksums: dict[int, int] = field(default_factory=dict)
    """The new checksum of each history, by that of the original."""

    def write(self, source: IO[bytes], path: Path, is_log: bool) -> None:
        """Write a new file; raises OSError."""
        if self.secrets and path.name.endswith(PACKED):
            return
        with path.open("xb") as target:
            if not self.secrets:
                shutil.copyfileobj(source, target)
            elif is_log:
                target.writelines(self._log(source, self.searches if path.name in self.journals else ()))
            else:
                self._copy_record(source, target)

    def finish(self, folder: Path) -> None:
        """Give each generator's record the checksum of its history as that is stored."""
        for path in folder.glob("load.*.json") if self._checksums else ():
            with contextlib.suppress(ValueError, LookupError, TypeError, RecursionError):  # the judge says so
                record = json.loads(path.read_bytes())
                record["history"]["crc32"] = self._checksums[record["history"]["crc32"]]
                path.write_text(json.dumps(record), encoding="utf-8")

    def _copy_record(self, source: IO[bytes], target: IO[bytes]) -> None:
        original = stored = 0
        for block in blocks_of(source):
            original = zlib.crc32(block, original)
            text = _text(block)
            if present := self.secrets.within(text):
                block = _bytes("\n".join(_json_line(line, present) for line in text.split("\n")))
            stored = zlib.crc32(block, stored)
            target.write(block)
        if stored != original:
            self._checksums[original] = stored

    def _log(self, source: IO[bytes], searches: Sequence[Search]) -> Iterator[bytes]:
        original = stored = 0
        corrections: list[bytes] = []
        end = b""
        for block in blocks_of(source):
            block = end + block
            last_line = block[block.rfind(b"\n", 0, -1) + 1 :]
            end = last_line if last_line.startswith(END_PREFIX.encode()) else b""
            block = block.removesuffix(end)
            original = zlib.crc32(block, original)
            text = _text(block)
            if present := self.secrets.within(text):
                pairs = [(line, _log_line(line, present)) for line in text.split("\n")]
                corrections += _corrections(pairs, searches)
                block = _bytes("\n".join(hidden for _line, hidden in pairs))
            stored = zlib.crc32(block, stored)
            yield block
        notes = b"".join(corrections)
        if end == line_with(original):
            yield notes + line_with(zlib.crc32(notes, stored))
        else:  # it may end within a line
            yield (b"\n" + notes if notes else b"") + _bytes(self.secrets.hide(_text(end)))


def _text(block: bytes) -> str:
    return block.decode(errors="surrogateescape")


def _bytes(text: str) -> bytes:
    return text.encode(errors="surrogateescape")


def _json_line(line: str, secrets: KnownSecrets) -> str:
    """Return a line of a record. A damaged one stays damaged."""
    if not secrets.within(line):
        return line
    try:
        data = json.loads(line)
        hidden = secrets.hide_in_data(data)
    except ValueError, RecursionError:
        return secrets.hide(line)
    return line if hidden == data else json.dumps(hidden)


def _log_line(line: str, secrets: KnownSecrets) -> str:
    """Return a line of a log. The judge reads its time and its program, and the words of Go's runtime."""
    if line.startswith(GAP_PREFIX):
        return line
    if may_be_report(_bytes(line)):
        return secrets.hide(line)
    prefix = JOURNAL_PREFIX.match(line)
    start = prefix.end() if prefix else 0
    return secrets.hide(line[:start]) + secrets.hide_in_quote(line[start:])


def _corrections(pairs: Sequence[tuple[str, str]], searches: Sequence[Search]) -> Iterator[bytes]:
    for pair in (pair for pair in pairs if pair[0] != pair[1]):
        line, hidden = (_bytes(text).decode(errors="replace") for text in pair)  # as the judge reads them
        for search in searches:
            if (matches := search.matches(line)) != search.matches(hidden):
                yield correction_line(search, hidden, matches)
