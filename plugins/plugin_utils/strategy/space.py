# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The search space: the faults that may be drawn for a subject, and which plans of them fit. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import permutations
from typing import Any

from ...module_utils.fault import NETWORK, ClusterView, fault_class, fault_kinds
from ...module_utils.fault_variant import OFTEN, Variant
from ...module_utils.words import duration, listed, plain
from ..inputs.validation import InputError, parse_model
from ..plan.faults import compile_faults
from ..scenario.conditions import FaultClass
from ..scenario.scenario import Scenario
from ..scenario.search import LONGEST_EPISODE_S
from .fault_plan import LEADER, Drawn, FaultPlan
from .subject import Subject

DURATIONS_MS = {3000: 0.65, 6000: 0.28, 12000: 0.07}
"""The default durations of episodes, with their shares: most bugs need little time, some more."""
# Milliseconds of load before the first fault and after the last, and between faults that hide each other.
BEFORE_MS, AFTER_MS, APART_MS = 300, 200, 150
# So many operations are due during the shortest fault: one during which none was sent is not proved.
OPERATIONS_PER_FAULT = 8
MOST_STRETCH = 20.0
STRENGTHS = {"low": 0.0, "medium": 0.5, "high": 1.0}


@dataclass(frozen=True)
class Choice:
    """A variant that may be drawn; `key` is its place in the scenario, if it was asked for."""

    type: str
    variant: Variant
    key: str = ""

    @property
    def kind(self) -> FaultClass:
        """The class of its fault type."""
        return fault_class(self.type)


class Space:
    """Raises InputError if a fault that was asked for cannot be drawn, or none at all."""

    def __init__(self, subject: Subject, cluster: ClusterView):
        self.subject, self.cluster, search = subject, cluster, subject.search
        self.members = [
            str(name) for name in cluster.members(subject.parsed.system) if name not in cluster.jobs
        ]
        self.has_leader = "leader" in cluster.states[subject.parsed.system]
        self.durations_ms = {round(search.episode * 1000): 1.0} if search.episode else DURATIONS_MS
        if 1000 * (search.longest_fault or 0) > (episode_ms := max(self.durations_ms)):
            allowed = f"at most the episode, {duration(episode_ms / 1000)}"
            given = duration(search.longest_fault or 0)
            raise subject.source.refused([f"search.longest_fault: given {given}; allowed: {allowed}"])
        self.choices = {each.variant.name: each for each in (_asked(subject) or self._defaults())}
        self.left_out: dict[str, str] = {}
        self.leave_out({name: reason for name in self.choices if (reason := self._misfit(name))})

    def _defaults(self) -> list[Choice]:
        providers = {self.cluster.provider[name] for name in self.members}
        return [
            each
            for each in _all_choices()
            if each.variant.chance and providers <= set(each.variant.providers or providers)
        ]

    def _misfit(self, name: str) -> str:
        """Return why not even one fault of a variant fits; empty if it does."""
        fewest, shortest_ms = self.choices[name].variant.fewest_members, self.shortest_ms(name)
        if len(self.members) < fewest:
            return f"at least {fewest} members are needed"
        for provider in {self.cluster.provider[member] for member in self.members}:
            refusals = [row.refused.get(provider, "") for row in self.choices[name].kind.catalogue]
            if refusals and all(refusals):
                return f"the provider {provider} lacks it: {refusals[0]}"
        if shortest_ms > self.longest_ms(name, max(self.durations_ms)):
            return f"episode and longest_fault must allow {duration(shortest_ms / 1000)}"
        problem = self._compile_problem(self.sample(name))
        return (
            "no node may go down without `partition_tolerance: 1` in cluster.yml"
            if "max_down" in problem
            else problem
        )

    def leave_out(self, reasons: Mapping[str, str]) -> None:
        """Remove variants; raises InputError if none is left of an entry of `faults`, or none at all."""
        removed = {name: self.choices.pop(name) for name in reasons}
        self.left_out |= reasons
        for name, choice in removed.items():
            if choice.key and all(other.key != choice.key for other in self.choices.values()):
                problem = f"given {name}, which cannot be drawn ({reasons[name]}); allowed: other faults"
                raise self.subject.source.refused([f"{choice.key}: {problem}"])
        if not self.choices:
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
        nodes = tuple(self.members[: self.choices[name].variant.count(len(self.members))])
        return FaultPlan(
            max(self.durations_ms), (Drawn(BEFORE_MS, self.shortest_ms(name), name, 0, nodes, 1),)
        )

    def shortest_ms(self, name: str) -> int:
        """Return the least length at which a variant can be proved under this load."""
        rate = min(self.subject.rate, self.cluster.max_rate)
        return round(1000 * max(self.choices[name].variant.shortest_s, OPERATIONS_PER_FAULT / rate))

    def longest_ms(self, name: str, duration_ms: int) -> int:
        """Return the greatest length of a variant in an episode."""
        given_s = self.subject.search.longest_fault
        longest_ms = round(given_s * 1000) if given_s else max(duration_ms // 2, self.shortest_ms(name))
        return min(longest_ms, duration_ms - BEFORE_MS - AFTER_MS)

    def strongest(self, name: str) -> int:
        """Return the highest level of a variant."""
        return int((len(self.choices[name].variant.levels) - 1) * STRENGTHS[self.subject.search.strength])

    def can_hit_leader(self, name: str) -> bool:
        """Return whether a variant can be aimed at the leader."""
        return self.has_leader and self.choices[name].kind.on_node and not self.choices[name].variant.aim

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
            and not self._compile_problem(plan)
        )

    def _hides(self, one: Drawn, other: Drawn) -> bool:
        if one.at_ms >= other.end_ms + APART_MS or other.at_ms >= one.end_ms + APART_MS:
            return False
        lost = set(self.choices[one.variant].kind.disables) & set(
            self.choices[other.variant].variant.hidden_by
        )
        same_node = LEADER in (one.nodes, other.nodes) or set(one.nodes) & set(other.nodes)
        return NETWORK in lost or bool(lost and same_node)

    def _compile_problem(self, plan: FaultPlan) -> str:
        try:
            problems = compile_faults(parse_model(Scenario, self.scenario(plan, 1), ""), self.cluster)[1]
        except InputError as error:
            problems = error.problems
        return problems[0].partition("]")[2].lstrip(".: ") or problems[0] if problems else ""

    def scenario(self, plan: FaultPlan, seed: int) -> dict[str, Any]:
        """Return the scenario of an episode, as a user would write it."""
        scenario = self.subject.scenario(plan.duration_ms, list(map(self._condition, plan.faults)), seed)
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
            [n for n in self.members if n not in fault.nodes],
        )
        return {
            **variant.levels[fault.level],
            **(variant.aim(list(fault.nodes), others) if variant.aim else {}),
        }

    def _condition(self, fault: Drawn) -> dict[str, Any]:
        choice = self.choices[fault.variant]
        return {
            "id": fault.id,
            "type": choice.type,
            **self.parameters(fault),
            **({} if choice.variant.aim else {"nodes": list(fault.nodes) or "leader"}),
            "at": f"{fault.at_ms}ms",
            "for": f"{fault.for_ms}ms",
        }

    def words(self, fault: Drawn) -> str:
        """Describe a fault without its times, such as `the leader cut off`."""
        variant = self.choices[fault.variant].variant
        return variant.words.format(nodes=listed(fault.nodes) or "the leader", **variant.levels[fault.level])

    def plan_words(self, plan: FaultPlan) -> str:
        """Describe all faults of a plan, with their times."""
        return "; ".join(
            f"{self.words(each)} for {each.for_ms / 1000:.2f} s, at {each.at_ms / 1000:.2f} s"
            for each in plan.faults
        )


