# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The outages and the floating addresses of a run, in words."""

from __future__ import annotations

from ...module_utils.words import counted
from ..records.results import JudgedFault, Results

MAX_HOLDINGS = 6


def cost_lines(results: Results, limit: int) -> list[str]:
    """Return the cost of each fault, or only of the costliest; or else why that is unknown."""
    if results.faults and results.outages_unknown and results.load.answered:
        return [f"unknown: {results.outages_unknown}"]
    measured = [fault for fault in results.faults if fault.cost]
    shown = sorted(measured, key=_longest_s, reverse=True)[:limit]
    lines = [f"{fault.id}: {fault.cost.words}" for fault in measured if fault.cost and fault in shown]
    if len(measured) > limit:
        lines.append(f"… and {counted(len(measured) - limit, 'fault')} more in the report")
    return lines


def holder_lines(results: Results) -> list[str]:
    """Return a line for each floating address, such as `10.0.0.9: lb1 0.0 to 3.1 s, lb2 6.5 to 20.0 s`."""
    by_address: dict[str, list[str]] = {}
    for holding in results.holdings:
        words = f"{holding.node} {holding.from_s:.1f} to {holding.to_s:.1f} s"
        by_address.setdefault(holding.address, []).append(words)
    lines = []
    for address, holders in by_address.items():
        more = f", and {len(holders) - MAX_HOLDINGS} more" if len(holders) > MAX_HOLDINGS else ""
        lines.append(f"{address}: {', '.join(holders[:MAX_HOLDINGS])}{more}")
    return lines


def _longest_s(fault: JudgedFault) -> float:
    return fault.cost.longest_s if fault.cost else 0.0
