# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a search tests: a scenario's system, options, workload and promise, without its faults and timing."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ...module_utils.cluster_view import ClusterView
from ...module_utils.mistake import Mistake
from ...module_utils.values import quoted
from ...module_utils.words import listed
from ...module_utils.workload import all_workloads
from ..chaos_toolkit.experiment import is_experiment
from ..inputs.fields import short_name
from ..inputs.validation import InputError, Source, no_effect, parse_model
from ..plan.compiler import compile_plan
from ..plan.importing import is_saved_plan
from ..plan.promises import promises_of, system_caveats, unused_promises
from ..plan.warnings import scenario_warnings
from ..records.plan_criteria import LONGEST_OUTAGE
from ..scenario.promises import is_built_in, threshold
from ..scenario.scenario import Scenario, find_scenario, read_scenario_file
from ..scenario.search import Search
from ..system.promises import LoadAndPromises
from .pace import OUTLASTING_MS, PATIENCE_S

RATE = 150
"""Operations per second, if a system is named, or a scenario without a rate."""
# An episode with fewer answers is inconclusive: at most so many, and this share of the planned operations.
ENOUGH_OPERATIONS, ENOUGH_SHARE = 30, 0.1
# The seconds that an answer is assumed to take.
ANSWER_S = 0.02
# The requests per second that a command is assumed to send.
COMMAND_RATE = 16
REPLACED = ("conditions", "duration", "time_scale")
LEFT_OUT = ("steady_state", "abort_conditions", "recovery_window")
REPLACED_IN_WORKLOAD = ("stages", "minimum_operations")


@dataclass(frozen=True)
class Subject:
    """`keys` are those that all episodes share, as a user writes them; `notes` say what was changed."""

    name: str
    keys: Mapping[str, Any]
    parsed: Scenario
    source: Source
    notes: list[str]
    warnings: list[str]
    workloads: Sequence[str] = ()
    """Those from which each episode draws its load; none if the scenario sets the load."""
    longest_outage_s: float | None = None
    """The promise of the scenario, or else of `system.yml`."""
    guessed_limit: str = ""
    """Where `testbed new` has written that promise, unless the user has made it their own."""

    @property
    def draws_load(self) -> bool:
        """Whether the search varies the load."""
        return bool(self.workloads)

    @property
    def search(self) -> Search:
        """The scenario's `search` section, or its defaults."""
        return self.parsed.search

    @property
    def rate(self) -> float:
        """The operations per second; for users who wait for their answers, an estimate."""
        workload = self.parsed.workload
        if workload.runs_commands:
            return workload.rate or COMMAND_RATE
        return workload.rate or (workload.users or 1) / (workload.think_time + ANSWER_S)

    def mix_for_losses(self, name: str = "") -> dict[str, float]:
        """Return the mix with which a workload shows losses; empty if it needs none, or the user set one."""
        workload = self.parsed.workload
        if workload.runs_commands or workload.types or "mix" in self.keys["workload"]:
            return {}
        return dict(all_workloads()[name or workload.type].mix_for_losses)

    def scenario(
        self,
        duration_ms: int,
        workload: Mapping[str, Any],
        conditions: list[dict[str, Any]],
        seed: int,
        patience_s: int = 0,
    ) -> dict[str, Any]:
        """Return the scenario of one episode; `patience_s` raises time limits that the user left open."""
        planned = (workload.get("rate", self.rate) if self.draws_load else self.rate) * duration_ms / 1000
        enough = max(1, min(ENOUGH_OPERATIONS, int(ENOUGH_SHARE * planned)))
        runs_commands = self.parsed.workload.runs_commands
        workload = {**workload, **({} if runs_commands else {"minimum_operations": enough})}
        own = {"seed": seed, "duration": f"{duration_ms / 1000:.12g}s", "conditions": conditions}
        keys = {**self.keys, "workload": workload}
        mix = self.mix_for_losses(workload.get("type", ""))
        if mix and workload.get("mix") == mix:  # the final read then has to take all that the load has left
            workload.setdefault(
                "final_read_timeout", f"{max(patience_s, PATIENCE_S) + 2 * duration_ms // 1000}s"
            )
        if patience_s > PATIENCE_S:
            keys.setdefault("recovery_wait", f"{patience_s}s")
            if not runs_commands and (
                "final_read_timeout"
                not in all_workloads()[workload.get("type", self.parsed.workload.type)].ignores
            ):
                workload.setdefault("final_read_timeout", f"{patience_s}s")
        return keys | own


