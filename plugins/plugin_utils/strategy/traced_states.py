# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The states in which a sweep traces a server, and the plans that bring it into them. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ...module_utils.fault import POWER
from ...module_utils.fault_variant import BEFORE_POWER_CUT, LISTS, RESTART
from .fault_plan import LEADER, USUAL, DrawnFault, ExtraParameters, FaultPlan
from .loads import BURST_MS, writing_load
from .space import Space

LEADING = "leader"
FOLLOWING = "follower"
SERVING = "server"
"""The role of the only server, or of one in a system without a leader."""
RESTARTING = "restarting"
CATCHING_UP = "catching up"
ROLES = (LEADING, FOLLOWING, SERVING, RESTARTING, CATCHING_UP)

LEAD_MS = 1000
"""The load before the first state."""
WINDOW_MS = 2500
"""For how long a server is traced under the load alone."""
GAP_MS = 400
"""The time between two steps of a plan."""
SLOWDOWN = 3
"""A traced server takes so many times as long to start."""
SYNCED_MS = 2500
"""The time in which a node's evidence reaches its disk."""


class TracedState(NamedTuple):
    """The role of the traced node, and the variant of the operator's action that runs on it, if any."""

    role: str
    action: str = ""

    @property
    def words(self) -> str:
        """The state in words, such as `leader with do-compact`."""
        return f"{self.role} with {self.action}" if self.action else self.role


class PointAction(NamedTuple):
    """What the tracer does at a point, such as killing the server: a variant, and its level."""

    variant: str
    level: int = 0


