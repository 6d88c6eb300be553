# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An application that keeps sets in PostgreSQL."""

from __future__ import annotations

import contextlib
import json
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg2


class Handler(BaseHTTPRequestHandler):
    protocol_version, wbufsize, database = "HTTP/1.1", -1, None

    def do_GET(self):
        self.answer("SELECT value FROM items WHERE key = %s", self.path)

    def do_POST(self):
        self.answer("INSERT INTO items VALUES (%s, %s) RETURNING value", *self.path.rsplit("/", 1))

    def answer(self, statement, *values):
        status, body = 500, b""
        with contextlib.suppress(psycopg2.Error):
            if not self.database or self.database.closed:
                self.database = psycopg2.connect(connect_timeout=2)
            with self.database, self.database.cursor() as cursor:
                cursor.execute(statement, values)
                rows = [value for (value,) in cursor]
            status, body = 200, json.dumps({"values": rows}).encode()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", 80), Handler).serve_forever()
