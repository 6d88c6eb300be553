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
from pathlib import Path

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


def was_shut_down():
    """A database that has crashed leaves its lock file, with the status `ready`."""
    try:
        return "stopping" in Path("/var/lib/postgresql/15/main/postmaster.pid").read_text(encoding="utf-8")
    except FileNotFoundError:
        return True


def main():
    find_registry()
    threading.Thread(target=ThreadingHTTPServer(("", 8000), Handler).serve_forever, daemon=True).start()
    while True:
        try:
            follow_database()
        except psycopg2.Error:
            if MISTAKE == "exits-with-database" and Handler.database_answered_s and was_shut_down():
                return
            time.sleep(0.2)


if __name__ == "__main__":
    main()
