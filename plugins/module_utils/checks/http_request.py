# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Send one request of a URL load. Each has a new connection, as a new visitor of the site would."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import ipaddress
import os
import socket
import ssl
from collections.abc import Mapping
from typing import Any, Optional

from .http_answer import HttpAnswer

Request = Mapping[str, Any]
"""A `request` as in the plan."""
PIECE_BYTES = 2**16


async def request_error(request: Request, timeout_s: float) -> str:
    """Send a request and read the whole answer; returns what went wrong, or nothing."""
    answer = HttpAnswer(request["method"])
    try:
        await _exchange(request, answer, timeout_s)
    except asyncio.TimeoutError:
        return f"no answer within {timeout_s:g} s"
    except (EOFError, ConnectionResetError, BrokenPipeError):
        return "the connection was closed before the end of the answer"
    except (ssl.SSLError, socket.gaierror) as error:
        return str(error)
    except OSError as error:
        return os.strerror(error.errno) if error.errno else str(error)
    except ValueError:
        return "the answer is not HTTP"
    return status_error(answer.status, request["status"], answer.headers.get("location", ""))


def status_error(status: int, wanted: list[int], location: str = "") -> str:
    """Return why a status is a failure; empty if it is `wanted`, or else any of 2xx. Pure."""
    is_wanted = status in wanted if wanted else status // 100 == 2
    if is_wanted:
        return ""
    if status // 100 == 3 and location:
        return f"status {status}, a redirect to {location[:200]}"
    return f"status {status}"


def message_of(request: Request) -> bytes:
    """Return the bytes of a request. Its own headers replace the default ones. Pure."""
    body = str(request["body"]).encode()
    defaults = {"Host": request["authority"], "User-Agent": "foundation-testbed", "Accept": "*/*"}
    own = {name.lower() for name in request["headers"]}
    headers = {name: value for name, value in defaults.items() if name.lower() not in own}
    headers.update(request["headers"], Connection="close")
    if body or request["method"] not in ("GET", "HEAD"):
        headers["Content-Length"] = str(len(body))
    lines = [f"{request['method']} {request['path']} HTTP/1.1"]
    lines += [f"{name}: {value}" for name, value in headers.items()]
    return "\r\n".join([*lines, "", ""]).encode() + body


@functools.cache
def _any_certificate() -> ssl.SSLContext:
    """Return a context that verifies nothing: a lab's certificates are rarely valid for its addresses."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context


def _server_name(request: Request) -> Optional[str]:
    """Return the name that a TLS server is asked for: that of the `Host` header."""
    if not request["tls"]:
        return None
    hosts = [value for name, value in request["headers"].items() if name.lower() == "host"]
    return str(hosts[0].partition(":")[0] if hosts else request["host"])


@functools.cache
def _family_of(host: str) -> Optional[socket.AddressFamily]:
    """Return the family of an address; None for a name."""
    try:
        return socket.AF_INET if ipaddress.ip_address(host).version == 4 else socket.AF_INET6
    except ValueError:
        return None


async def _exchange_by_stream(request: Request, answer: HttpAnswer) -> None:
    context = _any_certificate() if request["tls"] else None
    reader, writer = await asyncio.open_connection(
        request["host"], request["port"], ssl=context, server_hostname=_server_name(request)
    )
    try:
        writer.write(message_of(request))
        while not answer.feed(await reader.read(PIECE_BYTES)):
            pass
    finally:
        writer.transport.abort()


class _PlainExchange:
    """A request that needs neither TLS nor a lookup. A bare socket takes far less CPU time than a stream."""

    def __init__(self, connection: socket.socket, message: bytes, answer: HttpAnswer):
        self._loop = asyncio.get_running_loop()
        self._connection = connection
        self._unsent = message
        self._answer = answer
        self._waits_to_send = False
        self._ended: asyncio.Future[None] = self._loop.create_future()

    async def run(self, address: tuple[str, int], timeout_s: float) -> None:
        """Connect, send and receive; raises the error of any step, or asyncio.TimeoutError."""
        descriptor = self._connection.fileno()
        with contextlib.suppress(BlockingIOError):  # `send` reports how it has ended
            self._connection.connect(address)
        timer = self._loop.call_later(timeout_s, self._end, asyncio.TimeoutError())
        try:
            self._send()
            self._loop.add_reader(descriptor, self._receive)
            await self._ended
        finally:
            timer.cancel()
            self._loop.remove_reader(descriptor)
            if self._waits_to_send:
                self._loop.remove_writer(descriptor)

    def _send(self) -> None:
        try:
            self._unsent = self._unsent[self._connection.send(self._unsent) :]
        except BlockingIOError:
            pass
        except OSError as error:
            self._end(error)
            return
        if self._unsent and not self._waits_to_send:
            self._loop.add_writer(self._connection.fileno(), self._send)
        elif self._waits_to_send and not self._unsent:
            self._loop.remove_writer(self._connection.fileno())
        self._waits_to_send = bool(self._unsent)

    def _receive(self) -> None:
        try:
            if self._answer.feed(self._connection.recv(PIECE_BYTES)):
                self._end(None)
        except BlockingIOError:
            pass
        except (OSError, EOFError, ValueError) as error:
            self._end(error)

    def _end(self, error: Optional[Exception]) -> None:
        if self._ended.done():
            return
        if error:
            self._ended.set_exception(error)
        else:
            self._ended.set_result(None)


async def _exchange(request: Request, answer: HttpAnswer, timeout_s: float) -> None:
    family = _family_of(request["host"])
    if request["tls"] or family is None:
        await asyncio.wait_for(_exchange_by_stream(request, answer), timeout_s)
        return
    with socket.socket(family, socket.SOCK_STREAM | socket.SOCK_NONBLOCK) as connection:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        exchange = _PlainExchange(connection, message_of(request), answer)
        await exchange.run((request["host"], request["port"]), timeout_s)
