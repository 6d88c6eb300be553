# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The ready-made client for PostgreSQL and MySQL. Each operation is one transaction."""

from __future__ import annotations

import math
import socket
import ssl
import struct
from typing import Any

from ....plugins.module_utils.load.placeholders import PLACEHOLDER
from .client_described import Blocking, Data, Failed, Refused, arguments_of, reason_of
from .client_tls import Tls, tls_of

# Serialization failure and deadlock in PostgreSQL; changed row and deadlock in MySQL.
CONFLICTS = ("40001", "40P01", 1020, 1213)
RESET_ON_CLOSE = struct.pack("ii", 1, 0)
USUAL_CLOSE = struct.pack("ii", 0, 0)


class NoTls(ConnectionError):
    """A server of MySQL does not offer TLS."""


def _postgresql(login: Data, tls: Tls | None, timeout_s: float) -> Any:
    import psycopg2

    if tls:
        login = {**login, **_libpq_options(tls, login["host"])}
    connection = psycopg2.connect(**login, connect_timeout=math.ceil(timeout_s))
    connection.autocommit = True  # transactions are started explicitly
    return connection


def _libpq_options(tls: Tls, host: str) -> Data:
    mode = "verify-full" if tls.server_name else "verify-ca"
    ca = tls.ca or ssl.get_default_verify_paths().cafile
    return {
        "host": tls.server_name or host,
        "hostaddr": socket.gethostbyname(host),
        "sslcert": tls.certificate or None,
        "sslkey": tls.key or None,
        **({"sslmode": mode, "sslrootcert": ca} if tls.verify else {"sslmode": "require"}),
    }


def connect_to_mysql(login: Data, tls: Tls | None, timeout_s: float) -> Any:
    """Return a connection of PyMySQL; raises NoTls, or the library's errors."""
    import pymysql

    timeouts = dict.fromkeys(("connect_timeout", "read_timeout", "write_timeout"), timeout_s)
    options = {**login, **timeouts, "client_flag": pymysql.constants.CLIENT.FOUND_ROWS}
    if tls:
        options |= {"host": tls.server_name or login["host"], "ssl": tls.context}
    connection = pymysql.connect(**options, defer_connect=True)
    plain = socket.create_connection((login["host"], login["port"]), timeout_s)
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    # A paused server later finds the logins that have timed out, and blocks an address after 100 broken
    # handshakes. It does not count a connection that was reset, as that no longer has an address.
    plain.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, RESET_ON_CLOSE)
    connection.connect(plain)
    connection._sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, USUAL_CLOSE)
    if (
        tls and not connection.server_capabilities & pymysql.constants.CLIENT.SSL
    ):  # older libraries go on without
        connection.close()
        raise NoTls("the server does not offer TLS")
    return connection


def _is_conflict(error: Exception) -> bool:
    return getattr(error, "pgcode", next(iter(error.args), None)) in CONFLICTS


def _may_have_committed(error: Exception) -> bool:
    """Whether an error of COMMIT is in doubt; YugabyteDB reports an expired transaction as a conflict."""
    return not _is_conflict(error) or "expired" in str(error).lower()


class Session:
    """One connection."""

    usable = True

    def __init__(self, description: Data, host: str, port: int, timeout_s: float) -> None:
        login = {
            "host": host,
            "port": port,
            **{key: description[key] for key in ("user", "password", "database")},
        }
        mysql, level = description["server"] == "mysql", f"ISOLATION LEVEL {description['isolation']}"
        connect = connect_to_mysql if mysql else _postgresql
        self._connection = connect(login, tls_of(description), timeout_s)
        self._cursor, self._value_size = self._connection.cursor(), description["value_size"]
        # A pool such as PgBouncer drops the settings of a session, but MySQL's BEGIN takes no level.
        self._begin = "BEGIN" if mysql else f"BEGIN {level}"
        if mysql:
            self._cursor.execute(f"SET SESSION TRANSACTION {level}")

    def perform(self, operation: Data, key: str, value: Any) -> Any:
        """Run a transaction. Only an error of COMMIT can leave its outcome unknown."""
        committing = False
        try:
            self._cursor.execute(self._begin)
            answer = self._work(operation, key, value)
            committing = True
            self._cursor.execute("COMMIT")
            return answer
        except Exception as error:
            if committing and _may_have_committed(error):
                raise
            self._roll_back()
            if isinstance(error, Refused):
                raise
            raise Refused("conflict") if _is_conflict(error) else Failed(reason_of(error)) from None

    def _roll_back(self) -> None:
        try:
            self._cursor.execute("ROLLBACK")
        except Exception:
            self.usable = False

    def _work(self, operation: Data, key: str, value: Any) -> Any:
        if operation["steps"]:
            for name in {step[0] for step in value} - set(operation["steps"]):
                raise Failed(f"system.yml has no step {name}")
            return [self._step(operation["steps"][step[0]], key, step) for step in value]
        if operation["each"]:
            return [self._statements(operation, key, item) for item in value.items()]
        return self._statements(operation, key, value)

    def _step(self, operation: Data, key: str, step: list[Any]) -> list[Any]:
        answer = self._statements(operation, key, step)
        return [*step[:-1], answer] if operation["returns"] else step

    def _statements(self, operation: Data, key: str, value: Any) -> Any:
        arguments = arguments_of(key, value, self._value_size)
        for sql in operation["sql"]:
            bound = PLACEHOLDER.sub(lambda match: "$" if match[1] == "$" else "%s", sql.replace("%", "%%"))
            values = [arguments[name] for name in PLACEHOLDER.findall(sql) if name != "$"]
            self._cursor.execute(*((bound, values) if values else (bound % (),)))
            if operation["no_rows"] and self._cursor.rowcount == 0:
                raise Refused(operation["no_rows"])
        rows = self._cursor.fetchall() if operation["returns"] else []
        if operation["returns"] == "mapping":
            return dict(rows)
        column = [row[0] for row in rows]
        return column if operation["returns"] == "list" else next(iter(column), None)

    def close(self) -> None:
        """Close the connection."""
        self._connection.close()


class Client(Blocking):
    """A client for SQL."""

    session = Session
