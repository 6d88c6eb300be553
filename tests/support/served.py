# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run services on an in-process etcd, and check every answer over HTTP against the API description."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator, Awaitable, Callable
from types import SimpleNamespace
from typing import Any

from aiohttp.test_utils import RawTestServer, TestClient
from ansible_collections.foundation.testbed.tests.support.fake_etcd import FakeEtcd
from ansible_collections.foundation.testbed.tests.support.waiting import SLOW_MACHINE_S, eventually

SETTINGS = {
    "node": "n1", "version": "1", "timeout_s": SLOW_MACHINE_S, "detect_s": SLOW_MACHINE_S,
    "safe_s": 2 * SLOW_MACHINE_S, "faulty": [],
}  # fmt: skip
Ask = Callable[..., Awaitable[Any]]


@contextlib.asynccontextmanager
async def serving(module: Any, etcd: FakeEtcd, **settings: Any) -> AsyncIterator[Ask]:
    """Serve, and yield `ask(method, path, body)`, which returns status and body."""
    built = module.build({**SETTINGS, **settings}, etcd, check_answers=True)
    tasks = [asyncio.ensure_future(each) for each in built.background]
    async with TestClient(RawTestServer(built.application)) as client:

        async def ask(method: str, path: str, body: Any = None) -> Any:
            more = {} if body is None else {"json": body}
            async with client.request(method, path, **more) as response:
                answer = await response.json(content_type=None) if response.status != 204 else None
                return SimpleNamespace(status=response.status, body=answer)

        try:
            await wait_for_status(ask, _is_well, "a majority and the first read of the store")
            yield ask
            assert not etcd.failing, f"nothing met {etcd.failing}"
        finally:
            for task in tasks:
                task.cancel()
            ended = await asyncio.gather(*tasks, return_exceptions=True)
            broken = [each for each in ended if not isinstance(each, asyncio.CancelledError)]
            assert not broken, broken


def _is_well(status: dict[str, Any]) -> bool:
    """Whether a service has a majority and has read the store."""
    return bool(status["mode"] == "normal" and status["revision"] > 0)


async def wait_for_status(ask: Ask, accepts: Callable[[dict[str, Any]], bool], what: str) -> None:
    """Wait until the service reports an acceptable status."""

    async def reported() -> bool:
        return accepts((await ask("GET", "/v1/status")).body)

    await eventually(reported, what)


async def ask_while(status: int, ask: Ask, method: str, path: str, body: Any = None) -> Any:
    """Repeat a request while its answer has this HTTP status, and return the first other answer."""

    async def answered() -> Any:
        answer = await ask(method, path, body)
        return answer.status != status and answer

    return await eventually(answered, f"a status other than {status} for {method} {path}")


def kind(answer: Any) -> str:
    """Return the type of the returned problem document."""
    return str(answer.body["type"]).rsplit(":", 1)[-1]
