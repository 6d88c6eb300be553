# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""All charts of a run on one shared axis of seconds."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from importlib.metadata import distribution
from pathlib import Path

from ..records.columns import Columns
from ..records.plan import Plan
from ..records.results import Results
from ..records.run_records import RunRecords
from .figure import Chart
from .lanes import Span, recovery_spans
from .load_charts import limit_chart, load_charts
from .metric_charts import metric_charts
from .node_charts import lane_chart, outage_chart, probe_chart
from .probes import probe_spans


@dataclass(frozen=True, slots=True)
class Timeline:
    """The data of all charts: a run, and the states of its nodes over time."""

    plan: Plan
    results: Results
    records: RunRecords
    columns: Columns
    health: Sequence[Span]
    leaders: Sequence[Span]
    faults: Sequence[Span]

    @property
    def nodes(self) -> list[str]:
        """The nodes that run the system, and others only if a fault hit them."""
        shown = {*self.plan.members, *(span.node for span in self.faults)}
        return [node.name for node in self.plan.nodes if node.name in shown or not self.plan.members]

    def __bool__(self) -> bool:
        records = self.records
        return bool(len(self.columns) or self.health or records.metrics.get("series") or records.probes)


@dataclass(frozen=True, slots=True)
class Charts:
    """The charts by name, and what they share: the end of their axis and the shaded windows."""

    end_s: float
    faults: Sequence[tuple[float, float]]
    recoveries: Sequence[tuple[float, float]]
    charts: Mapping[str, Chart]


def charts(timeline: Timeline) -> Charts:
    """Return all charts of a run."""
    plan, results, records = timeline.plan, timeline.results, timeline.records
    drawn = load_charts(timeline.columns, plan.duration_s) if len(timeline.columns) else {}
    if results.load.steps:
        drawn["limit"] = limit_chart(results.load.steps)
    nodes = timeline.nodes
    if timeline.health or timeline.faults:
        drawn["lanes"] = lane_chart(nodes, timeline.health, timeline.leaders, timeline.faults)
    if results.outages or results.holdings:
        drawn["outages"] = outage_chart(results)
    spans = probe_spans(records.probes, plan.duration_s)
    probed = [node for node in nodes if any(span.node == node for own in spans.values() for span in own)]
    if probed:
        drawn["probes"] = probe_chart(probed, spans)
    return Charts(
        max(plan.duration_s, 1.0),
        tuple(dict.fromkeys(fault.window(plan.fault(fault.id)) for fault in results.faults)),
        recovery_spans(results.faults),
        {**drawn, **metric_charts(records.metrics, results.criteria, plan.duration_s)},
    )


def charts_of_history(columns: Columns, duration_s: float) -> Charts:
    """Return the charts of a history without a run."""
    return Charts(max(duration_s, 1.0), (), (), load_charts(columns, duration_s))


def library() -> str:
    """Return BokehJS as text, without importing Bokeh."""
    path = distribution("bokeh").locate_file("bokeh/server/static/js/bokeh.min.js")
    return Path(str(path)).read_text(encoding="utf-8")
