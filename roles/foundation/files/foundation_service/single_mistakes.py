# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Deliberate bugs that strike once for each name, like the violations that are planted in a history.

Each node counts alone, so all clients must use the same one.
"""

from __future__ import annotations

import time
from collections import Counter, defaultdict, deque
from typing import Any

from foundation_service.registry import PREFIX, Registry
from testbed_service.batch import get
from testbed_service.web import Answer, Arguments

STRIKES_AT = 5
"""The number of the opportunity at which a bug strikes."""
AGE_S = 0.1


class _Once(Registry):
    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self._opportunities = Counter[str]()

    def _strikes(self, name: str) -> bool:
        self._opportunities[name] += 1
        return self._opportunities[name] == STRIKES_AT


class LostWrite(_Once):
    """Loses one registration of each name."""

    async def register(self, arguments: Arguments) -> Answer:
        """Register an owner; once, only pretend to."""
        name = arguments.parameters["name"]
        if self._opportunities[name] < STRIKES_AT:
            step = await self._store.do(get(PREFIX + name))
            if not step.kvs and self._strikes(name):
                defaults: dict[str, object] = {
                    "name": name,
                    "metadata": {},
                    "lease": None,
                    "revision": step.revision,
                }
                return Answer(201, {**defaults, **arguments.body})
        return await super().register(arguments)


class OldRead(_Once):
    """Answers one lookup of each name with a different result that was right 100 ms ago."""

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self._past: defaultdict[str, deque[tuple[float, Any]]] = defaultdict(lambda: deque(maxlen=100))

    async def register(self, arguments: Arguments) -> Answer:
        """Register an owner, and remember that the name was free until now."""
        answer = await super().register(arguments)
        self._past[arguments.parameters["name"]].append((time.monotonic(), None))
        return answer

    async def unregister(self, arguments: Arguments) -> Answer:
        """Unregister a name, and remember who had it until now."""
        answer = await super().unregister(arguments)
        self._past[arguments.parameters["name"]].append((time.monotonic(), answer.body))
        return answer

    async def _registration(self, arguments: Arguments) -> dict[str, Any] | None:
        name, now = arguments.parameters["name"], await super()._registration(arguments)
        old = next((held for until_s, held in self._past[name] if until_s > time.monotonic() - AGE_S), now)
        return old if old != now and self._strikes(name) else now
