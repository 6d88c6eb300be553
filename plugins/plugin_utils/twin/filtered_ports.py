# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The ports that a twin's firewalls keep from its observer. A boot must not open them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from ...module_utils.words import listed
from ..engine.hosts import Hosts
from ..records.judgement import NOT_FULLY_RECOVERED
from .deployed_state import DeployedHost
from .unaided_boot import FIREWALL, BootLack

SSH_PORT = 22
"""A firewall often limits the rate of its connections, so that it is closed only for a while."""
MAX_PORTS = 200


@dataclass(frozen=True)
class PortCheck:
    """Connects from the `observer` to the hosts at their `addresses`. No answer is no evidence."""

    hosts: Hosts
    observer: str
    addresses: Mapping[str, str]

    def note(self, deployed: Mapping[str, DeployedHost]) -> None:
        """Record which ports of some hosts the observer reaches, and which only their own hosts do."""
        listening = {name: sorted(set(host.ports) - {SSH_PORT}) for name, host in deployed.items()}
        answers = self._try(self.observer, listening)
        for name, host in deployed.items():
            host.reachable = [port for port in listening[name] if answers.get((name, port)) is True]
            closed = [port for port in listening[name] if answers.get((name, port)) is False]
            from_itself = self._try(name, {name: closed})
            host.filtered = [port for port in closed if from_itself.get((name, port)) is True]

    def opened(self, deployed: Mapping[str, DeployedHost]) -> dict[str, list[int]]:
        """Return the filtered ports that the observer now reaches, by host.

        A pair may open a port only on its active host. So one counts only if more hosts have it open.
        """
        filtered = {port for host in deployed.values() for port in host.filtered}
        asked = {
            name: sorted(filtered & {*host.filtered, *host.reachable}) for name, host in deployed.items()
        }
        are_open = [place for place, answer in self._try(self.observer, asked).items() if answer is True]
        now = Counter(port for _name, port in are_open)
        before = Counter(port for host in deployed.values() for port in host.reachable)
        opened: dict[str, list[int]] = {}
        for name, port in are_open:
            if port in deployed[name].filtered and now[port] > before[port]:
                opened.setdefault(name, []).append(port)
        return opened

    def _try(self, caller: str, ports: Mapping[str, Sequence[int]]) -> dict[tuple[str, int], object]:
        """Return what a host says on whether each port of some hosts is open."""
        pairs = [(host, port) for host, own in ports.items() for port in own[:MAX_PORTS]]
        if not pairs:
            return {}
        places = [[self.addresses[host], port] for host, port in pairs]
        answers = self.hosts.by_name[caller].ask("open_ports", {"places": places}).get("are_open")
        return dict(zip(pairs, answers if isinstance(answers, list) else (), strict=False))


def firewall_lacks(opened: Mapping[str, Collection[int]]) -> list[BootLack]:
    """Return the lack of a site whose boot has opened some ports of its hosts, if it has. Pure."""
    if not opened:
        return []
    ports = sorted({port for own in opened.values() for port in own})
    named = f"{'ports' if ports[1:] else 'port'} {listed(list(map(str, ports)))}"
    words = f"the firewall of {listed(list(opened))} no longer filters {named}"
    return [BootLack(FIREWALL, NOT_FULLY_RECOVERED, words, nodes=list(opened), is_abandoned=True)]
