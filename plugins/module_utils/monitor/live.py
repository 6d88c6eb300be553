# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Metrics of the faults and the load on this host, in Prometheus's text format."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator, Sequence
from itertools import accumulate
from pathlib import Path
from typing import Any

from ..linux.files import read_all
from ..load.recorder import LATENCY_BOUNDS_S
from ..paths import RUNS, UNDO, VOLATILE_UNDO

# A process that has not written its file for this many seconds has ended.
FRESH_S = 5.0


def live_metrics(now_s: float, runs: Path = RUNS, journals: Sequence[Path] = (VOLATILE_UNDO, UNDO)) -> str:
    """Return the metrics of all active faults and generators."""
    lines: list[str] = []
    with contextlib.suppress(OSError, ValueError, KeyError):  # a run may be removed, or the disk may fail
        for entry in (entry for journal in journals for entry in read_all(journal, "*.json")):
            if entry["since_wall_ns"] <= now_s * 1e9:
                lines.append(_line("fault_active", 1, fault=entry["fault"], type=entry["type"]))
        for path in _being_written(runs, "progress.*.json", now_s):
            lines += _load(path.stem.partition(".")[2], json.loads(path.read_bytes()))
        for path in _being_written(runs, "probes.jsonl", now_s):
            lines += _provider_faults(json.loads(path.with_name("program.json").read_bytes()), now_s)
    return "".join(sorted(set(lines)))


def _being_written(runs: Path, pattern: str, now_s: float) -> Iterator[Path]:
    for path in runs.glob(f"*/{pattern}"):
        if now_s - path.stat().st_mtime < FRESH_S and not path.with_name("done.json").exists():
            yield path


def _load(generator: str, progress: dict[str, Any]) -> Iterator[str]:
    yield _line("load_in_flight", progress["in_flight"], generator=generator)
    for name in ("sent", "answered", "dropped"):
        yield _line(f"load_{name}_total", progress[name], generator=generator)
    for bound_s, count in zip(LATENCY_BOUNDS_S, accumulate(progress["latencies"])):
        yield _line(
            "load_latency_seconds_bucket", count, generator=generator, le=str(bound_s).replace("inf", "+Inf")
        )


def _provider_faults(program: dict[str, Any], now_s: float) -> Iterator[str]:
    """Yield the faults that are planned now on nodes that cannot report them, as they may be off."""
    for fault in program["provider_faults"]:
        if fault["start_s"] <= now_s - program["start_wall_ns"] / 1e9 < fault["end_s"]:
            yield _line("fault_active", 1, fault=fault["id"], type=fault["type"], target=fault["node"])


def _line(name: str, value: float, **labels: str) -> str:
    pairs = ",".join(f"{label}={json.dumps(text)}" for label, text in labels.items())
    return f"testbed_{name}{{{pairs}}} {value}\n"
