# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What all ready-made clients have in common: placeholders, failover, timeouts, and which errors are certain.

Nothing is retried. An error leaves the outcome of a write unknown unless it is `Failed` or `Refused`.
"""

from __future__ import annotations

import asyncio
import re
import time
from decimal import Decimal
from pathlib import Path
from typing import Any, Callable, ClassVar

from ....plugins.module_utils.load.client_settings import own_server, with_options
from ....plugins.module_utils.load.client_variables import with_values, without_values
from ....plugins.module_utils.load.clients import ThreadClient
from ....plugins.module_utils.load.filler import VALUE_SIZE, filler
from ....plugins.module_utils.load.placeholders import as_text, parts_of
from .client_connection import Completion, event_loop_policy, place_of

STATUS_TIMEOUT_S = 1.0
STAND_INS = {"read": "health", "health": "read"}
Data = dict[str, Any]


class Failed(Exception):
    """The operation certainly had no effect."""


class Refused(Failed):
    """A healthy server refused the operation, for example because a comparison did not match."""


class _Arguments(Data):
    def __missing__(self, name: str) -> Any:
        if name == "filler":  # made on demand, as reads need none
            return filler(self[VALUE_SIZE])
        if name == "flat_key":
            return self["key"].replace("/", "_")
        raise Failed(f"system.yml uses ${name}, but the value has no such part")


def arguments_of(key: str, value: Any, value_size: int = 0) -> Data:
    """Return the value of each placeholder."""
    return _Arguments({**parts_of(key, value), VALUE_SIZE: value_size})


def decoded(answer: Any) -> Any:
    """Return an answer in the types of a history; many servers return integers as text."""
    if isinstance(answer, (list, tuple)):
        return [decoded(item) for item in answer]
    if isinstance(answer, dict):
        return {str(name): decoded(item) for name, item in answer.items()}
    if isinstance(answer, (bytes, Decimal)):
        answer = answer.decode() if isinstance(answer, bytes) else str(answer)
    if isinstance(answer, str) and re.fullmatch(r"0|-?[1-9][0-9]{0,30}", answer):
        return int(answer)
    return answer if answer is None or isinstance(answer, (int, float)) else str(answer)


def matched(pattern: str, answer: Any) -> Any:
    """Return the pattern's group in an answer, or whether the pattern occurs if it has no group."""
    match = None if answer is None else re.search(pattern, as_text(answer))
    return match and decoded(match[1]) if re.compile(pattern).groups else bool(match)


def excerpt(text: str) -> str:
    """Return the start of an answer for an error message, without secrets."""
    return repr(without_values(text)[:60])


def reason_of(error: BaseException) -> str:
    """Return an error in a few words."""
    if isinstance(error, (asyncio.TimeoutError, TimeoutError)):
        return "timeout"
    return " ".join(without_values(str(error)).split())[:200] or type(error).__name__