def read_subject(given: str, cluster: ClusterView, seed: int | None, url_rate: int | None = None) -> Subject:
    """Return the subject of a scenario's name or file, or of a system's name; raises InputError.

    A URL gets `url_rate` requests a second instead of the default, unless the user has set the load's rate.
    """
    name, data, source, workloads = _written(given, cluster)
    tests = promises_of(short_name(str(data.get("system"))), cluster)
    if "workload" not in data:
        tests.require_load()
    if "workload" not in data and tests.has_load:
        data = {**data, "workload": {"engine": "command"}}
        loads = tests.users_loads
        pages = [load for load in loads if load.request and not load.waits_for_greeting]
        if (
            url_rate
            and loads
            and all(load in pages and "rate" not in load.model_fields_set for load in loads)
        ):
            data["workload"]["rate"] = url_rate
    if is_open := _leaves_load_open(data.get("workload")):
        data = {**data, "workload": {**data["workload"], "rate": RATE}}
    shared = {
        key: value for key, value in data.items() if key not in (*REPLACED, *LEFT_OUT, "finding", "expect")
    }
    overrides = {"duration": "8760h", **({} if seed is None else {"seed": seed})}
    whole = parse_model(Scenario, shared | overrides, source)
    if "workload" not in data:
        raise source.refused(Mistake("workload", "is required but missing"))
    criteria = {} if whole.workload.runs_commands else {"data_consistency": 1.0}
    criteria |= _safety_criteria(data.get("success_criteria", {}))
    shared |= {"workload": _steady_load(data["workload"], whole, source), "success_criteria": criteria}
    if not criteria:
        del shared["success_criteria"]
    parsed = parse_model(Scenario, shared | overrides, source)
    parsed._source = source
    compile_plan(name, parsed, cluster)
    replaced = [key for key in (*data, *data["workload"]) if key in (*REPLACED, *REPLACED_IN_WORKLOAD)]
    left_out = [key for key in whole.success_criteria if key not in criteria]
    outage_s = _longest_outage_s(whole, tests)
    if outage_s is not None and LONGEST_OUTAGE in left_out:
        left_out.remove(LONGEST_OUTAGE)
    if outage_s is not None and not _has_room_for(outage_s, parsed.search):
        left_out.append(LONGEST_OUTAGE)
        outage_s = None
    left_out += [key for key in LEFT_OUT if key in data]
    unfit = _unfit_words(parsed.system, cluster) if workloads else ""
    if is_open and not workloads and not parsed.workload.types:
        workloads = [parsed.workload.type]
    notes = []
    if is_open:
        notes.append(_load_note(workloads, parsed, cluster))
    if unfit:
        notes.append(f"Not sent: {unfit}.")
    notes += _notes_on_changes(replaced, left_out, has_expect="expect" in data)
    if parsed.workload.runs_commands and (unsent := cluster.workloads[parsed.system]):
        notes.append(f"The load is that of system.yml. For {listed(unsent)}, search a scenario.")
    notes += system_caveats(cluster)
    warnings = [*source.warnings, *map(source.located, scenario_warnings(parsed, cluster))]
    warnings += unused_promises(parsed.system, cluster)
    if outage_s is None and tests.outage.also:
        warnings.append(
            tests.source.located(no_effect("outage.also", "this search judges no longest_outage"))
        )
    keys = {key: value for key, value in shared.items() if key not in ("search", "description", "seed")}
    own_s = _longest_outage_s(whole, tests)
    if own_s != tests.longest_outage:
        keys["outage"] = {**(keys.get("outage") or {}), "longest": f"{own_s:g}s"}
    guessed_limit = tests.guessed_limit if own_s == tests.longest_outage else ""
    subject = Subject(name, keys, parsed, source, notes, warnings, workloads, outage_s, guessed_limit)
    for kind in workloads or [parsed.workload.type]:
        if mix := subject.mix_for_losses(kind):
            notes.append(f"Most episodes of {kind} send only {listed(list(mix))}, so that losses show.")
    return subject


def _notes_on_changes(replaced: list[str], left_out: list[str], has_expect: bool) -> list[str]:
    """Return the notes on the keys of a scenario that a search replaces or leaves out."""
    notes = []
    if replaced:
        notes.append(f"The search replaces the scenario's {listed(replaced)}.")
    if left_out:
        notes.append(f"Episodes are too short for {listed(left_out)}: left out.")
    if has_expect:
        notes.append("A search reports every anomaly as a finding: expect is left out.")
    return notes


