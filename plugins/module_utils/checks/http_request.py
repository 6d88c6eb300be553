# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Send the requests of a load that is an HTTP URL, or wait for a server's greeting."""

from __future__ import annotations

import asyncio
import errno
import functools
import ipaddress
import os
import socket
import ssl
import time
from collections.abc import Mapping
from http import HTTPStatus
from typing import Any, Callable, Optional

from ..linux.keepalive import probe_every_second
from .channels import Abandon, NewChannels, Report, Sender
from .greeting import Greeting
from .http_answer import HttpAnswer

Request = Mapping[str, Any]
"""A `request` as in the plan."""
Look = Callable[[HttpAnswer], object]
"""Gets each answer that is a success."""
ID_PLACEHOLDER = "$TESTBED_ID"
PIECE_BYTES = 2**16
NONBLOCKING_STREAM = socket.SOCK_STREAM | socket.SOCK_NONBLOCK
CLOSED = (EOFError, ConnectionResetError, BrokenPipeError)
REFUSED = os.strerror(errno.ECONNREFUSED)
BAD_STATUS = "status"
LACKS_TEXT = "the answer lacks the text of `contains`"
CROSSING_S = 0.25
"""A close that arrives this soon after a request was probably sent before the server had seen the request."""


async def request_error(request: Request, testbed_id: str, timeout_s: float) -> str:
    """Send a request over a new connection, and read the answer; returns what went wrong, or nothing."""
    ended: asyncio.Future[str] = asyncio.get_running_loop().create_future()
    abandon = http_sender(request).send(
        testbed_id, timeout_s, lambda error: None if ended.done() else ended.set_result(error)
    )
    try:
        return await ended
    finally:
        abandon()


def error_words(error: BaseException, timeout_s: float) -> str:
    """Return why a request got no whole answer. Pure."""
    if isinstance(error, asyncio.TimeoutError):
        return f"no answer within {timeout_s:g} s"
    if isinstance(error, CLOSED):
        return "the connection was closed before the end of the answer"
    if isinstance(error, ssl.SSLCertVerificationError):
        return f"the certificate is not valid: {error.verify_message}"
    if isinstance(error, (ssl.SSLError, socket.gaierror)):
        return str(error)
    if isinstance(error, OSError):
        return os.strerror(error.errno) if error.errno else str(error)
    return "the answer is not HTTP"


def status_error(status: int, wanted: list[int], location: str = "") -> str:
    """Return why a status is a failure; empty if it is `wanted`, or else any of 2xx. Pure."""
    is_wanted = status in wanted if wanted else status // 100 == 2
    if is_wanted:
        return ""
    if status // 100 == 3 and location:
        return f"{BAD_STATUS} {status}, a redirect to {location[:200]}"
    return f"{BAD_STATUS} {status}"


def answer_error(request: Request, answer: HttpAnswer) -> str:
    """Return why a whole answer is a failure; empty if it is none. Pure."""
    error = status_error(answer.status, request["status"], answer.headers.get("location", ""))
    return error or ("" if answer.has_wanted_text else LACKS_TEXT)


def is_wrong_answer(error: str) -> bool:
    """Return whether a request with this error has got a whole answer. A history has only the text. Pure."""
    return error == LACKS_TEXT or error.startswith(f"{BAD_STATUS} ")


def with_id(request: Request, testbed_id: str) -> Request:
    """Return a request with an id in its path, headers and body, if it asks for that. Pure."""
    if not request.get("with_id"):
        return request
    headers = {name: value.replace(ID_PLACEHOLDER, testbed_id) for name, value in request["headers"].items()}
    texts = {key: request[key].replace(ID_PLACEHOLDER, testbed_id) for key in ("path", "body")}
    return {**request, **texts, "headers": headers}


def only_reads(request: Request) -> bool:
    """Return whether a request changes nothing, so that a server may get it twice. Pure."""
    return request["method"] in ("GET", "HEAD") and not request.get("with_id")


