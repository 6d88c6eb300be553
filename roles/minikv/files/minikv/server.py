# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The event loop: HTTP for clients and UDP for peers, on the same port number."""

from __future__ import annotations

import json
import os
import re
import selectors
import socket
import time
from contextlib import suppress
from typing import Any, Optional

from .disk import Disk
from .raft import LEADER, Raft, Settings
from .store import ARGUMENTS, OK, Command, Store

BAD_REQUEST, TIMED_OUT = 400, 504
REQUEST_TIMEOUT_S = 0.5
IP_FREEBIND = 15
MAX_BYTES = 65536
MAX_COMMAND_BYTES = 1000  # a batch of entries must fit in a datagram
CONTENT_LENGTH = re.compile(rb"(?im)^content-length: *(\d{1,9})")


def split_request(data: bytes) -> Optional[tuple[bytes, bytes]]:
    """Return the head and the body of an HTTP request, or None if it is incomplete."""
    head, separator, body = data.partition(b"\r\n\r\n")
    length = CONTENT_LENGTH.search(head)
    return (head, body) if separator and len(body) >= (int(length[1]) if length else 0) else None


def parse_command(head: bytes, body: bytes) -> Command:
    """Return the command for `/OPERATION/KEY` with a JSON list of arguments; raises ValueError."""
    _, path, _ = head.decode().split(" ", 2)
    _, operation, key = path.split("/", 2)
    arguments = json.loads(body) if body else []
    if not isinstance(arguments, list) or len(arguments) != ARGUMENTS.get(operation):
        raise ValueError(f"allowed operations, with the length of their list of arguments: {ARGUMENTS}")
    command = [operation, key, *arguments]
    if len(json.dumps(command)) > MAX_COMMAND_BYTES:
        raise ValueError(f"allowed: key and arguments of up to {MAX_COMMAND_BYTES} bytes")
    return command


class Server:
    """One node. A client connection carries one request at a time."""

    def __init__(self, settings: Settings, addresses: list[tuple[str, int]], folder: str) -> None:
        self._addresses, self._disk = addresses, Disk(folder)
        self._raft = Raft(settings, self._disk.recover(), time.monotonic(), lambda: os.urandom(1)[0] / 256)
        self._store = Store(self._raft)
        self._request = int.from_bytes(os.urandom(7), "big")
        self._waiting: dict[int, tuple[float, socket.socket]] = {}
        self._received: dict[socket.socket, bytes] = {}
        self._selector = selectors.DefaultSelector()
        self._udp = socket.socket(type=socket.SOCK_DGRAM)
        self._udp.setsockopt(socket.IPPROTO_IP, IP_FREEBIND, 1)  # at boot, the address may come later
        self._udp.bind(addresses[settings.me])
        self._watch(self._udp, None)
        self._watch(socket.create_server(("", addresses[settings.me][1]), backlog=1024), self._accept)

    def run(self) -> None:
        """Serve until the process is killed."""
        while True:
            ready = self._selector.select(min(self._raft.wake_at - time.monotonic(), REQUEST_TIMEOUT_S / 5))
            ready = ready or self._selector.select(0)  # a pause ends as a timeout even if input waits
            self._raft.now = time.monotonic()
            for key, _ in ready:
                if key.data:
                    key.data(key.fileobj)
            self._read_peers()
            self._store.tick()
            self._flush()
            self._answer_clients()

    def _watch(self, connection: socket.socket, handler: Any) -> None:
        connection.setblocking(False)
        self._selector.register(connection, selectors.EVENT_READ, handler)

    def _read_peers(self) -> None:
        with suppress(OSError):
            while True:
                data, sender = self._udp.recvfrom(MAX_BYTES)
                if sender in self._addresses:
                    self._raft.receive(json.loads(data))

    def _accept(self, listener: socket.socket) -> None:
        with suppress(OSError):
            while True:
                client, _ = listener.accept()
                self._received[client] = b""
                self._watch(client, self._read_client)
                self._read_client(client)

    def _read_client(self, client: socket.socket) -> None:
        try:
            data = client.recv(MAX_BYTES)
        except BlockingIOError:
            return
        except OSError:
            data = b""
        self._received[client] += data
        if not data or len(self._received[client]) > MAX_BYTES:
            self._close(client)
        elif request := split_request(self._received[client]):
            self._received[client] = b""
            self._handle(client, *request)

    def _handle(self, client: socket.socket, head: bytes, body: bytes) -> None:
        if head.startswith(b"GET /leader "):
            self._respond(client, OK, self._raft.role == LEADER and self._raft.has_live_leader())
            return
        try:
            command = parse_command(head, body)
        except (ValueError, RecursionError) as error:
            self._respond(client, BAD_REQUEST, str(error))
            return
        self._request += 1
        self._waiting[self._request] = self._raft.now + REQUEST_TIMEOUT_S, client
        self._store.submit(self._request, command)

    def _flush(self) -> None:
        raft = self._raft
        if raft.records:
            self._disk.append(raft.records)
        for peer, message in raft.outbox:
            with suppress(OSError):  # EPERM in a partition, EAGAIN on a slow link: the packet is lost
                self._udp.sendto(json.dumps(message).encode(), self._addresses[peer])
        for note in raft.notes:
            print(note, flush=True)
        raft.records, raft.outbox, raft.notes = [], [], []

    def _answer_clients(self) -> None:
        late = [(one, TIMED_OUT, None) for one, (until, _) in self._waiting.items() if until < self._raft.now]
        for request, status, value in (*self._store.answers, *late):
            if request in self._waiting:
                self._respond(self._waiting.pop(request)[1], status, value)
        self._store.answers.clear()

    def _respond(self, client: socket.socket, status: int, value: Any) -> None:
        body = json.dumps({"value": value}).encode()
        try:
            client.sendall(b"HTTP/1.1 %d \r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))
        except OSError:
            self._close(client)

    def _close(self, client: socket.socket) -> None:
        if self._received.pop(client, None) is not None:
            self._selector.unregister(client)
            client.close()
