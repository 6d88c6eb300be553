# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The charts of the load: throughput, latency percentiles and error rate over time."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

import numpy as np

from ..records.columns import Columns, Floats
from ..records.results import LoadStep
from .figure import BLUE, GREEN, GREY, ORANGE, RED, Chart, Series, Table
from .series import Rates, error_shares, latencies, rates, rounded

OUTCOMES = {"answered": BLUE, "failed": RED, "indeterminate": ORANGE, "not sent": GREY}
QUANTILES = {
    "p50": (BLUE, "solid"),
    "p95": (GREEN, "solid"),
    "p99": (ORANGE, "dashed"),
    "max": (RED, "dotted"),
}


def load_charts(columns: Columns, duration_s: float) -> dict[str, Chart]:
    """Return the charts of the operations."""
    per_second = rates(columns, duration_s)
    return {
        "throughput": _throughput(per_second),
        "latency": _latency(*latencies(columns, duration_s)),
        "errors": _errors(per_second),
    }


def limit_chart(steps: Sequence[LoadStep]) -> Chart:
    """Return latency against throughput, for the steps of a search for the limit."""
    own = [step for step in steps if step.latency_ms.p50]
    names = ("p50", "p95", "p99")
    values = {name: [getattr(step.latency_ms, name) for step in own] for name in names}
    every = [value for column in values.values() for value in column] or [1.0]
    return Chart(
        "Latency by throughput", "one point for each step of the load", "line", 260,
        (min(every) / 1.5, max(every) * 1.8), [Series(name, *QUANTILES[name]) for name in names],
        [("answered", "@at_s{0.#}/s"), *((name, f"@{name}{{0.0}} ms") for name in names)], scale="Log",
        table={"at_s": [step.answered for step in own], **values}, y_label="ms", shaded=False,
        x=("answered operations / s", max([step.answered for step in own], default=1.0) * 1.05),
    )  # fmt: skip


def _throughput(per_second: Rates) -> Chart:
    parts = {"answered": per_second.answered, **per_second.unanswered}
    top = float(max(sum(parts.values()).max(), 1.0))  # type: ignore[union-attr]
    return Chart(
        "Throughput", "by the time that operations were due", "bars", 240, (0.0, top * 1.08),
        [Series(name, OUTCOMES[name]) for name in parts], _tips(parts, "{0.#}/s"),
        table=_table(per_second.middle_s, parts), bar_width_s=per_second.width_s * 0.94,
        y_label="operations / s",
    )  # fmt: skip


def _latency(middle_s: Floats, quantiles: Mapping[str, Floats]) -> Chart:
    values = np.concatenate([*quantiles.values()])
    values = values[np.isfinite(values) & (values > 0)]
    low, high = (float(values.min()), float(values.max())) if len(values) else (1.0, 1000.0)
    return Chart(
        "Latency", "of answered operations, from the intended send time", "line", 230,
        (low / 1.5, high * 1.8), [Series(name, *QUANTILES[name]) for name in quantiles],
        _tips(quantiles, "{0.0} ms"), scale="Log", table=_table(middle_s, quantiles), y_label="ms",
    )  # fmt: skip


def _errors(per_second: Rates) -> Chart:
    shares = error_shares(per_second)
    top = float(max(sum(shares.values()).max(), 0.01))  # type: ignore[union-attr]
    return Chart(
        "Error rate", "operations that were refused, failed or got no answer", "bars", 190,
        (0.0, min(1.0, top * 1.15)),
        [Series(name, OUTCOMES[name]) for name in shares], _tips(shares, "{0.0%}"),
        table=_table(per_second.middle_s, shares), bar_width_s=per_second.width_s * 0.94,
        y_label="share of all due operations", number_format="0.[0]%",
    )  # fmt: skip


def _table(middle_s: Floats, columns: Mapping[str, Floats]) -> Table:
    return {name: rounded(values) for name, values in {"at_s": middle_s, **columns}.items()}


def _tips(names: Mapping[str, Floats], form: str) -> list[tuple[str, str]]:
    return [("due at", "@at_s{0.0} s"), *((name, f"@{{{name}}}{form}") for name in names)]
