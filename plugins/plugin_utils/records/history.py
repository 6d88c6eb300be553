# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the history of a run: every client operation and its outcome.

The format is JSON lines; see ``history.jsonl.gz`` in ``docs/reference/records.md``.
Each generator's part starts with a
header. A generator that was killed leaves an unfinished last line and invocations without a completion.
"""

from __future__ import annotations

import contextlib
import gc
import gzip
import io
import json
import re
import zlib
from collections import defaultdict
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path
from sys import intern
from typing import Any, Literal

from ...module_utils.checks.receipts import is_receipt
from ...module_utils.mistake import Mistake
from ..migrations.runs import history_header

Outcome = Literal["ok", "fail", "info", "drop"]

FIELDS = (
    "type", "generator", "op", "process", "client", "f", "key", "value",
    "intended_ns", "time_ns", "node", "error", "phase",
)  # fmt: skip
OUTCOMES: tuple[Outcome, ...] = ("ok", "fail", "info", "drop")
_HEADER_MARK = '{"format"'
_HEADER = re.compile(rb'\{"format": ?\d+, ?"generator": ?"([^"]*)"')
_OP, _GENERATOR, _TYPE = FIELDS.index("op"), FIELDS.index("generator"), FIELDS.index("type")
_CHUNK = 1 << 20
_scan: Callable[[str, int], tuple[Any, int]] = vars(json.JSONDecoder())["scan_once"]


class HistoryError(ValueError):
    """A history file violates its format. `place` is the file, with the line if that is known."""

    def __init__(self, place: Path | str, reason: str):
        super().__init__(place, reason)
        self.mistake = Mistake(reason=reason, file=str(place))

    def __str__(self) -> str:
        return str(self.mistake)


@dataclass(slots=True, unsafe_hash=True)  # frozen ones take longer to create, and there may be a million
class Operation:
    """One operation of one client, from its invocation to its completion.

    ``value`` is the completion's if the system answered (what was read, who owns a name), else the
    invocation's; for a cas it is the pair (expected, new). ``complete_ns`` is when the client got its answer
    or gave up; it is None without a completion. An ``info`` operation may take effect after its
    ``complete_ns``, or never. A ``drop`` was never sent; both times are when it was dropped. ``refused``
    marks a ``fail`` that is a valid answer of a healthy system, such as a failed comparison.
    A command that has ended has its receipt as ``value``, whatever its outcome.
    """

    generator: str
    op: int
    process: int
    client: str
    f: str
    key: str
    value: Any
    invoke_ns: int
    complete_ns: int | None
    intended_ns: int
    node: str | None
    outcome: Outcome
    error: str | None
    phase: str
    refused: bool = False

    @property
    def answered(self) -> bool:
        """Whether the system answered: the operation succeeded or was validly refused."""
        return self.outcome == "ok" or self.refused


def read_history(path: str | Path, data: bytes | None = None) -> list[Operation]:
    """Return the operations of a history file, gzip or plain, in order of invocation.

    `data` is its plain content, if that was already read.
    """
    return read_with_parts(path, data)[0]


def read_with_parts(
    path: str | Path, data: bytes | None = None
) -> tuple[list[Operation], dict[str, dict[str, int]]]:
    """Return the operations, and the size and checksum of each generator's part, as in ``load.json``."""
    with without_collection():
        reader = _Reader(Path(path), _content(Path(path)) if data is None else data)
        return sorted(reader.operations(), key=lambda operation: operation.invoke_ns), _parts(reader.data)


@contextlib.contextmanager
def without_collection() -> Iterator[None]:
    """Pause garbage collection. With many objects and no cycles, it would take a third of the time."""
    collecting = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if collecting:
            gc.enable()


def _content(path: Path) -> bytes:
    """Return the content of a file; a truncated gzip stream ends where it was cut off."""
    chunks: list[bytes] = []
    try:
        with path.open("rb") as raw:
            zipped = raw.read(2) == b"\x1f\x8b"
            raw.seek(0)
            stream = gzip.GzipFile(fileobj=raw) if zipped else raw
            while chunk := stream.read1(_CHUNK):
                chunks.append(chunk)
    except EOFError:
        pass
    except (OSError, zlib.error) as problem:
        raise HistoryError(path, f"cannot be read: {problem}") from problem
    return b"".join(chunks)


def _parts(data: bytes) -> dict[str, dict[str, int]]:
    """Return, by generator, the lines from its header to the next one, and their checksum."""
    headers = list(_HEADER.finditer(data))
    ends = [*(header.start() for header in headers), len(data)]
    return {
        header[1].decode("utf-8", "replace"): {
            "lines": data.count(b"\n", start, end),
            "crc32": zlib.crc32(memoryview(data)[start:end]),
        }
        for header, (start, end) in zip(headers, pairwise(ends), strict=True)
    }


