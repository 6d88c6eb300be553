# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""MySQL or MariaDB as the load."""

from __future__ import annotations

import pymysql
from pymysql.constants import ER

from ....plugins.module_utils.stores.connection import (
    ReadOnlyHost,
    Store,
    StoreConnection,
    password_of,
    tls_settings,
)
from .client_sql import NoTls, connect_to_mysql
from .client_tls import tls_of

DURABILITY = ("innodb_flush_log_at_", "log_bin", "wsrep_on", "rpl_semi_sync_", "group_replication_group_name")


class Connection(StoreConnection):
    """Each value is a row of one table."""

    def __init__(self, store: Store, host: str, port: int, timeout_s: float):
        super().__init__(store, host, port, timeout_s)
        login = {
            "host": host,
            "port": port,
            "user": store["user"],
            "password": password_of(store).encode(),
            "database": store["database"],
            "autocommit": True,
            **store["options"],
        }
        only_prefers_tls = store["tls_mode"] == "prefer"
        first_choice = {**store, "tls_mode": "require"} if only_prefers_tls else store
        try:
            self._connection = connect_to_mysql(login, tls_of(tls_settings(first_choice, host)), timeout_s)
        except NoTls:
            if not only_prefers_tls:
                raise
            self._connection = connect_to_mysql(login, None, timeout_s)
        # The library has one timeout for the login and for all later answers.
        self._connection._read_timeout = None
        self._cursor = self._connection.cursor()
        self.watch(self._connection._sock.fileno())
        self._has_written = False
        with self.ending_login(timeout_s):
            self._require_primary()

    def _require_primary(self) -> None:
        """Raise an error on a replica, as `read_only` does not keep an administrator from writing there.

        A proxy that splits reads from writes sends a locking read to the writer.
        """
        self._cursor.execute("SELECT @@global.read_only FOR UPDATE")
        if self._cursor.fetchone()[0] not in (0, "0", "OFF"):
            raise ReadOnlyHost(self.host)

    def log_out(self) -> None:
        """Close the driver's connection."""
        self._connection.close()

    def ping(self) -> None:
        """Send the protocol's own ping."""
        self._connection.ping(reconnect=False)

    def create(self) -> None:
        """Create the table."""
        self._cursor.execute(f"CREATE TABLE IF NOT EXISTS {self.place} (id varchar(40) PRIMARY KEY)")

    def write(self, value: str) -> None:
        """Insert a row. If a failover has lost the table, this write fails, and the next one finds it."""
        if self._has_written:  # a switchover may have made the host a replica since then
            self._require_primary()
        self._has_written = True
        try:
            self._cursor.execute(f"INSERT INTO {self.place} VALUES (%s)", [value])
        except pymysql.err.ProgrammingError as error:
            if error.args[0] == ER.NO_SUCH_TABLE:
                self.create_again()
            raise

    def count_waiting_writes(self, seconds: float) -> int:
        """Count the sessions that have been inserting into the table for some seconds."""
        self._cursor.execute(
            "SELECT count(*) FROM information_schema.processlist WHERE info LIKE %s AND time >= %s",
            [f"INSERT INTO {self.place} %", seconds],
        )
        return int(self._cursor.fetchone()[0])

    def read(self) -> list[str]:
        """Return all rows, as the writer has them."""
        self._cursor.execute(f"SELECT id FROM {self.place} FOR UPDATE")
        return [value for (value,) in self._cursor.fetchall()]

    def settings(self) -> dict[str, str]:
        """Return how it commits and replicates. The members of a cluster have one identity."""
        self._cursor.execute("SHOW GLOBAL VARIABLES")
        every = {str(name): str(value or "") for name, value in self._cursor.fetchall()}
        galera = every.get("wsrep_cluster_address") if every.get("wsrep_on") == "ON" else ""
        cluster = every.get("wsrep_cluster_name") if galera else every.get("group_replication_group_name")
        identity = cluster or f"{every.get('hostname')}:{every.get('port')}"
        return {name: value for name, value in every.items() if name.startswith(DURABILITY)} | {
            "identity": identity
        }

    def remove(self) -> None:
        """Drop the table."""
        self._cursor.execute(f"DROP TABLE IF EXISTS {self.place}")
