# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The search space: the faults that may be drawn for a subject, and which plans of them fit. Pure."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping
from dataclasses import replace
from functools import cache, cached_property, lru_cache
from itertools import permutations
from typing import Any

from ...module_utils.fault import NETWORK, POWER, ClusterView
from ...module_utils.fault_variant import FAILOVER, LISTS
from ...module_utils.words import duration, listed
from ..inputs.validation import InputError, parse_model
from ..plan.faults import BOOT_S, compile_faults, unfit_nodes
from ..scenario.conditions import Condition
from ..scenario.scenario import Scenario
from ..scenario.search import LONGEST_EPISODE_S
from .application import Services
from .choices import Choice, choices_for
from .fault_plan import LEADER, USUAL, Drawn, FaultPlan, Load
from .loads import workload_of
from .pace import AFTER_MS, BEFORE_MS, MOST_PATIENCE_S, Pace, fixed_pace, measured_pace
from .subject import Subject
from .timing import Timing

# Milliseconds between faults that hide each other, and of the shortest episode whose length is not given.
APART_MS, SHORT_MS = 150, 3000
# So many operations are due during the shortest fault: one during which none was sent is not proved.
OPERATIONS_PER_FAULT = 8
# Users who wait for their answers send nothing for a timeout; a fault lasts so many times as long.
TIMEOUTS_PER_FAULT = 1.5
# A system that must recover from an outage without a `recovery_step` gets so many times as long.
OUTAGE_PATIENCE = 3
SWEEP, ANY_POINT = "crash points", (("point", "write file"), ("occurrence", 1))
MOST_STRETCH = 20.0
STRENGTHS = {"low": 0.0, "medium": 0.5, "high": 1.0}


