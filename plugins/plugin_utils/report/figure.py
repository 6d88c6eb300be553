# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A chart as plain data. ``charts.js`` draws it in the browser; ``style.css`` colours its text and axes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Literal

# The colour-blind-safe palette of Okabe and Ito, and lighter or darker variants of it.
BLUE, GREEN, ORANGE, RED, PINK, SKY = "#2f86c5", "#009e73", "#e69f00", "#d55e00", "#cc79a7", "#56b4e9"
GREY, SLATE, PURPLE, BROWN, GOLD = "#9aa2ae", "#66707e", "#8e6bd1", "#a0703c", "#f0c419"
PALE_GREEN = "#bfe3d6"
LINES = (BLUE, ORANGE, GREEN, PINK, PURPLE, RED, SKY, BROWN)
DASHES = ("solid", "dashed", "dotted", "dotdash")

Table = Mapping[str, Sequence[Any]]
"""Columns of equal length by name."""


@dataclass(frozen=True, slots=True)
class Series:
    """One legend entry and its data: its own table, or the column of its name in the chart's table."""

    name: str
    colour: str
    dash: str = "solid"
    hatch: str = "blank"
    table: Table | None = None


@dataclass(frozen=True, slots=True)
class Chart:
    """A chart over the seconds of a run.

    ``y`` is the range of the axis, or the lanes from bottom to top. ``tips`` are the rows of the tooltip: a
    label and a template in Bokeh's syntax, which is HTML. ``number_format`` is in Bokeh's syntax as well.
    """

    title: str
    note: str
    glyph: Literal["bars", "line", "spans"]
    height_px: int
    y: Sequence[float] | Sequence[str]
    series: Sequence[Series]
    tips: Sequence[tuple[str, str]]
    scale: Literal["Linear", "Log", "Categorical"] = "Linear"
    table: Table | None = None
    bar_width_s: float = 0.0
    y_label: str = ""
    number_format: str = "0,0.[00]"
    threshold: float | None = None
    x: tuple[str, float] | None = None
    """Label and end of an axis of its own, instead of the seconds of the run."""
    shaded: bool = True
