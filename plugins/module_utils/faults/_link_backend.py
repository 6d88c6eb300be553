# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find out whether this node can apply a link fault, and with which backend."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..packets import netem as _netem
from ..packets import queue_rules as _queue_rules
from ._cut_rules import matches
from ._departures import device_to

NETEM = "netem"
NFQUEUE = "nfqueue"


def choose(program: Mapping[str, Any]) -> tuple[str, list[str]]:
    """Return the backend that works for a program on this node, else the reasons; changes nothing."""
    wanted = program.get("backend")
    match = matches(program.get("protocol"), program.get("ports", []))
    reasons = []
    for backend in (NETEM, NFQUEUE):
        if wanted in (None, backend):
            problems = _queue_rules.reasons(match, queue=backend == NFQUEUE)
            if backend == NETEM:
                problems = problems or _netem.reasons(dict(program))
            if not problems:
                return backend, []
            reasons += [f"{backend}: {reason}" for reason in problems]
    return "", reasons


def without_route(affected: Mapping[str, str]) -> list[str]:
    """Return an error if some peers have a route and others have none."""
    lost = [peer for peer, address in affected.items() if not device_to(address)]
    if not lost or len(lost) == len(affected):
        return []
    return [
        f"peers: given {', '.join(lost)}, without a route from this node; allowed: peers that it can reach"
    ]
