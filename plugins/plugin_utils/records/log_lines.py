# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read what the nodes logged around some instants of a run. The text may be hostile."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator, Sequence
from datetime import datetime
from functools import partial
from itertools import islice
from pathlib import Path
from typing import NamedTuple

from ...module_utils.paths import unit_name
from ..inputs.printable import printable
from .ledger_entry import number
from .log_message import message_first
from .run_records import RunRecords

AROUND_S = 1.0
MOST_LINES = 20_000
"""The most lines that are taken from one file."""
LONGEST_LINE = 1 << 16
LONGEST_TEXT = 170
_NOTABLE = re.compile(
    r"\b(error|panic|fatal|corrupt\w*|exited|killed|started|stopped|shutting down|elected|promot\w+|demot\w+"
    r"|failover|switch-master|(became|becomes|becoming|is now|lost|changed|new)( \w+)? "
    r"(leader|follower|candidate|primary|master|replica|standby)|stepp\w+ down)\b",
    re.IGNORECASE,
)


class LogLine(NamedTuple):
    """A line of a node's log, at a second of the run."""

    at_s: float
    node: str
    text: str

    @property
    def notable(self) -> bool:
        """Whether the line reports an error or a change of the server's state."""
        message = self.text.partition(" · ")[0]
        return bool(_NOTABLE.search(message) or re.search(r"\blevel (error|panic|fatal)\b", self.text))


def log_lines(folder: Path, records: RunRecords, instants_s: Sequence[float]) -> list[LogLine]:
    """Return the lines within a second of any instant, in order; lines without a time are left out."""
    if not (instants_s and records.plan and records.start_wall_ns):
        return []
    lines: list[LogLine] = []
    offsets_ms, agent = records.run.get("clock_offset_ms") or {}, unit_name(str(records.run.get("run")))
    for node in records.plan.nodes:
        start_s = records.start_wall_ns / 1e9 + number(offsets_ms.get(node.name), 0.0) / 1e3
        for path in (folder / "logs" / node.name).glob("*"):
            if path.stem != agent:
                lines += islice(_around(path, start_s, instants_s), MOST_LINES)
    return sorted(lines)


def _around(path: Path, start_s: float, instants_s: Sequence[float]) -> Iterator[LogLine]:
    with contextlib.suppress(OSError), path.open(encoding="utf-8", errors="replace", newline="\n") as stream:
        for line in iter(partial(stream.readline, LONGEST_LINE), ""):
            stamp, _, text = line.partition(" ")
            with contextlib.suppress(ValueError):
                time = datetime.fromisoformat(stamp)
                if time.tzinfo is None:
                    continue
                at_s = time.timestamp() - start_s
                if any(abs(at_s - instant_s) <= AROUND_S for instant_s in instants_s):
                    yield LogLine(
                        at_s,
                        path.parent.name,
                        printable(message_first(text.strip().split("]: ", 1)[-1]), LONGEST_TEXT),
                    )
