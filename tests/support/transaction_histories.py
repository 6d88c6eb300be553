# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Histories of transactional workloads on simulated stores, as the load generator would record them."""

from __future__ import annotations

import heapq
import random
from collections.abc import Callable, Generator, Iterator, Sequence
from dataclasses import replace
from itertools import count
from typing import Any

from ansible_collections.foundation.testbed.plugins.module_utils.load.schedule import Choice
from ansible_collections.foundation.testbed.plugins.module_utils.workload import Workload
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation

Served = Generator[None, None, tuple[str, Any]]
"""An operation in a store. It yields wherever others may run, and returns the outcome and the answer."""


def simulated(
    workload: Workload,
    serve: Callable[[str, str, Any], Served],
    seed: int,
    operations: int = 100,
    clients: int = 5,
    keys: int = 2,
    lost: float = 0.1,
) -> list[Operation]:
    """Return the history of some clients, and a last read of every key.

    A share of the answers is lost, half of them with their requests.
    """
    rng, numbers, turns = random.Random(seed), count(), count()
    mix, history = Choice(dict(workload.mix), "mix"), []  # type: Choice, list[Operation]
    now, queue = 0, []  # type: int, list[tuple[int, int, Iterator[None]]]

    def start(process: Iterator[None]) -> None:
        heapq.heappush(queue, (now + 1 + int(rng.expovariate(1) * 1_000_000), next(turns), process))

    def request(number: int, key: str, prepared: tuple[str, Any], phase: str) -> Iterator[None]:
        (f, value), began, answer = prepared, now, None
        if phase == "main" and rng.random() < lost:
            if rng.random() < 0.5:
                start(serve(f, key, value))
            yield from [None] * 5
            outcome = "fail" if f in workload.read_only else "info"
        else:
            yield
            outcome, answer = yield from serve(f, key, value)
            yield
        answer = answer if outcome == "ok" and f in workload.returns_value else value
        workload.observe(f, key, answer, outcome)
        history.append(
            Operation("o-0", number, 0, "any", f, key, answer, began, now, began, "n1", outcome, None, phase)
        )

    def client() -> Iterator[None]:
        for _ in range(operations // clients):
            number, key = next(numbers), f"r0-{rng.randrange(keys)}"
            workload.keys[key] = None
            yield from request(number, key, workload.prepare(number, mix.draw(rng), key, "any"), "main")

    def reader() -> Iterator[None]:
        for number, (f, key, *_) in enumerate(workload.final_reads(), operations):
            yield from request(number, key, workload.prepare_final(number, f, key, "any"), "final")

    for processes in ([client() for _ in range(clients)], [reader()]):
        for process in processes:
            start(process)
        while queue:
            now, _, process = heapq.heappop(queue)
            if next(process, "ended") != "ended":
                start(process)
    return sorted(history, key=lambda one: one.invoke_ns)


def skewed(operations: Sequence[Operation], error_ns: int, seed: int) -> list[Operation]:
    """Return the history as clocks would record it that are wrong by up to `error_ns`."""
    rng, changed = random.Random(seed), []
    for one in operations:
        off_ns = rng.randint(-error_ns, error_ns)
        ended_ns = None if one.complete_ns is None else one.complete_ns + off_ns
        changed.append(replace(one, invoke_ns=one.invoke_ns + off_ns, complete_ns=ended_ns))
    return sorted(changed, key=lambda one: one.invoke_ns)
