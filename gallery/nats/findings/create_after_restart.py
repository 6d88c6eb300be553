# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Kill a NATS cluster, ask for its stream while it starts again, and see whether the stream answers.

Needs no testbed: python3 create_after_restart.py NATS_SERVER CREATE|INFO RUNS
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
from pathlib import Path

PORTS = (14222, 14223, 14224)
STREAM = json.dumps({"name": "s", "subjects": ["s"], "storage": "file", "num_replicas": 3})


@contextlib.contextmanager
def cluster(program: str, folder: Path) -> Iterator[None]:
    """Run three servers on loopback, and kill them at the end."""
    routes = {port: f"nats://127.0.0.1:{port + 100}" for port in PORTS}
    with contextlib.ExitStack() as stack:
        for port, route in routes.items():
            own = ["-n", f"s{port}", "-p", str(port), "-sd", f"{folder}/{port}", "-l", f"{folder}/log"]
            peers = ["-cluster_name", "c", "-cluster", route, "-routes", ",".join(routes.values())]
            server = stack.enter_context(subprocess.Popen([program, "-js", "-a", "127.0.0.1", *own, *peers]))
            stack.callback(server.kill)
        yield


def answers(subject: str, body: str = "", pause_s: float = 0.2) -> bool:
    """Repeat a request, and return whether it succeeds within 30 s."""
    deadline = time.monotonic() + 30
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", PORTS[0])) as server:
            server.sendall(b'CONNECT {"verbose":false}\r\nSUB r 1\r\n')
            while time.monotonic() < deadline:
                server.sendall(f"PUB {subject} r {len(body)}\r\n{body}\r\n".encode())
                time.sleep(pause_s)
                with contextlib.suppress(BlockingIOError):
                    lines = server.recv(2**20, socket.MSG_DONTWAIT).splitlines()
                    if any(line.startswith(b"{") and b'"error"' not in line for line in lines):
                        return True
        time.sleep(0.05)
    return False


def run(program: str, verb: str, folder: Path) -> str:
    """Return the outcome of one run."""
    with cluster(program, folder):
        if not (answers("$JS.API.STREAM.CREATE.s", STREAM, 2) and answers("s")):
            return "not created"
    with cluster(program, folder):
        answers(f"$JS.API.STREAM.{verb}.s", STREAM * (verb == "CREATE"), 0.002)
        outcome = "answers" if answers("s") else "no answer"
    return outcome + ", duplicate assignment" * ("duplicate assignment" in (folder / "log").read_text())


if __name__ == "__main__":
    for _ in range(int(sys.argv[3])):
        with tempfile.TemporaryDirectory() as temporary:
            print(run(sys.argv[1], sys.argv[2], Path(temporary)), flush=True)
