# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Send the requests of a load over channels: a new one for each, or those of a pool."""

from __future__ import annotations

import asyncio
from typing import Callable, Optional, Protocol

Report = Callable[[str], object]
"""Gets what went wrong with a request, or nothing."""
Abandon = Callable[[], object]


class Channel(Protocol):
    """One connection, which its first request opens."""

    @property
    def was_closed_by_server(self) -> bool:
        """Whether the server has closed the connection while it was idle."""

    async def send(self, testbed_id: str, timeout_s: float) -> str:
        """Send one request, once; returns what went wrong, or nothing."""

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
        channel = self._new_channel()
        try:
            return await channel.send(testbed_id, timeout_s)
        finally:
            channel.close()

    def close(self) -> None:
        """Do nothing: no channel outlasts its request."""


class Pool(NewChannels):
    """Keeps a fixed number of channels, and uses them in turn, as an application does.

    A channel is replaced after an error or a timeout. If the server has closed an idle one, no request fails.
    A request that waits for an answer keeps its channel, so sessions that hang on a dead server use up the
    pool. Further requests then wait for `wait_s`, and fail without being sent.
    """

    def __init__(self, new_channel: Callable[[], Channel], size: int, wait_s: float):
        super().__init__(new_channel)
        self._size = size
        self._wait_s = wait_s
        self._idle: asyncio.Queue[Optional[Channel]] = asyncio.Queue()
        for _place in range(size):
            self._idle.put_nowait(None)

    async def _send_over_channel(self, testbed_id: str, timeout_s: float) -> str:
        try:
            channel = await asyncio.wait_for(self._idle.get(), self._wait_s)
        except asyncio.TimeoutError:
            return f"all {self._size} kept connections were waiting for an answer"
        if channel and channel.was_closed_by_server:
            channel.close()
            channel = None
        channel = channel or self._new_channel()
        has_succeeded = False
        try:
            error = await channel.send(testbed_id, timeout_s)
            has_succeeded = not error
            return error
        finally:
            if not has_succeeded:
                channel.close()
            self._idle.put_nowait(channel if has_succeeded else None)

    def close(self) -> None:
        """Close the channels that no request uses."""
        while not self._idle.empty():
            if channel := self._idle.get_nowait():
                channel.close()
