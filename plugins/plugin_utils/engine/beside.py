# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Watch a run in a thread, while the caller follows it."""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor


@contextlib.contextmanager
def beside(watch: Callable[[threading.Event], None], is_wanted: bool) -> Iterator[None]:
    """Call `watch` with an event that is set at the end of the block, and wait for it then."""
    if not is_wanted:
        yield
        return
    is_over = threading.Event()
    with ThreadPoolExecutor(1) as thread:
        watched = thread.submit(watch, is_over)
        try:
            yield
        finally:
            is_over.set()
    watched.result()
