# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the exits of servers from the ledger, and what each server logged before. Both may be hostile."""

from __future__ import annotations

import contextlib
import math
from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from itertools import islice
from pathlib import Path

from pydantic import BaseModel, ConfigDict, Field, ValidationError

from ..inputs.printable import printable
from .go_reports import GO_STATUS, GoReports
from .host_facts import UnitFacts
from .last_lines import own_text, time_of
from .ledger_entry import Entry
from .log_blocks import lines_of, read_blocks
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
    is_hidden: bool = False
    """Whether the unit's `ExecStart=-` has kept the code and the status from the node's agent."""
    lines: list[str] = []
    logged_signal: str | None = None
    """The signal that Go's runtime has caught and reported, before it exited with a status."""

    @property
    def is_own_error(self) -> bool:
        """Whether the unit has failed with a status, although nobody stopped or killed it."""
        return self.result == "exit-code" and not self.asked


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
    failing: dict[str, UnitFacts] = {}
    """The settings of the units that have exited with an error."""


def read_exits(
    folder: Path, plan: Plan, ledger: Sequence[Entry], problems: list[str]
) -> dict[str, NodeExits]:
    """Return the exits of the system's units by node; missing evidence is added to `problems`."""
    by_node = {}
    events = {str(entry.get("node")): entry for entry in ledger if entry.get("event") == "exits"}
    for node in plan.members:
        units = plan.logs.units_on(node)
        if not units:
            continue
        try:
            by_node[node] = own = NodeExits.model_validate(events.get(node))
        except ValidationError:
            error = printable(events.get(node, {}).get("error") or "", 200)
            problems.append(f"{node} has no record of its servers' exits{error and f' ({error})'}.")
            continue
        own.exits = [one for one in own.exits if one.unit in units]
        for unit in units:
            _add_lines(folder / "logs" / node / f"{unit}.log", [one for one in own.exits if one.unit == unit])
            if unit in own.unrecorded:
                problems.append(f"{unit} on {node} has ended, but the journal does not say how.")
    return by_node


def _add_lines(journal: Path, exits: Sequence[Exit]) -> None:
    """Give each exit the last lines since the one before, and the signal that Go's runtime has reported."""
    left = deque(exits)
    last_lines = deque[str](maxlen=KEPT_LINES)
    reports = GoReports()
    has_go_status = any(map(_has_go_status, exits))
    with contextlib.suppress(OSError):
        for block in read_blocks(journal) if exits else ():
            if has_go_status:
                reports.read(block)
            _hand_out(lines_of(block) if left else [], left, last_lines)
    for one in left:
        one.lines = list(last_lines)
        last_lines.clear()
    previous_s = -math.inf
    for one in exits:
        ended_s = one.wall_ns / 1e9
        report = reports.last_before(ended_s + LATE_LINE_S, previous_s + LATE_LINE_S)
        one.logged_signal = None
        if report and report.signal and _has_go_status(one):
            one.logged_signal = report.signal
            one.lines = [*(line for line in one.lines if line not in report.lines), *report.lines]
        previous_s = ended_s


def _has_go_status(one: Exit) -> bool:
    return one.code == "exited" and one.status == GO_STATUS


def _hand_out(lines: list[str], left: deque[Exit], last_lines: deque[str]) -> None:
    """Add a block of lines to `last_lines`, and give those to each exit that the block passes."""
    # Lines start with their time, so the greatest is the latest. Most blocks pass no exit.
    latest_s = time_of(max(lines, default=""))
    if left and latest_s is not None and not _is_after(latest_s, left[0]):
        last_lines.extend(text for _wall_s, text in list(islice(_dated(reversed(lines)), KEPT_LINES))[::-1])
        return
    for wall_s, text in _dated(lines):
        while left and _is_after(wall_s, left[0]):
            left.popleft().lines = list(last_lines)
            last_lines.clear()
        last_lines.append(text)


def _is_after(wall_s: float, one: Exit) -> bool:
    return wall_s > one.wall_ns / 1e9 + LATE_LINE_S


def _dated(lines: Iterable[str]) -> Iterator[tuple[float, str]]:
    for line in lines:
        text = own_text(line[:LONGEST_LINE].rstrip())
        if text and (wall_s := time_of(line)) is not None:
            yield wall_s, text
