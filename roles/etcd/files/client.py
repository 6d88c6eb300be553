# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Client for etcd 3.4's JSON gateway: the operations of a load, and the status queries of health checks.

Load operations need python3-httptools; status queries need only the standard library. Nothing is retried: one
invocation is one request to one member.
"""

from __future__ import annotations

import asyncio
import base64
import http.client
import json
import threading
import time
import urllib.parse
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ansible_collections.foundation.testbed.roles.etcd.files.client_errors import CERTAIN, error_of_message
from ansible_collections.foundation.testbed.roles.etcd.files.client_objects import OBJECTS
from ansible_collections.foundation.testbed.roles.etcd.files.client_records import RECORDS
from ansible_collections.foundation.testbed.roles.etcd.files.client_steps import (
    RANGE,
    Steps,
    encode,
    with_filler,
)
from ansible_collections.foundation.testbed.roles.etcd.files.client_streams import STREAMS
from ansible_collections.foundation.testbed.roles.etcd.files.client_transactions import TRANSACTIONS
from ansible_collections.foundation.testbed.roles.etcd.files.client_watch import Watch
from ansible_collections.foundation.testbed.roles.observer.files.client_connection import (
    Completion,
    NoAnswer,
    StickyClient,
    place_of,
)
from ansible_collections.foundation.testbed.roles.observer.files.client_connection import (
    event_loop_policy as event_loop_policy,
)

CLIENT_PORT = 2379
OPERATIONS = {**OBJECTS, **RECORDS, **STREAMS, **TRANSACTIONS}
"""Operations of several requests."""
PEER_TIMEOUT_S = 0.25
"""Timeout for reading another member's revision; short, so that an isolated member delays nothing."""
PEERS_FOR_S = 10.0
"""Seconds for which the other members' addresses are cached."""
CATCH_UP_S = 0.2
"""How long a new watch waits for past events; etcd sends these every 100 ms."""
_WATCHES: dict[tuple[str, str], Watch] = {}
"""By key and session. Any client of this process may get the next operation of a session."""


def classify(f: str, error: str) -> str:
    """Return `fail` or `info` for an operation that ended with `error`; `info` when in doubt."""
    return "fail" if f == "read" or error in CERTAIN else "info"


def request_of(f: str, key: str, value: Any, serializable: bool) -> tuple[str, dict[str, Any]]:
    """Return the path and body of an operation. A `cas` that expects None needs the key to be absent."""
    if f == "read":
        body: dict[str, Any] = {"key": encode(key)}
        return "/v3/kv/range", {**body, "serializable": True} if serializable else body
    if f == "leader":
        return STATUS, {}
    if f == "write":
        return "/v3/kv/put", {"key": encode(key), "value": encode(value)}
    if f != "cas":
        raise ValueError(f"etcd: given the operation {f!r}; allowed: read, write, cas")
    expected, new = value
    compare = {"key": encode(key), "result": "EQUAL", "target": "VALUE", "value": encode(expected)}
    if expected is None:
        compare = {"key": encode(key), "result": "EQUAL", "target": "VERSION", "version": "0"}
    put = {"requestPut": {"key": encode(key), "value": encode(new)}}
    return "/v3/kv/txn", {"compare": [compare], "success": [put]}


def body_of(status: int, text: str) -> dict[str, Any]:
    """Return the body of a successful response; raises NoAnswer."""
    try:
        body: dict[str, Any] = json.loads(text)
        if status == 200 and "header" in body:
            return body
        word = error_of_message(str(body.get("message") or body.get("error")))
    except (ValueError, AttributeError, TypeError):
        word = "bad-answer"
    raise NoAnswer(word)


def answer_of(f: str, value: Any, status: int, text: str, node: str) -> Completion:
    """Convert a response of the gateway to a completion."""
    try:
        body = body_of(status, text)
        if f == "leader":
            return Completion("ok", _leads(body), None, node)
        if f == "read":
            held = body.get("kvs")
            return Completion("ok", int(base64.b64decode(held[0]["value"])) if held else None, None, node)
    except NoAnswer as error:
        return Completion(classify(f, error.word), value, error.word, node)
    except (ValueError, KeyError, TypeError):
        return Completion(classify(f, "bad-answer"), value, "bad-answer", node)
    if f == "cas" and not body.get("succeeded", False):
        return Completion("fail", value, "mismatch", node)
    return Completion("ok", value, None, node)


