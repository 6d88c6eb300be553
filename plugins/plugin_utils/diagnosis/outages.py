# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Why requests have failed for too long. Pure."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, replace

from ...module_utils.load.schedule import NS
from ..inputs.printable import printable
from ..inputs.secrets import text_without_secrets
from ..judge.outages import longest, shares_of_load
from ..records.outage import Holding, Outage
from ..records.plan_faults import PlannedFault
from ..records.site_map import Flow
from ..site_map.roles import is_in
from . import places
from .diagnosis import Diagnosis, Topic
from .scene import Scene

NEARLY_ALL = 0.9
"""If more of the requests fail, no other host can have served its share."""
EDGE_S = 1.0
"""A change of a floating address may show so much later than its effect on the requests."""


@dataclass(frozen=True)
class _Case:
    """The longest outage of a run, the last `fault` that was active in it, and the `node` which that hit."""

    scene: Scene
    outage: Outage
    fault: PlannedFault
    node: str
    seen: str
    """A sentence on the requests that failed or were slow."""

    @property
    def hit_units(self) -> list[str]:
        """The units at which the fault was aimed; none if it hit the whole host."""
        return self.scene.hit_units(self.fault, self.node)


def diagnose_outage(scene: Scene) -> Diagnosis | None:
    """Explain the longest outage of a run; None if it had none."""
    outage = longest(scene.results.outages)
    if outage is None:
        return None
    _share, seen = _requests_in(scene, outage)
    if outage.began_before or not (outage.during or outage.after):
        return Diagnosis(title="The site fails without any fault", why=[seen])
    fault = scene.plan.fault(outage.during[-1] if outage.during else outage.after)
    if outage.after:
        return _after_the_heal(scene, outage, seen)
    case = _Case(scene, outage, fault, scene.hit_node(fault), seen)
    return _of_floating_address(case) or _of_balancer(case) or _of_single_host(case) or _as_seen(case)


def _requests_in(scene: Scene, outage: Outage, of_whole_load: bool = False) -> tuple[float, str]:
    """Return the share of an outage's requests that failed or were slow, and a sentence on them.

    An outage is about either the new or the kept connections of a load; the whole load has both.
    """
    clients = [client for client, title in shares_of_load(scene.plan).items() if title == outage.load]
    title = outage.load
    if of_whole_load and title:
        parts = [part for part in scene.plan.load if part.is_url]
        title = next(part.name for part in parts if part.clients[0].name in clients)
        clients = [part.clients[0].name for part in parts if part.name == title]
    slow = f"took over {scene.plan.outage.slow_s:g} s"
    problems = Counter[str]()
    due = 0
    for operation in scene.records.operations:
        is_of_load = not outage.load or operation.client in clients
        if not (is_of_load and outage.from_s <= operation.intended_ns / NS <= outage.to_s):
            continue
        due += 1
        if not operation.answered:
            problems[operation.error or "no answer"] += 1
        elif ((operation.complete_ns or 0) - operation.intended_ns) / NS > scene.plan.outage.slow_s:
            problems[slow] += 1
    length = outage.length_words("at least")
    if not problems:
        return 1.0, f"The load was held up for {length}."
    share = problems.total() / due
    ((problem, count),) = problems.most_common(1)
    how_many = "All" if problems.total() == due else f"{min(round(100 * share), 99)} % of the"
    requests = f"requests ({title})" if title else "requests"
    if problem == slow:
        return (
            share,
            f"{how_many} {requests} {slow}{' or failed' if len(problems) > 1 else ''}, for {length}.",
        )
    failed = "failed or were slow" if slow in problems else "failed"
    mostly = "" if count == problems.total() else "most often: "
    error = printable(text_without_secrets(problem), 100)
    return share, f"{how_many} {requests} {failed} for {length} ({mostly}{error})."


