# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""PostgreSQL as the load."""

from __future__ import annotations

import math

import psycopg2
import psycopg2.errors

from ....plugins.module_utils.stores.connection import (
    ReadOnlyHost,
    Store,
    StoreConnection,
    password_of,
    tls_settings,
)
from .client_tls import tls_of

ON_PRIMARY = "/*NO LOAD BALANCE*/"
"""Keeps Pgpool from sending a query to a standby."""
SETTINGS = """
    SELECT name, setting FROM pg_settings
    WHERE name IN ('fsync', 'synchronous_commit', 'synchronous_standby_names', 'wal_writer_delay')
    UNION SELECT 'standbys', count(*)::text FROM pg_stat_replication
    UNION SELECT 'identity', extract(epoch FROM pg_postmaster_start_time())::text
"""


class Connection(StoreConnection):
    """Each value is a row of one table."""

    def __init__(self, store: Store, host: str, port: int, timeout_s: float):
        super().__init__(store, host, port, timeout_s)
        login = {
            "host": host,
            "port": port,
            "user": store["user"],
            "password": password_of(store),
            "dbname": store["database"],
            "sslmode": store["tls_mode"],
            "connect_timeout": math.ceil(timeout_s),
        }
        if tls := tls_of(tls_settings(store, host)):
            login |= {"sslrootcert": tls.ca, "sslcert": tls.certificate, "sslkey": tls.key}
        given = {name: value for name, value in login.items() if value}
        # `open` chooses among the hosts, and libpq knows this parameter only from version 16 on.
        options = {name: value for name, value in store["options"].items() if name != "load_balance_hosts"}
        self._connection = psycopg2.connect(**{**given, **options})
        self._connection.autocommit = True
        self._cursor = self._connection.cursor()
        self.watch(self._connection.fileno())
        if len(store["hosts"]) > 1 and options.get("target_session_attrs") not in ("read-write", "primary"):
            with self.ending_login(timeout_s):
                if self._is_read_only():
                    raise ReadOnlyHost(host)

    def _is_read_only(self) -> bool:
        """Ask the server itself. What a pooler reports at the login may date from before a failover."""
        self._cursor.execute(f"{ON_PRIMARY} SHOW transaction_read_only")
        return bool(self._cursor.fetchone()[0] == "on")

    def log_out(self) -> None:
        """Close the driver's connection."""
        self._connection.close()

    def ping(self) -> None:
        """Ask for a setting."""
        self._is_read_only()

    def create(self) -> None:
        """Create the table."""
        self._cursor.execute(f"CREATE TABLE IF NOT EXISTS {self.place} (id varchar(40) PRIMARY KEY)")

    def write(self, value: str) -> None:
        """Insert a row. If a failover has lost the table, this write fails, and the next one finds it."""
        try:
            self._cursor.execute(f"INSERT INTO {self.place} VALUES (%s)", [value])
        except psycopg2.errors.UndefinedTable:
            self.create_again()
            raise

    def count_waiting_writes(self, seconds: float) -> int:
        """Count the sessions that have been inserting into the table for some seconds."""
        self._cursor.execute(
            f"{ON_PRIMARY} SELECT count(*) FROM pg_stat_activity WHERE state = 'active' AND query LIKE %s"
            " AND query_start < now() - %s * interval '1 second'",
            [f"INSERT INTO {self.place} %", seconds],
        )
        return int(self._cursor.fetchone()[0])

    def read(self) -> list[str]:
        """Return all rows."""
        self._cursor.execute(f"SELECT id FROM {self.place}")
        return [value for (value,) in self._cursor.fetchall()]

    def settings(self) -> dict[str, str]:
        """Return how it commits, and the number of its standbys."""
        self._cursor.execute(f"{ON_PRIMARY} {SETTINGS}")
        return dict(self._cursor.fetchall())

    def remove(self) -> None:
        """Drop the table."""
        self._cursor.execute(f"DROP TABLE IF EXISTS {self.place}")
