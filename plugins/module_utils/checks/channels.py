# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Send the requests of a load over channels: a new one for each, or those of a pool."""

from __future__ import annotations

import asyncio
import contextlib
import time
from typing import Callable, NamedTuple, Optional, Protocol

Report = Callable[[str], object]
"""Gets what went wrong with a request, or nothing."""
Abandon = Callable[[], object]
ROUND_S = 0.5
"""Servers close a connection that has been idle for a multiple of this time, such as 1 s or 5 s."""
MARGIN_S = 0.1


class Channel(Protocol):
    """One connection, which its first request opens."""

    @property
    def was_closed_by_server(self) -> bool:
        """Whether the server has closed the connection while it was idle."""

    async def send(self, testbed_id: str, timeout_s: float) -> str:
        """Send one request, and never a write twice; returns what went wrong, or nothing."""

    def close(self) -> None:
        """Close the connection, even during a request."""


class Sender(Protocol):
    """Sends the requests of one generator, in the running event loop."""

    def send(self, testbed_id: str, timeout_s: float, report: Report) -> Abandon:
        """Start a request. `report` may be called before this returns."""

    def close(self) -> None:
        """Close the connections that no request uses."""


class NewChannels:
    """Opens a channel for each request, as a new visitor would."""

    def __init__(self, new_channel: Callable[[], Channel]):
        self._new_channel = new_channel

    def send(self, testbed_id: str, timeout_s: float, report: Report) -> Abandon:
        """Start a request."""

        def finish(task: asyncio.Task[str]) -> None:
            if not task.cancelled():
                report(task.result())

        task = asyncio.get_running_loop().create_task(self._send_over_channel(testbed_id, timeout_s))
        task.add_done_callback(finish)
        return task.cancel

    async def _send_over_channel(self, testbed_id: str, timeout_s: float) -> str:
        with contextlib.closing(self._new_channel()) as channel:
            return await channel.send(testbed_id, timeout_s)

    def close(self) -> None:
        """Do nothing: no channel outlasts its request."""


def pause_before_use_s(idle_s: float) -> float:
    """Return how long a connection must stay idle, so that no request meets a server's close. Pure."""
    nearest_round_s = max(round(idle_s / ROUND_S), 1) * ROUND_S
    if abs(idle_s - nearest_round_s) >= MARGIN_S:
        return 0.0
    return nearest_round_s + MARGIN_S - idle_s


class _Slot(NamedTuple):
    """A free place in a pool, with its channel if it has one."""

    channel: Optional[Channel] = None
    idle_since_s: float = 0.0

    def pause_s(self, now_s: float) -> float:
        """Return how long a request must wait before it uses this place."""
        if self.channel is None or self.channel.was_closed_by_server:
            return 0.0
        return pause_before_use_s(now_s - self.idle_since_s)


class Pool(NewChannels):
    """Keeps a fixed number of channels, and uses them in turn, as an application does.

    A channel is replaced after an error or a timeout. If the server has closed an idle one, no request fails.
    A channel gives up its turn while the server may be about to close it, because a write that meets the
    close cannot be sent again.

    A request that waits for an answer keeps its channel, so sessions that hang on a dead server use up the
    pool. Further requests then wait for `wait_s`, and fail without being sent.
    """

    def __init__(self, new_channel: Callable[[], Channel], size: int, wait_s: float):
        super().__init__(new_channel)
        self._size = size
        self._wait_s = wait_s
        self._free = [_Slot()] * size
        """The longest idle first."""
        self._has_free = asyncio.Semaphore(size)

    async def _send_over_channel(self, testbed_id: str, timeout_s: float) -> str:
        try:
            await asyncio.wait_for(self._has_free.acquire(), self._wait_s)
        except asyncio.TimeoutError:
            return f"all {self._size} kept connections were waiting for an answer"
        now_s = time.monotonic()
        ready = (free for free in self._free if not free.pause_s(now_s))
        slot = next(ready, self._free[0])
        self._free.remove(slot)
        channel = slot.channel or self._new_channel()
        has_succeeded = False
        try:
            if pause_s := slot.pause_s(now_s):  # only at a rate so low that no other channel is ready
                await asyncio.sleep(pause_s)
            if channel.was_closed_by_server:
                channel.close()
                channel = self._new_channel()
            error = await channel.send(testbed_id, timeout_s)
            has_succeeded = not error
            return error
        finally:
            if not has_succeeded:
                channel.close()
            self._free.append(_Slot(channel if has_succeeded else None, time.monotonic()))
            self._has_free.release()

    def close(self) -> None:
        """Close the channels that no request uses."""
        for slot in self._free:
            if slot.channel:
                slot.channel.close()
