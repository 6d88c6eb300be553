# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the exits of servers from the ledger, and what each server logged before. Both may be hostile."""

from __future__ import annotations

import contextlib
from collections import deque
from collections.abc import Iterator, Sequence
from datetime import datetime
from functools import partial
from pathlib import Path

from pydantic import BaseModel, ConfigDict, Field, ValidationError

from ..inputs.printable import printable
from .last_lines import own_text
from .ledger_entry import Entry
from .plan import Plan

KEPT_LINES, LONGEST_LINE = 20, 1 << 16
LATE_LINE_S = 0.05
"""A server's last line may reach the journal this long after systemd's; a restart takes longer."""


class _Recorded(BaseModel):
    model_config = ConfigDict(allow_inf_nan=False)


class Exit(_Recorded):
    """The end of one run of a unit, as systemd saw it; `id` is the unit's real name."""

    unit: str
    id: str
    at_s: float
    wall_ns: int = Field(ge=0, lt=2**63)
    asked: bool
    code: str | None = None
    status: int = 0
    result: str = ""
    lines: list[str] = []


class OomKills(_Recorded):
    """A period with OOM kills, and the rise of the counters of `module_utils/linux/memory_kills.py`."""

    from_s: float
    to_s: float
    ooms: int | None = None
    limit_hits: int | None = None
    stalls: int | None = None
    sees_limit: bool = False
    near_limit: bool | None = None


class NodeExits(_Recorded):
    """The event `exits` of one node; `unrecorded` are units that ended without a trace in the journal."""

    exits: list[Exit]
    oom_kills: list[OomKills]
    unrecorded: list[str]


def read_exits(
    folder: Path, plan: Plan, ledger: Sequence[Entry], problems: list[str]
) -> dict[str, NodeExits]:
    """Return the exits of the system's units by node; missing evidence is added to `problems`."""
    by_node = {}
    events = {str(entry.get("node")): entry for entry in ledger if entry.get("event") == "exits"}
    for node in plan.members if plan.logs.units else ():
        try:
            by_node[node] = own = NodeExits.model_validate(events.get(node))
        except ValidationError:
            error = printable(events.get(node, {}).get("error") or "", 200)
            problems.append(f"{node} has no record of its servers' exits{error and f' ({error})'}.")
            continue
        own.exits = [one for one in own.exits if one.unit in plan.logs.units]
        for unit in plan.logs.units:
            _add_lines(folder / "logs" / node / f"{unit}.log", [one for one in own.exits if one.unit == unit])
            if unit in own.unrecorded:
                problems.append(f"{unit} on {node} has ended, but the journal does not say how.")
    return by_node


def _add_lines(journal: Path, exits: Sequence[Exit]) -> None:
    """Give each exit the last lines since the one before."""
    left, lines = deque(exits), deque[str](maxlen=KEPT_LINES)
    for wall_s, text in _lines(journal) if left else ():
        while left and wall_s > left[0].wall_ns / 1e9 + LATE_LINE_S:
            left.popleft().lines = list(lines)
            lines.clear()
        if not left:
            break
        lines.append(text)
    for one in left:
        one.lines = list(lines)
        lines.clear()


def _lines(journal: Path) -> Iterator[tuple[float, str]]:
    with contextlib.suppress(OSError), journal.open(encoding="utf-8", errors="replace", newline="\n") as file:
        for line in iter(partial(file.readline, LONGEST_LINE), ""):
            with contextlib.suppress(ValueError, OverflowError):
                if text := own_text(line.rstrip()):
                    yield datetime.fromisoformat(line.partition(" ")[0]).timestamp(), text
