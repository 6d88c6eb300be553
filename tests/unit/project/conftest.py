# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Servers that record what the ready-made clients send."""

from __future__ import annotations

import socket
import socketserver
import threading
from http.server import BaseHTTPRequestHandler
from types import SimpleNamespace
from unittest.mock import MagicMock

import hiredis
import pika
import psycopg2
import pymysql
import pytest
from ansible_collections.foundation.testbed.roles.observer.files import client_sql


class Http(BaseHTTPRequestHandler):
    def answer(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        request = SimpleNamespace(line=f"{self.command} {self.path}", headers=self.headers, body=body)
        self.server.received.append(request)
        self.wfile.write("HTTP/1.0 {} X\r\n\r\n{}".format(*self.server.respond(request)).encode())

    do_GET = do_PUT = do_POST = do_PATCH = do_DELETE = answer


class Redis(socketserver.BaseRequestHandler):
    def handle(self):
        reader = hiredis.Reader(encoding="utf-8")
        while data := self.request.recv(65536):
            reader.feed(data)
            while command := reader.gets():
                self.server.received.append(command)
                self.request.sendall(f"{self.server.answer}\r\n".encode())


def serve(handler, answer):
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), handler) as server:
        server.daemon_threads = True
        server.received, server.status, server.answer = [], 200, answer
        server.respond = lambda _request: (server.status, server.answer)
        server.ports = {"client": server.server_address[1]}
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture
def http(project):
    yield from serve(Http, '{"value": null}')


@pytest.fixture
def other_http(project):
    yield from serve(Http, '{"value": null}')


@pytest.fixture
def redis(project):
    yield from serve(Redis, "$-1")


@pytest.fixture
def sql(project, monkeypatch):
    """Mocks of both libraries; `received` has each statement, and `errors` the exception for some."""
    server = SimpleNamespace(received=[], errors={}, logins=[], rows=[], rowcount=1)

    def execute(statement, values=()):
        server.received.append(statement % tuple(values) if values else statement)
        if statement in server.errors:
            raise server.errors[statement]

    def connect(library, login):
        server.logins.append((library.__name__, login["user"], login["password"], login["database"]))
        cursor = SimpleNamespace(execute=execute, fetchall=lambda: server.rows, rowcount=server.rowcount)
        return MagicMock(cursor=lambda: cursor)

    monkeypatch.setattr(client_sql, "socket", MagicMock(wraps=socket, create_connection=MagicMock()))
    for library in (psycopg2, pymysql):
        monkeypatch.setattr(library, "connect", lambda library=library, **login: connect(library, login))
    return server


@pytest.fixture
def amqp(project, monkeypatch):
    """A mock of pika's connection, whose queues are always empty."""
    connection = MagicMock()
    connection.return_value.channel.return_value.basic_get.return_value = (None, None, None)
    monkeypatch.setattr(pika, "BlockingConnection", connection)
    return SimpleNamespace(connect=connection, channel=connection.return_value.channel.return_value)
