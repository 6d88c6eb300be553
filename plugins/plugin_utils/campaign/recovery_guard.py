# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""End a campaign on attached hosts as soon as their system has not recovered, as nothing can reset it."""

from __future__ import annotations

import time
from collections.abc import Callable
from hashlib import sha256

from ...module_utils.cluster_view import ClusterView
from ..engine.hosts import Hosts
from ..engine.trying_load import loads_of, try_loads
from ..judge.faults import may_not_have_ended
from ..records.judgement import NOT_FULLY_RECOVERED, PROGRAM_MISSING, Judgement, Symptom
from ..records.results import Results
from ..strategy.outcome import Outcome
from ..twin.holders import ask_holders

PATIENCE_S = 15.0
POLL_S = 0.5


class RecoveryGuard:
    """Decides before each episode whether the site may get another fault.

    It may not if the last episode has left something broken. Nor may it while the load fails, or while a
    floating address has no holder or two; the site gets `PATIENCE_S` to settle that. The units and the named
    checks are left to the episode's own preflight.
    """

    def __init__(self, cluster: ClusterView, hosts: Hosts, interrupted: Callable[[], bool]):
        self._cluster = cluster
        self._hosts = hosts
        self._interrupted = interrupted
        self._agent = sha256(hosts.agent()).hexdigest()
        self._damage = ""

    def note(self, outcome: Outcome, results: Results | None) -> None:
        """Take the end of an episode; one without `results` did not start."""
        self._damage = lasting_damage(outcome, results)

    def objection(self) -> str:
        """Return why no further episode may start; empty if one may."""
        if self._damage:
            return self._damage
        deadline_s = time.monotonic() + PATIENCE_S
        while (problem := self._problem_now()) and time.monotonic() < deadline_s and not self._interrupted():
            time.sleep(POLL_S)
        return problem

    def _problem_now(self) -> str:
        nodes = [self._hosts.by_name[name] for name in self._cluster.nodes]
        for address, holders in ask_holders(nodes, set(self._cluster.floating_addresses)).items():
            if len(holders) != 1:
                return f"{address} is on {' and '.join(holders) or 'no host'}"
        return try_loads(loads_of(self._cluster), self._hosts, self._agent)


def lasting_damage(outcome: Outcome, results: Results | None) -> str:
    """Return what was still wrong when an episode ended; empty if nothing was. Pure."""
    if results is None or outcome.hung:
        return outcome.reason
    reasons = [
        *(server.reason for server in results.down),
        *(judgement.summary for judgement in results.judgements if _is_unsettled(judgement)),
        *(part.reason for part in results.not_recovered),
        *(
            f"The fault {fault.id} may not have ended."
            for fault in results.faults
            if may_not_have_ended(fault)
        ),
    ]
    return next(iter(reasons), "")


def _is_unsettled(judgement: Judgement) -> bool:
    """Return whether the site has not become whole, or a check or a test of the user's has kept failing."""
    lacks_part = not {NOT_FULLY_RECOVERED, PROGRAM_MISSING}.isdisjoint(judgement.kinds)
    is_lasting = judgement.symptom == Symptom.UNSETTLED or lacks_part
    return is_lasting and judgement.verdict != "pass"
