# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ask a running twin which loads it takes, and watch how far each of them reaches."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Mapping, Sequence
from dataclasses import replace

from pydantic import TypeAdapter, ValidationError

from ...module_utils.cluster_view import ClusterView
from ..engine.hosts import Hosts
from ..engine.looking import Cartographer
from ..engine.trying_load import LoadTry
from ..records.site_map import SiteMap
from ..site_map.building import Addresses
from ..system.own_load import OwnLoad
from ..system.sent_load import what_is_sent
from .contains_search import find_contains
from .load_proposal import (
    MAX_ALTERNATIVES,
    Candidate,
    Entrance,
    HostName,
    Probe,
    as_load,
    candidates,
    entrances,
    rank_of,
)
from .running import ask_all, short_unit

MAX_WATCHED = 16
MAX_NAMES = 10
MAX_ORDERED_NAMES = 8
_NAMES = TypeAdapter(list[HostName])


def find_loads(
    system: str,
    cluster: ClusterView,
    hosts: Hosts,
    units: Mapping[str, list[str]],
    ordered: Sequence[str] = (),
) -> list[Candidate]:
    """Return the loads that a site takes, the best first; `units` has those of each host.

    If the site has `ordered` certificates for some names, a load verifies them.
    """
    observer = next(iter(cluster.observers))
    fixed = {address: name for name, address in (*cluster.observers.items(), *cluster.nodes.items())}
    addresses = Addresses(fixed, list(cluster.floating_addresses), [observer])
    cartographer = Cartographer(hosts, list(units), addresses, units)
    idle = cartographer.flows()
    tier_of = {host: " ".join(sorted(own)) for host, own in units.items() if own}
    tiers = {tier: [host for host in tier_of if tier_of[host] == tier] for tier in tier_of.values()}
    whole_names = [name for name in ordered if re.fullmatch(r"[a-z0-9.-]+", name)]
    names = list(dict.fromkeys([*whole_names[:MAX_ORDERED_NAMES], *_served_names(hosts, idle)]))
    probes = _probe(hosts, observer, entrances(idle, tiers, cluster.nodes), names)
    holders = [cluster.nodes[host] for own in idle.holders.values() for host in own]
    found = list(candidates(probes, holders, may_verify=bool(ordered)))
    found.sort(key=lambda one: rank_of(one, None, tier_of), reverse=True)
    if len(found) > 1:
        watched = [
            (one, cartographer.loaded(idle, _as_try(one, system, observer))) for one in found[:MAX_WATCHED]
        ]
        watched.sort(key=lambda pair: rank_of(pair[0], pair[1], tier_of), reverse=True)
        found = [candidate for candidate, _loaded in watched]
    for place, candidate in enumerate(found[: 1 + MAX_ALTERNATIVES]):
        if candidate.is_http and (request := _as_try(candidate, system, observer).request):
            contains = find_contains(hosts.by_name[observer], request, probes, list(cluster.nodes))
            found[place] = replace(candidate, contains=contains)
    return found


def _served_names(hosts: Hosts, site_map: SiteMap) -> list[str]:
    """Return the names in the settings of all programs that listen; the probes show which are served."""
    programs: dict[str, set[str]] = {}
    for end in (listener.end for listener in site_map.listeners):
        programs.setdefault(end.host, set()).update([end.program, short_unit(end.unit)])
    answers = ask_all(
        [hosts.by_name[name] for name in programs],
        lambda host: host.ask("served_names", {"programs": sorted(programs[host.name])}),
    )
    names = []
    for answer in answers.values():
        with contextlib.suppress(ValidationError):
            names += _NAMES.validate_python(answer.get("names"))
    return list(dict.fromkeys(filter(None, names)))[:MAX_NAMES]


def _probe(
    hosts: Hosts, observer: str, places: Sequence[Entrance], names: list[str]
) -> dict[Entrance, Probe]:
    ports = [[entrance.addresses[0], entrance.port] for entrance in places]
    answers = hosts.by_name[observer].ask("probe_ports", {"ports": ports, "names": names}).get("probes")
    probes = {}
    for entrance, answer in zip(places, answers if isinstance(answers, list) else (), strict=False):
        with contextlib.suppress(ValidationError):  # it speaks none of the protocols
            probes[entrance] = Probe.model_validate(answer)
    return probes


def _as_try(candidate: Candidate, system: str, observer: str) -> LoadTry:
    sent = what_is_sent(system, "", OwnLoad.model_validate(as_load(candidate)))
    if "request" in sent:
        return LoadTry(observer, system, [], {}, sent["request"])
    further = {"store": {**sent["store"], "system": system}, "only_connects": True}
    return LoadTry(observer, system, [], {}, further=further)
