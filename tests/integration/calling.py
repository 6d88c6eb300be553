# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A service that calls its copies on other nodes. Both ends log each call, so tests see what became of it."""

from __future__ import annotations

import http.client
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

PORT = 8123
CALL = "POST /orders/*"
UNIT = "tb-calling.service"
PROGRAM = "/srv/tb-calling.py"
LOG = "/run/tb-calling.log"


def log(*words):
    with Path(LOG).open("a") as file:
        print(*words, file=file)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        log(self.path, "served")
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 5000\r\n\r\n" + b"x" * 5000)


def call_forever(peer):
    """Call over one connection for as long as that works, without any timeout."""
    connection = http.client.HTTPConnection(peer, PORT)
    while True:
        path = f"/orders/{time.time_ns()}"
        began_s = time.monotonic()
        try:
            connection.request("POST", path)
            connection.getresponse().read()
            log(path, "answered", time.monotonic() - began_s)
        except (OSError, http.client.HTTPException) as error:
            log(path, type(error).__name__, time.monotonic() - began_s)
            connection.close()
        time.sleep(0.2)


if __name__ == "__main__":
    for name in sys.argv[1:]:
        threading.Thread(target=call_forever, args=[name]).start()
    ThreadingHTTPServer(("", PORT), Handler).serve_forever()
