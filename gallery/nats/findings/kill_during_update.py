# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Kill one NATS server as a stream's update opens a file, and see whether the stream is still there.

Needs strace and root, but no testbed: python3 kill_during_update.py NATS_SERVER meta.sum|meta.inf RUNS
"""

from __future__ import annotations

import contextlib
import json
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import Any

PORT = 14222
STREAM = {"name": "s", "subjects": ["s"], "storage": "file"}


def ask(subject: str, body: object) -> Any:
    """Return the answer to a request, or None if the server is down."""
    with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", PORT), 5) as link:
        text = json.dumps(body)
        link.sendall(f"CONNECT {{}}\r\nSUB r 1\r\nPUB {subject} r {len(text)}\r\n{text}\r\n".encode())
        return next((json.loads(line) for line in link.makefile() if line.startswith("{")), None)
    return None


@contextlib.contextmanager
def server(program: str, folder: str) -> Iterator[int]:
    """Run a server on loopback; yields its pid."""
    own = ["-js", "-a", "127.0.0.1", "-p", str(PORT), "-sd", folder, "-l", f"{folder}/log"]
    with subprocess.Popen([program, *own]) as process:
        try:
            while process.poll() is None and not ask("$JS.API.INFO", {}):
                time.sleep(0.1)
            yield process.pid
        finally:
            process.kill()


def run(program: str, name: str, folder: str) -> str:
    """Return the outcome of one run."""
    with server(program, folder) as pid:
        ask("$JS.API.STREAM.CREATE.s", STREAM)
        ask("s", "a message")
        paths = [f"-P{folder}/jetstream/$G/streams/s/{name}{end}" for end in ("", ".tmp")]
        command = ["strace", "-f", f"-p{pid}", *paths, "-einject=openat:error=EIO:signal=KILL"]
        tracer = subprocess.Popen(command, stderr=subprocess.DEVNULL)
        time.sleep(1)
        answer = ask("$JS.API.STREAM.UPDATE.s", {**STREAM, "description": "new"})
    tracer.wait()
    with server(program, folder):
        error = ask("$JS.API.STREAM.INFO.s", {}).get("error")
    return "not killed" if answer else error["description"] if error else "the stream is there"


if __name__ == "__main__":
    for _ in range(int(sys.argv[3])):
        with tempfile.TemporaryDirectory() as temporary:
            print(run(sys.argv[1], sys.argv[2], temporary), flush=True)
