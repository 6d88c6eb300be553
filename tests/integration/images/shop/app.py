# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An application that keeps sets in PostgreSQL."""

from __future__ import annotations

import contextlib
import json
import queue
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg2

# Without a pool, each client that retries opens a connection, which keeps a restarted database overloaded.
POOL_SIZE = 4
pool = queue.LifoQueue()
for _ in range(POOL_SIZE):
    pool.put(None)


@contextlib.contextmanager
def connection():
    """Borrow a connection from the pool, and open it if needed."""
    database = pool.get()
    try:
        if not database or database.closed:
            database = psycopg2.connect(connect_timeout=2)
        yield database
    finally:
        pool.put(database)


class Handler(BaseHTTPRequestHandler):
    protocol_version, wbufsize = "HTTP/1.1", -1

    def do_GET(self):
        self.answer("SELECT value FROM items WHERE key = %s", self.path)

    def do_POST(self):
        self.answer("INSERT INTO items VALUES (%s, %s) RETURNING value", *self.path.rsplit("/", 1))

    def answer(self, statement, *values):
        status, body = 500, b""
        with contextlib.suppress(psycopg2.Error):
            # Entering `database` makes this a transaction.
            with connection() as database, database, database.cursor() as cursor:
                cursor.execute(statement, values)
                rows = [value for (value,) in cursor]
            status, body = 200, json.dumps({"values": rows}).encode()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", 80), Handler).serve_forever()
