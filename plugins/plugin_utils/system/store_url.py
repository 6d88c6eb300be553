# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The URL of a database or a broker, in the forms that its drivers and frameworks have. Pure.

No error repeats the URL or the value of a parameter, as these may have a password.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import NamedTuple
from urllib.parse import unquote

from ...module_utils.mistake import Mistake
from ...module_utils.stores.connection import ENCRYPTED
from ...module_utils.values import not_among
from .passwords import Secret, parse_secret
from .url_request import HOST

MAX_LENGTH = 4000
MAX_HOSTS = 16


class Scheme(NamedTuple):
    """What the start of a URL stands for."""

    kind: str
    port: int
    tls_mode: str = ""
    asks_sentinel: bool = False


SCHEMES = {
    "postgresql": Scheme("postgresql", 5432),
    "postgres": Scheme("postgresql", 5432),
    "mysql": Scheme("mysql", 3306),
    "mysql2": Scheme("mysql", 3306),
    "mariadb": Scheme("mysql", 3306),
    "redis": Scheme("redis", 6379),
    "rediss": Scheme("redis", 6379, "require"),
    "redis+sentinel": Scheme("redis", 26379, asks_sentinel=True),
    "rediss+sentinel": Scheme("redis", 26379, "require", asks_sentinel=True),
    "amqp": Scheme("amqp", 5672),
    "amqps": Scheme("amqp", 5671, "require"),
}
# JDBC and SQLAlchemy add their own name, or that of a driver.
STORE_URL = re.compile(
    r"\s*(?:jdbc:)?(?P<scheme>rediss?[+-]sentinel|postgres(?:ql)?|mysql2?|mariadb|rediss?|amqps?)(?:\+\w+)?"
    r"://(?P<rest>.*?)\s*",
    re.IGNORECASE | re.DOTALL,
)
_AFTER_LOGIN = r"(?P<hosts>[^/?#@]*)(?:/(?P<path>[^?#@]*))?(?:\?(?P<query>[^#]*))?(?:#(?P<fragment>.*))?"
# People leave `@`, `/`, `?` and `#` in a password. Then the login reaches to the last `@`.
_READINGS = (
    re.compile(rf"(?:(?P<login>[^/?#]*)@)?{_AFTER_LOGIN}"),
    re.compile(rf"(?P<login>.*)@{_AFTER_LOGIN}"),
)

_LOGIN = {"user": "user", "username": "user", "password": "password"}
_TLS_OF_SQL = {"sslmode": "tls", "ssl": "tls", "sslcert": "certificate", "sslkey": "key"}
_OF_LIBPQ = (
    "target_session_attrs", "connect_timeout", "application_name", "options", "channel_binding", "gssencmode",
    "load_balance_hosts", "tcp_user_timeout", "keepalives", "keepalives_idle", "keepalives_interval",
    "keepalives_count", "client_encoding",
)  # fmt: skip
PARAMETERS: dict[str, dict[str, str]] = {
    "postgresql": {
        **_LOGIN, **_TLS_OF_SQL, "sslrootcert": "ca", "dbname": "database", "targetServerType": "server_type",
        **{name: name for name in _OF_LIBPQ},
    },
    "mysql": {
        **_LOGIN, **_TLS_OF_SQL, "useSSL": "tls", "tls": "tls", "ssl_ca": "ca", "charset": "charset",
    },
    "redis": {
        **_LOGIN, "db": "database", "ssl_cert_reqs": "verify", "ssl_ca_certs": "ca",
        "ssl_certfile": "certificate", "ssl_keyfile": "key", "sentinelMasterId": "master",
    },
    "amqp": {"verify": "verify", "cacertfile": "ca", "certfile": "certificate", "keyfile": "key"},
}  # fmt: skip
"""By kind, what each parameter sets. Capitals, `-` and `_` in its name do not matter."""
WORDS = {
    "tls": {
        "disable": "disable", "disabled": "disable", "false": "disable", "allow": "allow", "prefer": "prefer",
        "preferred": "prefer", "require": "require", "required": "require", "true": "require",
        "verify-ca": "verify-ca", "verify-full": "verify-full", "verify-identity": "verify-full",
    },
    "verify": {
        "none": "require", "verify_none": "require", "required": "verify-ca", "verify_peer": "verify-ca",
    },
    "server_type": {"any": "any", "primary": "read-write", "master": "read-write"},
}  # fmt: skip
"""The values of the settings that are a choice, in the words of libpq."""
TLS_FILES = ("ca", "certificate", "key")


@dataclass(frozen=True)
class StoreUrl:
    """The parts of a URL. `database` is also the number of one in Redis, or a broker's virtual host."""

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


