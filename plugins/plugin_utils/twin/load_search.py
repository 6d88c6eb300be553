# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ask a running twin which loads it takes, and watch how far each of them reaches."""

from __future__ import annotations

import contextlib
import re
import time
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from typing import Annotated

from pydantic import Field, TypeAdapter, ValidationError

from ...module_utils.cluster_view import ClusterView
from ..engine.hosts import Hosts
from ..engine.looking import Cartographer
from ..engine.trying_load import LoadTry
from ..records.site_map import SiteMap
from ..site_map.building import Addresses
from ..system.own_load import OwnLoad
from ..system.promises import MAX_LOADS
from ..system.sent_load import what_is_sent
from .load_proposal import (
    MAX_ALTERNATIVES,
    REACHES_MOST,
    Candidate,
    Entrance,
    HostName,
    Probe,
    Rank,
    as_load,
    broken_site,
    candidates,
    deserves_second_look,
    entrances,
    load_lines,
    outer_entrances,
    rank_of,
    rate_for,
    with_page_first,
)
from .local_stores import local_candidates
from .page_sampling import sample_page
from .running import ask_all, short_unit
from .store_proposal import StoreLoad, one_for_each_store, store_candidates, store_lines, unchecked_lines
from .store_search import SiteVariables, StoreSearch

MAX_WATCHED = 16
GLANCE_S = 1.0
"""For how long a candidate is watched at first."""
HEALTH_CHECKS_S = 12
"""How long a proxy may take to find its backends healthy. HAProxy takes 4 s by default, and nginx 10 s."""
MAX_NAMES = 10
MAX_ORDERED_NAMES = 8
_NAMES = TypeAdapter(list[HostName])
_Port = Annotated[int, Field(ge=1, le=65535)]
_REDIRECTS: TypeAdapter[list[tuple[int, int]]] = TypeAdapter(
    Annotated[list[tuple[_Port, _Port]], Field(max_length=20)]
)


