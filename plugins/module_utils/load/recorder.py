# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The records of a generator: its history, its progress once a second, and its summary.

Lines are collected for one turn of the event loop, then go to the kernel in one `write`. Invocations are
written before their operations are sent. So SIGKILL can lose the completions of one turn, which makes them
indeterminate, but never an invocation.
"""

from __future__ import annotations

import json
import os
import zlib
from bisect import bisect_left
from collections import Counter
from collections.abc import Sequence
from functools import lru_cache
from itertools import accumulate
from pathlib import Path
from typing import Any, Optional

FIELDS = ["type", "generator", "op", "process", "client", "f", "key", "value", "intended_ns", "time_ns"]
FIELDS += ["node", "error", "phase"]
LATENCY_BOUNDS_S = (0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10, float("inf"))
"""Buckets for live metrics; verdicts use the history."""
_encode = json.JSONEncoder(separators=(",", ":")).encode
_text = lru_cache(maxsize=10_000)(json.dumps)  # names of nodes, clients and keys repeat


def _plain(value: Any) -> str:
    """Encode a value as JSON; numbers, texts and pairs, the usual case, take a fifth of the time."""
    if value is None:
        return "null"
    if type(value) is int:
        return str(value)
    if type(value) is list and len(value) == 2:
        return f"[{_plain(value[0])},{_plain(value[1])}]"
    return _text(value) if type(value) is str else _encode(value)


class Recorder:
    """Writes `history.<generator>.jsonl`; refuses to overwrite one.

    With `written`, the size and checksum of an existing history, it appends to that.
    """

    def __init__(
        self,
        out_dir: str,
        generator: str,
        start_wall_ns: int,
        refusals: Sequence[str],
        written: Optional[dict[str, int]] = None,
    ) -> None:
        path = Path(out_dir) / f"history.{generator}.jsonl"
        flags = os.O_WRONLY | os.O_APPEND | os.O_CLOEXEC
        self._name, self._pending = _text(generator), []  # type: str, list[str]
        self.written = dict(written or {"lines": 0, "crc32": 0})
        if written:
            self._fd = os.open(path, flags)
            return
        self._fd = os.open(path, flags | os.O_CREAT | os.O_EXCL, 0o644)
        header = {
            "format": 1, "generator": generator, "start_wall_ns": start_wall_ns, "refusals": refusals,
            "fields": FIELDS,
        }  # fmt: skip
        self._pending.append(_encode(header))
        self.flush()

    def line(
        self,
        kind: str,
        op: tuple[int, int, str, str],
        process: Optional[int],
        f: str,
        value: Any,
        time_ns: int,
        node: Optional[str],
        error: Optional[str],
        phase: str,
    ) -> None:
        """Add one event; `op` is (number, intended_ns, client, key)."""
        number, intended_ns, client, key = op
        self._pending.append(
            f'["{kind}",{self._name},{number},{_plain(process)},{_text(client)},{_text(f)},{_text(key)},'
            f'{_plain(value)},{intended_ns},{time_ns},{_plain(node)},{_plain(error)},"{phase}"]'
        )

    def flush(self) -> None:
        """Hand everything to the kernel."""
        if not self._pending:
            return
        data = memoryview(("\n".join(self._pending) + "\n").encode())
        self.written["lines"] += len(self._pending)
        self.written["crc32"] = zlib.crc32(data, self.written["crc32"])
        self._pending.clear()
        while data:
            data = data[os.write(self._fd, data) :]

    def close(self) -> None:
        """Flush and close the file."""
        self.flush()
        os.close(self._fd)


class Tally:
    """Counts of the main phase, and the first exception that a client raised."""

    def __init__(self) -> None:
        self.sent = self.ok = self.fail = self.info = self.dropped = self.answered = self._reported = 0
        self.lateness_ns: list[int] = []
        """How late each operation of the current second was."""
        self._lateness_us: Counter[int] = Counter()
        self.latest_ms: list[tuple[int, float]] = []
        """How late the generator was at most, in each second of the run."""
        self.nodes: dict[str, dict[str, int]] = {}
        self.traceback, self.latencies = "", [0] * len(LATENCY_BOUNDS_S)

    def end_second(self, second: int) -> None:
        """Note how late the generator was in a second; call it at its end."""
        self.latest_ms.append((second, round(max(self.lateness_ns, default=0) / 1e6, 1)))
        self._count_lateness()

    def _count_lateness(self) -> None:
        """Move the lateness into a histogram with three digits, so that memory does not grow."""
        for late_us, count in Counter([late_ns // 1000 for late_ns in self.lateness_ns]).items():
            self._lateness_us[round(late_us, 3 - len(str(late_us)))] += count
        self.lateness_ns.clear()

    def lateness_ms(self) -> dict[str, float]:
        """Return p50, p99 and the maximum; zeros if nothing was sent."""
        self._count_lateness()
        values_us = sorted(self._lateness_us) or [0]
        totals = list(accumulate(self._lateness_us[value] for value in values_us))
        shares = {"p50": 0.5, "p99": 0.99, "max": 1.0}
        return {
            name: values_us[bisect_left(totals, share * totals[-1])] / 1e3 for name, share in shares.items()
        }

    def progress(self, t_s: float, phase: str) -> dict[str, Any]:
        """Return the content of `progress.<generator>.json`; call it once a second."""
        new, self._reported = self.answered - self._reported, self.answered
        return {
            "t_s": round(t_s, 3), "phase": phase, "sent": self.sent, "answered": self.answered, "ok": self.ok,
            "fail": self.fail, "indeterminate": self.info, "dropped": self.dropped, "ops_per_s": new,
            "in_flight": self.indeterminate - self.info, "nodes": self.nodes, "latencies": self.latencies,
        }  # fmt: skip

    def ask(self, node: Optional[str]) -> None:
        """Count an operation that is sent to a node."""
        self.sent += 1
        if node is not None:
            self.nodes.setdefault(node, {"asked": 0, "answered": 0})["asked"] += 1

    def complete(self, kind: str, answered: bool, node: Optional[str], latency_s: float) -> None:
        """Count a completion."""
        self.latencies[bisect_left(LATENCY_BOUNDS_S, latency_s)] += 1
        self.ok += kind == "ok"
        self.fail += kind == "fail"
        self.info += kind == "info"
        self.answered += answered
        if answered and node in self.nodes:
            self.nodes[node]["answered"] += 1

    @property
    def indeterminate(self) -> int:
        """Operations sent whose effect is unknown, open ones included."""
        return self.sent - self.ok - self.fail


def summary(
    generator: str,
    scheduled: int,
    tally: Tally,
    cpu_s: float,
    final: dict[str, Any],
    finished: bool,
    written: dict[str, int],
) -> dict[str, Any]:
    """Return the generator's own report for `load.json`; `written` is the recorder's."""
    return {
        "generator": generator,
        "scheduled": scheduled,
        "sent": tally.sent,
        "dropped": tally.dropped,
        "ok": tally.ok,
        "fail": tally.fail,
        "indeterminate": tally.indeterminate,
        "lateness_ms": tally.lateness_ms(),
        "latest_ms": tally.latest_ms,
        "cpu_s": round(cpu_s, 3),
        "final_read": final,
        "finished": finished,
        "traceback": tally.traceback,
        "history": written,
    }