def is_store_url(text: str) -> bool:
    """Return whether a text begins like the URL of a database or a broker."""
    return bool(STORE_URL.fullmatch(text[:MAX_LENGTH]))


def parse_store_url(text: str) -> StoreUrl:
    """Return the parts of a text that `is_store_url`; raises a Mistake."""
    whole = STORE_URL.fullmatch(text) if len(text) <= MAX_LENGTH else None
    if not (whole and whole["rest"].isprintable()):
        raise Mistake(given="a long or broken URL", allowed=f"one line of at most {MAX_LENGTH} characters")
    scheme = SCHEMES[whole["scheme"].lower().replace("-", "+")]
    for reading in _READINGS:
        parts = reading.fullmatch(whole["rest"])
        if parts and (hosts := _hosts(parts["hosts"], scheme.port)):
            return _complete(scheme, hosts, parts)
    allowed = (
        f"up to {MAX_HOSTS} IPv4 addresses or names, as in {scheme.kind}://USER@HOST:PORT,HOST:PORT/NAME"
    )
    raise Mistake(given="a URL without valid hosts", allowed=allowed)


def _hosts(text: str, usual_port: int) -> list[tuple[str, int]]:
    """Return the hosts of a URL; none if any is not valid."""
    hosts = []
    for entry in text.split(","):
        name, colon, port = entry.strip().partition(":")
        has_valid_port = not colon or (re.fullmatch(r"[0-9]{1,5}", port) and 0 < int(port) < 2**16)
        if not (HOST.fullmatch(name) and has_valid_port):
            return []
        hosts.append((name, int(port or usual_port)))
    return hosts if len(hosts) <= MAX_HOSTS else []


def _complete(scheme: Scheme, hosts: list[tuple[str, int]], parts: re.Match[str]) -> StoreUrl:
    user, has_colon, password = (parts["login"] or "").partition(":")
    if scheme.kind == "redis" and not has_colon:  # as for redis-cli, one word is the password
        user, password = "", user
    settings = {"user": unquote(user), "password": unquote(password), "tls": scheme.tls_mode}
    settings |= _of_path(scheme, parts["path"] or "", parts["fragment"])
    settings |= _of_query(parts["query"] or "", PARAMETERS[scheme.kind])
    if "server_type" in settings:
        settings["target_session_attrs"] = settings.pop("server_type")
    files = {name: settings.pop(name) for name in TLS_FILES if name in settings}
    url = StoreUrl(
        kind=scheme.kind,
        hosts=hosts,
        user=settings.pop("user"),
        password=parse_secret(settings.pop("password")),
        database=settings.pop("database", ""),
        master=settings.pop("master", ""),
        tls_mode=_tls_mode(scheme, settings.pop("tls"), settings.pop("verify", ""), bool(files)),
        tls_files=files,
        options=settings,
    )
    _check(url, scheme)
    return url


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


def _of_query(query: str, parameters: Mapping[str, str]) -> dict[str, str]:
    settings = {}
    for pair in filter(None, query.split("&")):
        given, _equals, value = map(unquote, pair.partition("="))
        setting = _chosen(given, parameters)
        if setting is None:
            raise not_among("", given, parameters, ", the parameters of such a URL")
        settings[setting] = value
        if setting in WORDS:
            word = _chosen(value, WORDS[setting])
            if word is None:
                raise Mistake(given=f"another value of {given}", allowed=", ".join(WORDS[setting]))
            settings[setting] = word
    return settings


def _chosen(given: str, choices: Mapping[str, str]) -> str | None:
    def plain(name: str) -> str:
        return re.sub(r"[-_]", "", name.lower())

    return {plain(name): meaning for name, meaning in choices.items()}.get(plain(given))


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
    if "{{" in f"{url.user}{url.database}{url.master}{url.tls_files}{url.options}":
        raise Mistake(given="a URL with a variable outside its password", allowed="one only as the password")
    if url.kind in ("postgresql", "mysql") and not url.user:
        raise Mistake(given="a URL without a user", allowed=f"{url.kind}://USER@HOST/DATABASE")
    if url.kind == "mysql" and not url.database:
        raise Mistake(given="a URL without a database", allowed="mysql://USER@HOST/DATABASE")
    if url.kind == "redis" and not re.fullmatch(r"[0-9]{0,5}", url.database):
        raise Mistake(given="a URL whose database is no number", allowed="redis://HOST/0")
    if bool(url.master) != scheme.asks_sentinel:
        allowed = "redis+sentinel://HOST,HOST/MASTER, or redis://HOST"
        raise Mistake(given=f"a URL {'with' if url.master else 'without'} a master", allowed=allowed)
