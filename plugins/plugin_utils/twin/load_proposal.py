# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Choose a load for a twin from the answers of its ports and from the map. Pure; hosts are not trusted."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Annotated, Any, Literal, NamedTuple

from pydantic import BaseModel, Field

from ..records.site_map import SiteMap
from ..site_map.random_ports import fixed_ports, is_always_random
from ..site_map.reach import busy_ends
from ..system.store_hosts import MAX_HOSTS

MAX_ENTRANCES = 40
MAX_ALTERNATIVES = 3
USUAL_PORTS = {"http": 80, "https": 443}
GATEWAY_ERRORS = (502, 503, 504)
WITHOUT_LOGIN = {"postgresql": "/DATABASE", "mysql": "/DATABASE", "amqp": "", "redis": ""}
"""For each store, the rest of a URL that the user must fill in."""
CLASSIC_QUEUES = "write classic if your application uses such queues; RabbitMQ 4 does not replicate them"
REACHES_MOST = "it reaches most of the site"
NEEDS_LOGIN = "# FILL IN the login, check that this port takes writes, and remove the # before `load`:"
NO_CONTAINS = "# Its answers share no fixed text. Add `contains` if you can, to catch error pages."
LOAD_SHARE = 0.2
"""The share of one worker's time that a load may take. A twin's hosts and copies share a few cores, and a
site without room to spare never works off the requests that wait after a restart."""
SLOW_PAGE_S = 0.01
"""A page that takes longer would exceed that share at a grid's rate."""
LOWEST_RATE = 2
HostName = Annotated[str, Field(pattern=r"^[a-z0-9.-]{0,253}$")]
PagePath = Annotated[str, Field(pattern=r"^/[A-Za-z0-9_./?=&%~+-]{0,300}$")]


class Entrance(NamedTuple):
    """A port at a floating address, or on the `addresses` of the hosts of one tier that listen there."""

    addresses: tuple[str, ...]
    port: int
    is_floating: bool
    may_be_random: bool = False


class Page(BaseModel):
    """The start page that a web server has for a name, or without any."""

    name: HostName
    path: PagePath
    checksum: int
    has_valid_certificate: bool = False


class ErrorPage(BaseModel):
    """A start page that the server has failed to make."""

    name: HostName
    path: PagePath
    status: Annotated[int, Field(ge=500, le=599)]


class Probe(BaseModel):
    """What an entrance has answered."""

    protocol: Literal["http", "postgresql", "mysql", "redis", "amqp", "greeting"]
    tls: bool
    pages: Annotated[list[Page], Field(max_length=20)] = []
    error_pages: Annotated[list[ErrorPage], Field(max_length=20)] = []
    master: Annotated[str, Field(pattern=r"^[A-Za-z0-9_.-]{0,100}$")] = ""
    needs_login: bool = False
    greeting: Annotated[str, Field(pattern=r'^[A-Z0-9 *+"]{0,20}$')] = ""
    """How the first line of a server that speaks first begins."""

    @property
    def lacks_backends(self) -> bool:
        """Whether it is a proxy that serves no page, as it reaches nothing behind it."""
        return not self.pages and any(page.status in GATEWAY_ERRORS for page in self.error_pages)


