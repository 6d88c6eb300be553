# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The lanes of the nodes: the states of each over time, and whether it answered its probes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ..records.results import Results
from ..records.short_names import short_names
from .figure import (
    BLUE,
    BROWN,
    GOLD,
    GREEN,
    GREY,
    ORANGE,
    PALE_GREEN,
    PINK,
    PURPLE,
    RED,
    SKY,
    SLATE,
    Chart,
    Series,
    Table,
)
from .lanes import FINISHED, Span, tracks
from .refusals import REFUSES

STATES = {
    "up": GREEN, "not healthy": RED, "silent": GREY, "leader": GOLD, "partitioned": PURPLE, "down": SLATE,
    "paused": SKY, "pressured": ORANGE, "impaired": PINK, "damaged": BROWN, REFUSES: BLUE,
    FINISHED: PALE_GREEN,
}  # fmt: skip
HATCHES = {
    "partitioned": "right_diagonal_line", "down": "cross", "paused": "vertical_line", "pressured": "dot",
    "impaired": "left_diagonal_line", "damaged": "diagonal_cross",
}  # fmt: skip
ANSWERS = {"answered": GREEN, "in part": ORANGE, "refused": BLUE, "no answer": RED}
OUTAGES = {"outage": RED, "holds a floating address": BLUE}
CLIENTS = "the load"
Row = tuple[float, float]
"""The middle of a bar and its height within a lane of height one."""


def lane_chart(
    nodes: Sequence[str], health: Sequence[Span], leaders: Sequence[Span], faults: Sequence[Span]
) -> Chart:
    """Return a lane per node: the health it reported above, the faults applied to it below."""
    rows = [(-0.04 - 0.42 * (row + 0.5) / count, 0.4 / count) for row, count in tracks(faults)]
    placed = [
        *((span, (0.24, 0.36)) for span in health), *((span, (0.24, 0.16)) for span in leaders),
        *zip(faults, rows, strict=True),
    ]  # fmt: skip
    note = "above: health reported by the node; below: faults applied to it"
    lanes = short_names(nodes)
    return _lanes("Nodes", note, 38, list(lanes.values()), _series(placed, STATES, lanes), shaded=False)


def probe_chart(nodes: Sequence[str], spans: Mapping[str, Sequence[Span]]) -> Chart:
    """Return a lane per node: its answers to read probes above, to write probes below."""
    rows = {"read": (0.22, 0.34), "write": (-0.2, 0.34)}
    placed = [(span, rows[kind]) for kind in rows for span in spans[kind]]
    note = "probes of each node from the observer: reads above, writes below"
    lanes = short_names(nodes)
    return _lanes(
        "Availability", note, 30, list(lanes.values()), _series(placed, ANSWERS, lanes), shaded=True
    )


def outage_chart(results: Results) -> Chart:
    """Return a lane with the outages, and one for each holder of a floating address."""
    spans = [
        Span(CLIENTS, "outage", one.from_s, one.to_s, f"outage of {one.words}") for one in results.outages
    ]
    spans += [
        Span(one.node, "holds a floating address", one.from_s, one.to_s, f"holds {one.address}")
        for one in results.holdings
    ]
    rows = [(0.3 - 0.6 * (row + 0.5) / count, 0.55 / count) for row, count in tracks(spans)]
    lanes = {CLIENTS: CLIENTS, **short_names(sorted({one.node for one in results.holdings}))}
    series = _series(list(zip(spans, rows, strict=True)), OUTAGES, lanes)
    note = "when too many requests failed or were slow"
    return _lanes("Outages", note, 30, list(lanes.values()), series, shaded=True)


def _lanes(
    title: str, note: str, lane_px: int, nodes: Sequence[str], series: Sequence[Series], *, shaded: bool
) -> Chart:
    tips = [("node", "@node"), ("state", "@label"), ("from", "@from_s{0.0} s"), ("to", "@to_s{0.0} s")]
    return Chart(
        title, note, "spans", 64 + lane_px * max(len(nodes), 1), list(reversed(nodes)), series, tips,
        scale="Categorical", shaded=shaded,
    )  # fmt: skip


def _series(
    placed: Sequence[tuple[Span, Row]], colours: Mapping[str, str], lanes: Mapping[str, str]
) -> list[Series]:
    """Return one series of bars for each kind of span; `lanes` has the name of each node's lane."""
    by_kind = {kind: [one for one in placed if one[0].kind == kind] for kind in colours}
    return [
        Series(kind, colours[kind], hatch=HATCHES.get(kind, "blank"), table=_table(own, lanes))
        for kind, own in by_kind.items()
        if own
    ]


def _table(placed: Sequence[tuple[Span, Row]], lanes: Mapping[str, str]) -> Table:
    return {
        "lane": [(lanes.get(span.node, span.node), middle) for span, (middle, _) in placed],
        "height": [height for _, (_, height) in placed],
        "node": [span.node for span, _ in placed], "label": [span.label or span.kind for span, _ in placed],
        "from_s": [span.from_s for span, _ in placed], "to_s": [span.to_s for span, _ in placed],
    }  # fmt: skip
