# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The search space: the faults that may be drawn for a subject, and which plans of them fit. Pure."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from functools import cache, cached_property, lru_cache
from itertools import permutations
from typing import Any, NamedTuple

from ...module_utils.fault import NETWORK, POWER, ClusterView
from ...module_utils.fault_variant import AT_A_CALL, FAILOVER, LISTS_CALLS, Cell
from ...module_utils.services import short_name
from ...module_utils.words import duration, listed
from ..inputs.validation import InputError, joined, parse_model, reasons_of
from ..plan.faults import BOOT_S, TooManyDown, first_fault_error, unfit_nodes
from ..records.plan import LONGEST_OUTAGE
from ..scenario.conditions import Condition
from ..scenario.scenario import Scenario
from ..scenario.search import LONGEST_EPISODE_S
from .application import Services
from .choices import Choice, cell_choices, choices_for, is_of_calls, why_no_calls
from .fault_plan import LEADER, USUAL, DrawnFault, ExtraParameters, FaultPlan, Load
from .loads import workload_of
from .outage_promise import OutagePromise
from .pace import AFTER_MS, BEFORE_MS, MAX_PATIENCE_S, Pace, fixed_pace, measured_pace
from .profile import StageName, choose_profile
from .redeploying import redeploys, with_time_limit
from .series import points_words
from .subject import Subject
from .timing import Timing

APART_MS = 150
"""The least time between two faults of which one would hide the other."""
SHORT_MS = 3000
"""The shortest episode whose length is not given."""
OPERATIONS_PER_FAULT = 8
"""So many operations are due during the shortest fault: one during which none was sent is not proved."""
TIMEOUTS_PER_FAULT = 1.5
"""Users who wait for their answers send nothing for a timeout; a fault lasts so many times as long."""
OUTAGE_PATIENCE = 3
"""A system that must recover from an outage without a `recovery_step` gets so many times as long."""
SWEEP = "crash points"
"""The name of all variants of the sweep together."""
ANY_POINT = (("point", "write file"), ("occurrence", 1))
"""Parameters that let a sample of a sweep's variant compile."""
CALLS = "call"
"""The name of all variants for calls together."""
ANY_CALL = (("call", "COMMIT"),)
MAX_STRETCH = 20.0
"""The greatest factor by which a plan is slowed down for the default timers."""
STRENGTHS = {"low": 0.0, "medium": 0.5, "high": 1.0}
"""For each `search.strength`, how far up the levels of a variant a search may go."""


class _Refusal(NamedTuple):
    """The first reason for which the compiler refuses a plan."""

    reason: str
    has_too_many_down: bool = False


