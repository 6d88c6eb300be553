# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the campaigns of releases 0.5.0 to 0.8.0, whose plans are arrays with the numbers of levels. Pure."""

from __future__ import annotations

from typing import Any

VERSION = "0.8.0 or earlier"
"""Stands for the version of the testbed, which these campaigns did not state."""
# The type and the levels of each variant in those releases. Never change this table.
_VARIANTS: dict[str, tuple[str, list[dict[str, Any]]]] = {
    "clock-ahead": ("clock", [{"action": "step", "offset": each} for each in ("+100ms", "+2s", "+60s")]),
    "clock-behind": ("clock", [{"action": "step", "offset": each} for each in ("-100ms", "-2s", "-60s")]),
    "slow-disk": ("disk", [{"action": "slow", "iops": each} for each in (100, 50, 20)]),
    "full-disk": ("disk_fill", [{"target": 100}]),
    "delay": ("link", [{"delay": each} for each in ("100ms", "200ms", "400ms")]),
    "loss": ("link", [{"loss": each} for each in (10, 30, 60)]),
    "duplicate": ("link", [{"duplicate": each} for each in (20, 80)]),
    "no-names": ("name_service", [{"action": "nothing"}]),
    "isolate": ("partition", [{"shape": "alone"}]),
    "split": ("partition", [{}]),
    "cut": ("partition", [{}]),
    "mute": ("partition", [{"shape": "one_way"}]),
    "deafen": ("partition", [{"shape": "one_way"}]),
    "crash": ("power", [{"action": "crash", "lose_unsynced": True}]),
    "reboot": ("power", [{"action": "reboot"}]),
    "cpu": ("pressure", [{"resource": "cpu", "target": each} for each in (50, 100)]),
    "memory": ("pressure", [{"resource": "memory", "target": each} for each in (80, 95)]),
    "pause": ("process", [{"action": "pause"}]),
    "kill": ("process", [{"action": "kill", "hold": True}]),
    "terminate": ("process", [{"action": "terminate", "hold": True}]),
}


def converted_episode(line: dict[str, Any]) -> dict[str, Any]:
    """Return a line with the present fields; raises LookupError, TypeError or ValueError if it is damaged."""
    purpose, (duration_ms, faults, default_timers), kind, without = line["trial"]
    plan = {
        "duration_ms": duration_ms,
        "faults": [_converted_fault(*fault) for fault in faults],
        "default_timers": default_timers,
    }
    return {**line, "format": 2, "purpose": purpose, "kind": kind, "plan": plan, "without": without}


def _converted_fault(
    at_ms: int, for_ms: int, variant: str, level: int, nodes: list[str], number: int
) -> dict[str, Any]:
    """Return a fault. One from the user's scenario, such as `link2`, has its parameters only there."""
    kind, levels = _VARIANTS.get(variant) or (str(variant).rstrip("0123456789").replace("-", "_"), [{}])
    return {
        "number": number, "variant": variant, "type": kind, "parameters": levels[level],
        "nodes": nodes or "leader", "at_ms": at_ms, "for_ms": for_ms,
    }  # fmt: skip