class LoadSearch:
    """Probes a site's ports once, and then proposes its load and those of its stores.

    `units` has those of each host. A load verifies the certificates that the site has `ordered`, by name.
    """

    def __init__(
        self,
        system: str,
        cluster: ClusterView,
        hosts: Hosts,
        units: Mapping[str, list[str]],
        ordered: Sequence[str],
        variables: SiteVariables | None,
    ):
        self._system = system
        self._cluster = cluster
        self._hosts = hosts
        self._may_verify = bool(ordered)
        self._observer = observer = next(iter(cluster.observers))
        fixed = {address: name for name, address in (*cluster.observers.items(), *cluster.nodes.items())}
        addresses = Addresses(fixed, list(cluster.floating_addresses), [observer])
        self._cartographer = Cartographer(hosts, list(units), addresses, units)
        self._idle = idle = self._cartographer.flows()
        self._tier_of = tier_of = {host: " ".join(sorted(own)) for host, own in units.items() if own}
        tiers = {tier: [host for host in tier_of if tier_of[host] == tier] for tier in tier_of.values()}
        whole_names = [name for name in ordered if re.fullmatch(r"[a-z0-9.-]+", name)]
        names = list(dict.fromkeys([*whole_names[:MAX_ORDERED_NAMES], *served_names(hosts, idle)]))
        listening = entrances(idle, tiers, cluster.nodes)
        outer = outer_entrances(listening, redirects_of(hosts, idle, cluster.nodes))
        probes = _settled_probes(hosts, observer, list(dict.fromkeys([*listening, *outer])), names)
        self._stores = store_candidates(
            {place: probes[place] for place in listening if place in probes}, idle
        )
        # Users come through the outer port, so only a load on that notices a redirect that is lost.
        hidden = {
            inner for place, inner in outer.items() if place in probes and probes[place].protocol == "http"
        }
        self._probes = {place: probe for place, probe in probes.items() if place not in hidden}
        self._search = variables and StoreSearch(system, hosts, observer, idle, variables)
        self._verified = self._search.verified(self._stores) if self._search else []
        self._main: StoreLoad | None = None
        self.objection = ""
        """A sentence on the broken web site for which `load_lines` has proposed nothing."""

    def load_lines(self) -> list[str]:
        """Return the lines for the key `load`; none if the site takes no load."""
        ranked = self._ranked()
        self.objection = broken_site(self._probes, next(iter(ranked), None))
        if self.objection or not ranked:
            return []
        # The best port of a store may be that of its replicas.
        alike = (one for one in ranked if one.probe.protocol == ranked[0].probe.protocol)
        by_entrance = {load.candidate.entrance: load for load in self._verified}
        best = next((one for one in alike if one.entrance in by_entrance), None)
        if best is None:
            return load_lines(ranked)
        self._main = by_entrance[best.entrance]
        others = [one for one in ranked if one is not best]
        return load_lines([best, *others], self._main.written(only_data=False, remark=REACHES_MOST))

    def store_lines(self, own_kinds: Collection[str]) -> list[str]:
        """Return the lines for the key `loads`, without the stores that `load` writes to."""
        main = [self._main] if self._main else []
        local = local_candidates(self._idle, {*own_kinds, *(load.kind for load in self._verified)})
        reached = [load for load in self._verified if load.kind not in own_kinds]
        loads = one_for_each_store([*main, *reached, *(self._search.verified(local) if self._search else ())])
        checked_kinds = {*own_kinds, *(load.kind for load in loads)}
        further = loads[len(main) : MAX_LOADS]
        return [*store_lines(further), *unchecked_lines(self._stores, checked_kinds, self._idle)]

    def _ranked(self) -> list[Candidate]:
        """Return the loads that the site takes, the best first."""
        nodes = self._cluster.nodes
        holders = [nodes[host] for own in self._idle.holders.values() for host in own]
        found = list(candidates(self._probes, holders, self._may_verify))
        found.sort(key=lambda one: rank_of(one, None, self._tier_of), reverse=True)
        if len(found) > 1:
            watched = [(one, self._watched_rank(one)) for one in found[:MAX_WATCHED]]
            best = max(rank for _candidate, rank in watched)
            watched = [(one, self._confirmed_rank(one, rank, best)) for one, rank in watched]
            found = with_page_first(sorted(watched, key=lambda pair: pair[1], reverse=True), self._idle)
        observer = self._hosts.by_name[self._observer]
        for place, candidate in enumerate(found[: 1 + MAX_ALTERNATIVES]):
            if candidate.is_http and (request := _as_try(candidate, self._system, self._observer).request):
                page = sample_page(observer, request, self._probes, list(nodes))
                found[place] = replace(candidate, contains=page.contains, rate=rate_for(page.answer_s))
        return found

    def _watched_rank(self, candidate: Candidate) -> Rank:
        load = _as_try(candidate, self._system, self._observer)
        loaded = self._cartographer.loaded(self._idle, load, GLANCE_S)
        if not loaded.has_load:  # its requests are too slow to stand out so soon
            loaded = self._cartographer.loaded(self._idle, load)
        return rank_of(candidate, loaded, self._tier_of)

    def _confirmed_rank(self, candidate: Candidate, rank: Rank, best: Rank) -> Rank:
        if not deserves_second_look(rank, best):
            return rank
        loaded = self._cartographer.loaded(self._idle, _as_try(candidate, self._system, self._observer))
        return max(rank, rank_of(candidate, loaded, self._tier_of))


def served_names(hosts: Hosts, site_map: SiteMap) -> list[str]:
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


def redirects_of(
    hosts: Hosts, site_map: SiteMap, addresses: Mapping[str, str]
) -> dict[str, list[tuple[int, int]]]:
    """Return the outer and the inner port of each redirect, by the fixed and floating addresses."""
    answers = ask_all(
        [hosts.by_name[name] for name in site_map.running if name in addresses],
        lambda host: host.ask("redirected_ports", {"address": addresses[host.name]}),
    )
    redirects: dict[str, list[tuple[int, int]]] = {}
    for name, answer in answers.items():
        held = [address for address, holders in site_map.holders.items() if name in holders]
        with contextlib.suppress(ValidationError):
            own = _REDIRECTS.validate_python(answer.get("redirects"))
            redirects |= dict.fromkeys([addresses[name], *held], own)
    return redirects


def _settled_probes(
    hosts: Hosts, observer: str, places: Sequence[Entrance], names: list[str]
) -> dict[Entrance, Probe]:
    """Probe all places, and then give proxies the time to notice backends that have only just started."""
    probes = _probe(hosts, observer, places, names)
    deadline = time.monotonic() + HEALTH_CHECKS_S
    while waiting := [place for place, probe in probes.items() if probe.lacks_backends]:
        if time.monotonic() > deadline:
            break
        time.sleep(1)
        probes |= _probe(hosts, observer, waiting, names)
    return probes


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
