# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Events in the store: each event is written to the next key of a ring.

The ring limits the size of the store. Readers follow the changes of its keys in the order of the store, so
they also get events that were overwritten. A service writes an event in the same transaction as the change
that it reports, so neither exists without the other.
"""

from __future__ import annotations

import asyncio
import json
import time
from typing import Any

from testbed_service.batch import MAX_STEPS, Operation, put
from testbed_service.etcd import Gateway, StoreError, after_prefix, compact_json, decoded, encoded

PREFIX = "/foundation/events/"
TELEMETRY = "/foundation/telemetry/"
SLOTS = 1024
"""Number of keys in a ring."""
AGAIN_S = 0.5
TIMEOUT_S = 2.0


def workflow_topic(workflow: str) -> str:
    """Return the topic of a workflow's events."""
    return f"telemetry.workflow.{workflow}"


class Ring:
    """Keys that a single writer overwrites in turn."""

    def __init__(self, prefix: str, source: str) -> None:
        self._prefix, self._source, self._next = f"{prefix}{source}/", source, 0

    def put(self, topic: str, payload: dict[str, Any]) -> dict[str, Any]:
        """Return the request that writes an event to the next key."""
        number, self._next = self._next, self._next + 1
        key = f"{self._prefix}{number % SLOTS:04d}"
        value = {
            "topic": topic, "payload": payload, "source": self._source, "number": number,
            "published_s": time.time(),
        }  # fmt: skip
        return put(key, compact_json(value))

    async def go_on(self, gateway: Gateway) -> None:
        """Continue after the last event of an earlier process, so that the oldest is overwritten first."""
        body = {
            "key": encoded(self._prefix), "range_end": encoded(after_prefix(self._prefix)),
            "sort_order": "DESCEND", "sort_target": "MOD", "limit": str(MAX_STEPS),
        }  # fmt: skip
        while True:
            try:
                kvs = (await gateway.ask("/v3/kv/range", body, TIMEOUT_S, writes=False)).get("kvs", [])
                break
            except StoreError:
                await asyncio.sleep(AGAIN_S)
        latest = [kv for kv in kvs if kv["mod_revision"] == kvs[0]["mod_revision"]]
        self._next += max((json.loads(decoded(kv["value"]))["number"] + 1 for kv in latest), default=0)


class Publisher:
    """Creates the events of one service on one node.

    `event` and `telemetry` return requests, to be put into the same transaction as the change that they
    report. Readers get the events in the order of the requests.
    """

    def __init__(self, service: str, node: str) -> None:
        source = f"{service}@{node}"
        self._events, self._telemetry = Ring(PREFIX, source), Ring(TELEMETRY, source)

    def event(self, topic: str, payload: dict[str, Any]) -> dict[str, Any]:
        """Return the request that publishes an event."""
        return self._events.put(topic, payload)

    def telemetry(
        self,
        workflow: str,
        step: str,
        measurements: dict[str, float] | None = None,
        metadata: dict[str, Any] | None = None,
    ) -> dict[str, Any]:
        """Return the request that records a step of a workflow, which is an event too."""
        payload = {"workflow": workflow, "step": step, "measurements": measurements or {}}
        return self._telemetry.put(workflow_topic(workflow), payload | {"metadata": metadata or {}})

    def publishing(self, topic: str, payload: dict[str, Any]) -> Operation:
        """Return the operation that publishes an event and does nothing else."""
        return Operation.of(self.event(topic, payload))

    def recording(
        self,
        workflow: str,
        step: str,
        measurements: dict[str, float] | None = None,
        metadata: dict[str, Any] | None = None,
    ) -> Operation:
        """Return the operation that records a step of a workflow and does nothing else."""
        return Operation.of(self.telemetry(workflow, step, measurements, metadata))

    async def go_on(self, gateway: Gateway) -> None:
        """Continue the rings of an earlier process of this service, then wait forever."""
        await self.find_positions(gateway)
        await asyncio.Event().wait()

    async def find_positions(self, gateway: Gateway) -> None:
        """Find where an earlier process of this service has stopped in each ring."""
        await asyncio.gather(self._events.go_on(gateway), self._telemetry.go_on(gateway))