def _all_choices() -> Iterator[Choice]:
    return (Choice(kind, variant) for kind in fault_kinds() for variant in fault_class(kind).variants)


def _asked(subject: Subject) -> list[Choice]:
    """Return the choices in the scenario's `faults`; a variant that is named is drawn often."""
    choices = []
    for place, given in sorted(
        enumerate(subject.search.faults), key=lambda item: item[1] not in fault_kinds()
    ):
        key = f"search.faults[{place}]"
        if not isinstance(given, str):
            choices.append(Choice(given["type"], _exact(given, place + 1), key))
        for each in (each for each in _all_choices() if given in (each.type, each.variant.name)):
            chance = (given == each.type and each.variant.chance) or OFTEN
            choices.append(Choice(each.type, replace(each.variant, chance=chance), key))
    return choices


def _exact(given: Mapping[str, Any], number: int) -> Variant:
    """Return the variant of a fault whose parameters the user has written."""
    kind, params = fault_class(given["type"]), {key: given[key] for key in given if key != "type"}
    described = plain(params).replace("{", "{{").replace("}", "}}")
    alike = [
        each for each in kind.variants if next(iter(each.levels[0].items()), None) in list(params.items())
    ]
    alike = alike or list(kind.variants)
    all_members = kind.names_nodes(params) or kind.divides_nodes(params)
    return Variant(
        f"{given['type'].replace('_', '-')}{number}",
        f"{given['type']} ({described}){'' if all_members else ' on {nodes}'}",
        [params],
        chance=OFTEN,
        shortest_s=max((each.shortest_s for each in alike), default=2.0),
        hidden_by=alike[0].hidden_by if alike else kind.disables,
        aim=(lambda _nodes, _others: {}) if all_members else None,
    )
