# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the kinds of log lines that a node first writes after a fault has begun. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from functools import cache

from ..records.log_message import template_of
from .events import Event

EARLY_S = 0.05
"""A node may log the effect of a fault just before the fault is recorded as active."""
MAX_PAUSE_S = 0.25
MIN_BURST = 5
MAX_BURST = 100
"""A burst is so many new lines of a node without a longer pause, as at a restart."""
_WORD = re.compile(r"[^\W\d_]{2}")


def new_lines(logged: Iterable[Event], fault_s: float) -> list[list[Event]]:
    """Return the lines of each node and template that begin after `fault_s`; a logo's lines do not count."""
    template = cache(template_of)
    groups: dict[tuple[object, ...], list[Event]] = {}
    for event in logged:
        groups.setdefault((event.nodes, template(event.text), event.frame), []).append(event)
    return [
        lines
        for lines in groups.values()
        if lines[0].at_s >= fault_s - EARLY_S and _WORD.search(lines[0].text)
    ]


def bursts_by_node(events: Iterable[Event]) -> Iterator[list[list[Event]]]:
    """Yield the lines of each node in groups: each line outside a burst alone, and then the bursts."""
    by_node: dict[tuple[str, ...], list[list[Event]]] = {}
    for event in events:
        groups = by_node.setdefault(event.nodes, [])
        if groups and len(groups[-1]) < MAX_BURST and event.at_s - groups[-1][-1].at_s <= MAX_PAUSE_S:
            groups[-1].append(event)
        else:
            groups.append([event])
    for groups in by_node.values():
        single = [[event] for group in groups if len(group) < MIN_BURST for event in group]
        yield [*single, *(group for group in groups if len(group) >= MIN_BURST)]
