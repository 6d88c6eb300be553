# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Consensus in whole rounds: a proposal, and then one vote of each member."""

from __future__ import annotations

from collections import deque
from typing import Any

from ansible_collections.foundation.testbed.roles.mabeam.workloads.auctions import drawn
from ansible_collections.foundation.testbed.roles.mabeam.workloads.consensus import (
    CHOICES,
    MEMBERS,
    Consensus,
)


class ConsensusRounds(Consensus):
    """The operations of the workload `consensus`, with a new key for each round.

    A round is six operations: `propose`, and once that has succeeded, a `vote` of each of the five members.
    A `vote` in the mix is the next of these. The last votes may find the proposal `closed`.
    """

    mix = {"vote": 1.0}
    can_be_chained = True

    def __init__(self, first: int, step: int) -> None:
        super().__init__(first, step)
        self._open_votes: deque[tuple[str, int]] = deque()

    def choose(self, number: int, f: str, key: str, client: str) -> tuple[str, str, Any]:
        """Return the oldest open vote, or else a new proposal."""
        if not self._open_votes:
            return "propose", f"{key}.{self.unique(number)}", MEMBERS
        name, member = self._open_votes.popleft()
        return "vote", name, [member, CHOICES[drawn(f"{name} {member}", 0, len(CHOICES) - 1)]]

    def observe(self, f: str, key: str, value: Any, outcome: str) -> None:
        """Open the votes of a proposal that was accepted."""
        if f == "propose" and outcome == "ok":
            self._open_votes.extend((key, member) for member in range(MEMBERS))


WORKLOAD = ConsensusRounds