class TracedStates:
    """The states that the variants of a space allow, and their plans.

    A server makes different calls when it leads, follows, starts or catches up, and during an operator's
    action. The plan of a state has one fault that traces the server, and the faults that bring the state
    about. The journal stores only plans, so `of` must recognise the states of whatever `plan` returns.
    """

    def __init__(self, space: Space):
        self._space = space
        endpoints = space.cluster.endpoints(space.subject.parsed.system)
        self._servers = [name for name in space.members if name in endpoints] or space.members
        self._has_roles = space.has_leader and len(self._servers) > 1

        drawn = [space.choices[name].variant for name in space.variants]
        self._operator_actions = [
            variant.name for variant in drawn if variant.is_action and space.fits_any_server(variant.name)
        ]
        self._kill = next((variant.name for variant in drawn if variant.measures == RESTART), "")
        power_cuts = [variant for variant in drawn if POWER in space.choices[variant.name].kind.disables]
        self._power_cut = next((variant.name for variant in power_cuts if not variant.is_outage), "")

        swept = [choice.variant for choice in space.choices.values() if choice.variant.in_sweep]
        self._acting = [variant for variant in swept if variant.in_sweep != LISTS]
        self.listing = PointAction(next((variant.name for variant in swept if variant.in_sweep == LISTS), ""))
        """What only lists the points."""

    def groups(self) -> Iterator[tuple[TracedState, ...]]:
        """Yield the states whose points are listed in one episode; none if the search has no sweep."""
        if not self.listing.variant or not self._acting:
            return
        restarting = [name for name in self._operator_actions if self._space.takes_down(name)]
        quiet = [name for name in self._operator_actions if name not in restarting]
        roles = (LEADING, FOLLOWING) if self._has_roles else (SERVING,)
        for role in roles:
            yield TracedState(role), *(TracedState(role, name) for name in quiet)
        if self._kill:
            yield (TracedState(RESTARTING),)
        for name in restarting:
            yield (TracedState(RESTARTING, name),)
        if self._kill and len(self._servers) > 1:  # last, as its burst would change the rest of a chain
            yield (TracedState(CATCHING_UP),)

    def point_actions(self, state: TracedState) -> list[PointAction]:
        """Return what can be done at a state's points. A power cut needs a node's name, and a calm node."""
        can_cut_power = self._power_cut and state.role in (FOLLOWING, SERVING)
        return [
            PointAction(variant.name, level)
            for variant in self._acting
            if can_cut_power or variant.in_sweep != BEFORE_POWER_CUT
            for level in range(len(variant.levels))
        ]

    def plan(
        self,
        states: Sequence[TracedState],
        action: PointAction,
        parameters: ExtraParameters = (),
        attempt: int = 0,
    ) -> FaultPlan:
        """Return the plan of some states in turn; each attempt has another node, and more time."""
        node = self._servers[-1 - attempt % len(self._servers)]
        stretch = 1 + attempt / 2
        faults: list[DrawnFault] = []
        at_ms = self._space.pace.before_ms + LEAD_MS
        for state in states:
            tracing = DrawnFault(
                at_ms=at_ms,
                for_ms=WINDOW_MS,
                variant=action.variant,
                level=action.level,
                nodes=LEADER if state.role == LEADING else (node,),
                number=0,
                extra_parameters=parameters,
            )
            faults += self._faults(state, tracing, stretch)
            at_ms = max(fault.end_ms for fault in faults) + GAP_MS
        numbered = tuple(fault._replace(number=number) for number, fault in enumerate(sorted(faults), 1))
        load = writing_load(self._space.subject) if states[0].role == CATCHING_UP else USUAL
        plan = FaultPlan(0, numbered, load=load)
        return plan._replace(duration_ms=self._space.needed_ms(plan))

    def of(self, plan: FaultPlan) -> Iterator[tuple[TracedState, DrawnFault]]:
        """Yield each state of one of these plans, with the fault that traces it."""
        for fault in plan.faults:
            if self._space.is_swept(fault):
                yield self._state_of(fault, plan), fault

    def _state_of(self, tracing: DrawnFault, plan: FaultPlan) -> TracedState:
        """Return the state that follows from a tracing's node, and from the fault that ends during it."""
        role = SERVING
        if self._has_roles:
            role = LEADING if tracing.nodes == LEADER else FOLLOWING
        causes = [fault for fault in plan.faults if tracing.at_ms < fault.end_ms < tracing.end_ms]
        if not causes:
            return TracedState(role)
        cause = causes[-1]
        if cause.variant == self._kill:
            return TracedState(CATCHING_UP if cause.for_ms > self._down_ms else RESTARTING)
        return TracedState(RESTARTING if self._space.takes_down(cause.variant) else role, cause.variant)

    def _faults(self, state: TracedState, tracing: DrawnFault, stretch: float) -> list[DrawnFault]:
        """Return the faults that bring a state about, and the tracing with the times that cover it."""
        template = tracing._replace(level=0, extra_parameters=())  # the other faults hit the same node
        faults = []
        starts_again = state.role in (RESTARTING, CATCHING_UP)
        start_ms = (
            round(stretch * (WINDOW_MS + SLOWDOWN * self._space.pace.restart_ms)) if starts_again else 0
        )
        if state.action:
            action = self._operator_action(state.action, template, stretch)
            faults.append(action)
            tracing = tracing._replace(for_ms=action.for_ms + 2 * GAP_MS + start_ms)
        elif starts_again:
            kill = self._killing(state, template)
            faults.append(kill)
            catch_up_ms = 2 * WINDOW_MS if state.role == CATCHING_UP else 0
            tracing = tracing._replace(at_ms=kill.end_ms - GAP_MS, for_ms=GAP_MS + start_ms + catch_up_ms)
        if self._space.choices[tracing.variant].variant.in_sweep == BEFORE_POWER_CUT:
            power_cut = template._replace(
                variant=self._power_cut,
                at_ms=tracing.end_ms + SYNCED_MS,
                for_ms=self._space.shortest_ms(self._power_cut),
            )
            faults.append(power_cut)
            tracing = tracing._replace(for_ms=power_cut.end_ms - tracing.at_ms)
        return [*faults, tracing]

    def _operator_action(self, name: str, template: DrawnFault, stretch: float) -> DrawnFault:
        """Return an action on the traced node alone, which starts once the tracer is there."""
        usual_node_count = self._space.choices[name].variant.count(len(self._space.members))
        for_ms = round(stretch * self._space.shortest_ms(name) / usual_node_count)
        return template._replace(variant=name, for_ms=for_ms).moved(GAP_MS)

    def _killing(self, state: TracedState, template: DrawnFault) -> DrawnFault:
        """Return the kill before a start. A node that is to catch up misses a burst of load."""
        kill = template._replace(variant=self._kill, for_ms=self._down_ms)
        if state.role == CATCHING_UP:
            return kill._replace(for_ms=kill.for_ms + BURST_MS, burst=self._space.subject.draws_load)
        return kill

    @property
    def _down_ms(self) -> int:
        return max(2 * GAP_MS, self._space.shortest_ms(self._kill))
