"""A small shop. `api DATABASE` counts each order and queues its mail; `worker` sends the mails."""

from __future__ import annotations

import contextlib
import socket
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def redis(host: str, *words: str, timeout_s: float = 1.0) -> bytes:
    """Send one command, and return the first line of the answer; raises OSError."""
    command = f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)
    with socket.create_connection((host, 6379), timeout_s) as connection, connection.makefile("rb") as answer:
        connection.sendall(command.encode())
        return answer.readline()


class Api(BaseHTTPRequestHandler):
    """Takes an order with each request, except at /health."""

    def do_GET(self) -> None:
        """Answer one request."""
        try:
            if self.path == "/health":
                redis("queue", "PING")
            else:
                redis("queue", "LPUSH", "mails", "thank you")
                redis(sys.argv[2], "INCR", "orders")
        except OSError as error:
            self.send_error(503, str(error))
            return
        page = b"Thank you for your order\n"
        self.send_response(200)
        self.send_header("Content-Length", str(len(page)))
        self.end_headers()
        self.wfile.write(page)

    def log_request(self, code: int | str = "-", size: int | str = "-") -> None:
        """Log only errors."""


def work() -> None:
    """Take mails for ever. Like many programs, this one needs its queue when it starts."""
    try:
        redis("queue", "PING")
    except OSError as error:
        sys.exit(f"ERROR: cannot connect to the queue: {error}")
    while True:
        with contextlib.suppress(OSError):
            if redis("queue", "BRPOP", "mails", "1", timeout_s=3).startswith(b"*2"):
                continue
        time.sleep(0.2)


if sys.argv[1] == "api":
    ThreadingHTTPServer(("", 80), Api).serve_forever()
else:
    work()