class Space:
    """Raises InputError if a fault that was asked for cannot be drawn, or none at all."""

    def __init__(self, subject: Subject, cluster: ClusterView):
        self.subject, self.cluster, search = subject, cluster, subject.search
        system = subject.parsed.system
        self.services = Services.of(subject, cluster)
        self._running = [str(name) for name in cluster.members(system) if name not in cluster.jobs]
        self.members = [name for name in self._running if name not in self.services.spared]
        """The nodes that faults may hit."""
        self.has_leader = "leader" in cluster.states[system] and self.services.spared.isdisjoint(
            cluster.endpoints(system)
        )
        self.timing = Timing()
        """What has been measured so far."""
        self._problem = lru_cache(maxsize=4096)(self._compile_problem)
        self._params = cache(self._read_params)
        if (search.longest_fault or 0) > (episode_s := search.episode or LONGEST_EPISODE_S):
            allowed = f"at most the episode, {duration(episode_s)}"
            given = duration(search.longest_fault or 0)
            raise subject.source.refused([f"search.longest_fault: given {given}; allowed: {allowed}"])
        self.providers = {cluster.provider[name] for name in self.members}
        try:
            self.choices = choices_for(search, cluster, subject.parsed.system, self.providers)
        except ValueError as error:
            raise subject.source.refused([str(error)]) from None
        if system in cluster.tiers:
            self.choices = {name: self._among_fit_nodes(name) for name in self.choices}
        self.left_out: dict[str, str] = {}
        self.leave_out({name: reason for name in self.choices if (reason := self._misfit(name))})

    def _among_fit_nodes(self, name: str) -> Choice:
        """Return a choice without the nodes that lack its units. If all do, `_misfit` reports that."""
        choice = self.choices[name]
        if choice.variant.aim:
            return choice
        try:
            unfit = unfit_nodes(choice.kind, self._params(name), self.cluster)
        except ValueError:  # there are no nodes for it, or its parameters are wrong
            return choice
        fit = [node for node in self.nodes_for(name) if node not in unfit]
        if not fit or fit == self.nodes_for(name):
            return choice
        return replace(choice, variant=replace(choice.variant, among=fit))

    @property
    def is_application(self) -> bool:
        """Whether the system consists of different services, rather than of equal servers."""
        return bool(self.services.names)

    @property
    def variants(self) -> list[str]:
        """The names of the choices that are drawn at random, unlike those of the sweep."""
        return [name for name, each in self.choices.items() if not each.variant.in_sweep]

    def is_swept(self, fault: Drawn) -> bool:
        """Return whether a fault is one that only the sweep plans."""
        return bool(self.choices[fault.variant].variant.in_sweep)

    def nodes_for(self, name: str) -> list[str]:
        """Return the nodes on which a variant can be drawn. A connection may lead to a spared one."""
        if self.choices[name].variant.is_pair and len(self.members) == 1:
            return [*self.members, *sorted(self.services.spared)[:1]]
        return [node for node in self.choices[name].variant.among or self.members if node in self.members]

    def takes_down(self, name: str) -> bool:
        """Return whether a variant takes its nodes out of service."""
        return self.choices[name].kind.may_take_down() and self.choices[name].kind.takes_down(
            self._params(name)
        )

    def _read_params(self, name: str) -> dict[str, Any]:
        condition = Condition.model_validate(self._condition(self._sample_fault(name), False))
        with contextlib.suppress(ValueError):  # the compiler reports it
            condition = condition.resolved(self.cluster, self.subject.parsed.system)
        return condition.params

    @property
    def pace(self) -> Pace:
        """The times from which plans are drawn."""
        search = self.subject.search
        longest_ms = round(1000 * (search.longest_fault or 0))
        if search.episode:
            return fixed_pace(round(1000 * search.episode), longest_ms)
        return measured_pace(self.timing, longest_ms, len(self.members) > 1, bool(self.services.names))

    @property
    def short_ms(self) -> int:
        """The duration of the shortest episodes."""
        return self.pace.episode_ms or SHORT_MS

    @cached_property
    def outage_refusal(self) -> str:
        """Why no more nodes may be down at once than the cluster tolerates; empty if they may."""
        if self.subject.parsed.system in self.cluster.volatile:
            return "system.yml has `durable: false`"
        return "" if self.cluster.allow_outages else "outages need `allow_outages: true` in cluster.yml"

    def _misfit(self, name: str) -> str:
        """Return why not even one fault of a variant fits; empty if it does."""
        choice, shortest_ms = self.choices[name], self.shortest_ms(name)
        fewest = 2 if choice.variant.is_pair and self.services.names else choice.variant.fewest_members
        if len(self.members if choice.kind.may_take_down() else self._running) < fewest:
            return f"at least {fewest} members are needed"
        if not 0 < choice.variant.count(len(self.members)) <= len(self.nodes_for(name)):
            if self.subject.parsed.system in self.cluster.tiers:
                return "too many nodes have no unit for it, or are kept from faults"
            return "too many nodes are kept from faults"
        for provider in self.providers:
            refusals = [row.refused.get(provider, "") for row in choice.kind.catalogue]
            if refusals and all(refusals):
                return f"the provider {provider} lacks it: {refusals[0]}"
        if shortest_ms > self.longest_ms(name):
            return f"episode and longest_fault must allow {duration(shortest_ms / 1000)}"
        if self.outage_refusal and self.is_outage(self.sample(name)):
            single = "no node may go down without `partition_tolerance: 1` in cluster.yml"
            return self.outage_refusal if choice.variant.is_outage else single
        needs = (choice.variant.needs(self.cluster, member) for member in self.members)
        return next(filter(None, needs), "") or self._problem(self.sample(name), not self.outage_refusal)

    def leave_out(self, reasons: Mapping[str, str]) -> None:
        """Remove variants; raises InputError if none is left of an entry of `faults`, or none at all."""
        swept = [name for name, each in self.choices.items() if each.variant.in_sweep]
        if reason := next((reasons[name] for name in swept if name in reasons), ""):
            reasons = {**reasons, **dict.fromkeys(swept, reason)}  # the sweep needs all of its variants
        removed = {name: self.choices.pop(name) for name in reasons}
        self.left_out |= {SWEEP if name in swept else name: reason for name, reason in reasons.items()}
        for name, choice in removed.items():
            if choice.key and all(other.key != choice.key for other in self.choices.values()):
                given = SWEEP if name in swept else name
                problem = f"given {given}, which cannot be drawn ({reasons[name]}); allowed: other faults"
                raise self.subject.source.refused([f"{choice.key}: {problem}"])
        if not self.variants:
            raise self.subject.source.refused([f"search: no plan fits. {self.left_out_words}"])

    @property
    def left_out_words(self) -> str:
        """A sentence about the variants that are not drawn; empty if there are none."""
        parts = [
            f"{', '.join(name for name in self.left_out if self.left_out[name] == reason)} ({reason})"
            for reason in dict.fromkeys(self.left_out.values())
        ]
        return f"Not drawn: {'; '.join(parts)}." if parts else ""

    def sample(self, name: str) -> FaultPlan:
        """Return a plan with one short fault of a variant."""
        return self.ended(FaultPlan(0, (self._sample_fault(name),)))

    def _sample_fault(self, name: str) -> Drawn:
        variant = self.choices[name].variant
        nodes = tuple(self.nodes_for(name)[: variant.count(len(self.members))])
        own = ANY_POINT if variant.in_sweep not in ("", LISTS) else ()
        return Drawn(BEFORE_MS, self.shortest_ms(name), name, 0, nodes, 1, own=own)

    def ended(self, plan: FaultPlan) -> FaultPlan:
        """Return the plan with the duration that its faults and the recovery need."""
        return plan._replace(duration_ms=self.pace.episode_ms or self.needed_ms(plan))

    def needed_ms(self, plan: FaultPlan) -> int:
        """Return the time until the system can have recovered from all faults of a plan."""
        ends_ms = (self._over_ms(each) + self.pace.restart_ms * self._restarts(each) for each in plan.faults)
        return max(SHORT_MS, round(max(ends_ms, default=0) + self.pace.after_ms + 50, -2))

    def _restarts(self, fault: Drawn) -> bool:
        return self.takes_down(fault.variant) and self.choices[fault.variant].variant.measures != FAILOVER

    def shortest_ms(self, name: str, load: Load = USUAL) -> int:
        """Return the least length at which a variant can be proved under a load."""
        rate = min(load.rate or self.subject.rate, self.cluster.max_rate)
        timeout_s = max(self.subject.parsed.workload.operation_timeout, self.cluster.min_operation_timeout_s)
        waiting_s = TIMEOUTS_PER_FAULT * timeout_s * bool(load.users)
        return round(
            1000 * max(self.choices[name].variant.shortest_s, OPERATIONS_PER_FAULT / rate, waiting_s)
        )

    def longest_ms(self, name: str) -> int:
        """Return the greatest length of a variant that the scenario allows."""
        search, room_ms = self.subject.search, self.pace.episode_ms or round(1000 * LONGEST_EPISODE_S)
        default_ms = max(room_ms // 2, self.shortest_ms(name))
        return min(round(1000 * (search.longest_fault or 0)) or default_ms, room_ms - BEFORE_MS - AFTER_MS)

    def strongest(self, name: str) -> int:
        """Return the highest level of a variant."""
        return int((len(self.choices[name].variant.levels) - 1) * STRENGTHS[self.subject.search.strength])

    def can_hit_leader(self, name: str) -> bool:
        """Return whether a variant can be aimed at the leader."""
        choice = self.choices[name]
        is_single = not (
            choice.variant.aim or choice.variant.is_outage or choice.variant.count(len(self.members)) > 1
        )
        return self.has_leader and choice.kind.on_node and is_single and self.fits_any_server(name)

    def fits_any_server(self, name: str) -> bool:
        """Return whether a variant can be drawn on every server; the `in` of an action may rule some out."""
        among = self.choices[name].variant.among
        return not among or set(among) >= set(self.cluster.endpoints(self.subject.parsed.system))

    def is_outage(self, plan: FaultPlan) -> bool:
        """Return whether a plan has more nodes down at once than the cluster tolerates."""
        problem = self._problem(plan, False)
        return bool(problem) and problem != self._problem(plan, True)

    def fits(self, plan: FaultPlan) -> bool:
        """Return whether every fault of a plan can be proved, and the compiler accepts them together."""
        longest_ms = round(1000 * (self.subject.search.longest_fault or 0)) or plan.duration_ms
        return (
            all(
                each.at_ms >= BEFORE_MS
                and each.end_ms <= plan.duration_ms - AFTER_MS
                and each.for_ms <= longest_ms
                for each in plan.faults
            )
            and not any(self._hides(one, other) for one, other in permutations(plan.faults, 2))
            and not self._problem(plan, not (self.outage_refusal or any(map(self._damages, plan.faults))))
        )

    def _damages(self, fault: Drawn) -> bool:
        """Return whether a fault may destroy a node's data, which is only fair while a majority is intact."""
        is_minority = self.choices[fault.variant].variant.fewest_members > 2
        return is_minority and self.choices[fault.variant].kind.needs_reset(self._params(fault.variant))

    def _over_ms(self, fault: Drawn) -> int:
        """Return when a fault has ended, and the nodes that it switched off have booted."""
        return fault.end_ms + round(1000 * BOOT_S) * (POWER in self.choices[fault.variant].kind.disables)

    def _hides(self, one: Drawn, other: Drawn) -> bool:
        if one.at_ms >= self._over_ms(other) + APART_MS or other.at_ms >= self._over_ms(one) + APART_MS:
            return False
        if self.is_swept(one) or self.is_swept(other):  # a server can have only one tracer
            return self.is_swept(one) and self.is_swept(other)
        lost = set(self.choices[one.variant].kind.disables) & set(
            self.choices[other.variant].variant.hidden_by
        )
        same_node = LEADER in (one.nodes, other.nodes) or set(one.nodes) & set(other.nodes)
        return NETWORK in lost or bool(lost and same_node)

    def _compile_problem(self, plan: FaultPlan, as_outage: bool) -> str:
        conditions = [self._condition(fault, as_outage) for fault in plan.faults]
        scenario = self.subject.scenario(plan.duration_ms, self.subject.keys["workload"], conditions, 1)
        try:
            problems = compile_faults(parse_model(Scenario, scenario, ""), self.cluster)[1]
        except InputError as error:
            problems = error.problems
        return problems[0].partition("]")[2].lstrip(".: ") or problems[0] if problems else ""

    def scenario(self, plan: FaultPlan, seed: int) -> dict[str, Any]:
        """Return the scenario of an episode, as a user would write it."""
        is_outage = not self.outage_refusal and self.is_outage(plan)
        conditions = [self._condition(fault, is_outage) for fault in plan.faults]
        workload = workload_of(plan, self.subject, self.cluster)
        is_left_alone = is_outage and self.subject.parsed.system not in self.cluster.with_recovery_step
        patience_s = min(self.pace.patience_s * (OUTAGE_PATIENCE if is_left_alone else 1), MOST_PATIENCE_S)
        scenario = self.subject.scenario(plan.duration_ms, workload, conditions, seed, patience_s)
        if plan.default_timers:
            options = scenario["options"].items()
            scenario["options"] = {name: value for name, value in options if name not in self.changed_timers}
        return scenario

    @cached_property
    def changed_timers(self) -> dict[str, float]:
        """The options that change a duration, each with the factor from its value to its default."""
        declared = self.cluster.options[self.subject.parsed.system]
        return {
            name: declared[name].default / max(declared[name].parse(value), 1)
            for name, value in self.subject.parsed.options.items()
            if declared[name].type == "duration" and declared[name].parse(value) != declared[name].default
        }

    def stretch(self, plan: FaultPlan) -> float:
        """Return the factor by which a plan must be slower to meet the default timers."""
        factor = max([1.0, *self.changed_timers.values()])
        return min(factor, MOST_STRETCH, 1000 * LONGEST_EPISODE_S / plan.duration_ms)

    def parameters(self, fault: Drawn) -> dict[str, Any]:
        """Return the keys of a fault's condition, except for its id, type, `nodes` and times."""
        variant, others = (
            self.choices[fault.variant].variant,
            [n for n in self._running if n not in fault.nodes],
        )
        return {
            **variant.levels[fault.level],
            **dict(fault.own),
            **(variant.aim(list(fault.nodes), others) if variant.aim else {}),
        }

    def _condition(self, fault: Drawn, as_outage: bool) -> dict[str, Any]:
        choice = self.choices[fault.variant]
        condition = {
            "id": fault.id,
            "type": choice.type,
            **self.parameters(fault),
            **({} if choice.variant.aim else {"nodes": list(fault.nodes) or "leader"}),
            "at": f"{fault.at_ms}ms",
            "for": f"{fault.for_ms}ms",
        }
        if as_outage and self.takes_down(fault.variant):
            condition["max_down"] = len(self.members)
        return condition

    def words(self, fault: Drawn) -> str:
        """Describe a fault without its times, such as `the leader cut off`."""
        variant = self.choices[fault.variant].variant
        keys = {**variant.levels[fault.level], **dict(fault.own)}
        words = variant.words.format(nodes=listed(fault.nodes) or "the leader", **keys)
        return words + " during a burst of load" * fault.burst

    def plan_words(self, plan: FaultPlan) -> str:
        """Describe all faults of a plan, with their times."""
        return "; ".join(
            f"{self.words(each)} for {each.for_ms / 1000:.2f} s, at {each.at_ms / 1000:.2f} s"
            for each in plan.faults
        )