def _longest_outage_s(scenario: Scenario, tests: LoadAndPromises) -> float | None:
    given = scenario.success_criteria.get(LONGEST_OUTAGE)
    if given is not None and is_built_in(LONGEST_OUTAGE, given):
        return threshold(LONGEST_OUTAGE, given)
    return tests.longest_outage if scenario.outage.longest is None else scenario.outage.longest


def _has_room_for(outage_s: float, search: Search) -> bool:
    """Return whether a search chooses the lengths of its episodes, and its faults may outlast an outage."""
    return not search.episode and outage_s + OUTLASTING_MS / 1000 <= (search.longest_fault or math.inf)


def _leaves_load_open(workload: object) -> bool:
    amounts = {"rate", "users", "stages", "find_limit", "engine", "think_time"}
    return isinstance(workload, Mapping) and not amounts & workload.keys()


def _load_note(workloads: Sequence[str], parsed: Scenario, cluster: ClusterView) -> str:
    if not workloads:
        return f"The load has {RATE} operations/s."
    promises = {**cluster.promises.get(parsed.system, {}), workloads[0]: parsed.workload.promise}
    names = [f"{name} ({promises[name]})" if promises.get(name) else name for name in workloads]
    load = f"one of {listed(names)}" if len(names) > 1 else names[0]
    return f"The load is {load}, mostly at {RATE} operations/s; episodes vary its keys and values."


def _written(given: str, cluster: ClusterView) -> tuple[str, Mapping[str, Any], Source, list[str]]:
    """Return the name, the content and the source of a scenario, and the workloads of a named system."""
    try:
        path = find_scenario(given)
    except InputError as error:
        system = short_name(given)
        promises_of(system, cluster).require_load()
        if promises_of(system, cluster).has_load:
            return system, {"name": system, "system": system}, Source(system), []
        if not cluster.workloads.get(system):
            advice = f"or a system of the cluster: {', '.join(cluster.workloads)}"
            raise InputError(error.mistakes[0].with_advice(advice)) from None
        names = [name for name in cluster.workloads[system] if not _unfit(system, name, cluster)]
        if not names:
            unfit = f"{system}, but {_unfit_words(system, cluster)}"
            raise InputError(Mistake("scenario", given=unfit, allowed="a scenario")) from None
        promise = cluster.promises.get(system, {}).get(names[0])
        workload = {"type": names[0], **({"promise": promise} if promise else {})}
        return system, {"name": system, "system": system, "workload": workload}, Source(system), names
    data, source = read_scenario_file(path, cluster)
    if is_saved_plan(path) or is_experiment(data) or not isinstance(data, Mapping):
        raise InputError(
            Mistake("scenario", given=quoted(given), allowed="a scenario, not a plan or an experiment")
        )
    return path.stem, data, source, []


def _unfit(system: str, workload: str, cluster: ClusterView) -> str:
    """Return why a search of a named system cannot send one of its workloads; empty if it can."""
    if cluster.promises.get(system, {}).get(workload, "") is None:
        return "system.yml promises nothing"
    mix = all_workloads()[workload].mix
    missing = [name for name in mix if name not in cluster.operations.get(system, mix)]
    return f"its client has no {listed(missing)}" if missing else ""


def _unfit_words(system: str, cluster: ClusterView) -> str:
    reasons = {name: _unfit(system, name, cluster) for name in cluster.workloads[system]}
    return listed([f"for {name}, {reason}" for name, reason in reasons.items() if reason])


def _safety_criteria(given: Mapping[str, Any]) -> dict[str, Any]:
    safety = {"data_consistency", "detection_power", "log_errors"}
    for workload in all_workloads().values():
        safety.update(workload.criteria)
    return {name: value for name, value in given.items() if name in safety}


def _steady_load(given: Mapping[str, Any], scenario: Scenario, source: Source) -> dict[str, Any]:
    """Return a workload with the highest level of its stages; raises InputError."""
    workload = scenario.workload
    kept = {name: value for name, value in given.items() if name not in REPLACED_IN_WORKLOAD}
    if workload.runs_commands:
        return kept
    if workload.engine != "testbed":
        raise source.refused(
            Mistake("workload.engine", given="'locust'", allowed="testbed, whose answers are checked")
        )
    if workload.find_limit:
        raise source.refused(Mistake("workload.find_limit", given="for a search", allowed="a rate, or users"))
    key, peak = "users" if workload.closed else "rate", max(level for _at_s, level in workload.levels(0))
    if not peak:
        raise source.refused(Mistake(f"workload.{key}", given="0", allowed="above 0, as a search needs load"))
    return kept | ({key: peak} if workload.stages else {})
