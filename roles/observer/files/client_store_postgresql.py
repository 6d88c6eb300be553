# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""PostgreSQL as the load. libpq gets all hosts and parameters of the URL, and chooses among them itself."""

from __future__ import annotations

import math

import psycopg2
import psycopg2.errors

from ....plugins.module_utils.stores.connection import Store, StoreConnection, password_of, tls_settings
from .client_tls import tls_of


class Connection(StoreConnection):
    """Each value is a row of one table."""

    def __init__(self, store: Store, host: str, port: int, timeout_s: float):
        super().__init__(store, host, port, timeout_s)
        login = {
            "host": ",".join(name for name, _port in store["hosts"]),
            "port": ",".join(str(number) for _name, number in store["hosts"]),
            "user": store["user"],
            "password": password_of(store),
            "dbname": store["database"],
            "sslmode": store["tls_mode"],
            "connect_timeout": math.ceil(timeout_s),
        }
        if tls := tls_of(tls_settings(store, host)):
            login |= {"sslrootcert": tls.ca, "sslcert": tls.certificate, "sslkey": tls.key}
        given = {name: value for name, value in login.items() if value}
        self._connection = psycopg2.connect(**{**given, **store["options"]})
        self._connection.autocommit = True
        self._cursor = self._connection.cursor()
        self.watch(self._connection.fileno())

    @classmethod
    def open(cls, store: Store, timeout_s: float) -> StoreConnection:
        """Connect as libpq does: always starting with the first host."""
        host, port = store["hosts"][0]
        return cls(store, host, port, timeout_s)

    def log_out(self) -> None:
        """Close the driver's connection."""
        self._connection.close()

    def create(self) -> None:
        """Create the table."""
        self._cursor.execute(f"CREATE TABLE IF NOT EXISTS {self.place} (id varchar(40) PRIMARY KEY)")

    def write(self, value: str) -> None:
        """Insert a row. If a failover has lost the table, this write fails, and the next one finds it."""
        try:
            self._cursor.execute(f"INSERT INTO {self.place} VALUES (%s)", [value])
        except psycopg2.errors.UndefinedTable:
            self.create()
            raise

    def read(self) -> list[str]:
        """Return all rows."""
        self._cursor.execute(f"SELECT id FROM {self.place}")
        return [value for (value,) in self._cursor.fetchall()]

    def remove(self) -> None:
        """Drop the table."""
        self._cursor.execute(f"DROP TABLE IF EXISTS {self.place}")
