# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Serve connections from inside a twin in threads of the controller, for as long as a playbook runs."""

from __future__ import annotations

import contextlib
import socket
import threading
from collections.abc import Callable, Iterator, Mapping

Handler = Callable[[socket.socket], None]
CHUNK_BYTES = 2**16
MAX_CONNECTIONS = 256


@contextlib.contextmanager
def serving(handlers: Mapping[socket.socket, Handler]) -> Iterator[None]:
    """Give each connection of these server sockets to its handler; at the end, close all of them."""
    connections: set[socket.socket] = set()
    room = threading.BoundedSemaphore(MAX_CONNECTIONS)

    def handle(handler: Handler, connection: socket.socket) -> None:
        try:
            with contextlib.suppress(OSError), connection:
                handler(connection)
        finally:
            connections.discard(connection)
            room.release()

    def accept(server: socket.socket, handler: Handler) -> None:
        with contextlib.suppress(OSError):  # the server was shut down
            while True:
                connection, _peer = server.accept()
                if room.acquire(blocking=False):
                    connections.add(connection)
                    threading.Thread(target=handle, args=(handler, connection), daemon=True).start()
                else:
                    connection.close()

    acceptors = [threading.Thread(target=accept, args=pair, daemon=True) for pair in handlers.items()]
    for thread in acceptors:
        thread.start()
    try:
        yield
    finally:
        for server in handlers:
            _shut_down(server)
        for thread in acceptors:
            thread.join()
        for server in handlers:
            server.close()
        for connection in connections.copy():
            _shut_down(connection)


def relay(near: socket.socket, far: socket.socket) -> None:
    """Pass bytes between two connections until both have ended."""
    for connection in (near, far):
        connection.settimeout(None)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    back = threading.Thread(target=_pass_on, args=(far, near), daemon=True)
    back.start()
    _pass_on(near, far)
    back.join()


def _pass_on(source: socket.socket, target: socket.socket) -> None:
    try:
        while chunk := source.recv(CHUNK_BYTES):
            target.sendall(chunk)
        target.shutdown(socket.SHUT_WR)
    except OSError:
        _shut_down(source)
        _shut_down(target)


def _shut_down(connection: socket.socket) -> None:
    with contextlib.suppress(OSError):
        connection.shutdown(socket.SHUT_RDWR)
