# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Queues: enqueue integers that are unique in a run, dequeue them, and empty every queue at the end."""

from __future__ import annotations

from functools import partial
from typing import Any

from ..workload import LOSSES, Promise, Workload, checks_of

AT_LEAST_ONCE, IN_ORDER = "at least once", "at least once in order"


class Queue(Workload):
    """Each key is a queue of integers: first in, first out.

    - `enqueue`: takes an integer
    - `dequeue`: takes null; removes and returns the oldest integer, or returns null if the queue is empty;
      can `fail` with `conflict` if another client was faster

    At the end, every queue is emptied.
    """

    mix = {"enqueue": 0.45, "dequeue": 0.55}  # so that little is left at the end
    mix_for_losses = {"enqueue": 1.0}  # an unanswered dequeue may have taken any message
    read_only = frozenset()
    returns_value = returns_plain = frozenset({"dequeue"})
    refusals = frozenset({"conflict"})
    final_read = "dequeue"
    drains = True
    initial = ()
    can_be_chained = True
    can_be_revisited = True
    criteria = {
        "linearizable-queue": "Queues that lost, reordered or duplicated a message, returned one that was "
        "never enqueued, or seemed empty too early. Unknown if a queue was not emptied at the end."
    }
    promises = {
        "linearizable": Promise("Every message is delivered once, and the oldest first."),
        IN_ORDER: Promise(
            "A message may be delivered again, and the queue may seem empty. First deliveries are in order.",
            LOSSES,
            planted_in="enqueue",
        ),
        AT_LEAST_ONCE: Promise("The same, in any order.", LOSSES, planted_in="enqueue"),
    }

    def __init__(self, first: int, step: int) -> None:
        super().__init__(first, step)
        self._empty: set[str] = set()

    def prepare(self, number: int, f: str, key: str, client: str) -> tuple[str, Any]:
        """Enqueue unique messages."""
        return f, self.unique(number) if f == "enqueue" else None

    def observe(self, f: str, key: str, value: Any, outcome: str) -> None:
        """Remember which queues were empty."""
        if f == "dequeue" and outcome == "ok" and value is None:
            self._empty.add(key)
        else:
            self._empty.discard(key)

    def is_read(self, f: str, key: str, client: str) -> bool:
        """Whether the queue is empty."""
        return key in self._empty

    def probe_write(self, number: int) -> tuple[str, Any]:
        """Enqueue a message."""
        return "enqueue", self.unique(number)

    @classmethod
    def checkers(cls) -> dict[str, Any]:
        """Return the function that judges a history."""
        if cls.promise in (AT_LEAST_ONCE, IN_ORDER):
            check = checks_of("at_least_once").check_at_least_once
            return {"linearizable-queue": partial(check, promise=cls.promise)}
        return {"linearizable-queue": checks_of("queue").check_queue}

    @staticmethod
    def serve(state: Any, f: str, value: Any) -> tuple[Any, Any]:
        """Enqueue a message, or dequeue the oldest."""
        return ((*state, value), value) if f == "enqueue" else (state[1:], state[0] if state else None)


WORKLOAD = Queue