@dataclass(frozen=True)
class Candidate:
    """A load that the site seems to take. `name` is the `Host` of a request, if it needs one."""

    entrance: Entrance
    probe: Probe
    name: str = ""
    path: str = ""
    contains: str = ""
    verifies: bool = False
    """Whether it verifies the certificate of its `name`."""
    through: str = ""
    rate: int | None = None
    """The requests a second, if the usual rate would overload the twin."""

    @property
    def has_socket(self) -> bool:
        """Whether it reaches a store by a Unix socket."""
        return ":" in self.through

    @property
    def is_http(self) -> bool:
        """Whether it is a request to a web server."""
        return self.probe.protocol == "http"

    @property
    def is_greeting(self) -> bool:
        """Whether it only waits for a server's first line."""
        return self.probe.protocol == "greeting"

    @property
    def is_store(self) -> bool:
        """Whether it writes to a database or a broker."""
        return self.probe.protocol in WITHOUT_LOGIN

    def url(self, login: str = "", database: str | None = None) -> str:
        """Return its URL. A client of a store gets all hosts, and fails over among them."""
        probe = self.probe
        addresses = self.entrance.addresses
        port = self.entrance.port
        if self.is_greeting:
            return f"{'tls' if probe.tls else 'tcp'}://{addresses[0]}:{port}"
        has_secure_scheme = probe.tls and probe.protocol in ("http", "redis", "amqp")
        scheme = f"{probe.protocol}s" if has_secure_scheme else probe.protocol
        if self.is_http:
            return f"{scheme}://{addresses[0]}{'' if port == USUAL_PORTS[scheme] else f':{port}'}{self.path}"
        hosts = ",".join(f"{address}:{port}" for address in addresses[:MAX_HOSTS])
        if probe.master:
            return f"{scheme}+sentinel://{login}{hosts}/{probe.master}"
        needs_primary = probe.protocol == "postgresql" and len(addresses) > 1
        query = "?target_session_attrs=read-write" if needs_primary else ""
        path = WITHOUT_LOGIN[probe.protocol] if database is None else database
        return f"{scheme}://{login}{hosts}{path}{query}"


class Rank(NamedTuple):
    """How much of a site a load tests; the highest rank is proposed."""

    does_work: bool
    tiers: int
    survives_one_host: bool
    is_web_site: bool
    """It needs no login, so the first grid can start at once."""
    units: int
    has_fixed_port: bool
    writes: bool
    has_name: bool
    has_usual_port: bool
    has_tls: bool
    verifies: bool
    minus_port: int


def entrances(
    site_map: SiteMap, tiers: Mapping[str, Sequence[str]], addresses: Mapping[str, str]
) -> list[Entrance]:
    """Return the ports of the hosts that have a floating address, and then those of each tier's hosts.

    Last come the places where a kernel may forward requests.
    """
    ports: dict[str, set[int]] = {}
    for listener in site_map.listeners:
        is_tcp = listener.port.isascii() and listener.port.isdigit()
        if is_tcp and not is_always_random(listener.port) and not listener.is_local:
            ports.setdefault(listener.end.host, set()).add(int(listener.port))
    found = []
    for address, holders in site_map.holders.items():
        held_ports = {port for host in holders for port in ports.get(host, ())}
        found += [Entrance((address,), port, True) for port in sorted(held_ports)]
    for hosts in tiers.values():
        for port in sorted({port for host in hosts for port in ports.get(host, ())}):
            listening = tuple(addresses[host] for host in hosts if port in ports.get(host, ()))
            found.append(Entrance(listening, port, False))
    fixed = fixed_ports(site_map.listeners, site_map.port_ranges)
    found = [entrance._replace(may_be_random=str(entrance.port) not in fixed) for entrance in found]
    found.sort(key=lambda entrance: entrance.may_be_random)
    own = list(dict.fromkeys(found))[:MAX_ENTRANCES]
    forwarders = [Entrance((address,), 0, True) for address, holders in site_map.holders.items() if holders]
    for hosts in tiers.values():
        if ports.keys().isdisjoint(hosts):
            forwarders.append(Entrance(tuple(addresses[host] for host in hosts), 0, False))
    return [*own, *_forwarded_entrances(forwarders, own)]


def _forwarded_entrances(forwarders: Sequence[Entrance], own: Sequence[Entrance]) -> list[Entrance]:
    """Return each forwarder with the web's ports, and with those of its possible backends.

    A kernel forwards without a socket, so only a probe shows its ports.
    """
    if not own:  # there is no backend
        return []
    ports = dict.fromkeys([*USUAL_PORTS.values(), *(entrance.port for entrance in own)])
    listening = {(entrance.addresses, entrance.port) for entrance in own}
    guesses = [forwarder._replace(port=port) for port in ports for forwarder in forwarders]
    return [guess for guess in guesses if (guess.addresses, guess.port) not in listening][:MAX_ENTRANCES]


