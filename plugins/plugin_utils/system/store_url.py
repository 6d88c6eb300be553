# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The URL of a database or a broker, in the forms that its drivers and frameworks have. Pure.

No error repeats the URL or the value of a parameter, as these may have a password.
"""

from __future__ import annotations

import contextlib
import re
from dataclasses import dataclass, field, replace
from typing import NamedTuple
from urllib.parse import unquote

from ...module_utils.mistake import Mistake
from ...module_utils.stores.connection import ENCRYPTED
from .passwords import Secret, parse_secret
from .store_hosts import MAX_HOSTS, Host, hosts_of_libpq, parse_hosts, writable_hosts
from .store_login import ambiguous_at_sign, check_login, login_warnings
from .store_parameters import TLS_FILES, parse_query, setting_of

MAX_LENGTH = 4000


class Scheme(NamedTuple):
    """What the start of a URL stands for."""

    kind: str
    port: int
    tls_mode: str = ""
    asks_sentinel: bool = False


SCHEMES = {
    **dict.fromkeys(("postgresql", "postgres", "pgsql", "postgis"), Scheme("postgresql", 5432)),
    **dict.fromkeys(("mysql", "mysql2", "mariadb"), Scheme("mysql", 3306)),
    **dict.fromkeys(("redis", "valkey"), Scheme("redis", 6379)),
    **dict.fromkeys(("rediss", "valkeys"), Scheme("redis", 6379, "require")),
    **dict.fromkeys(("redis+sentinel", "sentinel"), Scheme("redis", 26379, asks_sentinel=True)),
    "rediss+sentinel": Scheme("redis", 26379, "require", asks_sentinel=True),
    **dict.fromkeys(("amqp", "pyamqp"), Scheme("amqp", 5672)),
    "amqps": Scheme("amqp", 5671, "require"),
}
_SCHEME_NAMES = "|".join(name.replace("+", "[+-]") for name in sorted(SCHEMES, key=len, reverse=True))
# JDBC and SQLAlchemy add their own name, that of a driver, or a way to use several hosts.
_START = re.compile(
    rf"\s*(?:jdbc:)?(?P<scheme>{_SCHEME_NAMES})(?:\+(?P<driver>\w+))?"
    r"(?::(?P<mode>sequential|failover|loadbalance|load-balance-read|replication))?://",
    re.IGNORECASE,
)
_BEFORE_NEXT_URL = re.compile(r"(?:[;,|] ?| )(?=[a-z][\w+:-]{0,40}://)", re.IGNORECASE)
_AFTER_LOGIN = re.compile(
    r"(?P<hosts>[^/?#@]*)(?:/(?P<path>[^?#@]*))?(?:\?(?P<query>[^#]*))?(?:#(?P<fragment>[^@]*))?"
)
_TLS_SUFFIXES = ("ssl", "tls")
_TRANSPORTS = ("cluster", "socket", "unix", "srv")
"""Words after a `+` that are no driver: they change where or how a client connects."""
_BALANCING_MODES = ("loadbalance", "failover")
_MODES_WITH_REPLICAS = ("replication", "load-balance-read")
SENTINEL_FORM = "redis+sentinel://HOST,HOST/MASTER/0"


@dataclass(frozen=True)
class StoreUrl:
    """The parts of a URL. `database` is also the number of one in Redis, or a broker's virtual host.

    The consent of attached hosts covers its `repr`, so a further field there would ask all users again.
    """

    kind: str
    hosts: list[tuple[str, int]]
    user: str = ""
    password: Secret = field(default_factory=Secret)
    database: str = ""
    master: str = ""
    """The name by which the hosts, which are Sentinels, know the server."""
    tls_mode: str = ""
    tls_files: dict[str, str] = field(default_factory=dict)
    options: dict[str, str] = field(default_factory=dict)
    """Further parameters, which the driver gets."""
    sentinel_password: Secret = field(default_factory=Secret, repr=False)
    warnings: list[str] = field(default_factory=list, repr=False)
    """A sentence on each part of the URL that the load does not follow."""


class _Reading(NamedTuple):
    """One way to split a URL. There can be several, as people leave `@`, `/`, `?` and `#` in a password."""

    login: str
    hosts: list[Host]
    path: str
    query: str
    fragment: str | None


def scheme_of(text: str) -> Scheme | None:
    """Return the scheme of a text that begins like the URL of a database or a broker; else None."""
    start = _START.match(text)
    return SCHEMES[start["scheme"].lower().replace("-", "+")] if start else None


def split_urls(text: str) -> list[str]:
    """Return each URL of a list, or else the text alone."""
    return _BEFORE_NEXT_URL.split(text)


def login_length(url: str) -> int:
    """Return the length of the login after a URL's `://`. If the URL is broken, it ends at the last `@`."""
    rest = url.partition("://")[2]
    if scheme := scheme_of(url):
        with contextlib.suppress(Mistake):
            return len(_choose_reading(rest, scheme).login)
    return len(rest.rpartition("@")[0])


