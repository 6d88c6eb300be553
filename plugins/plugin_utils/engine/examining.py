# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ask the hosts of a site for the facts that may explain a failed run. This changes nothing."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence

from pydantic import ValidationError

from ..records.host_facts import MAX_NAMES, HostFacts
from ..records.origins import Origin
from .answers import Answer, problem_of
from .hosts import Host, Hosts
from .run import Run

ANSWER_S = 30.0


def ask_for_facts(run: Run, hosts: Hosts, origins: Sequence[Origin]) -> dict[str, HostFacts]:
    """Return the facts of each node that answers."""
    plan = run.plan
    words = list(plan.checks.floating_addresses)
    for node in plan.nodes:
        words += [node.address, node.name]

    def ask(_run: Run, host: Host) -> Answer:
        files = dict.fromkeys(one.name for one in origins if one.host == host.name and one.verb == "wrote")
        question = {"units": plan.logs.units_on(host.name), "files": list(files)[:MAX_NAMES], "words": words}
        return host.ask("describe", question, ANSWER_S)

    facts = {}
    for name, answer in hosts.each(ask, run, plan.logs.nodes).items():
        with contextlib.suppress(ValidationError):
            if not problem_of(answer):
                facts[name] = HostFacts.model_validate(answer)
    return facts
