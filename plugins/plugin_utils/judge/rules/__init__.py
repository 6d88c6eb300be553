# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The rules of the judge (docs/reference/rules.md).

A rule is a module with one function, `judge(evidence)`, that yields judgements. It reports what it sees, and
leaves excuses to `judge/excuses`. It may read the judgements of the rules before it. Reasons are shown in
this order, after the failures.
"""

from __future__ import annotations

from collections.abc import Sequence
from types import ModuleType

from ...records.rehearsal import Rehearsal
from . import (
    agent_reports,
    answer_shapes,
    circumstances,
    comeback,
    command_load,
    companions,
    crashes,
    criteria,
    dependents,
    detection_power,
    ending,
    expectation,
    fault_proof,
    final_read,
    floating_addresses,
    history,
    kernel_settings,
    load,
    log_errors,
    lost_writes,
    named_checks,
    old_keys,
    outages,
    playbooks,
    records,
    recovery,
    recovery_step,
    rehearsals,
    restarts,
    roles,
    second_wait,
    single_points,
    stand_ins,
    start_limits,
    steady_state,
    users_tests,
    visible_losses,
    whole_again,
)

RULES = (
    kernel_settings,  # first, as a terminal shows only the first notes
    stand_ins,
    ending,
    records,
    load,
    final_read,
    agent_reports,
    fault_proof,
    roles,
    rehearsals,  # before what follows from a failed one
    comeback,
    dependents,
    crashes,
    whole_again,
    companions,
    history,
    lost_writes,
    named_checks,
    users_tests,
    log_errors,
    recovery_step,
    recovery,
    old_keys,
    command_load,
    answer_shapes,
    restarts,
    playbooks,
    outages,
    single_points,
    floating_addresses,
    expectation,
    criteria,
    steady_state,
    second_wait,
    start_limits,
    visible_losses,
    detection_power,
    circumstances,
)


def rules_for(rehearsal: Rehearsal | None) -> Sequence[ModuleType]:
    """Return the rules that apply to a run. Few do if the site was incomplete, or down on purpose."""
    if rehearsal and (rehearsal.lacks_host or rehearsal.took_site_down):
        return (kernel_settings, stand_ins, ending, records, agent_reports, fault_proof, rehearsals)
    return RULES


def rule_name(rule: ModuleType) -> str:
    """Return the name of a rule, as in `results.json` and the manual."""
    return rule.__name__.rpartition(".")[2]
