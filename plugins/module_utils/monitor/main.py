# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Monitor one run from the observer: probe and fetch metrics until everything else has ended."""

from __future__ import annotations

import asyncio
import contextlib
import json
import signal
import time
from pathlib import Path
from types import ModuleType
from typing import Any

from ..run_clock import RunClock
from .fetcher import Fetcher
from .prober import EVERY_S, Prober


def run_monitor(folder: str, adapter: ModuleType) -> int:
    """Monitor the run staged in `folder` until SIGTERM or SIGINT; returns the exit status."""
    out = Path(folder)
    program = json.loads((out / "program.json").read_text(encoding="utf-8"))
    fetcher = Fetcher(program["monitor"], program["start_wall_ns"] / 1e9, out)
    fetcher.start()
    asyncio.run(_probe(program, adapter, out))
    fetcher.finish(time.time())
    return 0


async def _probe(program: dict[str, Any], adapter: ModuleType, out: Path) -> None:
    monitor = program["monitor"]
    clock = RunClock(program["start_wall_ns"])
    namespace = f"{program['run']}/probe/"
    every_s = float(monitor.get("probe_every_s") or EVERY_S)  # missing in the plans of older versions
    prober = Prober(adapter, monitor["endpoints"], namespace, out, clock, every_s)
    work = asyncio.ensure_future(_until_cancelled(prober))
    for number in (signal.SIGTERM, signal.SIGINT):
        asyncio.get_running_loop().add_signal_handler(number, work.cancel)
    with contextlib.suppress(asyncio.CancelledError):
        await work


async def _until_cancelled(prober: Prober) -> None:
    """Probe to the end of the run. A system without a client has no probes, but its metrics go on."""
    await prober.run()
    await asyncio.Event().wait()
