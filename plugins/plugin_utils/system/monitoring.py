# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a run monitors: the standard series, those that its system declares, and the plan's own queries."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ...module_utils.cluster_view import ClusterView
from ...module_utils.mistake import Mistake
from ...module_utils.monitor.prober import EVERY_S
from ...module_utils.paths import EXPORTER_PORT, PROMETHEUS_PORT
from ..inputs.fields import short_name
from .system_model import System

Entry = dict[str, Any]

# Probes of each node in each round: a read and a write.
PROBES = 2
PROBE_SHARE = 0.2
"""The share of `max_rate` that probes may add."""
METRIC_CRITERIA = ("memory_usage", "gc_pressure")
PROMETHEUS = f"http://127.0.0.1:{PROMETHEUS_PORT}"
RATE_INTERVAL = "$__rate_interval"
"""Replaced by four scrape intervals, so that `rate()` tolerates a missing sample. The name is Grafana's."""
# Metrics that were not updated for that long are stale, and count as missing.
_FRESH = f"and on (node) changes(testbed_figures_total[{RATE_INTERVAL}]) > 0"


def _rate(counter: str) -> str:
    return f"rate({counter}[{RATE_INTERVAL}])"


def _per_node(expression: str) -> str:
    return f"sum by (node) ({expression})"


def _fresh(figure: str) -> str:
    """Return the query for a metric of each node, without stale values."""
    return _per_node(f"{figure} {_FRESH}")


STANDARD: tuple[Entry, ...] = (
    {
        "name": "cpu", "title": "CPU", "unit": "ratio",
        "query": f"{_fresh(_rate('testbed_cpu_seconds_total'))} / {_per_node('testbed_cpu_limit')}",
    },
    {
        "name": "memory", "title": "Memory", "unit": "bytes",
        "query": _fresh("testbed_memory_used_bytes"),
    },
    {
        "name": "memory_share", "title": "Memory, share of the limit", "unit": "ratio",
        "query": f"{_fresh('testbed_memory_used_bytes')} / {_per_node('testbed_memory_limit_bytes')}",
    },
    {
        "name": "network_in", "title": "Network, received", "unit": "bytes/s",
        "query": _per_node(_rate('node_network_receive_bytes_total{device!="lo"}')),
    },
    {
        "name": "network_out", "title": "Network, sent", "unit": "bytes/s",
        "query": _per_node(_rate('node_network_transmit_bytes_total{device!="lo"}')),
    },
    {
        "name": "disk_write", "title": "Disk, written", "unit": "bytes/s",
        "query": _fresh(_rate("testbed_disk_written_bytes_total")),
    },
)  # fmt: skip


def system_series(system: System) -> list[Entry]:
    """Return the series that a system declares."""
    declared = system.metrics.series if system.metrics else {}
    return [{"name": name, **series.model_dump()} for name, series in declared.items()]


def at_interval(entries: Iterable[Entry], key: str, scrape_interval_s: float) -> list[Entry]:
    """Return entries with `$__rate_interval` replaced in their queries, which are under `key`."""
    span = f"{round(4000 * scrape_interval_s)}ms"
    return [
        {**entry, key: entry[key].replace(RATE_INTERVAL, span)} if key in entry else entry
        for entry in entries
    ]


def probe_every_s(nodes: int, max_rate: float) -> float:
    """Return the seconds between two rounds of probes, so that they add little to a load of `max_rate`."""
    return max(EVERY_S, round(nodes * PROBES / (PROBE_SHARE * max_rate), 3))


def monitor_program(
    plan: Mapping[str, Any],
    endpoints: Mapping[str, str],
    series: Mapping[str, Sequence[Entry]],
    max_rate: float = math.inf,
    scrape_interval_s: float = 1.0,
) -> Entry:
    """Return the first observer's part of the plan: which nodes to probe, and the Prometheus queries.

    `endpoints` are the addresses of the nodes that run the system; `series` are the series that each system
    declares.
    """
    system = plan["scenario"]["system"]
    asked = [
        {
            "name": wanted["name"],
            "title": wanted["name"],
            "unit": wanted.get("unit") or "",
            "query": wanted["query"],
            "criterion": wanted["name"],
        }
        for wanted in plan["criteria"]
        if "query" in wanted
    ]
    declared = [{**each, "criterion": None} for each in (*STANDARD, *series.get(system, ()))]
    return {
        "system": system,
        "endpoints": dict(endpoints),
        "probe_every_s": probe_every_s(len(endpoints), max_rate),
        "prometheus": PROMETHEUS,
        "series": at_interval([*declared, *asked], "query", scrape_interval_s),
    }


def missing_metrics(plan: Mapping[str, Any], cluster: ClusterView) -> list[Mistake]:
    """Return a problem for each criterion or steady state that needs metrics which the cluster lacks."""
    if cluster.has_metrics:
        return []
    reason = "attached hosts export no metrics" if cluster.terms else "cluster.yml has `metrics: false`"
    by_name = () if cluster.terms else METRIC_CRITERIA  # attached hosts accept these, and judge them unknown
    criteria = [entry for entry in plan["criteria"] if entry.get("query") or entry["name"] in by_name]
    keys = [f"success_criteria.{entry['name']}" for entry in criteria]
    keys += [f"steady_state[{i}]" for i, entry in enumerate(plan["steady_state"]) if entry.get("promql")]
    return [
        Mistake(key, f"needs metrics, but {reason}", allowed="what the load or a check shows") for key in keys
    ]


def monitoring_vars(systems: Mapping[str, System]) -> Entry:
    """Return the inventory's monitoring variables: ports, and where systems serve metrics."""
    return {
        "testbed_exporter_port": EXPORTER_PORT,
        "testbed_prometheus_port": PROMETHEUS_PORT,
        "testbed_metrics": _targets(systems),
    }


def _targets(systems: Mapping[str, System]) -> Sequence[Entry]:
    return [
        {"system": short_name(name), "port": system.metrics.port, "path": system.metrics.path}
        for name, system in systems.items()
        if system.metrics
    ]