def message_of(request: Request, keeps_connection: bool = False) -> bytes:
    """Return the bytes of a request. Its own headers replace the default ones. Pure."""
    if request.get("greeting"):
        return b""
    body = str(request["body"]).encode()
    defaults = {"Host": request["authority"], "User-Agent": "foundation-testbed", "Accept": "*/*"}
    own = {name.lower() for name in request["headers"]}
    headers = {name: value for name, value in defaults.items() if name.lower() not in own}
    headers.update(request["headers"], Connection="keep-alive" if keeps_connection else "close")
    if body or request["method"] not in ("GET", "HEAD"):
        headers["Content-Length"] = str(len(body))
    lines = [f"{request['method']} {request['path']} HTTP/1.1"]
    lines += [f"{name}: {value}" for name, value in headers.items()]
    return "\r\n".join([*lines, "", ""]).encode() + body


@functools.cache
def any_certificate() -> ssl.SSLContext:
    """Return a context that verifies nothing: a lab's certificates are rarely valid for its addresses."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context


@functools.cache
def valid_certificate() -> ssl.SSLContext:
    """Return a context that verifies a server's certificate and name, with this host's authorities."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_default_certs()
    return context


def _context_of(request: Request) -> Optional[ssl.SSLContext]:
    if not request["tls"]:
        return None
    return valid_certificate() if request.get("verify_certificate") else any_certificate()


def _server_name(request: Request) -> Optional[str]:
    """Return the name that a TLS server is asked for: that of the `Host` header."""
    if not request["tls"]:
        return None
    hosts = [value for name, value in request["headers"].items() if name.lower() == "host"]
    return str(hosts[0].partition(":")[0] if hosts else request["host"])


def _family_of(host: str) -> Optional[socket.AddressFamily]:
    """Return the family of an address; None for a name."""
    try:
        return socket.AF_INET if ipaddress.ip_address(host).version == 4 else socket.AF_INET6
    except ValueError:
        return None


def _new_answer(request: Request, keeps_connection: bool = False) -> HttpAnswer:
    wanted = request.get("contains", "").encode()
    return (
        Greeting(wanted)
        if request.get("greeting")
        else HttpAnswer(request["method"], wanted, keeps_connection)
    )


def _judge(request: Request, answer: HttpAnswer, look: Optional[Look]) -> str:
    error = answer_error(request, answer)
    if look and not error:
        look(answer)
    return error


def http_sender(request: Request, look: Optional[Look] = None) -> Sender:
    """Return what sends each request over a new connection, in the running event loop."""
    family = None if request["tls"] else _family_of(request["host"])
    if family is None:
        return NewChannels(lambda: HttpChannel(request, look))
    return _PlainSender(request, family, look)


class HttpChannel:
    """One connection. Only one that is kept has a `connect_timeout_s` apart from that of its answers."""

    def __init__(self, request: Request, look: Optional[Look], connect_timeout_s: Optional[float] = None):
        self._request = request
        self._look = look
        self._connect_timeout_s = connect_timeout_s
        self._streams: Optional[tuple[asyncio.StreamReader, asyncio.StreamWriter]] = None

    @property
    def was_closed_by_server(self) -> bool:
        """Whether the server has closed the connection while it was idle."""
        return bool(self._streams and (self._streams[0].at_eof() or self._streams[1].is_closing()))

    async def send(self, testbed_id: str, timeout_s: float) -> str:
        """Send one request, and read the whole answer; returns what went wrong, or nothing.

        A read that meets the close of its idle connection goes to a new one, as in any browser. So does
        any request that meets a 408: the server has said that to the idle connection, and has read nothing.
        """
        was_idle = self._streams is not None
        began_s = time.monotonic()
        is_kept = self._connect_timeout_s is not None
        answer = _new_answer(self._request, is_kept)
        message = message_of(with_id(self._request, testbed_id), is_kept)
        limit_s = self._connect_timeout_s or timeout_s
        try:
            if self._connect_timeout_s and not self._streams:
                await asyncio.wait_for(self._open(), limit_s)
            limit_s = timeout_s
            await asyncio.wait_for(self._exchange(message, answer), limit_s)
        except (asyncio.TimeoutError, OSError, EOFError, ValueError) as error:
            was_ignored = was_idle and isinstance(error, CLOSED) and not answer.has_begun
            if was_ignored and time.monotonic() - began_s < CROSSING_S and only_reads(self._request):
                self.close()
                return await self.send(testbed_id, timeout_s)
            return error_words(error, limit_s)
        if (
            was_idle
            and answer.status == HTTPStatus.REQUEST_TIMEOUT
            and time.monotonic() - began_s < CROSSING_S
        ):
            self.close()
            return await self.send(testbed_id, timeout_s)
        if answer.ends_connection:
            self.close()
        return _judge(self._request, answer, self._look)

    async def _open(self) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        request = self._request
        context = _context_of(request)
        self._streams = await asyncio.open_connection(
            request["host"], request["port"], ssl=context, server_hostname=_server_name(request)
        )
        probe_every_second(self._streams[1].get_extra_info("socket"))
        return self._streams

    async def _exchange(self, message: bytes, answer: HttpAnswer) -> None:
        reader, writer = self._streams or await self._open()
        writer.write(message)
        while not answer.feed(await reader.read(PIECE_BYTES)):
            pass

    def close(self) -> None:
        """Close the connection at once."""
        if self._streams:
            self._streams[1].transport.abort()
            self._streams = None


