# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Wait for a condition in an asynchronous test."""

from __future__ import annotations

import asyncio
import inspect
import time
from collections.abc import Callable
from typing import Any

SLOW_MACHINE_S = 60.0
"""Time limit in seconds; only a defect can reach it."""


async def eventually(condition: Callable[[], Any], what: str = "") -> Any:
    """Wait until `condition` returns a true value, and return it. `what` defaults to the condition's name."""
    deadline = time.monotonic() + SLOW_MACHINE_S
    while True:
        result = condition()
        if result := await result if inspect.isawaitable(result) else result:
            return result
        assert time.monotonic() < deadline, f"{what or condition.__name__}: not within {SLOW_MACHINE_S:g} s"
        await asyncio.sleep(0.005)