class Client(StickyClient):
    """A load client for several members.

    `options`: with `serializable_reads` (bool), members answer reads from their local data, which may be
    stale. `value_size` is the length of the filler that each write stores.
    """

    def __init__(self, endpoints: dict[str, str], timeout_s: float, options: dict[str, Any]) -> None:
        super().__init__(endpoints, CLIENT_PORT, timeout_s)
        self._serializable = bool(options.get("serializable_reads", False))
        self._value_size = options.get("value_size", 0)

    async def invoke(self, f: str, key: str, value: Any) -> Completion:
        """Send one operation to one member, once."""
        if f in OPERATIONS:
            return await self._carry_out(OPERATIONS[f](key, value), value)
        if f == "watch":
            return await self._watch(key, value)
        node = self.node
        path, body = with_filler(*request_of(f, key, value, self._serializable), self._value_size)
        try:
            status, text = await self.exchange(node, "POST", path, body)
            done = answer_of(f, value, status, text, node)
        except NoAnswer as error:
            done = Completion(classify(f, error.word), value, error.word, node)
        if done.error not in (None, "mismatch"):
            self.leave(node)
        return done

    async def _carry_out(self, steps: Steps, value: Any) -> Completion:
        """Send the requests of an operation, one after the other, within one timeout."""
        node, path, answer = self.node, "", None  # type: str, str, Any
        until_s = asyncio.get_running_loop().time() + self._timeout_s
        try:
            while True:
                path, body = with_filler(*steps.send(answer), self._value_size)
                if self._serializable and path == RANGE:
                    body["serializable"] = True
                answer = body_of(*await self.exchange(node, "POST", path, body, until_s=until_s))
        except StopIteration as end:
            return Completion(*end.value, node)
        except NoAnswer as error:
            word = error.word
        except (ValueError, KeyError, TypeError):
            word = "bad-answer"
        self.leave(node)
        return Completion("fail" if path == RANGE or word in CERTAIN else "info", value, word, node)

    async def _watch(self, key: str, request: dict[str, Any]) -> Completion:
        """Return the next events of a session.

        A member that is cut off sends nothing, like one that has nothing to send. So an empty answer needs a
        successful read. If that fails, the session moves to another member, or waits if it has only this one.
        """
        until_s = asyncio.get_running_loop().time() + self._timeout_s
        watch = self._continued_watch(key, request)
        node = watch.node if watch else self.node
        try:
            watch = watch or await self._new_watch(node, key, request)
            if not watch.has_news:
                path, body = request_of("read", key, None, self._serializable)
                body_of(*await self.exchange(node, "POST", path, body, until_s=until_s))
            if watch.is_closed and not watch.has_news:
                raise NoAnswer("connection-lost")
        except NoAnswer as error:
            self.leave(node)
            if watch and len(self.hosts) > 1:
                watch.close()
            return Completion("fail", request, error.word, node)
        return Completion("ok", watch.answer(request), None, node)

    def _continued_watch(self, key: str, request: dict[str, Any]) -> Watch | None:
        """Return the watch of a session if it can answer a request; otherwise close it."""
        watch = _WATCHES.get((key, request["session"]))
        if watch is None:
            return None
        is_exhausted = watch.is_closed and not watch.has_news
        if is_exhausted or watch.position != request["after"] or watch.node not in self.hosts:
            _WATCHES.pop((key, request["session"])).close()
            return None
        watch.keep_open()
        return watch

    async def _new_watch(self, node: str, key: str, request: dict[str, Any]) -> Watch:
        watch = Watch(node, request["after"])
        await watch.open(*self._places[node], key, self._timeout_s / 2)
        _WATCHES[key, request["session"]] = watch
        await watch.await_first_news(min(CATCH_UP_S, self._timeout_s / 4))
        return watch


STATUS = "/v3/maintenance/status"
ERRORS = (OSError, ValueError, KeyError, TypeError, AttributeError, http.client.HTTPException)
"""Exceptions of a status query if the member does not answer, or its answer is malformed."""


def _ask(address: str, timeout_s: float, path: str, body: str | None = None) -> dict[str, Any]:
    connection = http.client.HTTPConnection(*place_of(address, CLIENT_PORT), timeout=max(timeout_s, 0.05))
    try:
        connection.request("GET" if body is None else "POST", path, body)
        answer: dict[str, Any] = json.loads(connection.getresponse().read())
        return answer
    finally:
        connection.close()


