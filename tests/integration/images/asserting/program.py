# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A counter and its test commands, with the SDK of Antithesis. The first argument chooses which one runs."""

from __future__ import annotations

import contextlib
import fcntl
import os
import sys
import urllib.request
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from antithesis.assertions import always, reachable, sometimes, unreachable

BUG, COUNT, SET_UP = os.environ["BUG"], Path("/tmp/count"), Path("/tmp/set-up")


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        with COUNT.open("a") as file:
            file.write("x")
        always(BUG != "server" or COUNT.stat().st_size != 3, "the server is sane", {"count": 3})
        self.send_response_only(200)
        self.end_headers()


def ask():
    urllib.request.urlopen("http://server", timeout=1).close()


def server():
    sometimes(COUNT.exists(), "the server has restarted", {})
    HTTPServer(("", 80), Handler).serve_forever()


def first():
    SET_UP.touch()


def drive(lock):
    always(SET_UP.exists(), "first has run", {})
    with SET_UP.open() as file:
        try:
            fcntl.flock(file, lock | fcntl.LOCK_NB)
            ask()
        except BlockingIOError:
            unreachable("a driver runs beside a serial one", {})
        except OSError:
            reachable("a request has failed", {})
            always(BUG != "client", "the client is sane", {})


def parallel():
    drive(fcntl.LOCK_SH)


def serial():
    drive(fcntl.LOCK_EX)


def anytime():
    with contextlib.suppress(OSError):
        ask()


def last():
    ask()
    sys.exit("the count is wrong" if BUG == "client" else 0)


globals().get(sys.argv[1], last)()
