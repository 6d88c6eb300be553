"""FILL IN: replace this key-value store with your own server. Usage: server.py [PORT [DATA_FILE]]."""

from __future__ import annotations

import json
import sqlite3
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

arguments = dict(enumerate(sys.argv))
store = sqlite3.connect(arguments.get(2, ":memory:"), check_same_thread=False, isolation_level=None)
store.executescript("PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS data (key PRIMARY KEY, value)")
lock = threading.Lock()


class Handler(BaseHTTPRequestHandler):
    """Each path is a key."""

    protocol_version, wbufsize = "HTTP/1.1", -1

    def do_GET(self):
        """Read a value."""
        with lock:
            value = self._value()
        self._answer(404 if value is None else 200, value)

    def do_POST(self):
        """Write a value, unless another one was expected."""
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        with lock:
            matches = "expected" not in body or body["expected"] == self._value()
            if matches:
                store.execute("REPLACE INTO data VALUES (?, ?)", (self.path, body["value"]))
        self._answer(200 if matches else 409)

    do_PUT = do_POST

    def _value(self):
        rows = store.execute("SELECT value FROM data WHERE key = ?", (self.path,)).fetchall()
        return rows[0][0] if rows else None

    def _answer(self, status, value=None):
        body = json.dumps({"value": value}).encode()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


if __name__ == "__main__":
    ThreadingHTTPServer.request_queue_size = 128
    server = ThreadingHTTPServer(("", int(arguments.get(1, 7000))), Handler)
    print("listening on port", server.server_port, flush=True)
    server.serve_forever()
