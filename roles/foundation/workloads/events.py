# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Events: publish numbers that are unique in a run; each client group subscribes to every topic.

A key is a topic. A subscriber runs one poll of a topic at a time and keeps its position. So the answers to
its polls, one after the other, are what was delivered to it.
"""

from __future__ import annotations

from typing import Any, Optional

from ansible_collections.foundation.testbed.plugins.module_utils.workload import Workload


class Events(Workload):
    """Each key is a topic, to which every client group subscribes.

    - `subscribe`: takes `{subscriber}`; returns it with `revision` added
    - `publish`: takes an integer
    - `poll`: takes `{subscriber, after}`; returns it with `events`, the integers published after that
      revision in order, and the `revision` to continue from

    At the end, one last number is published to each topic, and every subscriber polls until it has received
    it. A client that had not subscribed yet does so, and publishes a last number of its own.
    """

    mix = {"publish": 0.5, "poll": 0.5}
    read_only = frozenset({"poll"})
    returns_value = frozenset({"poll", "subscribe"})
    can_be_chained = True
    criteria = {
        "event-delivery": "Topics with an event that was lost, duplicated, out of order or never published. "
        "Unknown if a subscriber has not read to the end."
    }

    def __init__(self, first: int, step: int) -> None:
        super().__init__(first, step)
        self._clients: dict[str, None] = {}
        self._places: dict[tuple[str, str], int] = {}
        self._busy: set[tuple[str, str]] = set()
        self._last: dict[int, Optional[tuple[str, str]]] = {}
        """The last numbers, each with its publisher if that had already subscribed."""
        self._late: set[tuple[str, str]] = set()
        self._done: set[tuple[str, str]] = set()

    def prepare(self, number: int, f: str, key: str, client: str) -> tuple[str, Any]:
        """Publish instead if another poll is still running, and subscribe instead of the first poll."""
        self._clients[client] = None
        reader = (self._subscriber(client), key)
        if f == "publish" or reader in self._busy:
            return "publish", self.unique(number)
        self._busy.add(reader)
        place: Optional[int] = self._places.get(reader)
        if place is None:
            return "subscribe", {"subscriber": reader[0]}
        return "poll", {"subscriber": reader[0], "after": place}

    def prepare_final(self, number: int, f: str, key: str, client: str) -> tuple[str, Any]:
        """Like `prepare`, but publish after subscribing: a subscriber gets no earlier events."""
        reader = (self._subscriber(client), key)
        if reader in self._late and reader in self._places:
            f = "publish"
        f, value = self.prepare(number, f, key, client)
        if f == "subscribe":
            self._late.add(reader)
        elif f == "publish":
            self._last[value] = reader if reader in self._places else None
        return f, value

    def _subscriber(self, client: str) -> str:
        """Return a subscriber name that is unique among all generators."""
        return f"{client}-{self._first}"

    def observe(self, f: str, key: str, value: Any, outcome: str) -> None:
        """Store a subscriber's position, and whether it has received a last number."""
        if f == "publish":
            if outcome == "ok":
                self._late.discard(self._last.get(value))
            return
        reader = (value["subscriber"], key)
        self._busy.discard(reader)
        if outcome != "ok":
            return
        self._places[reader] = value["revision"]
        if f == "poll" and any(event in self._last for event in value["events"]):
            self._done.add(reader)

    def final_reads(self) -> list[tuple[str, ...]]:
        """Publish once more to each topic, and let every subscriber read to the end."""
        last: list[tuple[str, ...]] = [("publish", key) for key in self.keys]
        return last + [("poll", key, client) for key in self.keys for client in self._clients]

    def is_read(self, f: str, key: str, client: str) -> bool:
        """Whether a subscriber has received a last number of a topic."""
        return f == "publish" or (self._subscriber(client), key) in self._done

    @classmethod
    def checkers(cls) -> dict[str, Any]:
        """Return the function that judges a history."""
        from ansible_collections.foundation.testbed.roles.foundation.workloads._delivery import (
            check_event_delivery,
        )

        return {"event-delivery": check_event_delivery}


WORKLOAD = Events
