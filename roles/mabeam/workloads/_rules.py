# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The rules of the system that both its workloads and their checks need."""

from __future__ import annotations

AGENT_READS = frozenset({"monitor", "detect", "shares"})
KEPT_S = 3600
"""Seconds for which an agent stays registered without a heartbeat, and ended groups can be read."""


def seller(auction: str) -> str:
    """Return the account that sells an auction: KEY sells KEY, KEY.7, KEY.23, ..."""
    return auction.partition(".")[0]
