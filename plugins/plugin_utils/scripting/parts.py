# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""One node's part of an ad hoc fault, which its agent or its provider applies. All steps raise LabError."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from ...module_utils.lab.command import LabError
from ...module_utils.power.switches import switch_of
from ..ansible_adapter.power_client import power_client
from ..ansible_adapter.provider_action import run_prefix, start_program
from ..cluster.power_switches import switch_settings, unreadable_settings
from ..engine.answers import Answer, problem_of
from ..engine.hosts import ANSWER_S, Host
from ..records.ledger_entry import Entry
from .planning import Planned


def ask(host: Host, task: str, **arguments: Any) -> Answer:
    """Return an agent's answer to a task; raises LabError."""
    answer = host.ask(task, arguments, ANSWER_S + arguments.get("timeout_s", 0))
    if problem := problem_of(answer):
        raise LabError(problem + "; is the lab running? See `testbed up`" * bool(answer.get("unreachable")))
    return answer


def records_in(answer: Answer, key: str) -> list[Entry]:
    """Return a list of mappings from an answer; raises LabError if the node has sent anything else."""
    records = answer.get(key)
    if not isinstance(records, list) or not all(isinstance(each, dict) for each in records):
        raise LabError(f"its answer has no list of {key}")
    return records


class Part:
    """A part that the node's agent applies."""

    patience = 1.0
    """The factor for all times that its evidence may take."""

    def __init__(self, name: str, planned: Planned, host: Host, task_vars: Mapping[str, Any]) -> None:
        self.host, self.program, self.lease_s = host, planned.programs[host.name], planned.lease_s
        self._common = {"testbed_id": host.settings.testbed_id, "id": name, "type": planned.kind}
        if host.settings.consent:
            self._common["consent"] = host.settings.consent
        self._variables, self._run = task_vars, ""

    def check(self) -> None:
        """Let the node check its enrolment, its lock, its runs and the fault, without any change."""
        ask(self.host, "fault", **self._common, for_s=self.lease_s, program=self.program, by_provider=True)
        if problem_of(self.host.ask("ledger", {"run": "none"})):
            raise LabError(
                "its agent is too old; run `testbed up`, or apply the role foundation.testbed.node"
            )

    def start(self) -> None:
        """Start the fault."""
        answer = ask(self.host, "fault", **self._common, for_s=self.lease_s, program=self.program)
        self._run = str(answer.get("run"))

    def read_ledger(self) -> list[Entry]:
        """Return the fault's ledger so far."""
        return records_in(ask(self.host, "ledger", run=self._run), "entries")

    def revert(self) -> None:
        """End the fault if it has started, and check that nothing is left of it."""
        ask(self.host, "fault", **self._common, state="absent")
        for left in records_in(ask(self.host, "fault_info"), "faults"):
            if left.get("type") == self._common["type"] and left.get("fault") in (self._common["id"], None):
                raise LabError(f"{left.get('trace')} is left; run `testbed heal`")


class ProviderPart(Part):
    """A part that is applied from outside the node."""

    def check(self) -> None:
        """Check the node's power switch too."""
        node, hostvars = self.host.name, self._variables["hostvars"]
        for problem in unreadable_settings([node], hostvars):
            raise LabError(problem)
        self._client = power_client(self.host.settings.testbed_id, self._variables)
        self._switch = switch_of(self._client.lab, node, switch_settings(hostvars[node]))
        self.patience = self._switch.patience
        super().check()

    def start(self) -> None:
        """Start the fault's power program."""
        self._run = start_program(self._client, self._switch, self._common, self.lease_s, self.program)["run"]

    def read_ledger(self) -> list[Entry]:
        """Return the whole lines of the program's ledger."""
        text = self._client.ask("ledgers", run=self._run)["ledgers"].get(f"power-{self.host.name}", "")
        return [json.loads(line) for line in text.split("\n")[:-1]]

    def revert(self) -> None:
        """End the program, and wait until the node is back."""
        self._client.heal(f"{run_prefix(self._common['id'], self.host.name)}-*")
