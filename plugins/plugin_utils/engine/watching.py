# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Watch a run: show its progress, and decide whether to stop it early."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

from ...module_utils.agent.comeback import LONGEST_WAIT_S
from ...module_utils.load.recovery import overtime_s
from ..judge.abort import abort_reason, combined
from ..records.plan import Plan
from ..records.run_records import write_json
from . import live_view
from .progress import end_words, progress_line
from .user import Output

# Seconds to keep waiting for an observer after the time for the final read.
PATIENCE_S = 30.0
# Seconds between two looks at a host: usually, at the most, and within `ENDING_S` after the planned end.
PAUSE_S, LONGEST_PAUSE_S, ENDING_PAUSE_S, ENDING_S = 1.0, 5.0, 0.1, 2.0
# A slow host spends at most this share of its time on answering, as its load generator needs the rest.
ANSWERING_SHARE = 0.2

NUMBERS = ("t_s", "sent", "answered", "dropped", "in_flight", "ops_per_s")
PHASES = ("waiting", "main", "final", "done", "stopped")


def read_progress(text: str) -> list[dict[str, Any]]:
    """Return the progress records of an observer's generators; anything else in its output is ignored."""
    generators = []
    for line in text.splitlines():
        with contextlib.suppress(ValueError, TypeError, KeyError, AttributeError, RecursionError):
            record = json.loads(line)
            nodes = {
                name: {key: _number(counts[key]) for key in ("asked", "answered")}
                for name, counts in record.get("nodes", {}).items()
            }
            phase = PHASES[PHASES.index(record["phase"])]
            generators.append(
                {**{key: _number(record[key]) for key in NUMBERS}, "phase": phase, "nodes": nodes}
            )
    return generators


def _number(value: Any) -> float:
    if not isinstance(value, (int, float)) or not abs(value) < 1e15:
        raise ValueError
    return value


def give_up_s(plan: Plan, reads_earlier_keys: bool = False) -> float:
    """Return how many seconds after the start instant to stop waiting for the load to end."""
    final_read_s = max((part.final_read_timeout_s for part in plan.load), default=0.0)
    patience_s = PATIENCE_S + final_read_s * reads_earlier_keys
    if not plan.faults or plan.runs_commands:
        return plan.duration_s + final_read_s + patience_s
    timeout_s = max((part.operation_timeout_s for part in plan.load), default=0.0)
    waits_s = max(final_read_s, min(plan.recovery_wait_s, LONGEST_WAIT_S))
    return plan.duration_s + waits_s + overtime_s(timeout_s, final_read_s) + patience_s


def pause_s(left_s: float, took_s: float) -> float:
    """Return how long to wait after a look at a host that took `took_s`, with `left_s` of the plan to go."""
    usual_s = min(max(left_s, ENDING_PAUSE_S), PAUSE_S) if left_s > -ENDING_S else PAUSE_S
    return min(max(usual_s, took_s / ANSWERING_SHARE - took_s), LONGEST_PAUSE_S)


class Progress:
    """The newest progress of each watched host, shared in the run's folder."""

    def __init__(self, folder: Path):
        self.folder = folder / "nodes"

    def post(self, host: str, done: bool, generators: list[dict[str, Any]]) -> None:
        """Save a host's progress; until it is done, an empty list does not replace earlier records."""
        path = self.folder / host / "watched.json"
        path.parent.mkdir(parents=True, exist_ok=True)
        if done or generators or not path.exists():
            write_json(path, {"done": done, "generators": generators})

    def post_health(self, node: str, word: str) -> None:
        """Save the health of a node's service."""
        (self.folder / node).mkdir(parents=True, exist_ok=True)
        write_json(self.folder / node / "health.json", word)

    def health(self) -> dict[str, str]:
        """Return the health of each service, by its node; raises OSError once the run is over."""
        return {
            path.parent.name: json.loads(path.read_bytes())
            for path in sorted(self.folder.glob("*/health.json"))
        }

    def read(self, hosts: Sequence[str]) -> tuple[bool, list[dict[str, Any]]]:
        """Return whether all hosts are done, and the last records of all generators."""
        paths = [self.folder / host / "watched.json" for host in hosts]
        heard = [json.loads(path.read_text(encoding="utf-8")) for path in paths if path.exists()]
        generators = [part for entry in heard for part in entry["generators"]]
        return len(heard) == len(paths) and all(entry["done"] for entry in heard), generators


class Watch:
    """Shows the progress of a run, and decides whether it may continue."""

    def __init__(
        self,
        plan: Plan,
        interval_s: float,
        output: Output,
        size: Callable[[], tuple[int, int] | None],
    ):
        self.plan, self.interval_s, self.output, self.size = plan, interval_s, output, size
        self.samples: list[dict[str, Any]] = []
        self._drawn, self._next_line_s = 0, float("-inf")

    def look(
        self, now_s: float, generators: Sequence[Mapping[str, Any]], interrupted: bool
    ) -> dict[str, Any] | None:
        """Process new records; returns why the run must stop now, or None."""
        newest = combined(generators) if generators else None
        if newest and newest["phase"] in ("main", "final") and newest["t_s"] > self._heard_s():
            self.samples.append(newest)
        if interrupted:
            reason = f"The run was interrupted by the user {end_words(self.plan, now_s)}."
            return {"by": "user", "at_s": round(now_s, 3), "reason": reason}
        self._show(now_s, newest)
        return self._own_condition(now_s)

    def _own_condition(self, now_s: float) -> dict[str, Any] | None:
        main = [sample for sample in self.samples if sample["phase"] == "main"]
        broken = abort_reason(self.plan.abort_conditions, main)
        if broken is None or now_s > self.plan.duration_s:
            return None
        reason = f"The run was aborted by its own condition {end_words(self.plan, now_s)}: {broken}."
        self.output.display(f"\n{reason} Reverting all faults, then collecting and judging the records.")
        return {"by": "condition", "at_s": round(now_s, 3), "reason": reason}

    def _heard_s(self) -> float:
        return float(self.samples[-1]["t_s"]) if self.samples else 0.0

    def _show(self, now_s: float, newest: Mapping[str, Any] | None) -> None:
        size = None if self.output.verbosity > 2 else self.size()  # from -vvv on, each ssh call prints too
        if size is None:
            if now_s >= self._next_line_s and not (newest and newest["phase"] == "done"):
                self.output.display(f"  {progress_line(self.plan, now_s, newest)}")
                self._next_line_s, self._drawn = now_s + self.interval_s - 0.5, 0
            return
        columns, height = size
        lines = live_view.fitting(live_view.rows(self.plan, now_s, self.samples, columns), height)
        frame = live_view.drawn(lines, columns - 1)
        self.output.display(live_view.over(self._drawn, frame), screen_only=True, newline=False)
        self._drawn = len(lines)
