# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The ready-made client for JSON over HTTP."""

from __future__ import annotations

import asyncio
import contextlib
import json
import re
import urllib.parse
from typing import Any, Callable

from ....plugins.module_utils.load.client_settings import FRAMING_HEADERS
from ....plugins.module_utils.load.client_variables import TOKENS
from ....plugins.module_utils.load.placeholders import as_text, filled
from .client_connection import NEVER_SENT, Connection, NoAnswer, StickyClient, message_of, place_of
from .client_described import Data, Described, Failed, Refused, arguments_of, excerpt, reason_of
from .client_tls import tls_of

ACCEPTED = 202
"""The status of a request that the server may carry out later, or never."""
NEVER_REPEATED = ("POST", "PATCH")
"""The methods that a proxy does not send again after it has lost the connection to a server."""
PROXY = re.compile(rb"via:|server:(nginx|openresty|tengine|angie)", re.IGNORECASE)
"""The start of a header that shows that a proxy has passed the answer on."""

Request = tuple[str, str, Any]
"""Method, target and body."""

_LOGINS: dict[tuple[str, str], asyncio.Task[str | Failed]] = {}
"""The last login of this process, by server and settings: the header with its token, or why it failed."""


class _Connection(Connection):
    """Also accepts an answer that ends with its connection, as simple servers send."""

    _has_length = _in_body = False
    on_proxy: Callable[[], None]

    def on_message_begin(self) -> None:
        super().on_message_begin()
        self._has_length = self._in_body = False

    def on_header(self, name: bytes, value: bytes) -> None:
        if PROXY.match(b"%s:%s" % (name, value)):
            self.on_proxy()
        self._has_length |= name.lower() in (b"content-length", b"transfer-encoding")

    def on_headers_complete(self) -> None:
        self._in_body = True

    def on_message_complete(self) -> None:
        self._in_body = False
        super().on_message_complete()

    def eof_received(self) -> None:
        if self._in_body and not self._has_length:
            self.on_message_complete()

    def connection_lost(self, error: Exception | None) -> None:
        if error is None:  # uvloop reports no end of a TLS stream that lacks its closing alert
            self.eof_received()
        super().connection_lost(error)


class _Pool(StickyClient):
    connection = _Connection

    def __init__(self, endpoints: dict[str, str], description: Data, timeout_s: float) -> None:
        super().__init__(endpoints, description["port"], timeout_s)
        self._description = description
        self._proxies: set[tuple[str, int]] = set()
        if name := (description["tls"] or {}).get("server_name"):
            self.hosts = {node: f"{name}:{port}" for node, (_host, port) in self._places.items()}

    def has_proxy(self, node: str) -> bool:
        """Whether an answer from this node has come through a proxy."""
        return self._places[node] in self._proxies

    async def _connect(self, host: str, port: int, **options: Any) -> tuple[Any, Connection]:
        try:
            if tls := tls_of(self._description):
                options = {"ssl": tls.context, "server_hostname": tls.server_name or host}
            connected: tuple[Any, Any] = await super()._connect(host, port, **options)
            connected[1].on_proxy = lambda: self._proxies.add((host, port))
            return connected
        except OSError as error:
            if self._description["tls"] and not isinstance(error, ConnectionRefusedError):
                raise Failed(f"not connected: {reason_of(error)}") from None
            raise


def _pick(part: Any, names: list[str], skip_missing: bool = False) -> tuple[list[Any], bool]:
    """Return the values at a place, and whether a `*` has stood for each entry of a list."""
    try:
        for place, name in enumerate(names, 1):
            if name == "*" and (part is None or isinstance(part, list)):
                picked = (_pick(entry, names[place:], skip_missing)[0] for entry in part or ())
                return [value for values in picked for value in values], True
            part = part[int(name) if isinstance(part, list) else name]
    except (ValueError, LookupError, TypeError):
        if skip_missing:
            return [], False
        raise
    return [part], False


