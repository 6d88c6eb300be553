# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The states in which a sweep traces a server, and the plans that bring it into them. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from ....module_utils.fault import POWER
from ....module_utils.fault_variant import BEFORE_POWER_CUT, BEFORE_RESTART, RESTART
from ....module_utils.faults.crash_point import is_repeatable
from ....module_utils.tracing.hits import START, Hit
from ..durations import needed_ms
from ..fault_plan import LEADER, USUAL, DrawnFault, ExtraParameters, FaultPlan
from ..first_start import SYNC_FIRST
from ..fitting import fits
from ..loads import BURST_MS, writing_load
from ..series import point_parameters
from ..space import Space

LEADING = "leader"
FOLLOWING = "follower"
SERVING = "server"
"""The role of the only server, or of one in a system without a leader."""
RESTARTING = "restarting"
CATCHING_UP = "catching up"
ROLES = (LEADING, FOLLOWING, SERVING, RESTARTING, CATCHING_UP)

LEAD_MS = 1000
"""The load before the first fault."""
WINDOW_MS = 2500
"""For how long a server is traced for one point under the load alone."""
CATCH_UP_MS = 5000
"""The further time for a server that has missed a burst."""
GAP_MS = 400
"""The time between two steps of a plan."""
SLOWDOWN = 3
"""A traced server takes so many times as long to start."""
SERIES_HITS = 20
"""A series gets the time for about so many hits."""
HIT_MS = 300
"""The time of one hit, besides the restart."""
MIN_SERIES_MS = 12_000
MAX_SERIES_MS = 45_000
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
    action. A series restarts its server and repeats most actions by itself. The other states need a fault
    of their own in the plan, and so does every state if the plan has only one point.

    The journal stores only plans, so `state_of` must recognise the state of whatever is planned here.
    """

    def __init__(self, space: Space):
        self._space = space
        system = space.system
        endpoints = space.cluster.endpoints(system)
        self.servers = [name for name in space.members if name in endpoints] or space.members
        self._has_roles = space.has_leader and len(self.servers) > 1
        self.usual = TracedState(FOLLOWING if self._has_roles else SERVING)
        """The state of a named server under load."""

        drawn = [space.choices[name].variant for name in space.variants]
        actions = {
            variant.levels[0]["name"]: variant.name
            for variant in drawn
            if variant.is_action and space.fits_any_server(variant.name)
        }
        self.repeated = {
            name: variant
            for name, variant in actions.items()
            if is_repeatable(space.cluster.actions[system][name])
        }
        """The variants of the actions that a series repeats, by the actions' names."""
        self._other_actions = [variant for name, variant in actions.items() if name not in self.repeated]
        self.kill = next((variant.name for variant in drawn if variant.measures == RESTART), "")
        power_cuts = [variant for variant in drawn if POWER in space.choices[variant.name].kind.disables]
        self._power_cut = next((variant.name for variant in power_cuts if not variant.is_outage), "")
        self._acting = [choice.variant for choice in space.choices.values() if choice.variant.in_sweep]

    def of_series(self) -> list[TracedState]:
        """Return the states in which a series begins; none if the search has no sweep."""
        if not self._acting:
            return []
        states = [self.usual]
        if self.kill and len(self.servers) > 1:
            states.append(TracedState(CATCHING_UP))
        if self._has_roles:
            states.append(TracedState(LEADING))
        return states + [self._during(variant, self.usual.role) for variant in self._other_actions]

    def is_plain(self, state: TracedState) -> bool:
        """Return whether a state needs nothing but the load."""
        return state in (self.usual, TracedState(LEADING))

    def point_actions(self, state: TracedState) -> list[PointAction]:
        """Return what can be done at a state's points. A power cut needs a node's name, and a calm node."""
        can_cut_power = self._power_cut and state == self.usual
        actions = []
        for variant in self._acting:
            if can_cut_power or variant.in_sweep != BEFORE_POWER_CUT:
                actions += [PointAction(variant.name, level) for level in range(len(variant.levels))]
        return actions

    def state_of(self, tracing: DrawnFault, plan: FaultPlan) -> TracedState:
        """Return the state that follows from a tracing's node, and from the fault that begins with it."""
        role = LEADING if self._has_roles and tracing.nodes == LEADER else self.usual.role
        for fault in plan.faults:
            if self._space.choices[fault.variant].variant.is_action:
                return self._during(fault.variant, role)
            if fault.variant == self.kill and fault.at_ms < tracing.at_ms:
                return TracedState(CATCHING_UP if fault.for_ms > BURST_MS else RESTARTING)
        return TracedState(role)

    def state_at(self, hit: Hit, began_in: TracedState) -> TracedState:
        """Return the state of the server at one hit of a series."""
        if not self.is_plain(began_in):
            return began_in
        if hit.phase == START:
            return TracedState(RESTARTING)
        role = LEADING if hit.led and self._has_roles else self.usual.role
        return TracedState(role, self.repeated.get(hit.action, ""))

    def series_ms(self, actions: Sequence[str], hits: int = SERIES_HITS) -> int:
        """Return the length of a series with so many hits. An action starts only if it has time to end."""
        full_ms = min(max(SERIES_HITS * (HIT_MS + self._space.pace.restart_ms), MIN_SERIES_MS), MAX_SERIES_MS)
        action_ms = max((self._action_ms(self.repeated[name]) for name in actions), default=0)
        one_round_ms = self._start_ms + 2 * GAP_MS * len(actions)
        return max(full_ms * hits // SERIES_HITS, one_round_ms) + action_ms

    def series_plan(
        self, state: TracedState, action: PointAction, node: str, parameters: ExtraParameters, for_ms: int
    ) -> FaultPlan:
        """Return the plan of a series."""
        if state.role == CATCHING_UP:
            for_ms += CATCH_UP_MS
        if longest_s := self._space.subject.search.longest_fault:
            for_ms = min(for_ms, round(1000 * longest_s))
        return self._plan(state, self._faults(state, self._tracing(state, action, node, parameters, for_ms)))

    def point_plan(self, state: TracedState, action: PointAction, node: str, hit: Hit) -> FaultPlan | None:
        """Return the plan that acts at just one point; None if the search may not bring its state about."""
        if state == TracedState(RESTARTING) and not self.kill:
            return None
        parameters = point_parameters({"point": hit.point, "occurrence": hit.occurrence})
        for_ms = {RESTARTING: self._start_ms, CATCHING_UP: self._start_ms + CATCH_UP_MS}.get(
            state.role, GAP_MS if state.action else WINDOW_MS
        )
        faults = self._faults(state, self._tracing(state, action, node, parameters, for_ms))
        if self.kill and self._space.choices[action.variant].variant.in_sweep == BEFORE_RESTART:
            tracing = faults[-1]
            at_ms = tracing.end_ms + GAP_MS + self._space.pace.restart_ms
            faults.append(DrawnFault(at_ms, self._down_ms, self.kill, 0, tracing.nodes, 0))
        return self._plan(state, faults)

    def with_leader_removed(self, plan: FaultPlan) -> FaultPlan:
        """Return the plan with a kill of the leader at its end, so that the traced node has to serve.

        That node may not be back by then. So a system that cannot survive an outage by itself is spared.
        """
        cluster = self._space.cluster
        is_spared = self._space.system in (*cluster.volatile, *cluster.with_recovery_step)
        if is_spared or not (self._has_roles and self.kill):
            return plan
        pace = self._space.pace
        at_ms = plan.duration_ms - pace.after_ms + pace.unsettled_ms
        for_ms = max(pace.beyond_failover.min_ms, self._down_ms)
        longer = plan.with_fault(DrawnFault(at_ms, for_ms, self.kill, 0, LEADER, len(plan.faults) + 1))
        longer = longer._replace(duration_ms=needed_ms(longer, self._space))
        return longer if fits(longer, self._space) and not self._space.is_outage(longer) else plan

    def _during(self, variant: str, role: str) -> TracedState:
        return TracedState(RESTARTING if self._space.takes_down(variant) else role, variant)

    def _tracing(
        self, state: TracedState, action: PointAction, node: str, parameters: ExtraParameters, for_ms: int
    ) -> DrawnFault:
        return DrawnFault(
            at_ms=self._space.pace.before_ms + LEAD_MS,
            for_ms=for_ms,
            variant=action.variant,
            level=action.level,
            nodes=LEADER if state.role == LEADING else (node,),
            number=0,
            extra_parameters=parameters,
        )

    def _plan(self, state: TracedState, faults: Sequence[DrawnFault]) -> FaultPlan:
        numbered = tuple(fault._replace(number=number) for number, fault in enumerate(sorted(faults), 1))
        load = writing_load(self._space.subject) if state.role == CATCHING_UP else USUAL
        plan = FaultPlan(0, numbered, load=load)
        return plan._replace(duration_ms=needed_ms(plan, self._space))

    def _faults(self, state: TracedState, tracing: DrawnFault) -> list[DrawnFault]:
        """Return the faults that bring a state about, and last the tracing, lengthened to cover them."""
        template = tracing._replace(level=0, extra_parameters=())  # the other faults hit the same node
        faults = []
        if state.action:
            action = template._replace(variant=state.action, for_ms=self._action_ms(state.action)).moved(
                GAP_MS
            )
            faults.append(action)
            tracing = tracing._replace(for_ms=GAP_MS + action.for_ms + tracing.for_ms)
        elif state.role in (RESTARTING, CATCHING_UP):
            kill = self._killing(state, template)
            faults.append(kill)
            tracing = tracing._replace(at_ms=kill.end_ms - GAP_MS, for_ms=GAP_MS + tracing.for_ms)
        if self._space.choices[tracing.variant].variant.in_sweep == BEFORE_POWER_CUT:
            power_cut = template._replace(
                variant=self._power_cut,
                at_ms=tracing.end_ms + SYNCED_MS,
                for_ms=self._space.shortest_ms(self._power_cut),
                extra_parameters=(SYNC_FIRST,),
            )
            faults.append(power_cut)
            tracing = tracing._replace(for_ms=power_cut.end_ms - tracing.at_ms)
        return [*faults, tracing]

    def _action_ms(self, variant: str) -> int:
        """Return the length of an action on one node."""
        usual_node_count = self._space.choices[variant].variant.count(len(self._space.members))
        return round(self._space.shortest_ms(variant) / usual_node_count)

    def _killing(self, state: TracedState, template: DrawnFault) -> DrawnFault:
        """Return the kill before a start. A node that is to catch up misses a burst of load."""
        kill = template._replace(variant=self.kill, for_ms=self._down_ms)
        if state.role == CATCHING_UP:
            return kill._replace(for_ms=kill.for_ms + BURST_MS, burst=self._space.subject.draws_load)
        return kill

    @property
    def _start_ms(self) -> int:
        return WINDOW_MS + SLOWDOWN * self._space.pace.restart_ms

    @property
    def _down_ms(self) -> int:
        return max(2 * GAP_MS, self._space.shortest_ms(self.kill))