def parse_store_url(text: str, has_password: bool = False) -> StoreUrl:
    """Return the parts of a URL, or of a list of URLs that differ only in their hosts; raises a Mistake.

    `has_password` says that the load has the key `password`, so one word before the `@` is a user.
    """
    if len(text) > MAX_LENGTH or not text.strip().isprintable():
        raise Mistake(given="a long or broken URL", allowed=f"one line of at most {MAX_LENGTH} characters")
    texts = split_urls(text.strip())
    if len(texts) > 1:
        texts[-1] = texts[-1].removesuffix(";")
    first, *others = [_parse_one(each.strip(), has_password) for each in texts]
    hosts = list(first.hosts)
    for other in others:
        if replace(other, hosts=first.hosts) != first:
            raise _differing_urls()
        hosts += other.hosts
    if len(hosts) > MAX_HOSTS:
        raise _invalid_hosts(first.kind)
    return replace(first, hosts=hosts)


def _differing_urls() -> Mistake:
    allowed = "one URL with all hosts, as in amqp://USER@HOST,HOST/VHOST, or each URL under `loads`"
    return Mistake(given="several URLs that differ in more than their hosts", allowed=allowed)


def _invalid_hosts(kind: str) -> Mistake:
    allowed = f"up to {MAX_HOSTS} IPv4 addresses or names, as in {kind}://USER@HOST:PORT,HOST:PORT/NAME"
    return Mistake(given="a URL without valid hosts", allowed=allowed)


def _parse_one(text: str, has_password: bool) -> StoreUrl:
    start = _START.match(text)
    scheme = scheme_of(text)
    if not (start and scheme):
        raise _differing_urls()
    suffix = (start["driver"] or "").lower()
    if suffix in _TRANSPORTS:
        allowed = f"{scheme.kind}://HOST,HOST with the servers' addresses"
        raise Mistake(given=f"a URL with +{suffix}", allowed=allowed)
    reading = _choose_reading(text[start.end() :], scheme)
    check_login(reading.login, scheme.kind)
    settings = _of_login(reading.login, scheme, has_password or _has_parameter(reading, scheme, "password"))
    settings |= _of_path(scheme, reading.path, reading.fragment)
    query = parse_query(reading.query, scheme.kind)
    settings |= query.settings
    hosts = _all_hosts(reading.hosts, settings.pop("host", ""), settings.pop("port", ""), scheme)
    hosts, host_warnings = _hosts_for_writes(hosts, (start["mode"] or "").lower())
    url = _assemble(
        scheme, hosts, settings, [*login_warnings(reading.login), *host_warnings, *query.warnings]
    )
    _check(url, scheme)
    return _with_tls_suffix(url, suffix) if suffix in _TLS_SUFFIXES else url


def _with_tls_suffix(url: StoreUrl, suffix: str) -> StoreUrl:
    """Return a URL with a warning that its `+ssl` does nothing; raises a Mistake if it then has no TLS."""
    # Of the drivers, only libpq tries TLS without being asked.
    tries_tls = url.kind == "postgresql" and url.tls_mode in ("", "prefer")
    if url.tls_mode not in ENCRYPTED and not tries_tls:
        allowed = "rediss://, amqps:// or the parameter sslmode=require for TLS, or no suffix"
        raise Mistake(given=f"a URL with +{suffix} that does not require TLS", allowed=allowed)
    warning = f"+{suffix} has no effect on the load; only the scheme and the parameters choose TLS"
    return replace(url, warnings=[*url.warnings, warning])


def _choose_reading(rest: str, scheme: Scheme) -> _Reading:
    """Return the reading with the shortest login that leaves a `@` only in the value of a known parameter."""
    for end_of_login in [-1, *(sign.start() for sign in re.finditer("@", rest))]:
        reading = _read(rest, end_of_login, scheme)
        if reading is None:
            continue
        pairs_with_sign = [pair.partition("=") for pair in reading.query.split("&") if "@" in pair]
        if any("@" in name for name, _equals, _value in pairs_with_sign):
            continue  # no name has that sign, so the login goes on
        if all(setting_of(name, scheme.kind) for name, _equals, _value in pairs_with_sign):
            return reading
        raise ambiguous_at_sign()
    raise _invalid_hosts(scheme.kind)


def _read(rest: str, end_of_login: int, scheme: Scheme) -> _Reading | None:
    """Return the reading whose login ends at an index; None if no hosts follow."""
    parts = _AFTER_LOGIN.fullmatch(rest, end_of_login + 1)
    if parts is None:
        return None
    login = rest[: max(end_of_login, 0)]
    hosts = parse_hosts(parts["hosts"], scheme.port)
    reading = _Reading(login, hosts, parts["path"] or "", parts["query"] or "", parts["fragment"])
    has_hosts_in_query = not parts["hosts"] and _has_parameter(reading, scheme, "host")
    return reading if hosts or has_hosts_in_query else None


def _has_parameter(reading: _Reading, scheme: Scheme, setting: str) -> bool:
    names = (pair.partition("=")[0] for pair in reading.query.split("&"))
    return any(setting_of(name, scheme.kind) == setting for name in names)


