# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Join the pieces that the observer fetched from Prometheus into the content of `metrics.json`. Pure."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import groupby
from typing import Any

from pydantic import BaseModel, FiniteFloat, ValidationError

from ...module_utils.monitor.prometheus import STEP_S
from ..inputs.printable import printable

Entry = dict[str, Any]
NOT_RECORDED = "the observer left no record"


class _Line(BaseModel):
    labels: dict[str, str]
    points: list[tuple[FiniteFloat, FiniteFloat]]


class _Piece(BaseModel):
    """Some seconds of one series, which is given by its place in the plan; `last` ends the series."""

    series: int
    from_s: int
    to_s: int
    last: bool
    lines: list[_Line] = []
    problem: str = ""


def join_pieces(planned: Sequence[Mapping[str, Any]], records: Iterable[str]) -> Entry:
    """Return the planned series with their lines, and a problem for every period that is missing."""
    pieces: list[_Piece] = []
    for record in records:
        with contextlib.suppress(ValidationError):  # the period of a damaged piece is reported as missing
            pieces.append(_Piece.model_validate_json(record))
    series, problems = [], []
    for place, wanted in enumerate(planned):
        own = [piece for piece in pieces if piece.series == place]
        series.append({**wanted, "lines": _lines(own)})
        problems += [f"{wanted['name']}: {problem}." for problem in _problems(own)]
    return {"step_s": STEP_S, "series": series, "problems": problems}


def _lines(pieces: Iterable[_Piece]) -> list[Entry]:
    by_labels: dict[frozenset[tuple[str, str]], Entry] = {}
    for line in (line for piece in pieces for line in piece.lines):
        whole = by_labels.setdefault(frozenset(line.labels.items()), {"labels": line.labels, "points": []})
        whole["points"] += line.points
    lines = list(by_labels.values())
    label_all(lines)
    return sorted(lines, key=lambda line: line["label"])


def label_all(lines: list[Entry]) -> None:
    """Label each line with its node if that is unique, else with all of its labels."""
    nodes = [line["labels"].get("node") for line in lines]
    for line, node in zip(lines, nodes, strict=True):
        rest = ", ".join(f"{key}={value}" for key, value in sorted(line["labels"].items()))
        line["label"] = node if node and nodes.count(node) == 1 else rest or "all"


def _problems(pieces: Sequence[_Piece]) -> Iterator[str]:
    """Yield the reason for each missing period of a series, with its times unless it is the whole run."""
    for problem, group in groupby(_periods(pieces), key=lambda period: period[0]):
        periods = list(group)
        from_s, to_s = periods[0][1], periods[-1][2]
        if problem:
            until = "the end" if to_s is None else f"{to_s} s"
            when = "" if (from_s, to_s) == (0, None) else f"missing from {from_s} s to {until}: "
            yield when + printable(problem)


def _periods(pieces: Iterable[_Piece]) -> Iterator[tuple[str, int, int | None]]:
    """Yield the problem, if any, and the first and last second of each period; None is the run's end."""
    next_s = 0
    for piece in pieces:
        if piece.from_s > next_s:
            yield NOT_RECORDED, next_s, piece.from_s - 1
        yield piece.problem, piece.from_s, None if piece.last else piece.to_s
        if piece.last:
            return
        next_s = piece.to_s + 1
    yield NOT_RECORDED, next_s, None