class _Reader:
    """Pairs the lines of one file into operations."""

    def __init__(self, path: Path, data: bytes) -> None:
        self.path, self.data = path, data
        self.open: dict[tuple[str, int], list[Any]] = {}
        self.closed: defaultdict[str, set[int]] = defaultdict(set)
        self.order: list[int] | None = None
        self.headed = False
        self.refusals: frozenset[str] = frozenset()

    def operations(self) -> Iterator[Operation]:
        """Yield completed operations in order of completion, then those without a completion."""
        broken: tuple[int, str] | None = None
        for number, line in self._lines():
            if broken and not line.startswith("{"):
                raise self._error(*broken)
            broken = None
            try:
                record = _decode(line)
            except (ValueError, RecursionError) as problem:
                broken = (number, f"is not JSON ({problem})")
                continue
            if isinstance(record, dict):
                self._header(number, record)
                continue
            operation = self._record(number, record)
            if operation is not None:
                yield operation
        for invocation in self.open.values():
            yield self._operation(invocation, None)

    def _lines(self) -> Iterator[tuple[int, str]]:
        """Yield numbered lines; a header glued to an unfinished line becomes a line of its own."""
        for number, raw in enumerate(io.BytesIO(self.data), 1):  # all as strings would triple the memory
            line = raw.rstrip(b"\n").decode("utf-8", "replace")
            at = line.find(_HEADER_MARK, 1)
            if at > 0 and _unfinished(line):
                yield number, line[:at]
                yield number, line[at:]
            elif line.strip():
                yield number, line

    def _header(self, number: int, record: dict[str, Any]) -> None:
        """Read the header of a part: its format and the order of its fields."""
        if record.get("format") != 1:
            raise self._error(
                number, f"is a header of format {record.get('format')!r}; only format 1 is supported"
            )
        fields = record.get("fields")
        if not isinstance(fields, list) or not set(FIELDS) <= {str(field) for field in fields}:
            raise self._error(
                number, f"is a header whose fields are {fields!r}; required: {', '.join(FIELDS)}"
            )
        self.order = None if tuple(fields) == FIELDS else [fields.index(field) for field in FIELDS]
        self.width = len(fields)
        self.refusals = frozenset(map(str, history_header(record)["refusals"] or ()))
        self.headed = True

    def _record(self, number: int, record: Any) -> Operation | None:
        """Process one event; return the operation that it completes, if any."""
        record = self._in_order(number, record)
        kind = record[_TYPE]
        name = (record[_GENERATOR], record[_OP])
        if kind == "invoke":
            if name in self.open or name[1] in self.closed[name[0]]:
                raise self._error(number, f"invokes operation {name[1]} of {name[0]} a second time")
            self.open[name] = record
            return None
        if kind not in OUTCOMES:
            raise self._error(number, f"has type {kind!r}; allowed: invoke, {', '.join(OUTCOMES)}")
        invocation = record if kind == "drop" else self.open.pop(name, None)
        if invocation is None or name[1] in self.closed[name[0]]:
            raise self._error(number, f"completes operation {name[1]} of {name[0]}, which is not under way")
        self.closed[name[0]].add(name[1])
        return self._operation(invocation, record)

    def _in_order(self, number: int, record: Any) -> list[Any]:
        """Return an event's fields in the order of FIELDS, after checking the types of the required ones."""
        if not self.headed:
            raise self._error(number, "comes before any header")
        if type(record) is not list or len(record) != self.width:
            raise self._error(number, f"is not an array of {self.width} fields")
        if self.order is not None:
            record = [record[place] for place in self.order]
        if type(record[9]) is not int or type(record[8]) is not int or type(record[_OP]) is not int:
            raise self._error(number, "needs whole numbers for op, intended_ns and time_ns")
        names = record[_GENERATOR], record[4], record[5], record[6], record[12]
        if {*map(type, names)} != {str}:
            raise self._error(number, "needs strings for generator, client, f, key and phase")
        if record[11] is not None and type(record[11]) is not str:
            raise self._error(number, "needs a string or null for error")
        if (
            record[5] == "cas"
            and record[_TYPE] != "drop"
            and not (type(record[7]) is list and len(record[7]) == 2)
        ):
            raise self._error(number, f"is a cas of {record[7]!r}; it needs [expected, new]")
        return record  # type: ignore[no-any-return]

    def _operation(self, start: list[Any], end: list[Any] | None) -> Operation:
        """Join an invocation and its completion, if there is one."""
        _, generator, op, process, client, f, key, value, intended, time, node, error, phase = start
        outcome: Outcome = "info"
        complete, refused = None, False
        if end is not None:
            outcome, complete, error = end[0], end[9], end[11]
            refused = outcome == "fail" and error in self.refusals
            value = end[7] if refused or outcome == "ok" or is_receipt(end[7]) else value
            node = end[10] or node
        generator, client, f, key, phase = map(intern, (generator, client, f, key, phase))
        if f == "cas" and value is not None:  # a dropped operation may have no value
            value = (value[0], value[1])
        return Operation(
            generator, op, process, client, f, key, value, time, complete, intended, node, outcome, error,
            phase, refused,
        )  # fmt: skip

    def _error(self, number: int, what: str) -> HistoryError:
        return HistoryError(f"{self.path}, line {number}", what)


def _unfinished(line: str) -> bool:
    try:
        _decode(line)
    except ValueError, RecursionError:
        return True
    return False


def _decode(line: str) -> Any:
    """Parse like `json.loads`, in half the time."""
    try:
        record, end = _scan(line, 0)
    except StopIteration:
        return json.loads(line)
    return record if end == len(line) else json.loads(line)
