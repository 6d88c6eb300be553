# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The fields of the results that describe a run, and judge nothing. Each function can fail on its own."""

from __future__ import annotations

from typing import Any

from ..records.plan import Plan
from ..records.playbook_runs import JudgedPlaybook
from ..records.results import JudgedFault
from . import measures
from .client_errors import answered_meanwhile
from .evidence import RunEvidence
from .limit import load_steps
from .load_proof import load_results, may_have_measured_itself
from .outages import cost_of
from .playbooks import ending_of, task_costs

Fields = dict[str, Any]


def _of_run(evidence: RunEvidence) -> Fields:
    wall_s = evidence.records.run.get("wall_s")
    return {
        "overhead_s": None if wall_s is None else round(wall_s - evidence.plan.duration_s, 3),
        "aborted": evidence.aborted,
        "steady_state": evidence.steady_states,
        "machine": evidence.machine,
    }


def _of_faults(evidence: RunEvidence) -> Fields:
    """Return the faults, and name in each anomaly those that were active at its time."""
    for check in (judgement.part for judgement in evidence.judged if judgement.rule == "history"):
        for anomaly in check.anomalies if check else ():
            active = (fault for fault in evidence.faults if _was_active(fault, evidence.plan, anomaly.at_s))
            anomaly.faults = [fault.id for fault in active]
    return {"faults": evidence.faults}


def _of_load(evidence: RunEvidence) -> Fields:
    for fault in evidence.faults:
        fault.recovery_s = measures.fault_recovery(evidence.measurable, fault).value
        fault.answered = answered_meanwhile(evidence.columns, evidence.plan, fault)
    load = load_results(evidence.plan, evidence.records, evidence.columns)
    load.steps = load_steps(evidence.measurable)
    return {"load": load, "recovery_s": measures.recovery_time(evidence.measurable).value}


def _of_outages(evidence: RunEvidence) -> Fields:
    """Return the outages, and add its cost to each fault."""
    if evidence.refusals:
        return {}
    outages = evidence.outages
    if evidence.measurable.incomplete:
        return {"outages_unknown": evidence.measurable.incomplete.rstrip(".")}
    if may_have_measured_itself(evidence.plan, evidence.records):
        return {"outages_unknown": "the generator was overloaded"}
    if outages.unmeasured:
        return {"outages_unknown": outages.unmeasured}
    for fault in evidence.faults:
        if fault.applied_s is not None:
            fault.cost = cost_of(fault, evidence.plan, evidence.columns, evidence.faults, outages.found)
    return {"outages": outages.found, "serving_again": evidence.serving_again}


def _of_holdings(evidence: RunEvidence) -> Fields:
    return {"holdings": evidence.holdings}


def _of_playbooks(evidence: RunEvidence) -> Fields:
    playbooks = []
    for fault, planned in evidence.plan.playbooks:
        if run := evidence.records.playbooks.get(fault.id):
            tasks = task_costs(run, evidence.plan, evidence.records, evidence.columns)
            ending = ending_of(fault, run)
            playbooks.append(
                JudgedPlaybook(
                    fault=fault.id,
                    title=planned.title,
                    has_succeeded=run.status == "succeeded",
                    ending=ending,
                    again_s=run.again_s,
                    tasks=tasks,
                )
            )
    return {"playbooks": playbooks, "rehearsal": evidence.records.rehearsal}


def _was_active(fault: JudgedFault, plan: Plan, at_s: float) -> bool:
    from_s, to_s = fault.window(plan.fault(fault.id))
    return fault.applied_s is not None and from_s <= at_s <= to_s


FIGURES = (_of_run, _of_faults, _of_load, _of_outages, _of_holdings, _of_playbooks)