class _PlainSender:
    """Sends each request over a bare socket, by callbacks.

    A task and a stream for each request would take more CPU time than a small site needs to answer.
    """

    def __init__(self, request: Request, family: socket.AddressFamily, look: Optional[Look]):
        self._request = request
        self._family = family
        self._look = look
        self._loop = asyncio.get_running_loop()
        self._message = None if request.get("with_id") else message_of(request)

    def send(self, testbed_id: str, timeout_s: float, report: Report) -> Abandon:
        """Start a request. `report` may be called before this returns."""
        request = self._request
        answer = _new_answer(request)

        def end(error: Optional[BaseException]) -> None:
            report(error_words(error, timeout_s) if error else _judge(request, answer, self._look))

        message = self._message or message_of(with_id(request, testbed_id))
        exchange = _PlainExchange(self._loop, message, answer, end)
        exchange.start(self._family, (request["host"], request["port"]), timeout_s)
        return exchange.close

    def close(self) -> None:
        """Do nothing: no connection outlasts its request."""


class _PlainExchange:
    """One request over a bare socket. Unless it is closed first, it calls `end` once, with any error."""

    def __init__(
        self,
        loop: asyncio.AbstractEventLoop,
        message: bytes,
        answer: HttpAnswer,
        end: Callable[[Optional[BaseException]], None],
    ):
        self._loop = loop
        self._unsent = message
        self._answer = answer
        self._report_end = end
        self._socket: Optional[socket.socket] = None
        self._timer: Optional[asyncio.TimerHandle] = None
        self._waits_to_send = False

    def start(self, family: socket.AddressFamily, address: tuple[str, int], timeout_s: float) -> None:
        """Connect, and send what the socket takes."""
        try:
            self._socket = socket.socket(family, NONBLOCKING_STREAM)
            self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            code = self._socket.connect_ex(address)
            if code not in (0, errno.EINPROGRESS):
                raise OSError(code, os.strerror(code))
            self._loop.add_reader(self._socket.fileno(), self._receive, self._socket)
        except OSError as error:
            self._end(error)
            return
        self._timer = self._loop.call_later(timeout_s, self._end, asyncio.TimeoutError())
        self._send(self._socket)

    def _send(self, connection: socket.socket) -> None:
        try:
            self._unsent = self._unsent[connection.send(self._unsent) :]
        except BlockingIOError:
            pass
        except OSError as error:
            self._end(error)
            return
        if self._unsent and not self._waits_to_send:
            self._loop.add_writer(connection.fileno(), self._send, connection)
        elif self._waits_to_send and not self._unsent:
            self._loop.remove_writer(connection.fileno())
        self._waits_to_send = bool(self._unsent)

    def _receive(self, connection: socket.socket) -> None:
        try:
            is_whole = self._answer.feed(connection.recv(PIECE_BYTES))
        except BlockingIOError:
            return
        except (OSError, EOFError, ValueError) as error:
            self._end(error)
            return
        if is_whole:
            self._end(None)

    def _end(self, error: Optional[BaseException]) -> None:
        self.close()
        self._report_end(error)

    def close(self) -> None:
        """Cancel all callbacks, and close the connection."""
        if self._timer:
            self._timer.cancel()
        if self._socket:
            self._loop.remove_reader(self._socket.fileno())
            if self._waits_to_send:
                self._loop.remove_writer(self._socket.fileno())
            self._socket.close()
            self._socket = None
