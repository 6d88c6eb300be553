# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Client for the system mabeam: the operations of a load, and the status queries of health checks.

The modules `client_agents`, `client_coordination` and `client_economics` build requests and convert answers.
Nothing is retried: one invocation is one request to one node.
"""

from __future__ import annotations

import json
from typing import Any

from ansible_collections.foundation.testbed.roles.mabeam.files import client_agents as agents
from ansible_collections.foundation.testbed.roles.mabeam.files import client_coordination as coordination
from ansible_collections.foundation.testbed.roles.mabeam.files import client_economics as economics
from ansible_collections.foundation.testbed.roles.service.files.client import (
    UNTOLD,
    Completion,
    Request,
    ServiceClient,
    ask,
    kind_of,
    no_effect,
    status_of,
    version_of,
    word_of,
)
from ansible_collections.foundation.testbed.roles.service.files.client import (
    event_loop_policy as event_loop_policy,
)

PORT = 4200
COORDINATION = "/v1/coordination/status"
READS = coordination.READS | economics.READS | set(agents.READS)


def unanswered(f: str, value: Any, error: str, node: str) -> Completion:
    """Return the completion of an operation without an answer; `info` when in doubt."""
    return Completion("fail" if no_effect(f in READS, error) else "info", value, error, node)


def answer_of(f: str, value: Any, status: int, text: str, node: str, key: str = "") -> Completion:
    """Convert a response to a completion."""
    try:
        body = None if status == 204 else json.loads(text)
        if status < 400 and f == "leader":
            return Completion("ok", bool(body["coordinates"]), None, node)
        if status < 400:
            return Completion("ok", _part(f).done_value(f, key, value, body), None, node)
        problem = kind_of(body)
        if f in economics.OPERATIONS and problem in economics.NEGATIVE:
            result = economics.refused_value(f, problem, body)
            negative = None if f in READS else economics.NEGATIVE[problem]
            return Completion("ok" if f in READS else "fail", result, negative, node)
    except (ValueError, KeyError, TypeError, AttributeError):
        return unanswered(f, value, "bad-answer", node)
    if (f in READS and problem == "not-found") or (f == "write" and problem == "already-exists"):
        return Completion("ok", None if f in READS else value, None, node)
    word = coordination.NEGATIVE.get(problem, problem)
    return Completion("fail" if no_effect(f in READS, problem, status) else "info", value, word, node)


def _part(f: str) -> Any:
    """Return the module for an operation."""
    return economics if f in economics.OPERATIONS else agents if f in agents.OPERATIONS else coordination


class Client(ServiceClient):
    """A load client for several nodes; it moves on to the next one after a request without an answer."""

    port = PORT
    negative = frozenset({*coordination.NEGATIVE.values(), *economics.NEGATIVE.values()})

    def request(self, f: str, key: str, value: Any) -> Request:
        """Return the request for an operation."""
        return Request("GET", COORDINATION) if f == "leader" else _part(f).request_of(f, key, value)

    def answered(self, f: str, key: str, value: Any, status: int, text: str, node: str) -> Completion:
        """Convert a response to a completion."""
        return answer_of(f, value, status, text, node, key)

    def unanswered(self, f: str, value: Any, error: str, node: str) -> Completion:
        """Return the completion of an operation without an answer."""
        return unanswered(f, value, error, node)


def status(address: str = "127.0.0.1", timeout_s: float = 0.5) -> dict[str, Any]:
    """Return the status of a node: healthy if its mode is `normal`, `leader` if it is the coordinator.

    `mode` is `normal`, `partition_detected` or `safe_mode`; `revision` is that of the node's local view.
    """
    answer = status_of(address, PORT, timeout_s)
    if answer["mode"] is None:
        return answer
    try:
        answer["leader"] = bool(ask(address, PORT, COORDINATION, timeout_s)["coordinates"])
    except UNTOLD as error:
        answer["healthy"], answer["error"] = False, word_of(error)
    return answer


def version(address: str = "127.0.0.1", timeout_s: float = 1.0) -> str | None:
    """Return the version of a node, including its deliberate bugs; None if it does not answer."""
    return version_of(address, PORT, timeout_s)
