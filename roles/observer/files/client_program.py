# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The ready-made client that passes operations to the user's own program, in any language."""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import os
import threading
import time
from typing import Any

from ....plugins.module_utils.load.client_settings import PROGRAM
from ....plugins.module_utils.load.filler import filler
from .client_connection import place_of
from .client_described import Data, Described, Failed, Refused
from .client_process import Process

PATIENCE_S = 10.0
"""Time for a program to start; one that is so much later than the timeout is replaced."""
RESTART_S = 0.5
"""Shortest time between two starts of a program."""
OWN_SHARE = 0.9
"""The share of an operation's timeout that the program gets, so that its own error arrives in time."""

_LOCK = threading.Lock()
_PROCESSES: dict[str, Process] = {}
"""The process that all clients of one server share, if they have the same settings."""


class Client(Described):
    """A client for a program."""

    def operation(self, f: str) -> Data:
        """Pass on every operation, except for the probes' reads if no workload has any."""
        return {
            "f": "health" if f == "read" and f not in self.description["returns_value"] else f,
            "default": None,
        }

    @classmethod
    def warm_up(cls, endpoints: dict[str, str], options: Data) -> None:
        """Start the programs that have not run yet, and wait for their first answers."""
        client = cls(endpoints, PATIENCE_S, options)
        request = {"f": "health", "key": "testbed-health", "value": None, "timeout_ms": 900}
        with contextlib.suppress(Failed):  # each operation reports it
            new = [client._process(node) for node in endpoints if client._key(node) not in _PROCESSES]
            concurrent.futures.wait([process.ask(request) for process in new], PATIENCE_S)

    def _key(self, node: str) -> str:
        return repr(
            [
                os.getpid(),
                self.endpoints[node],
                *map(self.description.get, ("folder", "command", "environment")),
            ]
        )

    def _process(self, node: str) -> Process:
        with _LOCK:
            process = _PROCESSES.get(key := self._key(node))
            if process is None or (process.problem and time.monotonic() - process.started_s > RESTART_S):
                process = _PROCESSES[key] = self._start(node)
        return process

    def _start(self, node: str) -> Process:
        host, port = place_of(self.endpoints[node], self.description["port"])
        environment = {**self.description["environment"], "TESTBED_HOST": host, "TESTBED_PORT": str(port)}
        try:
            return Process(self.description["command"], self.description["folder"], environment)
        except (OSError, ValueError) as error:
            raise Failed(f"{PROGRAM} did not start: {error}") from None

    def _filler(self, f: str) -> Data:
        """Return the further field of a request that may write, if the scenario has a value size."""
        size, reads = (
            self.description["value_size"],
            (*self.description["read_only"], *self.description["states"]),
        )
        return {"filler": filler(size)} if size and f not in ("health", "version", *reads) else {}

    async def perform(self, operation: Data, key: str, value: Any) -> Any:
        """Send one line, and wait for its answer."""
        process, timeout_ms = self._process(self.node), round(OWN_SHARE * self.timeout_s * 1000)
        if process.behind_s > self.timeout_s + PATIENCE_S:
            process.end("hung, and was killed")
        elif process.behind_s > self.timeout_s:  # a queue of old requests would outlast the fault
            raise Failed(f"{PROGRAM} is still busy with requests that have timed out")
        request = {"f": operation["f"], "key": key, "value": value, "timeout_ms": timeout_ms}
        asked = process.ask(request | self._filler(operation["f"]))
        try:
            answer = await asyncio.wait_for(asyncio.wrap_future(asked), self.timeout_s)
        except asyncio.TimeoutError:
            raise OSError(f"{PROGRAM} did not answer in time") from None
        error = str(answer.get("error") or "an error without a message")
        if answer["type"] == "fail":
            raise Refused(error) if error in self.description["refusals"] else Failed(error)
        if answer["type"] == "info":
            raise OSError(error)
        if "value" not in answer and operation["f"] in self.description["returns_value"]:
            raise OSError(f"{PROGRAM} answered without a value")  # null would claim that the key is empty
        return answer.get("value")

    async def close(self) -> None:
        """Leave the programs to the other clients; they end with this process."""
