# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Why requests have failed for too long. Pure.

A fact is named as the cause only if it has lasted as long as the outage. Otherwise the diagnosis follows a
request to the last hop that has failed.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from ...module_utils.words import listed
from ..judge.holdings import overlaps
from ..records.outage import Holding, Outage
from ..records.plan_faults import PlannedFault
from ..records.site_map import Flow
from ..site_map.roles import is_in
from . import places
from .diagnosis import Diagnosis, Topic
from .down_unit import DownUnit
from .failed_requests import FailedRequests, requests_in
from .lasting import answering_again_s, explains, out_until_s
from .request_path import FailedHop, behind_entrance, last_failed_hop, log_period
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
    requests: FailedRequests
    out_until_s: float
    """Until when the fault kept what it had hit from working."""
    failed_hop: FailedHop | None

    @property
    def hit_units(self) -> list[str]:
        """The units at which the fault was aimed; none if it hit the whole host."""
        return self.scene.hit_units(self.fault, self.node)

    @property
    def was_out_throughout(self) -> bool:
        """Whether what the fault has hit was out for as long as the outage lasted."""
        return explains(self.outage, self.out_until_s)


def diagnose_outage(scene: Scene, outage: Outage) -> Diagnosis:
    """Explain an outage of a run."""
    requests = requests_in(scene, outage)
    hop = last_failed_hop(scene, outage)
    if outage.began_before or not (outage.during or outage.after):
        return _with_hop(scene, Diagnosis(title="The site fails without any fault", why=[requests.seen]), hop)
    if outage.after:
        diagnosis = _of_shared_address(scene, outage, requests.seen)
        return diagnosis or _with_hop(scene, _after_the_heal(scene, outage, requests.seen), hop)
    fault = scene.plan.fault(outage.during[-1])
    node = scene.hit_node(fault)
    case = _Case(scene, outage, fault, node, requests, out_until_s(scene, fault, outage), hop)
    for flow in _only_entrances(case):
        entrance = DownUnit(scene, node, flow.callee.unit, outage.to_s)
        case = replace(case, out_until_s=min(case.out_until_s, answering_again_s(scene, fault, entrance)))
    if diagnosis := _of_floating_address(case) or _of_lone_holder(case):
        return diagnosis
    if diagnosis := _of_balancer(case) or _of_single_host(case):
        return diagnosis
    relief = _early_relief(case)
    return _after_relief(case, relief) if relief else _as_seen(case)


def _with_hop(scene: Scene, diagnosis: Diagnosis, hop: FailedHop | None) -> Diagnosis:
    """Return a diagnosis without a cause, with the log and the tasks of the last hop that has failed."""
    if hop is None:
        return diagnosis
    name = f"{scene.label(hop.node, hop.unit)} on {scene.names(hop.node)}"
    update = {
        "why": [*diagnosis.why, f"The last unit on the request path that logged errors then is {name}."],
        "log": scene.quote(hop.node, hop.unit, hop.line.at_s, hop.line.text),
        "where": places.first_few([*places.of_configuration(scene, hop.node, hop.unit), *diagnosis.where]),
    }
    return diagnosis.model_copy(update=update)


def two_holders(scene: Scene, address: str, nodes: Sequence[str], from_s: float, why: list[str]) -> Diagnosis:
    """Return the diagnosis that some nodes had one address at once, from some time on."""
    return Diagnosis(
        title=f"Two hosts have {address} at once",
        cause=f"two holders of {address}",
        why=why,
        log=scene.first_error(places.keepers_of(scene, address, *nodes), from_s - EDGE_S),
        where=places.of_address(scene, nodes[0], address),
        topic=Topic.TWO_HOLDERS,
    )


def _of_shared_address(scene: Scene, outage: Outage, seen: str) -> Diagnosis | None:
    """Explain an outage after a fault, throughout which two hosts had the load's address."""
    entrances = {flow.via for flow in scene.site_map.flows if flow.is_load}
    for address, old, new, period in overlaps(scene.results.holdings):
        if address in entrances and period.from_s <= outage.from_s + EDGE_S and explains(outage, period.to_s):
            both = f"After the fault had ended, {scene.names(old, new)} both had {address}."
            return two_holders(scene, address, [old, new], period.from_s, [both, seen])
    return None