class Space:
    """The faults that a search may use on this cluster.

    `choices` has the variants of faults, by name. A variant stays only if a plan with one short fault of it
    can run; `left_out` says why the others cannot. The space knows no rule about which faults may overlap on
    which nodes: it writes a plan as a scenario, and asks the compiler.

    If the `profile` has a grid, its `columns` are among the choices, unless they are `refused_columns`.

    A campaign updates `timing` and `services` with what it measures and sees. The `pace` follows from them.

    Raises InputError if a fault that was asked for cannot be drawn, or none at all.
    """

    def __init__(self, subject: Subject, cluster: ClusterView):
        self.subject = subject
        self.cluster = cluster
        self.profile = choose_profile(subject.parsed.system, cluster)
        self.timing = Timing()
        """What has been measured so far."""
        self.services = Services.of(subject, cluster, self.profile)
        self._system = subject.parsed.system
        self._running = [str(name) for name in cluster.members(self._system) if name not in cluster.jobs]
        self.members = [name for name in self._running if name not in self.services.spared]
        """The nodes that faults may hit."""
        if cluster.terms:  # samples take the first ones
            self.members.sort(key=lambda name: name in cluster.terms.single_points)
        self.providers = {cluster.provider[name] for name in self.members}
        may_hit_every_server = self.services.spared.isdisjoint(cluster.endpoints(self._system))
        self.has_leader = "leader" in cluster.states[self._system] and may_hit_every_server
        """Whether faults can be aimed at the leader."""
        self.promise = OutagePromise.of(subject, cluster)
        # Copies of a space share these caches, so neither may depend on what a campaign updates.
        self._refusal = lru_cache(maxsize=4096)(self._compile)
        self._params = cache(self._read_params)

        self._check_longest_fault()
        try:
            self.choices = choices_for(subject.search, cluster, self._system, self.providers, self.profile)
        except ValueError as error:
            raise subject.source.refused([str(error)]) from None
        self.columns: list[Cell] = []
        self.refused_columns: dict[str, str] = {}
        if StageName.GRID in self.profile.stages and not (subject.search.faults or subject.search.episode):
            cells = cell_choices()
            self.choices |= cells
            self.columns = [choice.variant for choice in cells.values() if isinstance(choice.variant, Cell)]
        if not why_no_calls(subject.search, self.profile):
            key = "search.calls" if subject.search.calls else ""
            self.choices |= {
                name: replace(cell, key=key) for name, cell in cell_choices(of_calls=True).items()
            }
        if self.profile.tells_units_apart:
            self.choices = {name: self._among_fit_nodes(name) for name in self.choices}
        if cluster.terms:
            self.choices = {name: self._among_allowed_nodes(name) for name in self.choices}
        self.left_out: dict[str, str] = {}
        self.leave_out({name: reason for name in self.choices if (reason := self._why_not_drawn(name))})

    # Which variants can be drawn

    @property
    def variants(self) -> list[str]:
        """The names of the choices that are drawn at random, unlike those of the sweep and the grid."""
        variants = (choice.variant for choice in self.choices.values())
        return [variant.name for variant in variants if not (variant.in_sweep or isinstance(variant, Cell))]

    def leave_out(self, reasons: Mapping[str, str]) -> None:
        """Remove variants; raises InputError if none is left of an entry of `faults`, or none at all."""
        swept = [name for name, choice in self.choices.items() if choice.variant.in_sweep]
        sweep_reason = next((reasons[name] for name in swept if name in reasons), "")
        if sweep_reason:  # the sweep needs all of its variants
            reasons = {**reasons, **dict.fromkeys(swept, sweep_reason)}
        removed = {name: self.choices.pop(name) for name in reasons}
        remaining_keys = {choice.key for choice in self.choices.values()}
        for name, choice in removed.items():
            label = SWEEP if name in swept else name
            if isinstance(choice.variant, Cell):
                self.refused_columns[name] = reasons[name]
                if LISTS_CALLS not in choice.variant.part:
                    continue
                label = CALLS
                remaining_keys.discard(choice.key)  # no other variant for calls is of use without it
            self.left_out[label] = reasons[name]
            if choice.key and choice.key not in remaining_keys:
                problem = f"given {label}, which cannot be drawn ({reasons[name]}); allowed: other faults"
                raise self.subject.source.refused([f"{choice.key}: {problem}"])
        if not self.variants:
            raise self.subject.source.refused([f"search: no plan fits. {self.left_out_words}"])

    @cached_property
    def outage_refusal(self) -> str:
        """Why no more nodes may be down at once than the cluster tolerates; empty if they may."""
        if self._system in self.cluster.volatile:
            return "system.yml has `durable: false`"
        return "" if self.cluster.allow_outages else "outages need `allow_outages: true` in cluster.yml"

    def _check_longest_fault(self) -> None:
        search = self.subject.search
        episode_s = search.episode or LONGEST_EPISODE_S
        if search.longest_fault and search.longest_fault > episode_s:
            given = duration(search.longest_fault)
            allowed = f"at most the episode, {duration(episode_s)}"
            raise self.subject.source.refused([f"search.longest_fault: given {given}; allowed: {allowed}"])

    def _among_fit_nodes(self, name: str) -> Choice:
        """Return a choice without the nodes that lack its units. If all do, the choice is left out later."""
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

    def _among_allowed_nodes(self, name: str) -> Choice:
        """Return a choice of one node without the attached hosts that it must not hit, unless that is all."""
        choice = self.choices[name]
        if choice.variant.count(len(self.members)) != 1:
            return choice
        allowed = [node for node in self.nodes_for(name) if not self.problem(self._sample_on(name, node))]
        return replace(choice, variant=replace(choice.variant, among=allowed)) if allowed else choice

    def _why_not_drawn(self, name: str) -> str:
        """Return why not even one fault of a variant fits; empty if it does."""
        choice = self.choices[name]
        if reason := self._why_too_few_nodes(name):
            return reason
        for provider in self.providers:
            refusals = [row.refused.get(provider, "") for row in choice.kind.catalogue]
            if refusals and all(refusals):
                return f"the provider {provider} lacks it: {refusals[0]}"
        if self.shortest_ms(name) > self.longest_ms(name):
            return f"episode and longest_fault must allow {duration(self.shortest_ms(name) / 1000)}"
        if self.outage_refusal and self.is_outage(self.sample(name)):
            if choice.variant.is_outage:
                return self.outage_refusal
            return "no node may go down without `partition_tolerance: 1` in cluster.yml"
        for member in self.members:
            if reason := choice.variant.needs(self.cluster, member):
                return reason
        return self.problem(self.sample(name))

    def _why_too_few_nodes(self, name: str) -> str:
        choice = self.choices[name]
        is_connection = choice.variant.is_pair and self.profile.tells_services_apart
        min_members = 2 if is_connection else choice.variant.fewest_members
        members = self.members if choice.kind.may_take_down() else self._running
        if len(members) < min_members:
            return f"at least {min_members} members are needed"
        if 0 < choice.variant.count(len(self.members)) <= len(self.nodes_for(name)):
            return ""
        if self.profile.tells_units_apart:
            return "too many nodes have no unit for it, or are kept from faults"
        return "too many nodes are kept from faults"

    # What a variant can hit

    def nodes_for(self, name: str) -> list[str]:
        """Return the nodes on which a variant can be drawn. A connection may lead to a spared one."""
        variant = self.choices[name].variant
        if variant.is_pair and len(self.members) == 1:
            return [*self.members, *sorted(self.services.spared)[:1]]
        return [node for node in variant.among or self.members if node in self.members]

    def can_hit_leader(self, name: str) -> bool:
        """Return whether a variant can be aimed at the leader."""
        choice = self.choices[name]
        variant = choice.variant
        if variant.aim or variant.is_outage or variant.count(len(self.members)) > 1:
            return False
        return self.has_leader and choice.kind.on_node and self.fits_any_server(name)

    def fits_any_server(self, name: str) -> bool:
        """Return whether a variant can be drawn on every server; the `in` of an action may rule some out."""
        among = self.choices[name].variant.among
        return not among or set(among) >= set(self.cluster.endpoints(self._system))

    def takes_down(self, name: str) -> bool:
        """Return whether a variant takes its nodes out of service."""
        kind = self.choices[name].kind
        return kind.may_take_down() and kind.takes_down(self._params(name))

    def is_swept(self, fault: DrawnFault) -> bool:
        """Return whether a fault is one that only the sweep plans."""
        return bool(self.choices[fault.variant].variant.in_sweep)

    def has_calls(self, plan: FaultPlan) -> bool:
        """Return whether a plan lists calls, or acts at any."""
        return any(is_of_calls(self.choices[fault.variant].variant) for fault in plan.faults)

    def strongest(self, name: str) -> int:
        """Return the highest level of a variant that the scenario allows."""
        highest = len(self.choices[name].variant.levels) - 1
        return int(highest * STRENGTHS[self.subject.search.strength])

    def sample(self, name: str) -> FaultPlan:
        """Return a plan with one short fault of a variant."""
        return self.ended(FaultPlan(0, (self._sample_fault(name),)))

    def _sample_on(self, name: str, node: str) -> FaultPlan:
        fault = self._sample_fault(name, [node])
        return FaultPlan(fault.end_ms + SHORT_MS, (fault,))

    def _sample_fault(self, name: str, among: Sequence[str] = ()) -> DrawnFault:
        variant = self.choices[name].variant
        nodes = tuple((among or self.nodes_for(name))[: variant.count(len(self.members))])
        extra: ExtraParameters = ANY_POINT if variant.in_sweep else ()
        if isinstance(variant, Cell) and AT_A_CALL in variant.part:
            extra = ANY_CALL
        if self.cluster.terms and isinstance(variant, Cell) and variant.hits_unit:
            extra = tuple(("unit", unit) for unit in self.cluster.terms.free_units(nodes[0])[:1])
        return DrawnFault(
            at_ms=BEFORE_MS,
            for_ms=self.shortest_ms(name),
            variant=name,
            level=0,
            nodes=nodes,
            number=1,
            extra_parameters=extra,
        )

    def _read_params(self, name: str) -> dict[str, Any]:
        """Return the parameters of a variant's sample, as its fault type reads them."""
        condition = Condition.model_validate(self._condition(self._sample_fault(name), as_outage=False))
        with contextlib.suppress(ValueError):  # the compiler reports it
            condition = condition.resolved(self.cluster, self._system)
        return condition.params

    # Lengths

    @property
    def pace(self) -> Pace:
        """The times from which plans are drawn."""
        episode_s = self.subject.search.episode
        if episode_s:
            return fixed_pace(round(1000 * episode_s), self._longest_fault_ms)
        has_peers = len(self.members) > 1
        return measured_pace(self.timing, self._longest_fault_ms, self.profile.assumed_reaction_ms, has_peers)

    @property
    def short_ms(self) -> int:
        """The duration of the shortest episodes."""
        return self.pace.episode_ms or SHORT_MS

    def shortest_ms(self, name: str, load: Load = USUAL) -> int:
        """Return the least length at which a variant can be proved under a load."""
        rate = min(load.rate or self.subject.rate, self.cluster.max_rate)
        shortest_s = max(self.choices[name].variant.shortest_s, OPERATIONS_PER_FAULT / rate)
        if load.users:
            workload = self.subject.parsed.workload
            timeout_s = max(workload.operation_timeout, self.cluster.min_operation_timeout_s)
            shortest_s = max(shortest_s, TIMEOUTS_PER_FAULT * timeout_s)
        return round(1000 * shortest_s)

    def longest_ms(self, name: str) -> int:
        """Return the greatest length of a variant that the scenario allows."""
        episode_ms = self.pace.episode_ms or round(1000 * LONGEST_EPISODE_S)
        default_ms = max(episode_ms // 2, self.shortest_ms(name))
        return min(self._longest_fault_ms or default_ms, episode_ms - BEFORE_MS - AFTER_MS)

    def ended(self, plan: FaultPlan) -> FaultPlan:
        """Return the plan with the duration that its faults and the recovery need."""
        return plan._replace(duration_ms=self.pace.episode_ms or self.needed_ms(plan))

    def needed_ms(self, plan: FaultPlan) -> int:
        """Return the time until the system can have recovered from all faults of a plan."""
        recovered_ms = max((self._recovered_ms(fault) for fault in plan.faults), default=0)
        rounded_up_ms = round(recovered_ms + self.pace.after_ms + 50, -2)
        if self.promise and plan.faults and self._has_promised_faults(plan):
            rounded_up_ms = max(rounded_up_ms, plan.end_ms + self.promise.after_ms)
        return max(SHORT_MS, rounded_up_ms)

    @property
    def _longest_fault_ms(self) -> int:
        """The scenario's `search.longest_fault`; 0 if it has none."""
        return round(1000 * (self.subject.search.longest_fault or 0))

    def _over_ms(self, fault: DrawnFault) -> int:
        """Return when a fault has ended, and the nodes that it switched off have booted."""
        if POWER in self.choices[fault.variant].kind.disables:
            return fault.end_ms + round(1000 * BOOT_S)
        return fault.end_ms

    def _recovered_ms(self, fault: DrawnFault) -> int:
        """Return when a fault is over, and the servers that it ended have started again."""
        only_holds_up = self.choices[fault.variant].variant.measures == FAILOVER
        if self.takes_down(fault.variant) and not only_holds_up:
            return self._over_ms(fault) + self.pace.restart_ms
        return self._over_ms(fault)

    # The promise of a longest outage

    def judges_outage(self, plan: FaultPlan) -> bool:
        """Return whether the system must keep its `longest_outage` under a plan."""
        if self.promise is None or plan.duration_ms < plan.end_ms + self.promise.after_ms:
            return False
        return self._has_promised_faults(plan)

    def is_promised(self, name: str) -> bool:
        """Return whether the system has a `longest_outage` that holds under a variant."""
        return self.promise is not None and self.promise.holds_under(self.choices[name])

    def is_requested(self, name: str) -> bool:
        """Return whether `outage.also` asks for a variant, so that a pass needs it."""
        return self.promise is not None and self.promise.names(self.choices[name])

    def is_exempt(self, fault: DrawnFault) -> bool:
        """Return whether a fault may hit a known single point of failure."""
        if redeploys(self.choices[fault.variant].variant):  # it should take nothing away
            return False
        nodes = list(self.cluster.endpoints(self._system)) if fault.nodes == LEADER else fault.nodes
        return self.promise is not None and self.promise.is_exempt(fault, self.services.nodes_of(nodes))

    def _has_promised_faults(self, plan: FaultPlan) -> bool:
        if self.promise is None or not self.promise.has_single_faults(plan):
            return False
        return all(self.is_promised(fault.variant) and not self.is_exempt(fault) for fault in plan.faults)

    # Which plans fit

    def problem(self, plan: FaultPlan) -> str:
        """Return why the compiler refuses the faults of a plan; empty if it accepts them."""
        refusal = self._refusal(plan, as_outage=not self.outage_refusal)
        return refusal.reason if refusal else ""

    def fits(self, plan: FaultPlan) -> bool:
        """Return whether every fault of a plan can be proved, and the compiler accepts them together."""
        if not all(self._has_room(fault, plan) for fault in plan.faults):
            return False
        if any(self._hides(one, other) for one, other in permutations(plan.faults, 2)):
            return False
        may_be_outage = not self.outage_refusal and not any(self._damages(fault) for fault in plan.faults)
        return self._refusal(plan, as_outage=may_be_outage) is None

    def is_outage(self, plan: FaultPlan) -> bool:
        """Return whether a plan has more nodes down at once than the cluster tolerates."""
        if self.cluster.max_down >= len(self.members):
            return False
        refusal = self._refusal(plan, as_outage=False)
        return refusal is not None and refusal.has_too_many_down

    def _has_room(self, fault: DrawnFault, plan: FaultPlan) -> bool:
        """Return whether a fault has load before and after it, and is not too long."""
        longest_ms = self._longest_fault_ms or plan.duration_ms
        is_within_load = fault.at_ms >= BEFORE_MS and fault.end_ms <= plan.duration_ms - AFTER_MS
        return is_within_load and fault.for_ms <= longest_ms

    def _hides(self, one: DrawnFault, other: DrawnFault) -> bool:
        """Return whether one fault disables something that another needs, to take effect or to be proved."""
        if one.at_ms >= self._over_ms(other) + APART_MS or other.at_ms >= self._over_ms(one) + APART_MS:
            return False
        if self.is_swept(one) or self.is_swept(other):  # a server can have only one tracer
            return self.is_swept(one) and self.is_swept(other)
        disabled = set(self.choices[one.variant].kind.disables)
        missing = disabled & set(self.choices[other.variant].variant.hidden_by)
        if NETWORK in missing:  # a node's network also matters to its peers
            return True
        may_share_a_node = LEADER in (one.nodes, other.nodes) or not set(one.nodes).isdisjoint(other.nodes)
        return bool(missing) and may_share_a_node

    def _damages(self, fault: DrawnFault) -> bool:
        """Return whether a fault may destroy a node's data, which is only fair while a majority is intact."""
        choice = self.choices[fault.variant]
        needs_a_majority = choice.variant.fewest_members > 2
        return needs_a_majority and choice.kind.needs_reset(self._params(fault.variant))

    def _compile(self, plan: FaultPlan, as_outage: bool) -> _Refusal | None:
        """Return why the compiler refuses the faults of a plan; None if it accepts them."""
        conditions = [self._condition(fault, as_outage) for fault in plan.faults]
        scenario = self.subject.scenario(plan.duration_ms, self.subject.keys["workload"], conditions, 1)
        try:
            error = first_fault_error(parse_model(Scenario, scenario, ""), self.cluster)
        except InputError as invalid:
            return _Refusal(_without_condition_key(invalid.problems[0]))
        if error is None:
            return None
        return _Refusal(joined("", reasons_of(error)[0]), has_too_many_down=isinstance(error, TooManyDown))

    # Scenarios

    def scenario(self, plan: FaultPlan, seed: int) -> dict[str, Any]:
        """Return the scenario of an episode, as a user would write it."""
        is_outage = not self.outage_refusal and self.is_outage(plan)
        conditions = [self._condition(fault, is_outage) for fault in plan.faults]
        workload = workload_of(plan, self.subject, self.cluster)
        patience_s = self.pace.patience_s
        if is_outage and self._system not in self.cluster.with_recovery_step:
            patience_s = min(OUTAGE_PATIENCE * patience_s, MAX_PATIENCE_S)
        scenario = self.subject.scenario(plan.duration_ms, workload, conditions, seed, patience_s)
        if self.promise and self.judges_outage(plan):
            criterion = {LONGEST_OUTAGE: f"{self.promise.allowed_ms / 1000:g}s"}
            scenario["success_criteria"] = scenario.get("success_criteria", {}) | criterion
        if plan.default_timers:
            options = scenario["options"].items()
            scenario["options"] = {name: value for name, value in options if name not in self.changed_timers}
        return with_time_limit(scenario, self.cluster, self._system)

    def parameters(self, fault: DrawnFault) -> dict[str, Any]:
        """Return the keys of a fault's condition, except for its id, type, `nodes` and times."""
        variant = self.choices[fault.variant].variant
        parameters = {**variant.levels[fault.level], **dict(fault.extra_parameters)}
        parameters |= {key: list(value) for key, value in fault.extra_parameters if isinstance(value, tuple)}
        if variant.aim:
            others = [node for node in self._running if node not in fault.nodes]
            parameters.update(variant.aim(list(fault.nodes), others))
        return parameters

    @cached_property
    def changed_timers(self) -> dict[str, float]:
        """The options that change a duration, each with the factor from its value to its default."""
        factors = {}
        for name, given in self.subject.parsed.options.items():
            option = self.cluster.options[self._system][name]
            if option.type == "duration" and option.parse(given) != option.default:
                factors[name] = option.default / max(option.parse(given), 1)
        return factors

    def stretch(self, plan: FaultPlan) -> float:
        """Return the factor by which a plan must be slower to meet the default timers."""
        factor = max([1.0, *self.changed_timers.values()])
        return min(factor, MAX_STRETCH, 1000 * LONGEST_EPISODE_S / plan.duration_ms)

    def _condition(self, fault: DrawnFault, as_outage: bool) -> dict[str, Any]:
        """Return a fault as a scenario's condition. In an outage, it may take all members down."""
        choice = self.choices[fault.variant]
        condition = {"id": fault.id, "type": choice.type, **self.parameters(fault)}
        if not choice.variant.aim:  # which names the nodes in its own parameters
            condition["nodes"] = "leader" if fault.nodes == LEADER else list(fault.nodes)
        condition["at"] = f"{fault.at_ms}ms"
        condition["for"] = f"{fault.for_ms}ms"
        if as_outage and self.takes_down(fault.variant):
            condition["max_down"] = len(self.members)
        return condition

    # Words

    def words(self, fault: DrawnFault) -> str:
        """Describe a fault without its times, such as `the leader cut off`."""
        variant = self.choices[fault.variant].variant
        parameters = {**variant.levels[fault.level], **dict(fault.extra_parameters)}
        holders = {name: f"the holder of {address}" for name, address in self.cluster.holder_names().items()}
        names = [holders.get(node, node) for node in fault.nodes]
        nodes = "the leader" if fault.nodes == LEADER else listed(names)
        if isinstance(variant, Cell) and "unit" in parameters:
            nodes = f"{short_name(parameters['unit'])} on {nodes}"
        if "call" in dict(fault.extra_parameters):  # any replica makes the same calls
            nodes = self.services.name(fault.nodes) or nodes
        if variant.in_sweep:
            parameters["points"] = points_words(fault)
        words = variant.words.format(nodes=nodes, **parameters)
        return f"{words} during a burst of load" if fault.burst else words

    def plan_words(self, plan: FaultPlan) -> str:
        """Describe all faults of a plan, with their times."""
        return "; ".join(map(self._timed_words, plan.faults))

    def has_length(self, fault: DrawnFault) -> bool:
        """Return whether a fault lasts as long as planned, unlike a playbook or a broken call."""
        variant = self.choices[fault.variant].variant
        return not (redeploys(variant) or is_of_calls(variant))

    def _timed_words(self, fault: DrawnFault) -> str:
        length = f" for {fault.for_ms / 1000:.2f} s" if self.has_length(fault) else ""
        return f"{self.words(fault)}{length}, at {fault.at_ms / 1000:.2f} s"

    @property
    def left_out_words(self) -> str:
        """A sentence about the variants that are not drawn; empty if there are none."""
        return not_drawn_sentence(self.left_out.items())


def not_drawn_sentence(left_out: Iterable[tuple[str, str]]) -> str:
    """Return a sentence that groups names by the reason why they are not drawn; empty if there are none."""
    names_by_reason: dict[str, list[str]] = {}
    for name, reason in left_out:
        names_by_reason.setdefault(reason, []).append(name)
    parts = [f"{', '.join(names)} ({reason})" for reason, names in names_by_reason.items()]
    return f"Not drawn: {'; '.join(parts)}." if parts else ""


def _without_condition_key(problem: str) -> str:
    """Remove the `conditions[0].` from a problem, as the user has written no such condition."""
    return problem.partition("]")[2].lstrip(".: ") or problem
