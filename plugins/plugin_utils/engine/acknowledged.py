# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Gather what the load's commands were told, for the checks that look for their ids."""

from __future__ import annotations

from pydantic import TypeAdapter, ValidationError

from ...module_utils.checks.receipts import Acknowledged
from .answers import problem_of
from .hosts import Hosts
from .run import Run

EARLIER_IDS = "earlier_ids.json"
"""Has what the earlier episodes of a run's chain have acknowledged."""
_ACKNOWLEDGED = TypeAdapter(Acknowledged)


class UnknownIds(Exception):
    """The ids that a run has acknowledged cannot be read."""


def gather_acknowledged(run: Run, hosts: Hosts) -> dict[str, Acknowledged]:
    """Return the run's `own` acknowledged ids, and the `earlier` ones of its chain; raises UnknownIds."""
    senders = [part.host for part in run.plan.load if part.command or (part.request and part.request.with_id)]
    if not senders:
        raise UnknownIds("the scenario's workload is not the `load` of system.yml.")
    own: Acknowledged = {}
    answers = hosts.each(lambda _run, host: host.ask("acknowledged", {"run": run.name}), run, set(senders))
    for name, answer in answers.items():
        try:
            own |= _ACKNOWLEDGED.validate_python(answer.get("acknowledged"))
        except ValidationError:
            problem = problem_of(answer) or "its answer has an unexpected structure"
            raise UnknownIds(f"{name} did not report what was acknowledged: {problem}") from None
    if not run.state.follows:
        return {"own": own, "earlier": {}}
    return {"own": own, "earlier": _ACKNOWLEDGED.validate_json((run.folder / EARLIER_IDS).read_bytes())}
