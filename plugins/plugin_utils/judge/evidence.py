# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Everything that the rules may look at."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import cached_property

from ...module_utils.agent.ledger import AFTER_LOAD, ASKED_AGAIN
from ..records.columns import Columns, to_columns
from ..records.judgement import Judgement
from ..records.ledger_entry import Entry
from ..records.outage import Holding, Outage, ServingAgain
from ..records.plan import Plan
from ..records.plan_criteria import PlannedCriterion
from ..records.results import JudgedCheck, JudgedFault, MachineLoad, SteadyStates
from ..records.run_records import RunRecords
from ..records.run_state import AskedAgain
from . import measures
from .abort import ended_early
from .before_heal import looks_of
from .cut_members import applied_by, without_majority
from .faults import fault_results
from .holdings import holdings_of
from .load_proof import shortened
from .machine import machine_load
from .measured import switched_off
from .outage_periods import Period
from .outages import Outages, find_outages, outages_of_faults
from .parts import final_part
from .playbooks import harmless_cpu_s, playbook_proof
from .rehearsals import rehearsal_proof
from .serving_again import left_alone_s, time_to_serve
from .waiting import Waiting, waiting_of


@dataclass
class RunEvidence:
    """The records of a run, what follows from them, and the judgements of the rules so far.

    Derived values are computed when a rule first asks for them. So a damaged record raises an error only in
    the rules that need it, and the others keep their verdicts.
    """

    plan: Plan
    records: RunRecords
    checks: Sequence[JudgedCheck] = ()
    """What the workloads' checkers found in the history."""
    refusals: Sequence[str] = ()
    """Why the run was never started."""
    may_plant: bool = False
    """Whether a pass is to say what it would have caught, even if no criterion asks for that."""
    judged: list[Judgement] = field(default_factory=list)

    def parts[Part](self, kind: type[Part]) -> list[Part]:
        """Return the parts of one type that the judgements so far have, with their final verdicts."""
        return [final_part(judgement) for judgement in self.judged if isinstance(judgement.part, kind)]

    def events(self, name: str) -> list[Entry]:
        """Return the ledger's entries with one event."""
        return [entry for entry in self.records.ledger if entry.get("event") == name]

    @property
    def has_passed(self) -> bool:
        """Whether no rule so far prevents a pass."""
        return all(judgement.verdict == "pass" for judgement in self.judged)

    @cached_property
    def aborted(self) -> str | None:
        """Why the run ended early; None if it did not."""
        return ended_early(self.plan, self.records.run, self.records.ledger)

    @property
    def is_whole(self) -> bool:
        """Whether the run was started and carried out to its end."""
        return not (self.refusals or self.aborted)

    @cached_property
    def faults(self) -> list[JudgedFault]:
        """The faults of the plan, as the nodes recorded them."""
        if self.refusals:
            return []
        may_be_late = bool(self.records.run.get("exploring"))
        faults = fault_results(self.plan, self.records.ledger, self.records.start_wall_ns, may_be_late)
        for place, planned in enumerate(self.plan.faults):
            if planned.playbook:
                faults[place] = playbook_proof(planned, self.plan, self.records)
            elif planned.rehearsal:
                faults[place] = rehearsal_proof(planned, self.records)
        for fault in faults:
            looks = looks_of(fault, self.plan, faults, self.records.ledger)
            fault.stayed_down = {look.node: look.down for look in looks if look.down}
        return faults

    @cached_property
    def columns(self) -> Columns:
        """The operations of the load."""
        return to_columns(self.records.operations, self.plan)

    @cached_property
    def outages(self) -> Outages:
        """The outages that the load has met."""
        return find_outages(self.plan, self.columns, self.faults)

    def outages_under(self, wanted: PlannedCriterion) -> list[Outage]:
        """Return the outages to which a `longest_outage` applies."""
        if not wanted.faults:
            return self.outages.found
        return outages_of_faults(wanted.faults, self.outages.found, self.plan, self.faults)

    @property
    def is_of_search(self) -> bool:
        """Whether a campaign has drawn the plan, so that nothing depends on measuring its outages in full."""
        return bool(self.records.run.get("episode") and not self.records.run.get("is_cell"))

    @cached_property
    def serving_again(self) -> ServingAgain | None:
        """How long a single point of failure took; None if the plan hit none, or that was not measured."""
        promise = self.plan.serving_again
        returned = self.records.maps.returned if self.records.maps else None
        fault = next((fault for fault in self.faults if promise and fault.id == promise.fault), None)
        if not (returned and fault and fault.proved) or self.outages.unmeasured:
            return None
        return time_to_serve(left_alone_s(fault, self.plan), returned, self.outages.found)

    @cached_property
    def holdings(self) -> list[Holding]:
        """Who held each floating address, and when."""
        return holdings_of(self.plan, self.records, self.faults)

    @property
    def was_never_answered(self) -> bool:
        """Whether the run was started, but got no answer at all."""
        return not self.refusals and not self.columns.answered.any()

    @cached_property
    def measurable(self) -> measures.Evidence:
        """The input of the criteria's measures, without the checks."""
        plan = self.plan
        members = list(plan.monitor.endpoints)
        applied = applied_by(self.records.ledger)
        return measures.Evidence(
            plan,
            self.records,
            self.columns,
            self.faults,
            down=switched_off(plan, self.faults),
            cut_members={
                fault.id: without_majority(fault, members, applied.get(fault.id, ())) for fault in plan.faults
            },
            incomplete=shortened(plan, self.records),
        )

    @cached_property
    def steady_states(self) -> SteadyStates:
        """The steady state before and after the run."""
        return SteadyStates.model_validate(self.records.run.get("steady_state") or {})

    @cached_property
    def asked_again(self) -> AskedAgain | None:
        """The second wait of an episode that hung; None if there was only one."""
        record = self.records.run.get("asked_again")
        return AskedAgain.model_validate(record) if record else None

    @cached_property
    def unhealthy(self) -> list[Entry]:
        """The ledger's entries on servers that were not healthy at the end of the last wait."""
        by_host: dict[str, list[Entry]] = {}
        for entry in self.records.ledger:
            if entry.get("event") == ASKED_AGAIN:
                by_host.pop(str(entry.get("node")), None)
            elif entry.get("event") == "unhealthy" and entry.get("node") in self.plan.hosts:
                by_host.setdefault(entry["node"], []).append(entry)
        return [entry for entries in by_host.values() for entry in entries]

    @cached_property
    def waiting(self) -> Waiting | None:
        """For how long others kept the lab waiting; None unless its nodes are containers that measured it."""
        if self.records.run.get("provider") != "container":
            return None
        return waiting_of(self.plan, self.records.cpu, self.records.playbooks.values())

    @property
    def has_readings_after_load(self) -> bool:
        """Whether the CPU time of a wait after the load was recorded."""
        return any(map(_is_after_load, self.records.cpu))

    @cached_property
    def machine(self) -> MachineLoad | None:
        """How the machine's processors were used during the load."""
        readings = [reading for reading in self.records.cpu if not _is_after_load(reading)]
        playbooks = list(self.records.playbooks.values())
        playbooks_s = harmless_cpu_s(playbooks, self.plan, self.columns) if playbooks else 0.0
        load = machine_load(self.plan, self.records.run.get("provider"), readings, playbooks_s)
        if load and self.waiting:
            load.waited = round(self.waiting.share_of(Period(0.0, self.plan.duration_s)), 3)
        return load

    @cached_property
    def machine_at_end(self) -> MachineLoad | None:
        """The same for the last wait; the load stands for a wait without readings of its own."""
        readings = [reading for reading in self.records.cpu if reading.get(ASKED_AGAIN)]
        return machine_load(self.plan, self.records.run.get("provider"), readings) or self.machine


def _is_after_load(reading: Entry) -> bool:
    return bool(reading.get(AFTER_LOAD) or reading.get(ASKED_AGAIN))