def _of_login(login: str, scheme: Scheme, has_password: bool) -> dict[str, str]:
    user, has_colon, password = login.partition(":")
    if scheme.kind == "redis" and not has_colon and not has_password:  # as for redis-cli
        return {"user": "", "password": unquote(user)}
    return {"user": unquote(user), "password": unquote(password)}


def _of_path(scheme: Scheme, path: str, fragment: str | None) -> dict[str, str]:
    """Return the database, and the master of a Sentinel: `/MASTER/DATABASE`, or `/DATABASE#MASTER`."""
    if not scheme.asks_sentinel:
        if fragment is not None:
            raise Mistake(given="a URL with #", allowed="one in which that is written as %23")
        return {"database": unquote(path)}
    if fragment is not None or path.isdigit():
        return {"master": unquote(fragment or ""), "database": path}
    master, _slash, database = path.partition("/")
    return {"master": unquote(master), "database": database}


def _all_hosts(before_path: list[Host], names: str, ports: str, scheme: Scheme) -> list[Host]:
    """Return the hosts before a URL's path, or else those of libpq's parameters `host` and `port`."""
    if before_path and (names or ports):
        allowed = "postgresql://USER@HOST:PORT/DATABASE"
        raise Mistake(given="a URL with hosts, and also the parameter host or port", allowed=allowed)
    hosts = before_path or hosts_of_libpq(names, ports, scheme.port)
    if not hosts:
        raise _invalid_hosts(scheme.kind)
    return hosts


def _hosts_for_writes(hosts: list[Host], mode: str) -> tuple[list[Host], list[str]]:
    """Return the hosts that get writes in a mode of JDBC, and the warnings about that mode."""
    writable = writable_hosts(hosts, mode in _MODES_WITH_REPLICAS)
    if not writable:
        raise Mistake(given="a URL with only replicas", allowed="one with a host that takes writes")
    warnings = []
    if len(writable) < len(hosts):
        warnings.append("the load leaves out the replicas, as JDBC sends no writes to them")
    if mode in _BALANCING_MODES and len(writable) > 1:
        warnings.append("the load does not balance: it writes to one host until that fails")
    return writable, warnings


def _assemble(scheme: Scheme, hosts: list[Host], settings: dict[str, str], warnings: list[str]) -> StoreUrl:
    if "server_type" in settings:
        settings["target_session_attrs"] = settings.pop("server_type")
    files = {name: settings.pop(name) for name in TLS_FILES if name in settings}
    mode = settings.pop("tls", scheme.tls_mode)
    return StoreUrl(
        kind=scheme.kind,
        hosts=[(host.name, host.port) for host in hosts],
        user=settings.pop("user"),
        password=parse_secret(settings.pop("password")),
        sentinel_password=parse_secret(settings.pop("sentinel_password", "")),
        database=settings.pop("database", ""),
        master=settings.pop("master", ""),
        tls_mode=_tls_mode(scheme, mode, settings.pop("verify", ""), bool(files)),
        tls_files=files,
        options=settings,
        warnings=warnings,
    )


def _tls_mode(scheme: Scheme, mode: str, verifying_mode: str, has_files: bool) -> str:
    """Return the mode in the words of libpq. For SQL, a certificate alone asks for TLS."""
    if has_files and not mode and scheme.kind in ("postgresql", "mysql"):
        return "require"
    if (has_files or verifying_mode) and mode not in ENCRYPTED:
        raise Mistake(given="a URL with certificates that does not require TLS", allowed="one that does")
    if mode == "allow" and scheme.kind != "postgresql":
        raise Mistake(given="a URL that only allows TLS", allowed="one that prefers or requires it")
    return verifying_mode or mode


def _check(url: StoreUrl, scheme: Scheme) -> None:
    stored_in_plan = f"{url.user} {url.database} {url.master} {url.tls_files} {url.options}"
    if re.search(r"(?i)(password|pwd)=", stored_in_plan):
        allowed = f"{url.kind}://USER:PASSWORD@HOST/NAME?PARAMETER=VALUE&PARAMETER=VALUE"
        raise Mistake(given="a URL with a password inside another part", allowed=allowed)
    if url.kind in ("postgresql", "mysql") and not url.user:
        raise Mistake(given="a URL without a user", allowed=f"{url.kind}://USER@HOST/DATABASE")
    if url.kind == "mysql" and not url.database:
        raise Mistake(given="a URL without a database", allowed="mysql://USER@HOST/DATABASE")
    if url.kind == "redis" and not re.fullmatch(r"[0-9]{0,5}", url.database):
        raise Mistake(given="a URL whose database is no number", allowed="redis://HOST/0")
    if scheme.asks_sentinel and not url.master:
        advice = "Celery has that name as master_name in its transport options"
        raise Mistake(given="a URL without the name of the master", allowed=SENTINEL_FORM, advice=advice)
    if not scheme.asks_sentinel and (url.master or url.sentinel_password != Secret()):
        raise Mistake(
            given="a URL with a parameter for Sentinel", allowed=f"{SENTINEL_FORM}, or redis://HOST"
        )
