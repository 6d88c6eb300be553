# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The ready-made client for AMQP 0-9-1: durable queues, persistent messages, publisher confirms."""

from __future__ import annotations

from typing import Any

import pika

from ....plugins.module_utils.load.filler import filler
from ....plugins.module_utils.load.placeholders import as_text, filled
from .client_described import Blocking, Data, Failed, arguments_of, reason_of
from .client_tls import tls_of

PERSISTENT = pika.BasicProperties(delivery_mode=2)
FILLED = pika.BasicProperties(delivery_mode=2, type="filled")
"""Marks a message whose value is followed by a space and a filler."""


def connect_to_broker(description: Data, host: str, port: int, timeout_s: float) -> Any:
    """Return a connection of pika, logged in."""
    login = pika.PlainCredentials(description["user"], description["password"])
    timeouts: Data = dict.fromkeys(
        ("socket_timeout", "stack_timeout", "blocked_connection_timeout"), timeout_s
    )
    tls = tls_of(description)
    secure = tls and pika.SSLOptions(tls.context, tls.server_name or host)
    return pika.BlockingConnection(
        pika.ConnectionParameters(
            host, port, description["virtual_host"], login, heartbeat=0, ssl_options=secure, **timeouts
        )
    )


class Session:
    """One connection with one channel."""

    usable = False  # after an error, the server has closed the channel

    def __init__(self, description: Data, host: str, port: int, timeout_s: float) -> None:
        self._connection = connect_to_broker(description, host, port, timeout_s)
        self._channel = self._connection.channel()
        self._channel.confirm_delivery()
        self._arguments, self._declared = description["queue_arguments"], set[str]()
        self._value_size = description["value_size"]

    def perform(self, operation: Data, key: str, value: Any) -> Any:
        """Publish or get one message.

        A quorum queue stores that a message is removed before it delivers it. A classic queue does not, and
        delivers it again after a crash. That is reported like any other message: `redelivered` does not
        prove that a client has got it, so skipping it could lose a message or hide a duplicate.
        """
        if operation["action"] == "version":
            self._channel.basic_qos()  # shows that the server still answers
            return self._connection._impl.server_properties.get("version")
        queue = filled(operation["queue"], arguments_of(key, value))
        if queue not in self._declared or operation["action"] == "declare":
            try:
                self._channel.queue_declare(queue, durable=True, arguments=self._arguments)
            except pika.exceptions.AMQPError as error:
                raise Failed(reason_of(error)) from None
            self._declared.add(queue)
        if operation["action"] == "publish":
            self._publish(queue, as_text(value))
        return self._get(queue) if operation["action"] == "get" else None

    def _publish(self, queue: str, text: str) -> None:
        body, properties = (
            (f"{text} {filler(self._value_size)}", FILLED) if self._value_size else (text, PERSISTENT)
        )
        self._channel.basic_publish("", queue, body, properties, mandatory=True)

    def _get(self, queue: str) -> Any:
        _method, properties, body = self._channel.basic_get(queue, auto_ack=True)
        return body.rpartition(b" ")[0] if properties and properties.type == FILLED.type else body

    def close(self) -> None:
        """Close the connection."""
        self._connection.close()


class Client(Blocking):
    """A client for AMQP."""

    session = Session
