# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`server.py OWN_ADDRESS PRIMARY_ADDRESS TIMEOUT_MS DELAY_MS [DEFECT ...]`: sets on a primary and replicas.

The primary syncs each element before it answers. Replicas copy its log, and serve reads that may be stale.
The file /etc/tally-defects may list further defects, separated by commas.
The defects begin when a node hears from a peer again after missing it for longer than the timeout.

A replica: `segfault`; `leak` (takes all memory); `exits` (with status 1); `complains` (logs an error);
`unavailable` (answers 503); `stops_applying`; `skips` (what it has missed); `stops_forwarding`.
The primary: `read_only` (refuses writes); `hang` (answers no read or write); `drops` (acknowledges one
element without storing it); `repeats` (stores an element again, once the writes have paused for 1.5 s);
`forgets` (loses every set of the first run, once another run has written); `large_reads_hang` (answers no
read of a set with over ten elements, which the probes after a run do not notice);
`locks` (refuses writes to the sets that exist by then).
`stalls` (serves no read from 0.2 to 4 s after the last write); `drops_queues` (empties them).
A replica also: `wedges` (is unhealthy until it is restarted).
From the start: `segfaults_on_wake`; `segfaults_on_stop`; `needs_seal` (no defect: a replica stops serving
if its file `seal` is damaged); `never_syncs`; `forwards` (no defect: replicas pass writes on to the primary);
`needs_identity` (no defect: a node writes a file at its first start, and exits if that is empty later);
`never_syncs_identity` (the same, but without an fsync);
`rewrites` (the primary writes its log again at each start, in place).
"""

import ctypes
import json
import os
import signal
import sys
import threading
import time
from collections import defaultdict, deque
from contextlib import closing, suppress
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

PORT, DATA = 7500, Path("/var/lib/tally/log")
OWN, PRIMARY, TIMEOUT_MS, DELAY_MS, *DEFECTS = sys.argv[1:]
with suppress(FileNotFoundError):
    DEFECTS += Path("/etc/tally-defects").read_text().replace(",", " ").split()
log = []  # key, element, and the time from which reads return it
locked = set()
queues = defaultdict(deque)
heard, active, lock = {}, set(), threading.Lock()


def hear(peer):
    now = time.monotonic()
    if now - heard.get(peer, now) > int(TIMEOUT_MS) / 1000:
        print(f"{peer} was away for {now - heard[peer]:.2f} s", flush=True)
        active.update(DEFECTS)
        if "drops_queues" in DEFECTS:
            queues.clear()
        if "locks" in DEFECTS:
            locked.update(entry[0] for entry in log)
    heard[peer] = now


def fires_once(defect):
    if defect not in active:
        return False
    active.discard(defect)
    return True


def store(key, element):
    entry = [key, element, time.time() + int(DELAY_MS) / 1000]
    with lock, DATA.open("a") as file:
        file.write(f"\n{json.dumps(entry)}\n")  # a power cut can leave zeros at the end
        file.flush()
        if "never_syncs" not in DEFECTS:
            os.fsync(file.fileno())
        log.append(entry)


def is_old(key):
    """Whether a key is of the first run, but the last one is not; a key starts with its run's time."""
    return bool(log) and key[:16] == log[0][0][:16] != log[-1][0][:16]


def hangs(operation, key):
    if "large_reads_hang" in active and operation == "elements":
        return sum(entry[0] == key for entry in log) > 10
    return "hang" in active


def forward(key, body):
    with closing(HTTPConnection(PRIMARY, PORT, timeout=0.3)) as connection:
        connection.request("POST", f"/add/{key}", body)
        return connection.getresponse().status, None


def use_queue(operation, queue, body):
    with lock:
        if operation == "enqueue":
            return 200, queue.append(json.loads(body)[0])
        return 200, queue.popleft() if queue else None


