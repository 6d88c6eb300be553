# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Start the server on the sockets that systemd holds for it, so that no early request is refused."""

from __future__ import annotations

import contextlib
import json
import socket
import ssl
import subprocess
import threading
from collections.abc import Callable
from functools import partial

from .authority import Issuer
from .connections import TIMEOUT_S, serve_http, serve_https, server_context
from .dns import answer_query
from .mail import serve_encrypted_mail, serve_mail
from .messages import Answer, Request, json_answer
from .names import Names, certified_names
from .services import Services
from .settings import (
    CONTROL_PORT,
    ENCRYPTED_MAIL_PORT,
    ISSUER_FILE,
    MAIL_PORTS,
    NAME_SERVER_UNIT,
    NAMES_PORT,
    SETTINGS_FILE,
    STATE_FOLDER,
    WEB_PORTS,
    Settings,
)

FIRST_DESCRIPTOR = 3
MAX_THREADS_FOR_PORT = 128


def socket_settings(address: str) -> list[str]:
    """Return the lines of the socket unit, in the order in which `main` takes the sockets. Pure."""
    return [
        *(f"ListenStream={address}:{port}" for port in WEB_PORTS),
        f"ListenStream=127.0.0.1:{CONTROL_PORT}",
        f"ListenStream=127.0.0.1:{NAMES_PORT}",
        f"ListenDatagram=127.0.0.1:{NAMES_PORT}",
        *(f"ListenStream={address}:{port}" for port in (ENCRYPTED_MAIL_PORT, *MAIL_PORTS)),
    ]


def main() -> None:
    """Serve until the process is ended."""
    settings = Settings(**json.loads(SETTINGS_FILE.read_bytes()))
    http, https, control, stream_queries, queries, encrypted_mail, *mail = (
        socket.socket(fileno=FIRST_DESCRIPTOR + place) for place in range(len(socket_settings("")))
    )
    pem = ISSUER_FILE.read_text(encoding="utf-8")
    issuer = Issuer(pem)
    names = Names(settings, STATE_FOLDER, partial(certified_names, _trusting(pem)), _reload_name_server)
    services = Services(settings, issuer, names)
    # Mailers rarely say in TLS which name they have called, and one that does not verifies none either.
    mail_context = server_context(issuer, settings.plays, default_host="mail.stand-in.invalid")
    handlers: dict[socket.socket, Callable[[socket.socket], None]] = {
        http: partial(serve_http, services.answer),
        https: partial(serve_https, server_context(issuer, settings.plays), services.answer),
        control: partial(serve_http, partial(_answer_controller, services)),
        stream_queries: partial(_serve_stream_queries, names),
        encrypted_mail: partial(serve_encrypted_mail, mail_context, services.note_mail),
        **dict.fromkeys(mail, partial(serve_mail, mail_context, services.note_mail)),
    }
    for listener, handler in handlers.items():
        threading.Thread(target=_accept, args=(listener, handler), daemon=True).start()
    _serve_queries(names, queries)


def _trusting(issuer_pem: str) -> ssl.SSLContext:
    """Return a client's context that accepts only the certificates of this issuer."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(cadata=issuer_pem.partition("-----BEGIN PRIVATE KEY")[0])
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    return context


def _reload_name_server() -> None:
    # If it has not started yet, it reads the file then.
    subprocess.run(["systemctl", "kill", "--signal=HUP", NAME_SERVER_UNIT], check=False)


def _answer_controller(services: Services, request: Request) -> Answer:
    if request.path == "/settle":
        services.settle()
    if request.path.startswith("/check/"):
        services.check_challenges(int(request.path.removeprefix("/check/")))
    return json_answer(200, services.report())


class _Workers:
    """Runs each piece of work in a thread of its own. While there are too many, the next one waits."""

    def __init__(self) -> None:
        self._room = threading.Semaphore(MAX_THREADS_FOR_PORT)

    def start(self, work: Callable[[], None]) -> None:
        self._room.acquire()
        threading.Thread(target=self._run, args=(work,), daemon=True).start()

    def _run(self, work: Callable[[], None]) -> None:
        try:
            with contextlib.suppress(OSError):  # the client has gone
                work()
        finally:
            self._room.release()


def _accept(listener: socket.socket, handler: Callable[[socket.socket], None]) -> None:
    def serve(connection: socket.socket) -> None:
        with connection:
            handler(connection)

    listener.setblocking(True)
    workers = _Workers()
    while True:
        with contextlib.suppress(ConnectionError):
            workers.start(partial(serve, listener.accept()[0]))


def _serve_queries(names: Names, queries: socket.socket) -> None:
    def serve(query: bytes, client: tuple[str, int]) -> None:
        if answer := answer_query(query, names.address_of):
            queries.sendto(answer, client)

    queries.setblocking(True)
    workers = _Workers()
    while True:
        workers.start(partial(serve, *queries.recvfrom(4096)))


def _serve_stream_queries(names: Names, connection: socket.socket) -> None:
    connection.settimeout(TIMEOUT_S)
    with connection.makefile("rb") as stream:
        while answer := answer_query(stream.read(int.from_bytes(stream.read(2))), names.address_of):
            connection.sendall(len(answer).to_bytes(2) + answer)


if __name__ == "__main__":
    main()