def _names(path: str) -> list[str]:
    return [name for name in path.split(".") if name]


def value_at(path: str, text: str) -> Any:
    """Return a part of a JSON text, such as `.items.0.id` or `.items.*.id`; raises ValueError."""
    try:
        values, is_list = _pick(json.loads(text), _names(path))
    except (ValueError, LookupError, TypeError):
        raise ValueError(f"no JSON value at {path} in the answer {excerpt(text)}") from None
    return values if is_list else values[0]


def error_in(text: str, paths: list[str]) -> str:
    """Return the first error at one of these places of an answer; empty if there is none."""
    for path in paths:
        name = path.rpartition(".")[2]
        if name.isdecimal() or name == "*" or name in text:  # most answers need not be parsed
            with contextlib.suppress(ValueError):
                for error in filter(None, _pick(json.loads(text), _names(path), skip_missing=True)[0]):
                    return f"{path} in the answer: {excerpt(as_text(error))}"
    return ""


def _refuse_objects(path: str, answer: Any) -> None:
    """Raise ValueError for a list of objects, which the checks cannot compare with what was written."""
    if isinstance(answer, list) and dict in map(type, answer):
        entries = path if "*" in _names(path) else f"{path.rstrip('.')}.*"
        raise ValueError(f"a list of objects; pick a field, as in `value: {entries}.id`")


def _is_usable(login: asyncio.Task[str | Failed]) -> bool:
    """Whether a login has a token, or can be waited for; each health check has an event loop of its own."""
    if login.done():
        return not login.cancelled() and isinstance(login.result(), str)
    return login.get_loop() is asyncio.get_running_loop()


