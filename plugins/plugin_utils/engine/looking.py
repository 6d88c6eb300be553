# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ask the hosts of a site for its map. They are not trusted."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

from pydantic import TypeAdapter, ValidationError

from ...module_utils.cluster_view import ClusterView
from ..records.plan import Plan
from ..records.site_map import MAX_ENTRIES, Monitor, Monitors, Needs, SiteMap
from ..site_map.building import Addresses, join_looks, under_load
from ..site_map.looks import Look
from .answers import problem_of
from .hosts import Host, Hosts
from .trying_load import LoadTry, loads_of

WINDOW_S = 3.0
"""For how long flows are counted, and for how long a connection must stay open to be a link."""
ANSWER_S = 60.0


def monitors_on(host: Host, units: Sequence[str]) -> list[Monitor]:
    """Return the monitors in some units of a host; raises ValueError if it does not tell them."""
    answer = host.ask_in_turn("find_monitors", {"units": list(units)}, ANSWER_S)
    try:
        monitors = TypeAdapter(Monitors).validate_python(answer.get("monitors"))
    except ValidationError:
        raise ValueError(problem_of(answer) or "its answer has an unexpected form") from None
    return [monitor.model_copy(update={"host": host.name}) for monitor in monitors]


@dataclass(frozen=True)
class Cartographer:
    """Takes maps of some `nodes`. All hosts watch at the same time."""

    hosts: Hosts
    nodes: Sequence[str]
    addresses: Addresses
    unlisted: Mapping[str, Sequence[str]] = field(default_factory=dict)
    """By node, further units to ask about."""

    @classmethod
    def of_plan(cls, plan: Plan, hosts: Hosts) -> Cartographer:
        """Return the one for the system of a plan."""
        fixed = {host.address: host.name for host in (*plan.observers, *plan.nodes)}
        senders = [part.host for part in plan.load]
        addresses = Addresses(fixed | plan.checks.further_addresses, plan.checks.floating_addresses, senders)
        return cls(hosts, plan.logs.nodes, addresses)

    @classmethod
    def of_cluster(cls, cluster: ClusterView, hosts: Hosts) -> Cartographer:
        """Return the one for all nodes that keep running."""
        fixed = {address: name for name, address in (*cluster.observers.items(), *cluster.nodes.items())}
        senders = [load.host for load in loads_of(cluster)]
        nodes = [name for name in cluster.nodes if name not in cluster.jobs]
        return cls(hosts, nodes, Addresses(fixed, list(cluster.floating_addresses), senders))

    def sockets(self, seconds: float = 0.0) -> SiteMap:
        """Return a map without counts: the listeners, and the connections that last for some seconds."""
        return self._join(self._ask_all(self.nodes, seconds, counts=False))

    def flows(self, seconds: float = WINDOW_S) -> SiteMap:
        """Return a map with the present rates as `idle`."""
        return self._join(self._ask_all(self.nodes, seconds, counts=True))

    def idle_and_loaded(self, load: LoadTry | None) -> SiteMap:
        """Watch the site as it is, and then while one host sends a load."""
        idle = self.flows()
        return self.loaded(idle, load) if load else under_load(idle, idle, 0, WINDOW_S)

    def loaded(self, idle: SiteMap, load: LoadTry, seconds: float = WINDOW_S) -> SiteMap:
        """Watch the site while one host sends a load, and compare that with its idle flows."""
        answers = self._ask_all([*self.nodes, load.host], seconds, counts=True, load=load)
        own = answers[load.host]
        return under_load(idle, self._join(answers), own.requests if isinstance(own, Look) else 0, seconds)

    def needs(self) -> dict[str, Needs]:
        """Return the dependencies between the units of each host that has several, and tells them."""

        def ask(name: str) -> Needs:
            host = self.hosts.by_name[name]
            if len(host.settings.units) < 2:
                return {}
            answer = host.ask_in_turn("unit_needs", {"units": list(host.settings.units)}, ANSWER_S)
            try:
                return TypeAdapter(Needs).validate_python(answer.get("needs"))
            except ValidationError:
                return {}

        with ThreadPoolExecutor(len(self.nodes) or 1) as pool:
            answers = zip(self.nodes, pool.map(ask, self.nodes), strict=True)
            return {name: needs for name, needs in answers if needs}

    def add_monitors(self, site_map: SiteMap) -> None:
        """Add the monitors of all hosts to a map. A host that does not tell them is among its problems."""

        def ask(host: Host) -> list[Monitor]:
            try:
                return monitors_on(host, host.settings.units)
            except ValueError as error:
                site_map.problems.setdefault(host.name, str(error))
                return []

        with ThreadPoolExecutor(len(self.nodes) or 1) as pool:
            found = pool.map(ask, (self.hosts.by_name[name] for name in self.nodes))
            site_map.monitors = [monitor for own in found for monitor in own][:MAX_ENTRIES]

    def _join(self, answers: Mapping[str, Look | str]) -> SiteMap:
        of_nodes = {name: answers[name] for name in self.nodes}
        looks = {name: look for name, look in of_nodes.items() if isinstance(look, Look)}
        problems = {name: problem for name, problem in of_nodes.items() if isinstance(problem, str)}
        return join_looks(looks, self.addresses, problems)

    def _ask_all(
        self, names: Sequence[str], seconds: float, counts: bool, load: LoadTry | None = None
    ) -> dict[str, Look | str]:
        """Return the look of each host, or why it has none."""

        def ask(name: str) -> Look | str:
            host = self.hosts.by_name[name]
            units = list(dict.fromkeys([*host.settings.units, *self.unlisted.get(name, ())]))
            task = {"units": units, "seconds": seconds, "counts": counts and name in self.nodes}
            if load and name == load.host:
                own = {"period_s": load.period_s, "consent": host.settings.consent}
                task["load"] = load.task(self.hosts) | own
            answer = host.ask_in_turn("look", task, seconds + ANSWER_S)
            try:
                return problem_of(answer) or Look.model_validate(answer)
            except ValidationError:
                return "its answer has an unexpected form"

        unique = list(dict.fromkeys(names))
        with ThreadPoolExecutor(len(unique) or 1) as pool:
            return dict(zip(unique, pool.map(ask, unique), strict=True))
