# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The parts that every service has besides its own operations."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine, Mapping
from importlib.resources import files
from importlib.resources.abc import Traversable
from typing import Any

import yaml
from testbed_service.coalescing import coalesce
from testbed_service.compaction import Compactor
from testbed_service.contract import Contract, merged
from testbed_service.etcd import Gateway, Indeterminate, Refused
from testbed_service.events import Publisher
from testbed_service.feed import Feed
from testbed_service.metrics import Metrics
from testbed_service.mode import Limits
from testbed_service.problems import Problem
from testbed_service.serve import Service
from testbed_service.store import NoMajority, Store
from testbed_service.web import Answer, Arguments, Handler, application

SLOW_ANSWERS, DELAY_S = "slow_answers", 0.55
"""A deliberate bug that every service can have: each answer takes this much longer."""
COMMON = files("testbed_service") / "openapi.yml"
_LOADER = getattr(yaml, "CSafeLoader", yaml.SafeLoader)


def described(*parts: Traversable) -> Contract:
    """Merge the parts of a service's contract with the common part."""
    texts = [part.read_text(encoding="utf-8") for part in (*parts, COMMON)]
    return Contract(merged([yaml.load(text, _LOADER) for text in texts]))


class Base:
    """What the operations of a service need: settings, store, feed, publisher and metrics."""

    def __init__(
        self,
        service: str,
        settings: dict[str, Any],
        gateway: Gateway,
        prefix: str,
        leaves_out: Callable[[int], bool] | None = None,
        ignores: Callable[[str], bool] = lambda _key: False,
    ) -> None:
        """Create it; the feed follows the keys with this `prefix`, and gets `leaves_out` and `ignores`."""
        self.settings, self.metrics = settings, Metrics(service)
        limits = Limits(settings["detect_s"], settings["safe_s"])
        self.store = Store(gateway, settings["timeout_s"], limits, self.metrics.batch)
        self.feed = Feed(gateway, prefix, leaves_out=leaves_out, ignores=ignores)
        self.publisher = Publisher(service, settings["node"])

    def faulty(self, bug: str) -> bool:
        """Whether a deliberate bug is enabled."""
        return bug in self.settings["faulty"]

    async def status(self, _arguments: Arguments) -> Answer:
        """Return the node's mode, and the revision of its local view."""
        age_s = self.store.majority_age_s
        return Answer(
            200,
            {
                "node": self.settings["node"],
                "version": self.settings["version"],
                "mode": self.store.mode,
                "majority_age_s": None if age_s is None else round(age_s, 3),
                "revision": self.feed.revision,
                "faulty": self.settings["faulty"],
            },
        )

    async def metrics_answer(self, _arguments: Arguments) -> Answer:
        """Return the metrics."""
        return Answer(200, self.metrics.text(self.store, self.feed))

    def service(
        self,
        contract: Contract,
        handlers: Mapping[str, Handler],
        background: list[Coroutine[Any, Any, None]],
        check_answers: bool,
        health: str = "",
    ) -> Service:
        """Return the service; with `check_answers`, an answer that breaks the contract is an error.

        `health` names the operation that health checks use, which `slow_answers` does not delay.
        """

        async def description(_arguments: Arguments) -> Answer:
            return Answer(200, contract.document)

        own = {"readStatus": self.status, "readDescription": description, "readMetrics": self.metrics_answer}
        if self.faulty(SLOW_ANSWERS):
            handlers = {name: each if name == health else delayed(each) for name, each in handlers.items()}
        faces = {name: with_outcome(handler) for name, handler in {**handlers, **own}.items()}
        app = application(contract, faces, self.metrics.request, check_answers)
        own_work = [self.store.watch_majority(), self.feed.follow(), self.publisher.go_on(self.store.gateway)]
        if self.settings.get("coalesces"):
            own_work.append(coalesce(lambda: self.metrics.request_count))
        if self.settings.get("compacts"):
            own_work.append(Compactor(self.store, self.feed).run())
        return Service(app, [*own_work, *background])


def delayed(handler: Handler) -> Handler:
    """Answer later than necessary, as a deliberate bug."""

    async def answered(arguments: Arguments) -> Answer:
        await asyncio.sleep(DELAY_S)
        return await handler(arguments)

    return answered


def with_outcome(handler: Handler) -> Handler:
    """Convert errors of the store to problem documents."""

    async def answered(arguments: Arguments) -> Answer:
        try:
            return await handler(arguments)
        except NoMajority as error:
            raise Problem("no-majority", f"this node is in {error}", mode=str(error)) from None
        except Refused as error:
            raise Problem("unavailable", f"the store: {error}") from None
        except Indeterminate as error:
            raise Problem("indeterminate", f"the store: {error}") from None

    return answered
