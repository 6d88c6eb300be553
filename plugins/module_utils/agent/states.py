# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Conditions on the state of the node's system, such as being the leader or lagging behind.

A condition is `{"state": name}` with one of `is` (equal), `above`, `below` (numbers) or `changed` (true).
"""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from typing import Any, Callable, Optional

from ..checks import system
from ..run_clock import RunClock

# Seconds between two status queries.
ASK_EVERY_S = 0.1

Answer = Mapping[str, Any]


def holds(condition: Mapping[str, Any], answer: Answer, first: Answer) -> bool:
    """Whether a status meets the condition; `first` is the one that `changed` compares with. Pure.

    A state that is currently unknown (None) meets no condition.
    """
    value, before = answer.get(condition["state"]), first.get(condition["state"])
    if value is None:
        return False
    if "is" in condition:
        return bool(value == condition["is"])
    if "above" in condition:
        return bool(value > condition["above"])
    if "below" in condition:
        return bool(value < condition["below"])
    return before is not None and value != before


async def reached(
    condition: Mapping[str, Any],
    clock: RunClock,
    deadline_s: float,
    ask_now: Optional[Callable[[], Any]] = None,
) -> Optional[Answer]:
    """Return the first status that meets the condition, or None if none did by `deadline_s`."""
    first: Optional[Answer] = None
    while True:
        answer = await (
            asyncio.to_thread(system.status, condition["system"]) if ask_now is None else ask_now()
        )
        # A status in which the state is unknown is no basis for comparison.
        first = answer if first is None and answer.get(condition["state"]) is not None else first
        if holds(condition, answer, first or {}):
            return dict(answer)
        if clock.now_s() >= deadline_s:
            return None
        await clock.until(min(deadline_s, clock.now_s() + ASK_EVERY_S))
