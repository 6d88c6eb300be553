# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ask the hosts of a site for the facts that may explain a failed run. This changes nothing."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping, Sequence

from pydantic import BaseModel, ValidationError

from ..diagnosis.scene import LogOf, is_trouble
from ..records.host_facts import MAX_NAMES, BootFacts, HostFacts
from ..records.origins import Origin
from .answers import Answer, problem_of
from .hosts import Host, Hosts
from .run import Run

ANSWER_S = 30.0


def ask_for_facts(
    run: Run, hosts: Hosts, origins: Sequence[Origin], log_of: LogOf, began_wall_ns: int
) -> dict[str, HostFacts]:
    """Return the facts of each node that answers. `log_of` has its lines since the site was last healthy."""
    plan = run.plan
    words = list(plan.checks.floating_addresses)
    for node in plan.nodes:
        words += [node.address, node.name]

    def ask(_run: Run, host: Host) -> Answer:
        files = dict.fromkeys(one.name for one in origins if one.host == host.name and one.verb == "wrote")
        units = plan.logs.units_on(host.name)
        question = {
            "units": units,
            "files": list(files)[:MAX_NAMES],
            "words": words,
            "troubled": [unit for unit in units if any(map(is_trouble, log_of(host.name, unit)))],
            "began_s": began_wall_ns / 1e9,
        }
        return host.ask("describe", question, ANSWER_S)

    return _valid_facts(hosts.each(ask, run, plan.logs.nodes), HostFacts)


def ask_for_boot_facts(run: Run, hosts: Hosts) -> dict[str, BootFacts]:
    """Return what each node that answers knows about its boot."""
    logs = run.plan.logs

    def ask(_run: Run, host: Host) -> Answer:
        return host.ask("after_boot", {"units": logs.units_on(host.name)}, ANSWER_S)

    return _valid_facts(hosts.each(ask, run, logs.nodes), BootFacts)


def _valid_facts[Facts: BaseModel](answers: Mapping[str, Answer], model: type[Facts]) -> dict[str, Facts]:
    facts = {}
    for name, answer in answers.items():
        with contextlib.suppress(ValidationError):
            if not problem_of(answer):
                facts[name] = model.model_validate(answer)
    return facts