class Client(Described):
    """One request for each operation."""

    def __init__(self, endpoints: dict[str, str], timeout_s: float, options: Data) -> None:
        super().__init__(endpoints, timeout_s, options)
        operations = self.description["operations"]
        self.description["operations"] = {f: self._prepared(f, each) for f, each in operations.items()}
        self._pool = _Pool(endpoints, self.description, timeout_s)
        self._headers = {
            name.lower(): f"{name}: {text.strip()}\r\n"
            for name, text in self.description["headers"].items()
            if name.lower() not in FRAMING_HEADERS
        }

    def _prepared(self, f: str, operation: Data) -> Data:
        """Return an operation with what follows from its name. Without a result, its pattern confirms it."""
        about_node = f in ("health", "version", "leader", *self.description["states"])
        writes = not about_node and f not in self.description["read_only"]
        confirms = writes and f not in self.description["returns_value"]
        return {
            **operation,
            "pattern": None if confirms else operation.get("pattern"),
            "confirmation": operation.get("pattern") if confirms else None,
            "errors_at": [] if about_node else self.description["errors_at"],
            "repeatable": writes and operation["method"] not in NEVER_REPEATED,
            "plain": f in self.description["returns_plain"] and not operation.get("pattern"),
        }

    def explain(self, reason: str, operation: Data, node: str) -> str:
        """Add the request's URL. It keeps its placeholders, so that equal errors are counted together."""
        request = self.description["login"] if reason.startswith("login: ") else operation
        host, port = place_of(self.endpoints[node], self.description["port"])
        path = request["path"].partition("?")[0]  # the query may hold a secret
        if reason == "refused":
            reason = "connection refused"
        elif reason == "status 404" and "$key" in path:
            reason += "; try `missing` or $flat_key" if request["method"] == "GET" else "; try $flat_key"
        scheme = "https" if self.description["tls"] else "http"
        return f"{reason} ({request['method']} {scheme}://{host}:{port}{path})"

    async def perform(self, operation: Data, key: str, value: Any) -> Any:
        """Send the request, and interpret its answer."""
        arguments = arguments_of(key, value, self.description["value_size"])
        target = filled(operation["path"], arguments, lambda text: urllib.parse.quote(text, safe=""))
        request = operation["method"], target, filled(operation["body"], arguments)
        node = self.node
        try:
            status, text = await (self._send_logged_in if self.description["login"] else self._send)(request)
        except NoAnswer as error:
            raise Failed(error.word) if error.word in NEVER_SENT else error from None
        try:
            return self._result(operation, status, text)
        except Failed as error:
            repeats = self.description["proxy_repeats"]
            if operation["repeatable"] and (self._pool.has_proxy(node) if repeats == "auto" else repeats):
                doubt = f"a proxy may have repeated the {operation['method']}"
                raise OSError(f"{error}, but {doubt}; use POST, or set proxy_repeats: false") from None
            raise

    def _result(self, operation: Data, status: int, text: str) -> Any:
        """Return the value of an answer; raises Failed if the server that gave it has changed nothing."""
        if str(status) in operation["refusals"]:
            raise Refused(operation["refusals"][str(status)])
        if status in operation["missing"]:
            return None
        if status in self.description["failures"]:
            raise Failed(f"status {status}")
        if (status >= 300 or status == ACCEPTED) and status not in self.description["successes"]:
            raise OSError(f"status {status}")
        for pattern, refusal in operation.get("refusal_patterns", {}).items():
            if re.search(pattern, text):
                raise Refused(refusal)
        if error := error_in(text, operation["errors_at"]):
            raise OSError(error)
        answer = value_at(operation["value"], text) if operation["value"] else text
        if operation["plain"]:
            _refuse_objects(operation["value"], answer)
        if operation["confirmation"] and not re.search(operation["confirmation"], as_text(answer)):
            raise OSError("the answer does not match the pattern")
        return answer if operation["value"] or operation["pattern"] else None

    async def _send(
        self, request: Request, header: str = "", until_s: float | None = None
    ) -> tuple[int, str]:
        method, target, body = request
        headers = {"host": f"Host: {self._pool.hosts[self.node]}\r\n", **self._headers}
        headers[header.partition(":")[0].lower()] = header
        message = message_of(method, target, "".join(headers.values()), body, "content-type" in headers)
        return await self._pool.send(self.node, message, until_s)

    async def _send_logged_in(self, request: Request) -> tuple[int, str]:
        """Send a request with the token. If the server rejects that, nothing has happened: renew it once."""
        loop, login = asyncio.get_running_loop(), None
        until_s = loop.time() + self.timeout_s
        for _attempt in range(2):
            login = self._login(rejected=login)
            if not login.done():
                await asyncio.wait([login], timeout=until_s - loop.time())
            header = login.result() if login.done() else Failed("login: timeout")
            if isinstance(header, Failed):
                raise Failed(header)
            status, text = await self._send(request, header, until_s)
            if status not in self.description["login"]["expired"]:
                return status, text
        raise Failed(f"status {status}, also with a new token")

    def _login(self, rejected: object) -> asyncio.Task[str | Failed]:
        """Return the login that all clients of a server share; a new one if the last is of no use."""
        key = self.endpoints[self.node], repr([self.description["login"], self._headers])
        login = _LOGINS.get(key)
        if login is None or login is rejected or not _is_usable(login):
            login = _LOGINS[key] = asyncio.ensure_future(self._log_in(self.description["login"]))
        return login

    async def _log_in(self, login: Data) -> str | Failed:
        try:
            status, text = await self._send((login["method"], login["path"], login["body"]))
            if status >= 300:
                return Failed(f"login: status {status}")
            token = value_at(login["value"], text)
        except (NoAnswer, Failed) as error:
            return Failed(f"login: {error}")
        except ValueError:  # its message repeats the answer, which has the token in another place
            token = None
        if not (isinstance(token, str) and re.fullmatch("[ -~]+", token)):
            return Failed(f"login: the answer has no token at {login['value']}")
        TOKENS.append(token)
        return f"{login['header'].replace('$token', token)}\r\n"

    async def close(self) -> None:
        """Close all connections."""
        await self._pool.close()
