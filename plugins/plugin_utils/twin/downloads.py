# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide what a twin may download while a playbook runs. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from ipaddress import IPv4Network, ip_address
from urllib.parse import unquote, urlsplit

from ..cluster.twin import LOGIN_PORT

WEB_PORTS = {"http": 80, "https": 443}
# mmdebstrap takes these if this machine has no sources of Debian's.
DEFAULT_SOURCES = "http://deb.debian.org/debian http://security.debian.org/debian-security"
_URL = re.compile(r"\bhttps?://[^\s\]]+")
_PACKAGE_PATH = re.compile(r"(dists|pool)(/[\w+~:-][\w.+~:-]*)+", re.ASCII)


@dataclass(frozen=True)
class AptSource:
    """A Debian archive; `path` ends with a slash."""

    scheme: str
    host: str
    port: int
    path: str


def apt_sources(texts: Iterable[str]) -> list[AptSource]:
    """Return the archives in files of apt's sources or lists of mirrors."""
    lines = (line.partition("#")[0] for text in texts for line in text.splitlines())
    sources = []
    for url in _URL.findall("\n".join(lines)):
        try:
            parts = urlsplit(url)
            port = parts.port or WEB_PORTS[parts.scheme]
        except ValueError:  # apt reports it
            continue
        sources.append(AptSource(parts.scheme, parts.hostname or "", port, parts.path.rstrip("/") + "/"))
    return list(dict.fromkeys(sources))


@dataclass(frozen=True)
class DownloadRules:
    """The ways out of a twin: the files of apt's `sources`, and whatever the `allowed` hosts serve.

    The original hosts have the `original_names`, which may be addresses, or an address in the `networks`.
    Nothing can be sent to them, except a request for a package file.
    """

    sources: Sequence[AptSource]
    allowed: Sequence[str]
    original_names: Collection[str]
    networks: Sequence[IPv4Network]

    @property
    def ports(self) -> list[int]:
        """The ports on which the proxy must listen. The relays of the logins keep theirs."""
        named = [int(rule.partition(":")[2]) for rule in self.allowed if ":" in rule]
        return sorted({*WEB_PORTS.values(), *named, *(source.port for source in self.sources)} - {LOGIN_PORT})

    def is_package_file(self, host: str, port: int, path: str) -> bool:
        """Return whether a path names an index or a package of a source; nothing else of that host passes."""
        plain = unquote(path)
        return any(
            (source.scheme, source.host, source.port) == ("http", host, port)
            and plain.startswith(source.path)
            and _PACKAGE_PATH.fullmatch(plain.removeprefix(source.path).removeprefix("/"))
            for source in self.sources
        )

    def is_encrypted_source(self, host: str, port: int) -> bool:
        """Return whether a host is a source with https, whose requests the proxy cannot see."""
        return host not in self.original_names and any(
            (source.scheme, source.host, source.port) == ("https", host, port) for source in self.sources
        )

    def allows(self, host: str, port: int) -> bool:
        """Return whether `twin.downloads` lists a host."""
        return host not in self.original_names and any(_matches(rule, host, port) for rule in self.allowed)

    def opens(self, source: AptSource) -> bool:
        """Return whether a package manager can use an archive."""
        return (
            self.allows(source.host, source.port)
            or self.is_encrypted_source(source.host, source.port)
            or self.is_package_file(source.host, source.port, f"{source.path}dists/any")
        )

    def is_in_site(self, address: str) -> bool:
        """Return whether an address, as the controller has resolved it, lies in the original site."""
        return address in self.original_names or any(
            ip_address(address) in network for network in self.networks
        )


def _matches(rule: str, host: str, port: int) -> bool:
    pattern, _colon, own_port = rule.lower().partition(":")
    ports = [int(own_port)] if own_port else WEB_PORTS.values()
    has_name = host.endswith(pattern[1:]) if pattern.startswith("*.") else host == pattern
    return has_name and port in ports


def entry_for(host: str, port: int) -> str:
    """Return the entry of `twin.downloads` that opens a port of a host."""
    return host if port in WEB_PORTS.values() else f"{host}:{port}"


def never_changes(path: str) -> bool:
    """Return whether a file of an archive has its version or checksum in its name, and so can be cached."""
    return "/pool/" in path or "/by-hash/" in path