def _after_the_heal(scene: Scene, outage: Outage, seen: str) -> Diagnosis:
    holdings = scene.results.holdings
    moves = [one for one in holdings if outage.from_s - EDGE_S <= one.from_s <= outage.to_s]
    why = "The outage began only after the fault had ended"
    if moves:
        why += f", and {scene.names(moves[-1].node)} took {moves[-1].address} meanwhile"
    return Diagnosis(
        title="The site goes down after the fault has ended",
        why=[f"{why}.", seen],
        where=places.of_address(scene, moves[-1].node, moves[-1].address) if moves else [],
        topic=Topic.SLOW_FAILOVER,
    )


def _early_relief(case: _Case) -> str:
    """Return a sentence on what made up for the fault long before the outage ended; empty if nothing did."""
    scene = case.scene
    start_s = scene.window(case.fault)[0]
    running = "The fault was over"
    if case.hit_units:
        running = f"{scene.units_were(case.fault, case.node)} running"
    reliefs = [(case.out_until_s, running)]
    for flow in _entrances_hit(case):
        if successor := _successor(case, flow):
            reliefs.append((successor.from_s, f"{scene.names(successor.node)} had taken {flow.via} over"))
    takeover = scene.records.maps.takeover if scene.records.maps else None
    if takeover and takeover.host:
        reliefs.append((start_s + takeover.after_s, f"{scene.names(takeover.host)} had taken over"))
    at_s, words = min(reliefs)
    if explains(case.outage, at_s):
        return ""
    if at_s <= start_s:
        return f"{words} from the start."
    return f"{words} after {at_s - start_s:.1f} s."


def _after_relief(case: _Case, relief: str) -> Diagnosis:
    """Explain an outage that has outlasted its trigger, by the last hop that has failed."""
    scene = case.scene
    diagnosis = Diagnosis(title="The outage lasts longer than its trigger", why=[relief, case.requests.seen])
    hop = case.failed_hop
    if hop:
        diagnosis = _with_hop(scene, diagnosis, hop)
    else:
        diagnosis.why.append("No unit on the request path logged an unusual error then.")
        diagnosis.where = hit_configuration(scene, case.fault)  # a unit may run long before it serves
    behind = behind_entrance(scene)
    # An entrance that answers only reports the failure of what lies behind it.
    if case.requests.were_answered and behind and (hop is None or hop.is_entrance):
        names = listed([scene.label(one.nodes[0], one.unit) for one in behind])
        diagnosis.why.append(f"The requests got answers, and their next hop is {names}.")
        first = places.of_configuration(scene, behind[0].nodes[0], behind[0].unit)
        diagnosis.where = places.first_few([*first, *diagnosis.where])
    return diagnosis


def _entrances_hit(case: _Case) -> list[Flow]:
    """Return the load's flows to a floating address that the hit node had when the fault came."""
    flows = (flow for flow in case.scene.site_map.flows if flow.is_load and flow.via)
    return [flow for flow in flows if _held(case, flow)]


def _only_entrances(case: _Case) -> list[Flow]:
    """Return the load's flows that only the hit node can have answered."""
    flows = [flow for flow in case.scene.site_map.flows if flow.is_load]
    if len({(flow.via or flow.callee.host, flow.callee.unit) for flow in flows}) > 1:
        return []  # an answer may be that of another entrance
    floating = [flow for flow in _entrances_hit(case) if not _successor(case, flow)]
    fixed = [flow for flow in flows if not flow.via and flow.callee.host == case.node and case.hit_units]
    return [*floating, *fixed]


def _held(case: _Case, entrance: Flow) -> Holding | None:
    """Return the period in which the hit node had an address, if it had that when the fault came."""
    start_s = case.scene.window(case.fault)[0]
    own = (one for one in case.scene.results.holdings if (one.address, one.node) == (entrance.via, case.node))
    return next((one for one in own if one.from_s <= start_s <= one.to_s + EDGE_S), None)


