# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The query parameters in the URL of a database or a broker. Pure.

No error or warning repeats the value of a parameter, or a name that may be the rest of a password.
"""

from __future__ import annotations

import difflib
import re
from collections.abc import Iterable, Mapping
from typing import NamedTuple
from urllib.parse import unquote

from ...module_utils.mistake import Mistake
from ...module_utils.values import not_among, quoted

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
        "host": "host", "port": "port", **{name: name for name in _OF_LIBPQ},
    },
    "mysql": {
        **_LOGIN, **_TLS_OF_SQL, "useSSL": "tls", "tls": "tls", "ssl_ca": "ca", "charset": "charset",
    },
    "redis": {
        **_LOGIN, "db": "database", "database": "database", "ssl_cert_reqs": "verify", "ssl_ca_certs": "ca",
        "ssl_certfile": "certificate", "ssl_keyfile": "key", "sentinelMasterId": "master",
        "master_name": "master", "sentinel_password": "sentinel_password",
    },
    "amqp": {"verify": "verify", "cacertfile": "ca", "certfile": "certificate", "keyfile": "key"},
}  # fmt: skip
"""By kind, what each parameter sets. Capitals, `-` and `_` in its name do not matter."""
WORDS = {
    "tls": {
        "disable": "disable", "disabled": "disable", "false": "disable", "allow": "allow", "prefer": "prefer",
        "preferred": "prefer", "require": "require", "required": "require", "true": "require",
        "skip-verify": "require", "verify-ca": "verify-ca", "verify-full": "verify-full",
        "verify-identity": "verify-full",
    },
    "verify": {
        "none": "require", "verify_none": "require", "required": "verify-ca", "verify_peer": "verify-ca",
    },
    "server_type": {"any": "any", "primary": "read-write", "master": "read-write"},
}  # fmt: skip
"""The values of the settings that are a choice, in the words of libpq."""
TLS_FILES = ("ca", "certificate", "key")
PASSWORDS = ("password", "sentinel_password")
_TLS_SETTINGS = ("tls", "verify", *TLS_FILES)
_ABOUT_TLS = re.compile(r"ssl|tls|cert|verif|encrypt|secur|truststore|keystore")
_ABOUT_SERVER_OR_LOGIN = re.compile(
    r"host(addr|\[.*)?|addr|port|(unix|local)?socket|service(name)?|(redis)?(sentinel|cluster)s?"
    r"|db(name|index)?|database|v(irtual)?host|(sentinel)?user(name)?|pass(word|wd|file)?|pwd"
    r"|auth(mechanism)?|require(auth|peer)"
)
"""Without such a parameter, the load would reach another server or log in otherwise than the application."""
MISSPELT_RATIO = 0.8
MISSPELT_TLS_RATIO = 0.65
"""Lower, so that one wrong letter in `ssl` counts."""


class Query(NamedTuple):
    """What a query sets, and a warning for each parameter that means nothing to the load."""

    settings: dict[str, str]
    warnings: list[str]


def setting_of(name: str, kind: str) -> str | None:
    """Return what a parameter sets; None if the load does not know it."""
    return _chosen(unquote(name), PARAMETERS[kind])


def parse_query(query: str, kind: str) -> Query:
    """Return the meaning of a URL's query; raises a Mistake."""
    settings: dict[str, str] = {}
    warnings = []
    for number, pair in enumerate(filter(None, query.split("&")), 1):
        name, equals, value = pair.partition("=")
        if setting := setting_of(name, kind):
            settings[setting] = _value(setting, unquote(value))
        elif settings.keys().isdisjoint(PASSWORDS):
            _require_harmless(unquote(name), kind)
            warnings.append(f"the parameter {quoted(unquote(name))} has no effect on the load")
        else:
            warnings.append(_after_password(number, unquote(name), bool(equals), kind))
    return Query(settings, warnings)


def tls_files_in(query: str, kind: str) -> dict[str, str]:
    """Return the certificates and the key that a query names, whatever else it has."""
    files = {}
    for pair in query.split("&"):
        name, _equals, path = pair.partition("=")
        setting = setting_of(name, kind)
        if setting and setting in TLS_FILES:
            files[setting] = unquote(path)
    return files


def _value(setting: str, given: str) -> str:
    if setting not in WORDS:
        return given
    word = _chosen(given, WORDS[setting])
    if word is None:
        about = "targetServerType" if setting == "server_type" else "its TLS parameter"
        raise Mistake(given=f"a URL with another value of {about}", allowed=", ".join(WORDS[setting]))
    return word


def _after_password(number: int, name: str, has_value: bool, kind: str) -> str:
    """Return the warning for an unknown parameter that may be the rest of a password; raises a Mistake."""
    advice = "write a & in a password as %26"
    if not has_value or _may_matter(name, kind):
        given = f"a URL whose parameter number {number} is unknown"
        raise Mistake(given=given, allowed=", ".join(sorted(PARAMETERS[kind])), advice=advice)
    return f"parameter number {number} has no effect on the load; {advice}"


def _require_harmless(name: str, kind: str) -> None:
    if _may_matter(name, kind):
        raise not_among("", name, PARAMETERS[kind], ", and parameters that concern neither TLS nor the login")


def _may_matter(name: str, kind: str) -> bool:
    """Return whether an unknown parameter is about TLS, the server or the login, or is a misspelt one."""
    plain = _plain(name)
    if _ABOUT_TLS.search(plain) or _ABOUT_SERVER_OR_LOGIN.fullmatch(plain):
        return True
    of_tls = [known for known, setting in PARAMETERS[kind].items() if setting in _TLS_SETTINGS]
    if _resembles(plain, of_tls, MISSPELT_TLS_RATIO):
        return True
    return _resembles(plain, PARAMETERS[kind], MISSPELT_RATIO)


def _resembles(plain: str, names: Iterable[str], least_ratio: float) -> bool:
    return bool(difflib.get_close_matches(plain, list(map(_plain, names)), cutoff=least_ratio))


def _chosen(given: str, choices: Mapping[str, str]) -> str | None:
    return {_plain(name): meaning for name, meaning in choices.items()}.get(_plain(given))


def _plain(name: str) -> str:
    return re.sub(r"[-_]", "", name.lower())