def status(address: str = "127.0.0.1", timeout_s: float = 1.0) -> dict[str, Any]:
    """Return the status of a member.

    The keys are `healthy` (whether it reaches a quorum), `leader` (whether it is the leader), `revision`,
    `term`, `lag` (revisions behind the highest of the other members; None if none answers) and `error`. The
    other members are queried first, so that concurrent writes do not look like lag.
    """
    answer: dict[str, Any] = {
        "healthy": False,
        "leader": False,
        "revision": None,
        "term": None,
        "lag": None,
        "error": None,
    }
    end = time.monotonic() + timeout_s
    with ThreadPoolExecutor(1) as pool:
        health = pool.submit(_health_problem, address, timeout_s)
        try:
            others = _revisions(_PEERS.of(address, timeout_s), min(PEER_TIMEOUT_S, timeout_s))
            state = _ask(address, end - time.monotonic(), STATUS, "{}")
            header = state["header"]
            answer["revision"] = int(header.get("revision", 0))
            answer["leader"] = _leads(state)
            answer["term"] = int(header.get("raft_term", 0))
            answer["lag"] = max(0, max(others) - answer["revision"]) if others else None
            answer["error"] = health.result()
            answer["healthy"] = answer["error"] is None
        except ERRORS as error:
            answer["error"] = _word(error)
    return answer


def short_status(address: str = "127.0.0.1", timeout_s: float = 1.0) -> dict[str, Any]:
    """Return `healthy`, `leader` and `error` of a member's status, without asking the other members."""
    end = time.monotonic() + timeout_s
    answer = leader_status(address, timeout_s)
    error = answer["error"] or _health_problem(address, end - time.monotonic())
    return {**answer, "healthy": error is None, "error": error}


def leader_status(address: str = "127.0.0.1", timeout_s: float = 1.0) -> dict[str, Any]:
    """Return `leader` and `error` of a member's status, which need no other member."""
    try:
        return {"leader": _leads(_ask(address, timeout_s, STATUS, "{}")), "error": None}
    except ERRORS as error:
        return {"leader": False, "error": _word(error)}


def _leads(state: dict[str, Any]) -> bool:
    return bool(state.get("leader") == state["header"]["member_id"])


def _health_problem(address: str, timeout_s: float) -> str | None:
    try:
        health = _ask(address, timeout_s, "/health")
        return None if health.get("health") in ("true", True) else str(health.get("reason") or "unhealthy")
    except ERRORS as error:
        return _word(error)


class _Peers:
    """Cache of the other members' addresses; old entries are used if the member does not answer."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._by_address: dict[str, tuple[float, list[str]]] = {}

    def of(self, address: str, timeout_s: float) -> list[str]:
        """Return the other members' addresses; may raise ConnectionRefusedError if they are not cached."""
        with self._lock:
            until, peers = self._by_address.get(address, (0.0, []))
        if time.monotonic() < until:
            return peers
        try:
            answer = _ask(address, min(PEER_TIMEOUT_S, timeout_s), "/v3/cluster/member/list", "{}")
            peers = peers_of(answer)
        except ConnectionRefusedError:
            raise
        except ERRORS:
            return peers
        with self._lock:
            self._by_address[address] = (time.monotonic() + PEERS_FOR_S, peers)
        return peers


_PEERS = _Peers()


def peers_of(answer: dict[str, Any]) -> list[str]:
    """Return the client address of every member but the one that answered."""
    own = answer["header"]["member_id"]
    urls = [
        member["clientURLs"][0]
        for member in answer["members"]
        if member["ID"] != own and member.get("clientURLs")
    ]
    return [urllib.parse.urlsplit(url).netloc for url in urls]


def _revisions(addresses: list[str], timeout_s: float) -> list[int]:
    """Query the revisions of all members in parallel; those that do not answer in time are left out."""
    if not addresses:
        return []
    with ThreadPoolExecutor(len(addresses)) as pool:
        answers = list(pool.map(lambda address: _revision(address, timeout_s), addresses))
    return [revision for revision in answers if revision is not None]


def _revision(address: str, timeout_s: float) -> int | None:
    try:
        return int(_ask(address, timeout_s, STATUS, "{}")["header"].get("revision", 0))
    except ERRORS:
        return None


def _word(error: Exception) -> str:
    if isinstance(error, ConnectionRefusedError):
        return "refused"
    return "timeout" if isinstance(error, TimeoutError) else type(error).__name__


def version(address: str = "127.0.0.1", timeout_s: float = 1.0) -> str | None:
    """Return the version of a member; None if it does not answer."""
    try:
        answer = _ask(address, timeout_s, "/version").get("etcdserver")
    except (OSError, ValueError, AttributeError, http.client.HTTPException):
        return None
    return None if answer is None else str(answer)
