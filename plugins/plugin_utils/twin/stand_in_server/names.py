# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Where the names lead that are stood in for, and those that the site has ordered certificates for."""

from __future__ import annotations

import contextlib
import json
import socket
import ssl
import threading
from collections.abc import Callable, Collection, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from .messages import is_host_name
from .settings import FORWARDS_FILE, NAMES_PORT, Settings, is_among

MAX_ORDERED = 1000
LOOKUP_S = 1.5
"""How long a lookup may wait for the site's answers. A resolver gives up after 5 s."""
SETTLING_S = 6.0
"""The same after a deployment. VRRP needs 3.6 s to choose who has a floating address."""
TLS_PORT = 443

Serves = Callable[[str, str, float], Collection[str]]
"""Returns the names in an address's valid certificate for a name; it waits for at most so many seconds."""


@dataclass
class Ordered:
    """A name that the address `caller` has ordered. It leads to `address`, once that has been chosen."""

    caller: str
    address: str = ""
    servers: list[str] = field(default_factory=list)
    """The addresses that have served a certificate with this very name after the last deployment."""


class Names:
    """The names that the site's name server forwards, and their addresses.

    An ordered name leads to the first address that serves its certificate: a floating one, the host that has
    ordered it, or any other host. The choice then stays until `settle` makes it again after the next
    deployment. If it followed the site during a fault, the twin would have a failover that the site lacks.

    The choices are stored in `folder`, so a copy of the twin has them too. Several threads may use this.
    """

    def __init__(self, settings: Settings, folder: Path, serves: Serves, reload: Callable[[], None]):
        self._settings = settings
        self._state_file = folder / "ordered.json"
        self._forwards_file = folder / FORWARDS_FILE.name
        self._serves = serves
        self._reload = reload
        self._lock = threading.Lock()
        self._ordered: dict[str, Ordered] = {}
        if settings.acme_hosts:
            self._ordered = {name: Ordered(caller) for name, caller in settings.earlier_orders.items()}
            with contextlib.suppress(FileNotFoundError, ValueError):  # a power cut may have emptied it
                stored = json.loads(self._state_file.read_bytes())
                self._ordered |= {name: Ordered(**fields) for name, fields in stored.items()}
        self._store()

    @property
    def ordered(self) -> dict[str, Ordered]:
        """All ordered names."""
        with self._lock:
            return dict(self._ordered)

    def note_order(self, names: Sequence[str], caller: str) -> None:
        """Let some names lead to the site. The first order of a name counts."""
        with self._lock:
            new = [name for name in names if name not in self._ordered][: MAX_ORDERED - len(self._ordered)]
            if new:
                self._ordered |= {name: Ordered(caller) for name in new}
                self._store()

    def address_of(self, host: str) -> str:
        """Return the address of any name that is not one of the site's hosts."""
        if self._settings.plays(host) and not self._is_the_sites(host):
            return self._settings.address
        name = host if host in self._ordered else f"*.{host.partition('.')[2]}"
        ordered = self._ordered.get(name)
        if ordered is None or is_among(host, self._settings.outside_hosts):
            return self._settings.outside_address
        if not ordered.address and (first := next(self._find_servers(host, ordered, LOOKUP_S), None)):
            self._choose(ordered, first[0])
        return ordered.address or self._default_address(ordered)

    def places_of(self, host: str) -> list[str]:
        """Return the addresses to which a name may lead in the real DNS, and so an authority's challenge.

        A name that is served at a floating address leads there, and not to the hosts behind that.
        """
        settings = self._settings
        if host in settings.aliases:
            return [settings.aliases[host]]
        servers = self._ordered[host].servers if host in self._ordered else []
        floating = [address for address in servers if address in settings.floating_addresses]
        return floating or servers or [*settings.floating_addresses, *settings.host_addresses]

    def _is_the_sites(self, host: str) -> bool:
        """Return whether the site has ordered a name that is among the notified hosts, as for its own chat.

        A load on that name must not get the stand-in's success.
        """
        foreign = [*self._settings.acme_hosts, *self._settings.outside_hosts]
        return host in self._ordered and not is_among(host, foreign)

    def settle(self) -> None:
        """Choose the address of every ordered name again."""

        def settle_name(name: str, ordered: Ordered) -> None:
            served = dict(self._find_servers(name.replace("*", "www"), ordered, SETTLING_S))
            with self._lock:
                # A wildcard that merely covers the name says nothing about where it leads.
                ordered.servers = [address for address, names in served.items() if name in names]
                ordered.address = next(iter([*ordered.servers, *served]), self._default_address(ordered))
                self._store()

        ordered = self.ordered
        with ThreadPoolExecutor(16) as pool:
            list(pool.map(settle_name, ordered, ordered.values()))

    def _find_servers(
        self, host: str, ordered: Ordered, limit_s: float
    ) -> Iterator[tuple[str, Collection[str]]]:
        """Return each address that serves a certificate for a name, with the names in that."""
        settings = self._settings
        addresses = [*settings.floating_addresses, self._default_address(ordered), *settings.host_addresses]
        addresses = list(dict.fromkeys(addresses))
        pool = ThreadPoolExecutor(len(addresses))
        answers = pool.map(lambda address: self._serves(address, host, limit_s), addresses)
        pool.shutdown(wait=False)  # a silent host holds up only those that come after it
        return ((address, names) for address, names in zip(addresses, answers, strict=True) if names)

    def _default_address(self, ordered: Ordered) -> str:
        """Return the caller, unless that is the controller."""
        addresses = [*self._settings.floating_addresses, *self._settings.host_addresses]
        return ordered.caller if ordered.caller in addresses else addresses[0]

    def _choose(self, ordered: Ordered, address: str) -> None:
        with self._lock:
            if ordered.address != address:
                ordered.address = address
                self._store()

    def _store(self) -> None:
        _replace(self._state_file, json.dumps({name: asdict(one) for name, one in self._ordered.items()}))
        patterns = [*self._settings.acme_hosts, *self._settings.notified_hosts, *self._ordered]
        if _replace(self._forwards_file, forwards_of(patterns)):
            self._reload()


def forwards_of(patterns: Sequence[str]) -> str:
    """Return the lines by which dnsmasq asks this server for some names, and all names below them. Pure."""
    domains = {pattern.rpartition("*.")[2] for pattern in patterns}
    return "".join(
        f"server=/{name}/127.0.0.1#{NAMES_PORT}\n" for name in sorted(filter(is_host_name, domains))
    )


def _replace(path: Path, text: str) -> bool:
    """Replace a file atomically; returns whether it changed."""
    if path.exists() and path.read_text(encoding="utf-8") == text:
        return False
    fresh = path.with_suffix(".new")
    fresh.write_text(text, encoding="utf-8")
    fresh.replace(path)
    return True


def certified_names(context: ssl.SSLContext, address: str, host: str, limit_s: float) -> list[str]:
    """Return the names in the certificate for a host on an address's port 443, if `context` accepts that."""
    for _attempt in range(2):  # the kernel looks for the owner of an address for only 3 s
        try:
            with (
                socket.create_connection((address, TLS_PORT), limit_s / 2) as connection,
                context.wrap_socket(connection, server_hostname=host) as encrypted,
            ):
                alternatives: Any = (encrypted.getpeercert() or {}).get("subjectAltName", ())
                return [name for _kind, name in alternatives]
        except (ConnectionError, ssl.SSLError, UnicodeError):
            break
        except OSError:
            continue
    return []
