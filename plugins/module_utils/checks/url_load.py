# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A load generator that requests one URL at a fixed rate, whether or not answers come."""

from __future__ import annotations

import asyncio
import resource
from collections.abc import Mapping
from typing import Any

from ..load.schedule import NS, intended_times
from .command_load import RUN, CommandLoad
from .executing import Ended
from .http_request import request_error

LOOKUP_THREADS = 32


class UrlLoad(CommandLoad):
    """A system's own load whose command is one HTTP request.

    It differs from a load of commands only in when it sends, and in how. The records, the proof of traffic
    and the last tries after the end are the same.
    """

    @property
    def _threads(self) -> int:
        return LOOKUP_THREADS

    async def _send_load(self) -> bool:
        most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
        waiting: set[asyncio.Future[Ended]] = set()
        second = 0
        for due_ns in intended_times(dict(self._load)):
            due_s = due_ns / NS
            await self._clock.until(due_s)
            if self._phase == "stopped" or due_s >= self._end_s:
                break
            if int(due_s) > second:
                self._tally.end_second(second)
                second = int(due_s)
            self._tally.lateness_ns.append(round((self._clock.now_s() - due_s) * NS))
            request = asyncio.ensure_future(self._run(RUN, 0, due_s=due_s))
            waiting.add(request)
            request.add_done_callback(waiting.discard)
        self._tally.end_second(second)
        if self._phase == "stopped":  # their outcome stays unknown
            for unanswered in waiting:
                unanswered.cancel()
        elif waiting:
            await asyncio.gather(*waiting)
        return True

    async def _attempt(self, name: str, variables: Mapping[str, str], timeout_s: float) -> Ended:
        error = await request_error(self._load["request"], timeout_s)
        return Ended(None, cause=error) if error else Ended(0)


def generator_class(load: Mapping[str, Any]) -> type[CommandLoad]:
    """Return the generator for a system's own load."""
    return UrlLoad if "request" in load else CommandLoad