def outer_entrances(
    inner: Sequence[Entrance], redirects: Mapping[str, Sequence[tuple[int, int]]]
) -> dict[Entrance, Entrance]:
    """Return the entrances that are redirected to others, each with that other one.

    `redirects` has the outer and the inner ports of each address.
    """
    return {
        entrance._replace(port=outer_port, may_be_random=False): entrance
        for entrance in inner
        for outer_port, inner_port in redirects.get(entrance.addresses[0], ())
        if inner_port == entrance.port != outer_port
    }


def candidates(
    probes: Mapping[Entrance, Probe], holder_addresses: Sequence[str], may_verify: bool = False
) -> Iterator[Candidate]:
    """Yield the loads that the probes suggest, without a way around a floating address that works.

    If it `may_verify`, a name with a valid certificate stands for all names that have the same page.
    """
    floating_ports = {entrance.port for entrance in probes if entrance.is_floating}
    for entrance, probe in probes.items():
        is_behind_floating = not entrance.is_floating and set(entrance.addresses) & set(holder_addresses)
        if is_behind_floating and entrance.port in floating_ports:
            continue
        if probe.protocol != "http":
            yield Candidate(entrance, probe)
            continue
        verified = [page for page in probe.pages if may_verify and page.has_valid_certificate]
        first_with_content = {page.checksum: page for page in reversed([*verified, *probe.pages])}
        for page in probe.pages:
            if first_with_content[page.checksum] is page:
                yield Candidate(entrance, probe, page.name, page.path, verifies=page in verified)


def rank_of(candidate: Candidate, loaded: SiteMap | None, tier_of: Mapping[str, str]) -> Rank:
    """Rank a load by the map under it. A page that needs its name is the site, and no default page."""
    ends = {end for end in busy_ends(loaded) if end.host in tier_of} if loaded else set()
    entrance = candidate.entrance
    probe = candidate.probe
    client_fails_over = bool(probe.master) or (
        probe.protocol not in ("http", "redis", "greeting") and len(entrance.addresses) > 1
    )
    return Rank(
        does_work=not candidate.is_greeting,
        tiers=max(len({tier_of[end.host] for end in ends}), 1),
        survives_one_host=entrance.is_floating or client_fails_over,
        is_web_site=candidate.is_http and entrance.port in USUAL_PORTS.values(),
        units=len({(tier_of[end.host], end.unit) for end in ends if end.unit}),
        has_fixed_port=not entrance.may_be_random,
        writes=not candidate.is_http,
        has_name=bool(candidate.name),
        has_usual_port=entrance.port in USUAL_PORTS.values(),
        has_tls=probe.tls,
        verifies=candidate.verifies,
        minus_port=-entrance.port,
    )


def deserves_second_look(rank: Rank, best: Rank) -> bool:
    """Return whether a load would be the best if it reached as many tiers. A busy machine may hide one."""
    return rank.tiers < best.tiers and rank._replace(tiers=best.tiers, units=best.units) > best


def with_page_first(ranked: Sequence[tuple[Candidate, Rank]], site_map: SiteMap) -> list[Candidate]:
    """Return the candidates in their order, but an application's page before a store that reaches no further.

    Users feel the page, and the store gets a further load. A store's console or exporter is no such page.
    """
    order = [candidate for candidate, _rank in ranked]
    if not order or not order[0].is_store:
        return order
    best = ranked[0][1]
    store_ports = {str(candidate.entrance.port) for candidate in order if candidate.is_store}
    ends = [listener.end for listener in site_map.listeners]
    tools = {end.unit for end in ends if "exporter" in end.unit}
    tools |= {listener.end.unit for listener in site_map.listeners if listener.port in store_ports}
    tool_ports = {listener.port for listener in site_map.listeners if listener.end.unit in tools}
    for candidate, rank in ranked:
        is_application = candidate.is_http and str(candidate.entrance.port) not in tool_ports
        if is_application and rank.tiers == best.tiers and (rank.is_web_site or not best.survives_one_host):
            return [candidate, *(other for other in order if other is not candidate)]
    return order