def answer(peer, operation, key, body):
    if operation == "health" and OWN != PRIMARY and "wedges" in active:
        return 503, None
    if operation in ("enqueue", "dequeue"):
        return use_queue(operation, queues[key], body) if OWN == PRIMARY else (503, None)
    if operation in ("health", "leader"):
        return 200, OWN == PRIMARY
    if operation == "log":
        hear(peer)
        return 200, log[int(key) :]
    if OWN == PRIMARY and hangs(operation, key):
        time.sleep(3600)
    if (
        operation == "elements"
        and OWN == PRIMARY
        and "stalls" in active
        and 0.2 < time.time() - log[-1][2] < 4
    ):
        return 503, None
    if operation == "elements":
        if OWN != PRIMARY and "unavailable" in active:
            return 503, None
        if "forgets" in active and is_old(key):
            return 200, []
        now = time.time()
        return 200, [element for own, element, due in log if own == key and (DELAY_MS == "0" or due <= now)]
    if OWN != PRIMARY and "forwards" in DEFECTS and "stops_forwarding" not in active:
        return forward(key, body)
    if OWN != PRIMARY or "read_only" in active or key in locked:
        return 503, None
    if not fires_once("drops"):
        store(key, json.loads(body)[0])
    return 200, None


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        operation, _, key = self.path[1:].partition("/")
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, value = answer(self.client_address[0], operation, key, body)
        data = json.dumps({"value": value}).encode()
        self.wfile.write(b"HTTP/1.1 %d \r\nContent-Length: %d\r\n\r\n%s" % (status, len(data), data))

    def do_POST(self):
        self.do_GET()


class Server(ThreadingHTTPServer):
    request_queue_size = 256

    def handle_error(self, _request, _address):
        """Ignore clients that have gone."""


def lead():
    with suppress(FileNotFoundError):
        for line in DATA.read_text(errors="replace").split("\n"):
            with suppress(ValueError):  # cut off by a kill
                log.append(json.loads(line))
    if "rewrites" in DEFECTS:
        DATA.write_text("".join(f"{json.dumps(entry)}\n" for entry in log))
    DATA.touch()
    os.fsync(os.open(DATA, os.O_RDONLY))
    os.fsync(os.open(DATA.parent, os.O_RDONLY))


def repeat_when_idle():
    while True:
        time.sleep(0.05)
        if log and time.time() - log[-1][2] > 1.5 and fires_once("repeats"):
            store(*log[0][:2])


def follow():
    connection = HTTPConnection(PRIMARY, PORT, timeout=0.3)
    while True:
        try:
            connection.request("GET", f"/log/{len(log)}")
            entries = json.loads(connection.getresponse().read())["value"]
        except (OSError, HTTPException, ValueError):
            connection.close()
        else:
            hear(PRIMARY)
            misbehave()
            if fires_once("skips"):
                entries = [["", None, 0]] * len(entries)
            log.extend([] if "stops_applying" in active else entries)
        time.sleep(0.1)


def misbehave():
    if fires_once("complains"):
        print("error: the session has expired", flush=True)
    if "segfault" in active:
        ctypes.string_at(0)
    if "exits" in active:
        os._exit(1)
    taken = []
    while "leak" in active:
        taken.append(b"x" * (1 << 24))


def watch_seal():
    seal = DATA.with_name("seal")
    seal.write_bytes(bytes(4096))
    while not any(seal.read_bytes()):
        time.sleep(0.1)
    active.update(["wedges", "unavailable"])


def check_identity():
    identity = DATA.with_name("identity")
    if not identity.exists():
        identity.write_text(OWN)
        if "never_syncs_identity" not in DEFECTS:
            os.fsync(os.open(identity, os.O_RDONLY))
    if identity.read_text() != OWN:
        sys.exit("error: the identity file is empty")


if "needs_identity" in DEFECTS or "never_syncs_identity" in DEFECTS:
    check_identity()
if "needs_seal" in DEFECTS:
    threading.Thread(target=watch_seal, daemon=True).start()
for name, number in (("segfaults_on_wake", signal.SIGCONT), ("segfaults_on_stop", signal.SIGTERM)):
    if name in DEFECTS:
        signal.signal(number, lambda *_: ctypes.string_at(0))
if OWN == PRIMARY:
    lead()
threading.Thread(target=repeat_when_idle if OWN == PRIMARY else follow, daemon=True).start()
Server(("", PORT), Handler).serve_forever()
