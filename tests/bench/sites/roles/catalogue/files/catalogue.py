# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A stand-in application. It needs a name at its start, and answers only while its database does."""

from __future__ import annotations

import os
import socket
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg2

MISTAKE = sys.argv[1]


class Handler(BaseHTTPRequestHandler):
    database_answered_s = 0.0

    def do_GET(self):
        is_fresh = time.monotonic() - self.database_answered_s < 1
        self.send_response_only(200 if is_fresh else 503)
        self.send_header("Content-Length", "0")
        self.end_headers()


def find_registry():
    while True:
        try:
            return socket.gethostbyname("registry.example.test")
        except OSError:
            if MISTAKE == "gives-up-on-names":
                sys.exit(os.EX_NOHOST)
            time.sleep(1)


def follow_database():
    connection = psycopg2.connect(dbname="postgres")
    connection.autocommit = True
    while True:
        connection.cursor().execute("SELECT pg_sleep(0.2)")
        Handler.database_answered_s = time.monotonic()


def main():
    find_registry()
    threading.Thread(target=ThreadingHTTPServer(("", 8000), Handler).serve_forever, daemon=True).start()
    while True:
        try:
            follow_database()
        except psycopg2.Error as error:
            if MISTAKE == "exits-with-database" and "administrator command" in str(error):
                return
            time.sleep(0.2)


if __name__ == "__main__":
    main()
