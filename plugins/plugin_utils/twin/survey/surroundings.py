# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Gather what a repository says about addresses outside its hosts' variables. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from ipaddress import IPv4Interface, IPv4Network

from ..inventory import LOCAL_NAMES
from .addresses import Hint, addresses_in, hints_in_hosts_files, login_target, names_of
from .hosts import Host
from .plays import Play
from .vagrant import Vagrantfile


@dataclass(frozen=True)
class Surroundings:
    """What is known of a site's addresses besides its hosts' variables."""

    hints: Sequence[Hint]
    mentioned: Collection[IPv4Interface]
    """All addresses and networks in the repository."""
    of_vagrant: Mapping[str, str]
    """The place of each address, as it is written, in a Vagrantfile that may describe these hosts."""
    routes: Collection[IPv4Network] = ()
    """The networks of this machine."""
    number: int = 0
    """Selects the subnets that are made up."""


def find_surroundings(
    hosts: Sequence[Host],
    plays: Sequence[Play],
    texts: Mapping[str, str],
    vagrantfiles: Sequence[Vagrantfile],
    routes: Collection[IPv4Network] = (),
    number: int = 0,
) -> Surroundings:
    """Return the surroundings of a site; `texts` has the repository's files."""
    names = {name for host in hosts for name in names_of(host)}
    hints = [hint for hint in hints_in_hosts_files(_installed_texts(plays)) if hint.name in names]
    mentioned = {address for text in texts.values() for address in addresses_in(text)}
    targets = {login_target(host) for host in hosts if host.plays}
    of_vagrant: dict[str, str] = {}
    for vagrantfile in vagrantfiles:
        own_hints = vagrantfile.hints(names)
        hints += own_hints
        lines = vagrantfile.address_lines()
        mentioned.update(address for hint in own_hints for address in hint.addresses)
        mentioned.update(addresses_in(" ".join(lines)))
        # Hosts that have other addresses are another environment than Vagrant's.
        if any(_may_be_vagrants(target, lines) for target in targets):
            of_vagrant |= {text: f"{vagrantfile.name}:{line}" for text, line in lines.items()}
    return Surroundings(hints, mentioned, of_vagrant, routes, number)


def _may_be_vagrants(login: str, addresses: Collection[str]) -> bool:
    is_short_name = "." not in login
    return login in LOCAL_NAMES or login in addresses or is_short_name


def _installed_texts(plays: Sequence[Play]) -> Iterator[str]:
    yield from sorted({text for play in plays for text in play.texts.values()})
    for task in (task for play in plays for task in play.tasks):
        yield from (str(task.arguments.get(key, "")) for key in ("line", "block"))
