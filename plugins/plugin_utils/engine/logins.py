# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Limit the logins in flight, and repeat those that a busy ssh server drops."""

from __future__ import annotations

import contextlib
import random
import threading
from collections.abc import Iterator

# By default, sshd drops connections once ten are logging in. All hosts may be behind one jump host.
MOST_LOGINS = 8
# Seconds after which a login that hangs lets the next one start.
TURN_S = 10.0
LONGEST_PAUSES_S = (0.25, 0.5, 1.0, 2.0, 2.0, 2.0, 4.0, 4.0)


class Logins:
    """The logins to the hosts of one cluster."""

    def __init__(self, forks: int = MOST_LOGINS):
        self._free = threading.Semaphore(min(forks, MOST_LOGINS))

    @contextlib.contextmanager
    def turn(self) -> Iterator[None]:
        """Wait until another login may start. The turn ends with the block, or after `TURN_S`."""
        has_ended = threading.Event()

        def release() -> None:
            has_ended.wait(TURN_S)
            self._free.release()

        self._free.acquire()
        threading.Thread(target=release, daemon=True).start()
        try:
            yield
        finally:
            has_ended.set()


def pauses_s() -> list[float]:
    """Return the pause before each repetition of a dropped login; chance keeps the hosts apart."""
    return [random.uniform(longest_s / 4, longest_s) for longest_s in LONGEST_PAUSES_S]
