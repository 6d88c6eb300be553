# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A server that notes the faults which it feels inside its container: witness.py PEER PEER_ADDRESS."""

from __future__ import annotations

import contextlib
import errno
import json
import os
import resource
import socket
import sys
import threading
import time
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

DATA, CONTENT = Path("/usr/share/data"), bytes(4096)
felt, offset_s = {"restart"}, time.time() - time.monotonic()


def seconds(function):
    began_s = time.monotonic()
    function()
    return time.monotonic() - began_s


def write():
    with (DATA / "written").open("wb", buffering=0) as file:
        file.write(bytes(2**16))
        os.fsync(file.fileno())


def connect():
    socket.create_connection((sys.argv[2], 80), 2).close()


def is_reply_late():
    with contextlib.suppress(OSError), socket.create_connection((sys.argv[2], 80), 4) as connection:
        connection.sendall(b"GET /peer HTTP/1.0\r\n\r\n")
        return seconds(connection.makefile("rb").read) > 1.8
    return False


SENSES = {
    "slow disk": lambda: seconds(write) > 0.5,
    "full disk": lambda: os.statvfs(DATA).f_bavail < 0.1 * os.statvfs(DATA).f_blocks,
    "damage": lambda: (DATA / "kept").read_bytes() != CONTENT,
    "delay": lambda: seconds(connect) > 0.9,
    "late reply": is_reply_late,
    "wrong address": lambda: socket.gethostbyname(sys.argv[1]) != sys.argv[2],
    "few descriptors": lambda: resource.getrlimit(resource.RLIMIT_NOFILE)[0] < 1000,
    "no thread": lambda: not can_start_threads(),
    "clock": lambda: abs(time.time() - time.monotonic() - offset_s) > 30,
}


def can_start_threads():
    with contextlib.suppress(RuntimeError):
        for _ in range(6):
            threading.Thread(target=time.sleep, args=[0.02]).start()
        return True


def watch(name):
    while True:
        try:
            felt.update([name] * SENSES[name]())
        except OSError as error:
            felt.add(errno.errorcode.get(error.errno, type(error).__name__))
        time.sleep(0.3)


def watch_for_pauses():
    """Compare each reading of the clock with the last one, so that no pause falls between two looks."""
    last_s = time.monotonic()
    while True:
        time.sleep(0.3)
        now_s = time.monotonic()
        if now_s - last_s > 3:
            felt.add("pause")
        last_s = now_s


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        """Return a new id; /felt returns and forgets what was felt."""
        body = json.dumps({"id": uuid.uuid4().hex, "felt": list(felt)}).encode()
        if self.path == "/felt":
            felt.clear()
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


with contextlib.suppress(OSError):
    (DATA / "kept").write_bytes(CONTENT)
Path("/dev/stdout").write_text(f"witness {os.getpid()} of user {os.getuid()} says {os.environ['GREETING']}\n")
for sense in SENSES:
    threading.Thread(target=watch, args=[sense], daemon=True).start()
threading.Thread(target=watch_for_pauses, daemon=True).start()
ThreadingHTTPServer(("", 80), Handler).serve_forever()
