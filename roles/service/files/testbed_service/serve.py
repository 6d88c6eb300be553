# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run a service: settings, sockets, background tasks, and a clean shutdown."""

from __future__ import annotations

import asyncio
import contextlib
import gc
import json
import logging
import resource
import signal
import sys
from collections.abc import Awaitable, Callable, Coroutine
from pathlib import Path
from typing import Any, NamedTuple

from aiohttp import web
from testbed_service.etcd import Gateway
from testbed_service.web import Application

LOG = logging.getLogger(__name__)
GRACE_S = 2.0
"""Seconds that open requests have to finish at shutdown."""
GC_THRESHOLD = 10_000
"""New objects before a garbage collection; high, because requests leave hardly any garbage."""


class Service(NamedTuple):
    """A service: its application and its background tasks."""

    application: Application | web.Application
    background: list[Coroutine[Any, Any, None]]


Build = Callable[[dict[str, Any], Gateway], Service]


def main(build: Build, arguments: list[str]) -> int:
    """Serve until SIGTERM; the only argument is the settings file (JSON)."""
    logging.basicConfig(level=logging.INFO, stream=sys.stderr, format="%(levelname)s %(name)s: %(message)s")
    settings = json.loads(Path(arguments[0]).read_text(encoding="utf-8"))
    _soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))  # one for each connection
    with contextlib.suppress(ImportError):
        import uvloop

        uvloop.install()
    return asyncio.run(serve(build, settings))


async def serve(build: Build, settings: dict[str, Any], stop: Awaitable[Any] | None = None) -> int:
    """Serve until `stop` is done, or until a signal without it; return the exit status."""
    async with Gateway(settings["etcd"]) as gateway:
        service = build(settings, gateway)
        runner = runner_of(service.application)
        await runner.setup()
        for address in settings["listen"]:
            await web.TCPSite(runner, address, settings["port"], reuse_address=True).start()
        LOG.info("serving on port %d of %s", settings["port"], ", ".join(settings["listen"]))
        tasks = [asyncio.ensure_future(each) for each in service.background]
        stopping = asyncio.ensure_future(stop if stop is not None else _wait_for_signal())
        gc.freeze()  # objects that live as long as the service are never scanned
        gc.set_threshold(GC_THRESHOLD)
        ended, _ = await asyncio.wait([stopping, *tasks], return_when=asyncio.FIRST_COMPLETED)
        status = 0
        for task in ended - {stopping}:  # they should never end, so exit and be restarted
            LOG.error("a background task ended", exc_info=task.exception())
            status = 1
        with contextlib.suppress(asyncio.TimeoutError):  # readers that wait for news are cut off
            await asyncio.wait_for(runner.cleanup(), GRACE_S)
        for task in [stopping, *tasks]:
            task.cancel()
        await asyncio.gather(stopping, *tasks, return_exceptions=True)
    return status


def runner_of(application: Application | web.Application, **options: Any) -> web.AppRunner | web.ServerRunner:
    """Return the runner for a plain handler, or for a whole application of aiohttp."""
    if isinstance(application, web.Application):
        return web.AppRunner(application, access_log=None, **options)
    return web.ServerRunner(web.Server(application, access_log=None), **options)


async def _wait_for_signal() -> None:
    stopped = asyncio.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        asyncio.get_running_loop().add_signal_handler(number, stopped.set)
    await stopped.wait()