def _after_the_heal(scene: Scene, outage: Outage, seen: str) -> Diagnosis:
    holdings = scene.results.holdings
    moves = [one for one in holdings if outage.from_s - EDGE_S <= one.from_s <= outage.to_s]
    why = "The outage began only after the fault had ended"
    if moves:
        why += f", and {scene.names(moves[-1].node)} took {moves[-1].address} meanwhile"
    return Diagnosis(
        title="The site goes down after the fault has ended",
        why=[f"{why}.", seen],
        where=places.of_word(scene, moves[-1].node, [moves[-1].address]) if moves else [],
        topic=Topic.SLOW_FAILOVER,
    )


def _of_floating_address(case: _Case) -> Diagnosis | None:
    """Explain an outage in which the fault has hit the holder of the load's address.

    The address has to move only if the fault has hit the entrance: the whole host, or the unit that answers.
    """
    scene = case.scene
    start_s, end_s = scene.window(case.fault)
    until_s = min(case.outage.to_s, end_s)
    for flow in (flow for flow in scene.site_map.flows if flow.is_load and flow.via):
        holdings = [one for one in scene.results.holdings if one.address == flow.via]
        own = (one for one in holdings if one.node == case.node)
        held = next((one for one in own if one.from_s <= start_s <= one.to_s + EDGE_S), None)
        if held is None:
            continue
        others = (one for one in holdings if one.node != case.node)
        if successor := next((one for one in others if one.to_s > start_s and one.from_s < until_s), None):
            return _of_takeover(case, flow, successor)
        if not case.hit_units or flow.callee.unit in case.hit_units:
            return _without_takeover(case, held)
    return None


def _without_takeover(case: _Case, held: Holding) -> Diagnosis:
    scene = case.scene
    has_kept = held.to_s + EDGE_S >= min(case.outage.to_s, scene.window(case.fault)[1])
    what = f"{scene.names(held.node)} {'kept' if has_kept else 'lost'} {held.address}"
    return Diagnosis(
        title=f"No other host takes {held.address} over",
        cause=f"{held.address} does not move",
        why=[f"{what} {scene.during(case.fault)}, and no other host took it.", case.seen],
        log=scene.first_error(scene.units_on(held.node), scene.window(case.fault)[0])
        if case.hit_units
        else "",
        where=places.of_word(scene, held.node, [held.address]),
        topic=Topic.ADDRESS_STAYS,
    )


def _of_takeover(case: _Case, entrance: Flow, successor: Holding) -> Diagnosis | None:
    """Explain an outage in which the address has moved; None if it was mostly due to something else."""
    scene = case.scene
    start_s = scene.window(case.fault)[0]
    host = scene.names(successor.node)
    where = places.of_word(scene, successor.node, [successor.address])
    took = f"{host} took {successor.address} over after {successor.from_s - start_s:.1f} s"
    if successor.from_s < start_s:
        took = f"{host} already had {successor.address} too"
    if not case.outage.is_cut_short:
        if successor.from_s - start_s < case.outage.length_s / 2:
            return None
        return Diagnosis(
            title="A failover takes too long",
            why=[f"{took}.", case.seen],
            where=where,
            topic=Topic.SLOW_FAILOVER,
        )
    return Diagnosis(
        title=f"The standby takes {successor.address} over, but does not serve",
        cause=f"{successor.address} moves in vain",
        why=[f"{took}{_about_successor(case, entrance, successor)}.", case.seen],
        log=scene.first_error(scene.units_on(successor.node), start_s),
        where=where,
        topic=Topic.BAD_TAKEOVER,
    )


def _about_successor(case: _Case, entrance: Flow, successor: Holding) -> str:
    """Return a clause on what sets a new holder apart: it lacks the port, or has been a holder before."""
    maps = case.scene.records.maps
    if maps and successor.node in maps.before.running:
        ports = {one.port for one in maps.before.listeners if one.end.host == successor.node}
        if entrance.port not in ports and not case.scene.plan.site.managed_on(successor.node):
            return f"; before the fault, nothing listened on its port {entrance.port}"
    earlier = (one for one in case.scene.results.holdings if one.to_s < successor.from_s)
    if any((one.node, one.address) == (successor.node, successor.address) for one in earlier):
        return "; it had already taken and released that address earlier in this run"
    return ""


