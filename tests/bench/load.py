# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Measure the load generator beside wrk and Locust, against a trivial server on loopback."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import json
import multiprocessing
import os
import platform
import re
import resource
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

import numpy as np
import uvloop
from ansible_collections.foundation.testbed.plugins.module_utils.load import main as generator
from ansible_collections.foundation.testbed.plugins.plugin_utils.packing.locust_libraries import (
    locust_archive,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import read_with_parts
from ansible_collections.foundation.testbed.roles.etcd.files import client
from ansible_collections.foundation.testbed.tests.bench.lab import say
from ansible_collections.foundation.testbed.tests.unit.load.load_support import make_program

BODY = b'{"header":{},"succeeded":true}'
ANSWER = b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(BODY), BODY)
LOCUSTFILE = """from locust import FastHttpUser
class User(FastHttpUser):
    tasks = [lambda user: user.client.post("/v3/kv/range", json={"key": "YQ=="})]
"""
SECONDS, ROUNDS = 5, 3


@contextlib.contextmanager
def server(delays_s: tuple[float, ...] = (0,)) -> Iterator[str]:
    """Yield the address of a server that answers after each of these delays in turn."""
    delays = itertools.cycle(delays_s)

    class Connection(asyncio.Protocol):
        def connection_made(self, transport):
            self.write, self.later = transport.write, asyncio.get_running_loop().call_later

        def data_received(self, data):
            if b" HTTP/1.1" in data:
                self.later(next(delays), self.write, ANSWER)

    async def serve():
        await (await asyncio.get_running_loop().create_server(Connection, sock=listener)).serve_forever()

    with socket.create_server(("127.0.0.1", 0)) as listener:
        process = multiprocessing.get_context("fork").Process(target=lambda: uvloop.run(serve()), daemon=True)
        process.start()
        try:
            yield f"127.0.0.1:{listener.getsockname()[1]}"
        finally:
            process.kill()
            process.join()


class Load:
    """Generators with etcd's client and a full history, each in its own process."""

    def __init__(self, work: Path, address: str, rate: float, seconds: float, count: int = 1) -> None:
        self.folder, self.processes = Path(tempfile.mkdtemp(dir=work)), []
        group = {
            "name": "failover",
            "pinned": False,
            "endpoints": {"n1": address},
            "weight": 1,
            "connections": 100,
        }
        same = {
            "keys": int(rate / 20),
            "operations_per_key": 200,
            "operation_timeout_s": 1,
            "clients": [group],
        }
        start = str(time.time_ns() + 2 * 10**9)
        for index in range(count):
            program = make_program(rate, seconds, generator=str(index), index=index, generators=count, **same)
            file = self.folder / f"{index}.json"
            file.write_text(json.dumps(program))
            command = [sys.executable, "-m", generator.__name__, file, start, self.folder, client.__file__]
            self.processes.append(subprocess.Popen(command))

    def watch(self) -> tuple[dict, list[float], list[float]]:
        """Wait for the end; returns the summary, the memory in MB, and how late a bare timer was in ms."""
        memory_mb, late_ms, first = [], [], self.processes[0]
        while first.poll() is None:
            pages = int(Path(f"/proc/{first.pid}/statm").read_text().split()[1])
            memory_mb += [pages * resource.getpagesize() / 1e6] if pages else []
            due_s = time.monotonic() + 0.01
            time.sleep(0.01)
            late_ms.append((time.monotonic() - due_s) * 1e3)
        assert not any(process.wait(60) for process in self.processes)
        return json.loads((self.folder / "load.0.json").read_text()), memory_mb, late_ms

    def percentiles_ms(self) -> list[float]:
        """Return p50, p95 and p99 of the merged history."""
        self.watch()
        merged = self.folder / "merged.jsonl"
        merged.write_bytes(b"".join(path.read_bytes() for path in self.folder.glob("history.*")))
        operations = [one for one in read_with_parts(merged)[0] if one.phase == "main"]
        latencies_ms = [(one.complete_ns - one.intended_ns) / 1e6 for one in operations]
        return np.quantile(latencies_ms, [0.5, 0.95, 0.99]).round(1).tolist()


def timed(command: list, **environment: str) -> tuple[str, float]:
    """Return a command's output, and its processor time in seconds."""
    before = sum(os.times()[2:4])
    done = subprocess.run(
        command, env=os.environ | environment, capture_output=True, text=True, check=True, timeout=120
    )
    return done.stdout, sum(os.times()[2:4]) - before


def wrk(address: str) -> float:
    output, cpu_s = timed(["wrk", "-t1", "-c100", f"-d{SECONDS}", f"http://{address}/"])
    return int(re.findall(r"(\d+) requests in", output)[0]) / cpu_s


def locust(work: Path, address: str) -> float:
    command, libraries = [sys.executable, "-m", "locust", "-f", work / "locustfile.py"], str(work / "locust")
    _, start_s = min(
        (timed([*command, "--list"], PYTHONPATH=libraries) for _ in range(2)), key=lambda done: done[1]
    )
    command += ["--headless", "--json", "-u100", "-r100", f"-t{SECONDS}", f"--host=http://{address}"]
    output, cpu_s = timed(command, PYTHONPATH=libraries)
    return json.loads(output)[0]["num_requests"] / (cpu_s - start_s)


def at_full_speed(work: Path, address: str) -> None:
    shutil.unpack_archive(
        locust_archive("{}.{}".format(*sys.version_info), platform.machine()), work / "locust"
    )
    (work / "locustfile.py").write_text(LOCUSTFILE)
    rounds = [
        (*Load(work, address, 20000, SECONDS).watch(), locust(work, address), wrk(address))
        for _ in range(ROUNDS)
    ]
    summaries, memory_mb, _late_ms, of_locust, of_wrk = zip(*rounds, strict=True)
    say("20,000/s: answered", [100 * own["ok"] / own["scheduled"] for own in summaries], "%", "100")
    say("20,000/s: p99 lateness", [own["lateness_ms"]["p99"] for own in summaries], "ms", "none")
    say("20,000/s: memory", list(map(max, memory_mb)), "MB", "<= 100")
    per_core = [(own["ok"] + own["final_read"]["read"]) / own["cpu_s"] for own in summaries]
    say("operations per second and core, with history", per_core, "", ">= 20,000")
    say("the same of Locust, without a log", of_locust, "", "none")
    say("the same of wrk", of_wrk, "", "none")


def for_ten_minutes(work: Path, address: str) -> None:
    own, memory_mb, late_ms = Load(work, address, 1000, 600).watch()
    say(
        "1,000/s: p99 lateness",
        [own["lateness_ms"]["p99"]],
        "ms",
        f"a bare timer's {np.quantile(late_ms, 0.99):.2f}",
    )
    say("1,000/s: share of a core", [own["cpu_s"] / 600], "", "<= 0.25")
    say(
        "1,000/s: memory after ten minutes",
        [max(memory_mb)],
        "MB",
        f"as after one, {memory_mb[len(memory_mb) // 10]:.1f}",
    )


def main() -> None:
    """Print all figures; takes twelve minutes."""
    if not shutil.which("wrk"):
        raise SystemExit("bench: wrk is missing; run: apt-get install wrk")
    with tempfile.TemporaryDirectory() as work:
        with server(tuple(ms / 1e3 for ms in range(1, 51))) as address:
            one, four = (Load(Path(work), address, 1000, 10, count).percentiles_ms() for count in (1, 4))
            print(f"p50, p95, p99 in ms of one generator: {one}; of four merged: {four}", flush=True)
        with server() as address:
            at_full_speed(Path(work), address)
            for_ten_minutes(Path(work), address)
