# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Send one request of a URL load. Each has a new connection, as a new visitor of the site would."""

from __future__ import annotations

import asyncio
import functools
import http.client
import io
import os
import re
import socket
import ssl
from collections.abc import Mapping
from typing import Any, Optional

Request = Mapping[str, Any]
"""A `request` as in the plan."""
PIECE_BYTES = 2**16
WITHOUT_BODY = (204, 304)
_STATUS_LINE = re.compile(rb"HTTP/1\.[01] ([1-9][0-9][0-9])\b")


async def request_error(request: Request, timeout_s: float) -> str:
    """Send a request and read the whole answer; returns what went wrong, or nothing."""
    try:
        status, headers = await asyncio.wait_for(_exchange(request), timeout_s)
    except asyncio.TimeoutError:
        return f"no answer within {timeout_s:g} s"
    except (asyncio.IncompleteReadError, ConnectionResetError, BrokenPipeError):
        return "the connection was closed before the end of the answer"
    except (ssl.SSLError, socket.gaierror) as error:
        return str(error)
    except OSError as error:
        return os.strerror(error.errno) if error.errno else str(error)
    except (ValueError, asyncio.LimitOverrunError, http.client.HTTPException):
        return "the answer is not HTTP"
    return status_error(status, request["status"], headers.get("Location", ""))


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


async def _exchange(request: Request) -> tuple[int, http.client.HTTPMessage]:
    context = _any_certificate() if request["tls"] else None
    reader, writer = await asyncio.open_connection(
        request["host"], request["port"], ssl=context, server_hostname=_server_name(request)
    )
    try:
        writer.write(message_of(request))
        status, headers = await _read_head(reader)
        while status // 100 == 1:
            status, headers = await _read_head(reader)
        if request["method"] != "HEAD" and status not in WITHOUT_BODY:
            await _skip_body(reader, headers)
        return status, headers
    finally:
        writer.transport.abort()


async def _read_head(reader: asyncio.StreamReader) -> tuple[int, http.client.HTTPMessage]:
    status = _STATUS_LINE.match(await reader.readuntil(b"\n"))
    if not status:
        raise ValueError("no status line")
    lines = []
    while (line := await reader.readuntil(b"\n")).strip():
        lines.append(line)
    return int(status[1]), http.client.parse_headers(io.BytesIO(b"".join(lines)))


async def _skip_body(reader: asyncio.StreamReader, headers: http.client.HTTPMessage) -> None:
    if "chunked" in headers.get("Transfer-Encoding", "").lower():
        while size := int((await reader.readuntil(b"\n")).partition(b";")[0], 16):
            await _skip(reader, size)
            await reader.readuntil(b"\n")
    elif "Content-Length" in headers:
        await _skip(reader, int(headers["Content-Length"]))
    else:
        while await reader.read(PIECE_BYTES):
            pass


async def _skip(reader: asyncio.StreamReader, size: int) -> None:
    while size > 0:
        size -= len(await reader.readexactly(min(size, PIECE_BYTES)))
