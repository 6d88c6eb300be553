# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Wait for a condition, with a timeout."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Optional, TypeVar

Result = TypeVar("Result")


def wait_until(
    condition: Callable[[], Optional[Result]], timeout_s: float, interval_s: float = 0.05
) -> Optional[Result]:
    """Return the first truthy value of `condition`, or None once `timeout_s` has passed."""
    deadline = time.monotonic() + timeout_s
    while True:
        result = condition()
        if result or time.monotonic() >= deadline:
            return result or None
        time.sleep(interval_s)
