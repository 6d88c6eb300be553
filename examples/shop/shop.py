# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A shop: the API accepts orders, and a worker has the payment service charge them.

Unless SHOP_VERSION is `corrected`, it has two everyday bugs. Both are marked.
"""

from __future__ import annotations

import contextlib
import logging
import os
import sys
import threading
import time
import urllib.request
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import psycopg2
import redis

IS_CORRECTED = os.environ.get("SHOP_VERSION") == "corrected"
ERRORS = (OSError, psycopg2.Error, redis.RedisError)
TIMEOUT_S, PAUSE_S = 1, 0.2
log = logging.getLogger()
queue = redis.Redis("queue", socket_timeout=TIMEOUT_S)


def query(statement: str, *values: object) -> list[Any]:
    """Commit one statement, and return the first column of its rows."""
    with contextlib.closing(psycopg2.connect(connect_timeout=2, keepalives_idle=2)) as database:
        database.autocommit, cursor = True, database.cursor()
        cursor.execute(statement, values)
        return [row[0] for row in cursor] if cursor.description else []


def accept_order(path: str) -> str:
    """Store an order, which the worker must then learn of; returns the confirmation."""
    reference = path.partition("?reference=")[2]
    (order,) = query(
        "INSERT INTO orders (reference, in_outbox) VALUES (%s, %s) RETURNING id", reference, IS_CORRECTED
    )
    try:
        if not IS_CORRECTED:  # BUG: the order is committed, whether or not this works
            queue.rpush("orders", order)
    except redis.RedisError as error:
        log.warning("order %s was not queued: %s", order, error)
    return f"accepted order {order}"


def charge(path: str) -> None:
    """Charge an order, once for each idempotency key."""
    *_start, order, key = path.split("/")
    if query("INSERT INTO charges VALUES (%s, %s) ON CONFLICT DO NOTHING RETURNING key", key, order):
        log.info("charged order %s with the key %s", order, key)


class Handler(BaseHTTPRequestHandler):
    """Answers the requests of the API or of the payment service."""

    def do_POST(self) -> None:
        """Answer 201, or 503 if the database does not."""
        status = 201
        answer = ""
        try:
            answer = {"api": accept_order, "payments": charge}[sys.argv[1]](self.path) or ""
        except ERRORS as error:
            log.error("%s failed: %s", self.path, error)
            status = 503
        with contextlib.suppress(OSError):
            self.send_response_only(status)
            self.send_header("Content-Length", str(len(answer)))
            self.end_headers()
            self.wfile.write(answer.encode())


def relay() -> None:
    """Move orders from the outbox to the queue, each at least once."""
    while IS_CORRECTED:
        with contextlib.suppress(*ERRORS):
            if orders := query("SELECT id FROM orders WHERE in_outbox"):
                queue.rpush("orders", *orders)
                query("UPDATE orders SET in_outbox = false WHERE id = ANY(%s)", orders)
        time.sleep(PAUSE_S)


def work() -> None:
    """Charge the first order of the queue, and only then remove it."""
    threading.Thread(target=relay, daemon=True).start()
    while True:
        order = 0
        try:
            while order := int(queue.lindex("orders", 0) or 0):
                key = order if IS_CORRECTED else uuid.uuid4()  # BUG: each attempt has a key of its own
                urllib.request.urlopen(f"http://payments:8000/charges/{order}/{key}", b"", TIMEOUT_S).close()
                queue.lrem("orders", 1, order)
                order = 0
        except ERRORS as error:
            log.warning("%s: %s", f"retrying order {order}" if order else "no queue", error)
        time.sleep(PAUSE_S)


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO, format="%(levelname)s %(message)s")
    if sys.argv[1] == "worker":
        work()
    ThreadingHTTPServer(("", 8000), Handler).serve_forever()
