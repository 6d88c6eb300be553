# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Consensus: propose, vote and read. Many clients vote at once on behalf of a few members."""

from __future__ import annotations

from typing import Any

from ansible_collections.foundation.testbed.plugins.module_utils.workload import Workload

MEMBERS = 5
CHOICES = ("approve", "approve", "reject")


class Consensus(Workload):
    """Each key is a proposal on which five members vote; about a third of the votes reject it.

    The first vote on a key is sent as `propose`.

    - `propose`: takes the number of members; can `fail` with `already_exists`
    - `vote`: takes `[member, choice]`, a member's number from 0 and `approve` or `reject`; can `fail` with
      `already_voted`, `closed` or `not_found`
    - `read`: takes null; returns null or `{members, quorum, votes, completions, outcome}`; `outcome` is null
      or `{decision, votes, token, revision}`, and `decision` is `approved`, `rejected` or `expired`
    """

    mix = {"propose": 0.2, "vote": 0.5, "read": 0.3}
    read_only = returns_value = frozenset({"read"})
    refusals = frozenset({"already_exists", "already_voted", "closed", "not_found"})
    can_be_chained = True
    criteria = {
        "agreement-consensus": "Proposals completed twice, against the votes, or by a coordinator that "
        "had been replaced. Unknown if none was completed."
    }

    def __init__(self, first: int, step: int) -> None:
        super().__init__(first, step)
        self._votes = 0
        self._proposed: set[str] = set()

    def prepare(self, number: int, f: str, key: str, client: str) -> tuple[str, Any]:
        """Let the members vote in turn."""
        if f == "read":
            return f, None
        if f == "propose" or key not in self._proposed:
            self._proposed.add(key)
            return "propose", MEMBERS
        self._votes += 1
        turn = self._first + self._votes * self._step
        return f, [turn % MEMBERS, CHOICES[turn // MEMBERS % len(CHOICES)]]

    @classmethod
    def checkers(cls) -> dict[str, Any]:
        """Return the function that judges a history."""
        from ansible_collections.foundation.testbed.roles.mabeam.workloads._agreement import check_consensus

        return {"agreement-consensus": check_consensus}


WORKLOAD = Consensus
