# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Explain a late return by a unit that was slow to stop, from systemd's lines in its log. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import NamedTuple

from ..records.log_lines import LogLine
from . import places
from .diagnosis import Diagnosis
from .scene import Scene

MOST_OF = 0.5
"""The share of the time until the return above which a stop is named as the cause."""
_STOPPING = re.compile(r"Stopping \S+\.service\b")
_STOPPED = re.compile(r"Stopped \S+\.service\b")
_TIMED_OUT = re.compile(r"\S+\.service: (State '(stop|final)\S*'|Stopping) timed out")


class Stop(NamedTuple):
    """How long systemd took to stop a unit, and whether it ran out of patience."""

    took_s: float = 0.0
    has_timed_out: bool = False


def longest_stop(lines: Iterable[LogLine], from_s: float, to_s: float) -> Stop:
    """Return the stop in a unit's log that covers most of a period, counted only within that period."""
    stops = [Stop()]
    began_s = None
    has_timed_out = False
    for line in lines:
        if _STOPPING.match(line.text):
            began_s = line.at_s
            has_timed_out = False
        elif _TIMED_OUT.match(line.text):
            has_timed_out = True
        elif _STOPPED.match(line.text) and began_s is not None:
            stops.append(Stop(min(line.at_s, to_s) - max(began_s, from_s), has_timed_out))
            began_s = None
    return max(stops)


def diagnose_slow_stop(scene: Scene, node: str, seen: str) -> Diagnosis | None:
    """Return the diagnosis of a host that was late because one of its units took long to stop, if one did."""
    served = scene.results.serving_again
    if served is None:
        return None
    stops = {
        unit: longest_stop(scene.log_of(node, unit), served.from_s, served.from_s + served.least_s)
        for unit in scene.plan.logs.units_on(node)
    }
    unit = max(stops, key=lambda unit: stops[unit], default="")
    if not unit or stops[unit].took_s <= MOST_OF * served.least_s:
        return None
    name = scene.label(node, unit)
    why = [seen, f"For {stops[unit].took_s:.1f} s of that, systemd waited for {name} to stop."]
    if stops[unit].has_timed_out:
        why.append(f"{name} did not stop by itself within its TimeoutStopSec.")
    return Diagnosis(
        title=f"{name} is slow to stop",
        cause=f"{name} stops slowly",
        why=why,
        where=places.of_settings(scene, node, unit),
    )