def _successor(case: _Case, entrance: Flow) -> Holding | None:
    """Return the first period in which another host had an address, during both the fault and the outage."""
    start_s, end_s = case.scene.window(case.fault)
    until_s = min(case.outage.to_s, end_s)
    holdings = (one for one in case.scene.results.holdings if one.address == entrance.via)
    others = (one for one in holdings if one.node != case.node)
    return next((one for one in others if one.to_s > start_s and one.from_s < until_s), None)


def _of_floating_address(case: _Case) -> Diagnosis | None:
    """Explain an outage in which the fault has hit the holder of the load's address.

    The address has to move only if the fault has hit the entrance: the whole host, or the unit that answers.
    """
    for flow in _entrances_hit(case):
        if successor := _successor(case, flow):
            # No takeover helps if the requests also need a unit that only the hit host has.
            return _of_single_host(case) or _of_takeover(case, flow, successor)
        held = _held(case, flow)
        if held and (not case.hit_units or flow.callee.unit in case.hit_units):
            return _without_takeover(case, held)
    return None


def _of_lone_holder(case: _Case) -> Diagnosis | None:
    """Explain an outage until the heal, throughout which a cut standby had the load's address too."""
    scene = case.scene
    outage = case.outage
    is_cut_off = bool(case.fault.nodes.get(case.node, {}).get("blocked"))
    if not (is_cut_off and outage.until_heal):
        return None
    entrances = {flow.via for flow in scene.site_map.flows if flow.is_load}
    start_s = scene.window(case.fault)[0]
    for address, old, new, period in overlaps(scene.results.holdings):
        has_taken_it = address in entrances and new == case.node and start_s <= period.from_s
        has_lasted = period.from_s <= outage.from_s + EDGE_S and explains(outage, period.to_s)
        if has_taken_it and has_lasted:
            took = f"{scene.names(new)} took {address} after {period.from_s - start_s:.1f} s"
            return Diagnosis(
                title=f"A host that is cut off takes {address} too",
                cause=f"{address} moves to a host that is cut off",
                why=[f"{took} of the fault, although {scene.names(old)} kept it.", case.requests.seen],
                where=places.of_address(scene, new, address),
                topic=Topic.LONE_HOLDER,
            )
    return None


def _without_takeover(case: _Case, held: Holding) -> Diagnosis | None:
    """Explain an outage in which the address has not moved; None if its holder served again much sooner."""
    scene = case.scene
    unserved_until_s = case.out_until_s
    # The last look at an address comes a moment before the last request.
    if held.to_s + EDGE_S < case.outage.to_s:  # nothing answers until some host has the address again
        later = (one for one in scene.results.holdings if one.address == held.address)
        taken_s = min((one.from_s for one in later if one.to_s > held.to_s), default=case.outage.to_s)
        unserved_until_s = max(unserved_until_s, taken_s)
    if not explains(case.outage, unserved_until_s):
        return None
    has_kept = held.to_s + EDGE_S >= min(case.outage.to_s, scene.window(case.fault)[1])
    what = f"{scene.names(held.node)} {'kept' if has_kept else 'lost'} {held.address}"
    return Diagnosis(
        title=f"No other host takes {held.address} over",
        cause=f"{held.address} does not move",
        why=[f"{what} {scene.during(case.fault)}, and no other host took it.", case.requests.seen],
        log=_log_of_holder(case, held, case.hit_units) if case.hit_units else "",
        where=places.of_address(scene, held.node, held.address),
        topic=Topic.ADDRESS_STAYS,
    )


def _log_of_holder(case: _Case, holding: Holding, units: Sequence[str]) -> str:
    """Return what some units of a holder, or those that keep its address, have logged about the outage."""
    scene = case.scene
    suspects = [(holding.node, unit) for unit in units if scene.group(holding.node, unit)]
    suspects += places.keepers_of(scene, holding.address, holding.node)
    return scene.first_error(suspects, *log_period(scene, case.outage))