def _of_balancer(case: _Case) -> Diagnosis | None:
    """Explain an outage of some requests, if another host spreads them over the hit one and further ones."""
    scene = case.scene
    way = [flow for flow in scene.site_map.flows if flow.grows and flow.caller.host and not flow.is_load]
    # If new and kept connections take turns, so may the hosts, and one kind then always meets the same host.
    share, seen = _requests_in(scene, case.outage, of_whole_load=True)
    for flow in (flow for flow in way if flow.callee.host == case.node != flow.caller.host):
        caller = flow.caller
        alike = (one for one in way if (one.caller.host, one.callee.unit) == (caller.host, flow.callee.unit))
        hosts = sorted({one.callee.host for one in alike})
        if len(hosts) == 1 or share >= NEARLY_ALL:
            continue
        # The map does not know the program behind short connections of root.
        balancer = scene.label(caller.host, caller.unit) if caller.unit else scene.names(caller.host)
        backend = scene.label(case.node, flow.callee.unit)
        address = next(node.address for node in scene.plan.nodes if node.name == case.node)
        return Diagnosis(
            title=f"A share of the requests fails while one {backend} is out",
            cause=f"{balancer} to {backend}",
            why=[
                f"{balancer} spreads the requests over {backend} on {scene.names(*hosts)}.",
                _with_time(replace(case, seen=seen)),
            ],
            where=places.of_word(scene, caller.host, [address, case.node]),
            topic=Topic.SHARE_FAILS,
        )
    return None


def _of_single_host(case: _Case) -> Diagnosis | None:
    """Explain an outage of a unit on the way of the requests that runs on only one host."""
    scene = case.scene
    for group in scene.plan.site.peer_groups:
        is_hit = list(group.nodes) == [case.node] and (not case.hit_units or group.unit in case.hit_units)
        is_needed = any(flow.grows and is_in(flow.callee, group) for flow in scene.site_map.flows)
        others = [one for one in scene.plan.site.groups if one.unit == group.unit and one.name != group.name]
        name = scene.label(case.node, group.unit)
        if is_hit and is_needed and not any(scene.label(one.nodes[0], one.unit) == name for one in others):
            return Diagnosis(
                title=f"Nothing can take over from {name}",
                cause=f"only one {name}",
                why=[
                    f"Requests go to {name}, which runs only on {scene.names(case.node)}.",
                    _with_time(case),
                ],
                topic=Topic.SINGLE_HOST,
            )
    return None


def _as_seen(case: _Case) -> Diagnosis:
    scene = case.scene
    why = [_with_time(case)]
    takeover = scene.records.maps.takeover if scene.records.maps else None
    if takeover and takeover.host:
        why.append(f"{scene.names(takeover.host)} took over after {takeover.after_s:.0f} s.")
    elif not case.outage.is_cut_short:
        why.append("The site then served again by itself.")
    return Diagnosis(
        title="The site does not serve again by itself"
        if case.outage.is_cut_short
        else "An outage is too long",
        why=why,
        where=hit_configuration(scene, case.fault),
        topic=Topic.SLOW_FAILOVER,
    )


def _with_time(case: _Case) -> str:
    when = case.scene.during(case.fault)
    return f"{when[0].upper()}{when[1:]}, {case.seen[0].lower()}{case.seen[1:]}"


def hit_configuration(scene: Scene, fault: PlannedFault) -> list[str]:
    """Return the tasks that configure the unit which a fault has hit, or whose active host it has."""
    for node in fault.targets:
        roles = (role for role in scene.plan.site.roles.values() if role.node == node)
        units = scene.hit_units(fault, node) or [scene.plan.site.group(role.group).unit for role in roles]
        if units:
            return places.of_configuration(scene, node, units[0])
    return []
