# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The calls that an episode has listed. Pure."""

from __future__ import annotations

from typing import NamedTuple

from ...module_utils.calls.names import is_name
from ...module_utils.calls.trap import MAX_CALLS
from ..records.results import Results
from .limits import MOST

MAX_PEER_LENGTH = 253


class CountedCall(NamedTuple):
    """A call that one node has made so many `times` to a node or a floating address."""

    node: str
    peer: str
    name: str
    times: int


def calls_in(results: Results) -> list[CountedCall]:
    """Return the calls in the evidence of traces, and of faults that missed their call."""
    calls = []
    for fault in results.faults:
        for name, node in fault.evidence.nodes.items():
            calls += valid_calls(name, node.figures.get("calls"))
    return calls


def valid_calls(node: str, counts: object) -> list[CountedCall]:
    """Return what is valid in a node's list of calls; a node may report anything."""
    if not isinstance(counts, dict):
        return []
    calls = []
    for key, times in list(counts.items())[:MAX_CALLS]:
        peer, _colon, name = str(key).partition(": ")
        if len(peer) <= MAX_PEER_LENGTH and is_name(name) and isinstance(times, int) and 0 < times <= MOST:
            calls.append(CountedCall(node, peer, name, times))
    return calls