def _of_takeover(case: _Case, entrance: Flow, successor: Holding) -> Diagnosis | None:
    """Explain an outage in which the address has moved; None if it was mostly due to something else."""
    scene = case.scene
    start_s = scene.window(case.fault)[0]
    host = scene.names(successor.node)
    where = places.of_address(scene, successor.node, successor.address)
    took = f"{host} took {successor.address} over after {successor.from_s - start_s:.1f} s"
    if successor.from_s < start_s:
        took = f"{host} already had {successor.address} too"
    if not case.outage.is_cut_short:
        if not explains(case.outage, successor.from_s):
            return None
        return Diagnosis(
            title="A failover takes too long",
            why=[f"{took}.", case.requests.seen],
            where=where,
            topic=Topic.SLOW_FAILOVER,
        )
    if not _is_to_blame(case, successor):
        return None
    return Diagnosis(
        title=f"The standby takes {successor.address} over, but does not serve",
        cause=f"{successor.address} moves in vain",
        why=[f"{took}{_about_successor(case, entrance, successor)}.", case.requests.seen],
        log=_log_of_holder(case, successor, [entrance.callee.unit]),
        where=where,
        topic=Topic.BAD_TAKEOVER,
    )


def _is_to_blame(case: _Case, successor: Holding) -> bool:
    """Return whether an outage that went on after a takeover lay with the new holder, and not behind it."""
    if not explains(case.outage, successor.to_s):
        return False
    hop = case.failed_hop
    has_failed_behind = hop is not None and not hop.is_entrance
    if not case.requests.were_answered:
        # Any hop may complain once, about the connections that the takeover has broken.
        return not (hop and has_failed_behind and explains(case.outage, hop.until_s))
    # The new holder answers. It is only to blame if the site serves as soon as the old one is back.
    return not has_failed_behind and not case.outage.until_end and case.was_out_throughout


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
    if not case.was_out_throughout:
        return None
    scene = case.scene
    way = [flow for flow in scene.site_map.flows if flow.grows and flow.caller.host and not flow.is_load]
    # If new and kept connections take turns, so may the hosts, and one kind then always meets the same host.
    requests = requests_in(scene, case.outage, of_whole_load=True)
    for flow in (flow for flow in way if flow.callee.host == case.node != flow.caller.host):
        caller = flow.caller
        alike = (one for one in way if (one.caller.host, one.callee.unit) == (caller.host, flow.callee.unit))
        hosts = sorted({one.callee.host for one in alike})
        if len(hosts) == 1 or requests.share >= NEARLY_ALL:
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
                _with_time(case, requests),
            ],
            where=places.of_word(
                scene, caller.host, [address, case.node], [caller.unit] if caller.unit else []
            ),
            topic=Topic.SHARE_FAILS,
        )
    return None


def _of_single_host(case: _Case) -> Diagnosis | None:
    """Explain an outage of a unit on the way of the requests that runs on only one host."""
    if not case.was_out_throughout:
        return None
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
                    _with_time(case, case.requests),
                ],
                topic=Topic.SINGLE_HOST,
            )
    return None


def _as_seen(case: _Case) -> Diagnosis:
    """Describe an outage that has lasted as long as the fault's target was out."""
    scene = case.scene
    hop = case.failed_hop
    why = [_with_time(case, case.requests)]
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
        log=scene.quote(hop.node, hop.unit, hop.line.at_s, hop.line.text) if hop else "",
        where=hit_configuration(scene, case.fault),
        topic=Topic.SLOW_FAILOVER,
    )


def _with_time(case: _Case, requests: FailedRequests) -> str:
    when = case.scene.during(case.fault)
    return f"{when[0].upper()}{when[1:]}, {requests.seen[0].lower()}{requests.seen[1:]}"


def hit_configuration(scene: Scene, fault: PlannedFault) -> list[str]:
    """Return the tasks that configure the unit which a fault has hit, or whose active host it has."""
    for node in fault.targets:
        roles = (role for role in scene.plan.site.roles.values() if role.node == node)
        units = scene.hit_units(fault, node) or [scene.plan.site.group(role.group).unit for role in roles]
        if units:
            return places.of_configuration(scene, node, units[0])
    return []
