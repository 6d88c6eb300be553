# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""``index.html`` of the folder of all runs: the history of verdicts, and a comparison of any two runs."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from ...module_utils.linux.files import write_text
from ..inputs.validation import InputError
from ..records.plan import Plan
from ..records.results import Results
from .page import environment, script
from .sentence import sentence
from .words import VERDICT_WORDS, amount, threshold

MAX_RUNS = 500
MAX_SERIES = 100
MAX_POINTS = 120

Entry = dict[str, Any]


def write_index(runs_dir: Path) -> Path:
    """Write index.html for all judged runs of a folder and return its path."""
    path = runs_dir / "index.html"
    names = Results.runs(runs_dir)
    write_text(path, render(list(read_runs(runs_dir, names[:MAX_RUNS])), len(names)))
    return path


def render(runs: list[Entry], count: int) -> str:
    """Return the page for these runs, the newest first; `count` is the number of runs in the folder."""
    scenarios = list(dict.fromkeys(run["scenario"] for run in runs))
    history = {name: [run for run in reversed(runs) if run["scenario"] == name] for name in scenarios}
    data = script(json.dumps(runs, separators=(",", ":")))
    page = environment().get_template("index.html.j2")
    return page.render(runs=runs, count=count, history=history, data=data, words=VERDICT_WORDS)


def read_runs(runs_dir: Path, names: list[str]) -> Iterator[Entry]:
    """Yield the index entry of each run; runs that cannot be read are left out."""
    for place, name in enumerate(names):
        folder, plan = runs_dir / name, None
        try:
            results = Results.read(folder)
        except OSError, ValueError:
            continue
        with contextlib.suppress(InputError):
            plan = Plan.read(folder)
        series = _object(folder / "series.json") if place < MAX_SERIES else {}
        yield about(name, results, plan, _object(folder / "run.json"), series)


def about(name: str, results: Results, plan: Plan | None, run: Entry, series: Entry) -> Entry:
    """Return the index entry of one run."""
    return {
        "run": name, "scenario": results.scenario, "seed": results.seed, "verdict": results.verdict,
        "started": str(run.get("started_at") or "")[:19].replace("T", " "),
        "sentence": sentence(results, plan),
        "criteria": [
            {
                "name": item.name, "required": threshold(item), "actual": item.actual, "unit": item.unit,
                "measured": amount(item.actual, item.unit), "verdict": item.verdict,
                "low": item.comparison.startswith("<"),
            }
            for item in results.criteria
        ],
        "latency": results.load.latency_ms.model_dump(exclude={"mean"}), "rate": results.load.rate,
        "faults": [fault.id for fault in results.faults],
        "series": thinned(series),
    }  # fmt: skip


def thinned(series: Mapping[str, Any]) -> Entry:
    """Return a run's series.json with at most MAX_POINTS points; empty if it has none."""
    times = series.get("middle_s") or []
    if not times:
        return {}
    step = -(-len(times) // MAX_POINTS)
    latency = series.get("latency_ms") or {}
    rows = {
        "t": times, "answered": series.get("answered") or [], "unanswered": series.get("unanswered") or [],
        "p50": latency.get("p50") or [], "p99": latency.get("p99") or [],
    }  # fmt: skip
    return {
        name: [_mean(values[at : at + step]) for at in range(0, len(times), step)]
        for name, values in rows.items()
    }


def _mean(values: list[Any]) -> float | None:
    numbers = [float(value) for value in values if value is not None]
    return round(sum(numbers) / len(numbers), 3) if numbers else None


def _object(path: Path) -> Entry:
    try:
        value = json.loads(path.read_text(encoding="utf-8"))
    except OSError, ValueError:
        return {}
    return value if isinstance(value, dict) else {}