class Described:
    """A client whose operations are data. It stays with one node until an operation fails there."""

    description: Data
    """Its settings: those of `system.yml` in the class, and with the scenario's options in a client."""

    def __init__(self, endpoints: dict[str, str], timeout_s: float, options: Data) -> None:
        self.endpoints, self.nodes, self.timeout_s = endpoints, list(endpoints), timeout_s
        self.description = with_values(with_options(self.description, options, self.description["settable"]))
        self.description[VALUE_SIZE] = options.get(VALUE_SIZE, 0)

    @property
    def node(self) -> str:
        """The node that gets the next operation."""
        return self.nodes[0]

    async def perform(self, operation: Data, key: str, value: Any) -> Any:
        """Send an operation to `node`, and return its value within the timeout."""
        raise NotImplementedError

    async def close(self) -> None:
        """Close all connections."""
        raise NotImplementedError

    def explain(self, reason: str, operation: Data, node: str) -> str:
        """Return the error of an operation as the history has it."""
        return reason

    def operation(self, f: str) -> Data | None:
        """Return the description of an operation, or of the one that stands in for it."""
        operations: dict[str, Data] = self.description["operations"]
        return operations.get(f) or operations.get(STAND_INS.get(f, ""))

    @classmethod
    def warm_up(cls, endpoints: dict[str, str], options: Data) -> None:
        """Do ahead of the first operation what would take longer than its timeout."""

    async def invoke(self, f: str, key: str, value: Any) -> Completion:
        """Send one operation, once."""
        node, operation = self.node, self.operation(f)
        if operation is None:
            return Completion("fail", value, f"system.yml has no operation {f}", node)
        try:
            answer = decoded(await self.perform(operation, key, value))
            if operation.get("pattern"):
                answer = matched(operation["pattern"], answer)
                if not answer and operation is self.description["operations"].get("health"):
                    raise Failed("the answer does not match the pattern of health")
            return Completion("ok", operation["default"] if answer is None else answer, None, node)
        except Refused as refusal:
            return Completion("fail", value, str(refusal), node)
        except Exception as error:
            self.nodes.append(self.nodes.pop(0))
            certain = isinstance(error, Failed) or f in self.description["read_only"]
            reason = self.explain(reason_of(error), operation, node)
            return Completion("fail" if certain else "info", value, reason, node)

    @classmethod
    async def ask_own_server(cls, *names: str) -> list[Completion]:
        """Send operations to the server on this node, until one fails."""
        own = own_server(cls.description.get("system", ""))
        cls.warm_up(own, {})
        client, answers = cls(own, STATUS_TIMEOUT_S, {}), []
        for name in names:
            answers.append(await client.invoke(name, "testbed-health", None))
            if answers[-1].error:
                break
        await client.close()
        return answers

    @classmethod
    def status(cls) -> Data:
        """Return the health and the states of the server on this node."""
        states = cls.description["states"]
        health, *answers = asyncio.run(cls.ask_own_server("health", *states))
        values = {state: answer.value for state, answer in zip(states, answers)}
        return {**dict.fromkeys(states), **values, "healthy": health.type == "ok", "error": health.error}

    @classmethod
    def leader_status(cls) -> Data:
        """Return only the state `leader` of the server on this node."""
        (answer,) = asyncio.run(cls.ask_own_server("leader"))
        return {"leader": answer.value, "error": answer.error}

    @classmethod
    def version(cls) -> str:
        """Return the answer to the operation `version`."""
        return str(asyncio.run(cls.ask_own_server("version"))[0].value or "unknown")

    @classmethod
    def adapter(cls, description: Data, file: str = "") -> Data:
        """Return the members of a `client.py` for a description; the client's files lie beside `file`."""
        description = {**description, "folder": str(Path(file).absolute().parent)}
        client: Any = type("Client", (cls,), {"description": description})
        return {
            "Client": client,
            "status": client.status,
            "leader_status": client.leader_status,
            "version": client.version,
            "testbed_warm_up": client.warm_up,
            "event_loop_policy": event_loop_policy,
            "PROBES": description["probes"],
            "OPTIONS_IN_FINAL_READ": True,
        }


class Blocking(Described):
    """A client for a library that blocks. Each connection has a thread, which is abandoned after a timeout.

    `session(description, host, port, timeout_s)` connects; it has `perform(operation, key, value)`, `usable`
    and `close()`.
    """

    session: ClassVar[Any]

    def __init__(self, endpoints: dict[str, str], timeout_s: float, options: Data) -> None:
        super().__init__(endpoints, timeout_s, options)
        self._links: dict[str, _Link] = {}

    async def perform(self, operation: Data, key: str, value: Any) -> Any:
        """Connect if necessary, then send the operation."""
        node, until_s = self.node, time.monotonic() + self.timeout_s
        link = self._links.pop(node, None) or await self._connected(node)
        try:
            return await asyncio.wait_for(
                link.thread.invoke(operation, key, value), until_s - time.monotonic()
            )
        finally:
            if link.reusable:
                self._links[node] = link
            else:
                await link.thread.close()

    async def _connected(self, node: str) -> _Link:
        place = place_of(self.endpoints[node], self.description["port"])
        link = _Link(lambda: self.session(self.description, *place, self.timeout_s))
        try:
            await asyncio.wait_for(link.thread.invoke(None, "", None), self.timeout_s)
        except Exception as error:
            await link.thread.close()
            raise Failed(f"not connected: {reason_of(error)}") from None
        return link

    async def close(self) -> None:
        """Close all connections."""
        while self._links:
            await self._links.popitem()[1].thread.close()


class _Link:
    """A session and its thread; the first call connects."""

    def __init__(self, connect: Callable[[], Any]) -> None:
        self._connect, self._session, self.reusable = connect, None, False  # type: Any, Any, bool
        self.thread: Any = ThreadClient(self)

    def invoke(self, operation: Data, key: str, value: Any) -> Any:
        if self._session is None:
            self._session = self._connect()
            return None
        self.reusable = False
        try:
            answer = self._session.perform(operation, key, value)
        except Failed:
            self.reusable = self._session.usable
            raise
        self.reusable = True
        return answer

    def close(self) -> None:
        self._session.close()