def broken_site(probes: Mapping[Entrance, Probe], best: Candidate | None) -> str:
    """Return a sentence on a web site that fails, if the best load would pass without it; else nothing.

    That goes for a load that is no web site, for the default page of the very same server, and for any load
    beside a proxy without backends.
    """
    is_web_site = best is not None and best.is_http and best.entrance.port in USUAL_PORTS.values()
    for entrance, probe in probes.items():
        is_default_page = best is not None and best.entrance == entrance and not best.name
        would_be_missed = is_default_page or not is_web_site or probe.lacks_backends
        if entrance.port in USUAL_PORTS.values() and probe.error_pages and would_be_missed:
            page = max(probe.error_pages, key=lambda page: bool(page.name))
            url = Candidate(entrance, probe, path=page.path).url()
            return f"{url}{f' for {page.name}' if page.name else ''} answers with status {page.status}."
    return ""


def rate_for(answer_s: float) -> int | None:
    """Return the rate for a page that takes so long; None if the usual one suits it."""
    return max(int(LOAD_SHARE / answer_s), LOWEST_RATE) if answer_s > SLOW_PAGE_S else None


def load_lines(ranked: Sequence[Candidate], verified: str = "") -> list[str]:
    """Return the best load for `system.yml`, and others as comments. So is one that lacks a login.

    `verified` is the text of the best one, if that is a store which has taken a write.
    """
    best, *others = ranked
    if verified:
        lines = [f"load: {verified}"]
    elif best.probe.needs_login:
        lines = [NEEDS_LOGIN, f"# load: {written(best)}"]
    else:
        lines = [f"load: {written(best)} # {REACHES_MOST}"]
    if best.is_http and not best.contains:
        lines.append(NO_CONTAINS)
    return lines + [f"#   or: {written(other)}" for other in others[:MAX_ALTERNATIVES]]


def http_load(
    url: str, name: str = "", contains: str = "", verifies: bool = False, rate: int | None = None
) -> str:
    """Return an HTTP load as the testbed writes it, on one line."""
    header = f", headers: {{Host: {json.dumps(name)}}}" if name else ""
    text = f", contains: {json.dumps(contains, ensure_ascii=False)}" if contains else ""
    verifying = ", verify_certificate: true" if verifies else ""
    pace = f", rate: {rate}" if rate else ""
    return f"{{url: {json.dumps(url, ensure_ascii=False)}{header}{verifying}{text}{pace}}}"


def written(candidate: Candidate, only_data: bool = False) -> str:
    """Return a load on one line, with gaps for any login."""
    if candidate.is_http:
        return http_load(
            candidate.url(), candidate.name, candidate.contains, candidate.verifies, candidate.rate
        )
    if candidate.is_greeting:
        return f"{{url: {json.dumps(candidate.url())}, contains: {json.dumps(candidate.probe.greeting)}}}"
    user = "" if candidate.probe.protocol == "redis" else "USER"
    url = candidate.url(f"{user}:{{{{ PASSWORD_VARIABLE }}}}@" if candidate.probe.needs_login else "")
    further = ", only_data: true" if only_data else ""
    if candidate.probe.protocol == "amqp":
        return f'{{url: "{url}", queue_arguments: {{x-queue-type: quorum}}{further}}} # {CLASSIC_QUEUES}'
    return f'{{url: "{url}"{further}}}' if further else url


def as_load(candidate: Candidate) -> dict[str, Any]:
    """Return the keys of a load that shows a candidate's way through the site, if need be without a login."""
    if candidate.is_http:
        return {"url": candidate.url(), "headers": {"Host": candidate.name} if candidate.name else {}}
    url = candidate.url("testbed@" if candidate.probe.protocol in ("postgresql", "mysql") else "")
    return (
        {"url": url, "through": candidate.through, "only_data": True} if candidate.through else {"url": url}
    )
