# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Shared code of the clients for the testbed's own services. One invocation is one request to one node.

Load operations need python3-httptools; status queries need only the standard library.
"""

from __future__ import annotations

import http.client
import json
from typing import Any, NamedTuple

from ansible_collections.foundation.testbed.roles.observer.files.client_connection import (
    NEVER_SENT,
    NoAnswer,
    StickyClient,
    place_of,
)
from ansible_collections.foundation.testbed.roles.observer.files.client_connection import (
    Completion as Completion,
)
from ansible_collections.foundation.testbed.roles.observer.files.client_connection import (
    event_loop_policy as event_loop_policy,
)

PROBLEM = "urn:foundation:problem:"
UNTOLD = (OSError, ValueError, KeyError, TypeError, AttributeError, http.client.HTTPException)
"""Exceptions of `ask` if a node does not answer, or its answer is malformed."""


class Request(NamedTuple):
    """An HTTP request."""

    method: str
    path: str
    body: Any = None
    query: dict[str, str] | None = None


def name_of(key: str) -> str:
    """Return the name that a key of the load has in a service."""
    return key.replace("/", ":")


def kind_of(body: Any) -> str:
    """Return the type of a problem document."""
    return str(body["type"]).removeprefix(PROBLEM)


def no_effect(reads: bool, error: str, status: int = 0) -> bool:
    """Whether an operation that failed with this error or status certainly had no effect."""
    return reads or error in NEVER_SENT or status == 503 or 400 <= status < 500


class ServiceClient(StickyClient):
    """A load client for several nodes of a service."""

    port: int
    negative: frozenset[str]
    """Errors that count as answers, so that the client stays with its node."""

    def __init__(self, endpoints: dict[str, str], timeout_s: float, options: dict[str, Any]) -> None:
        super().__init__(endpoints, self.port, timeout_s)
        self.options = options

    def request(self, f: str, key: str, value: Any) -> Request:
        """Return the request for an operation."""
        raise NotImplementedError

    def answered(self, f: str, key: str, value: Any, status: int, text: str, node: str) -> Completion:
        """Convert a response to a completion."""
        raise NotImplementedError

    def unanswered(self, f: str, value: Any, error: str, node: str) -> Completion:
        """Return the completion of an operation without an answer; `info` when in doubt."""
        raise NotImplementedError

    async def invoke(self, f: str, key: str, value: Any) -> Completion:
        """Send one operation to one node, once."""
        node, asked = self.node, self.request(f, key, value)
        try:
            status, text = await self.exchange(node, *asked)
            done = self.answered(f, key, value, status, text, node)
        except NoAnswer as error:
            done = self.unanswered(f, value, error.word, node)
        if done.error is not None and done.error not in self.negative:
            self.leave(node)
        return done


def ask(address: str, port: int, path: str, timeout_s: float) -> dict[str, Any]:
    """Send a GET request to a node; return its answer, or raise one of UNTOLD."""
    connection = http.client.HTTPConnection(*place_of(address, port), timeout=timeout_s)
    try:
        connection.request("GET", path)
        answer: dict[str, Any] = json.loads(connection.getresponse().read())
        return answer
    finally:
        connection.close()


def status_of(address: str, port: int, timeout_s: float) -> dict[str, Any]:
    """Return the status of a node: healthy if `mode` is `normal`; `revision` is that of its local view."""
    status: dict[str, Any] = {
        "healthy": False,
        "leader": False,
        "revision": None,
        "mode": None,
        "error": None,
    }
    try:
        answer = ask(address, port, "/v1/status", timeout_s)
        status["mode"], status["revision"] = str(answer["mode"]), int(answer["revision"])
        status["healthy"] = status["mode"] == "normal"
        status["error"] = None if status["healthy"] else status["mode"]
    except UNTOLD as error:
        status["error"] = word_of(error)
    return status


def word_of(error: BaseException) -> str:
    """Return a short word for an error of `ask`."""
    return "refused" if isinstance(error, ConnectionRefusedError) else type(error).__name__


def version_of(address: str, port: int, timeout_s: float) -> str | None:
    """Return the version of a node, including its deliberate bugs; None if it does not answer."""
    try:
        answer = ask(address, port, "/v1/status", timeout_s)
        return " ".join([str(answer["version"]), *(f"with {bug}" for bug in answer["faulty"])])
    except UNTOLD:
        return None
