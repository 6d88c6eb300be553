# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A broker for AMQP 0-9-1 as the load: a durable queue, persistent messages and publisher confirms."""

from __future__ import annotations

import pika

from ....plugins.module_utils.stores.connection import Store, StoreConnection, password_of, tls_settings
from .client_amqp import PERSISTENT, connect_to_broker


class Connection(StoreConnection):
    """Each value is a message in one queue."""

    def __init__(self, store: Store, host: str, port: int, timeout_s: float):
        super().__init__(store, host, port, timeout_s)
        login = {
            "user": store["user"] or "guest",
            "password": password_of(store) if store["user"] else "guest",
            "virtual_host": store["database"] or "/",
        }
        self._connection = connect_to_broker({**login, **tls_settings(store, host)}, host, port, timeout_s)
        self.watch(self._connection._impl._transport._sock.fileno())
        with self.ending_login(timeout_s):
            self._channel = self._connection.channel()
            self._channel.confirm_delivery()

    def log_out(self) -> None:
        """Close the connection."""
        self._connection.close()

    def ping(self) -> None:
        """Set the prefetch limit to what it is."""
        self._channel.basic_qos()

    def create(self) -> None:
        """Declare the queue."""
        self._channel.queue_declare(self.place, durable=True, arguments=self.store["queue_arguments"])

    def write(self, value: str) -> None:
        """Publish a message. If a failover has lost the queue, this write fails, and the next finds it."""
        try:
            self._channel.basic_publish("", self.place, value, PERSISTENT, mandatory=True)
        except pika.exceptions.UnroutableError:
            self.create_again()
            raise

    def read(self) -> list[str]:
        """Return all messages without acknowledging any, so that the broker keeps them for another read."""
        values: list[str] = []
        while True:
            delivery, _properties, body = self._channel.basic_get(self.place)
            if delivery is None:
                return values
            values.append(body.decode(errors="replace"))

    def settings(self) -> dict[str, str]:
        """Return only the cluster's name: a confirmed persistent message is never meant to be lost."""
        return {"identity": str(self._connection._impl.server_properties.get("cluster_name", ""))}

    def remove(self) -> None:
        """Delete the queue."""
        self._channel.queue_delete(self.place)
