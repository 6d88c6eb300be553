# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The logins that a site's own variables suggest for its stores. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple
from urllib.parse import quote

from ..system.passwords import VARIABLE

MAX_DEPTH = 4
MAX_PASSWORDS = 20
MAX_ACCOUNTS = 10
PRODUCT_WORDS = {
    "postgresql": r"postgres|pg|patroni|db|database|sql",
    "mysql": r"mysql|maria|galera|db|database|sql",
    "redis": r"redis|valkey|cache|requirepass",
    "amqp": r"rabbit|amqp|broker|mq|queue",
}
"""What the name of a variable has if it is likely about a kind of store."""
USUAL_ACCOUNTS = {"postgresql": ("postgres", "postgres"), "redis": ("", ""), "amqp": ("guest", "/")}
_PASSWORD = re.compile(r"(?i)(password|passwd|pass|pwd|pw|secret)$")
_USER_KEYS = ("user", "username", "name")
_DATABASE_KEYS = ("database", "db", "dbname", "db_name", "vhost", "name")


class Login(NamedTuple):
    """A user and a database, with the name of the variable that has the password, if any."""

    user: str = ""
    database: str = ""
    password_variable: str = ""


def variable_names(of_hosts: Iterable[Mapping[str, Any]]) -> list[str]:
    """Return the variables, and the parts of them, that are the same text on all hosts that have them."""
    values: dict[str, set[str]] = {}
    for variables in of_hosts:
        for name, value in variables.items():
            for part, text in _texts(str(name), value):
                values.setdefault(part, set()).add(text)
    # Ansible's own variables have the logins of hosts.
    usable = (name for name in values if VARIABLE.fullmatch(name) and not name.startswith("ansible_"))
    return [name for name in usable if len(values[name]) == 1]


def _texts(name: str, value: Any, depth: int = 0) -> Iterator[tuple[str, str]]:
    if isinstance(value, dict) and "__ansible_vault" not in value:
        parts = [(f"{name}.{key}", item) for key, item in value.items()]
    elif isinstance(value, list):
        parts = [(f"{name}[{place}]", item) for place, item in enumerate(value)]
    else:
        parts = []
        if value is not None and not isinstance(value, bool):
            yield name, str(value)
    for part, item in parts if depth < MAX_DEPTH else ():
        yield from _texts(part, item, depth + 1)


def password_names(names: Iterable[str], kind: str) -> list[str]:
    """Return the variables that look like passwords, the likeliest for a kind of store first."""

    def unlikeliness(name: str) -> tuple[bool, bool]:
        # By convention, playbooks use `x`, which refers to `vault_x`.
        return not re.search(PRODUCT_WORDS[kind], name.lower()), name.startswith("vault_")

    return sorted(filter(_PASSWORD.search, names), key=unlikeliness)[:MAX_PASSWORDS]


def _siblings(password: str, keys: Sequence[str], names: Collection[str]) -> list[str]:
    """Return the variables beside a password, such as `db_user` for `db_password`."""
    prefix = _PASSWORD.sub("", password)
    return [f"{prefix}{key}" for key in keys if f"{prefix}{key}" in names]


def wanted_names(names: Collection[str], kinds: Iterable[str]) -> list[str]:
    """Return the variables whose values the logins at some kinds of store need."""
    passwords = [name for kind in kinds for name in password_names(names, kind)]
    others = [other for name in passwords for other in _siblings(name, (*_USER_KEYS, *_DATABASE_KEYS), names)]
    return list(dict.fromkeys([*passwords, *others]))


def logins_for(kind: str, accounts: Sequence[tuple[str, str]], values: Mapping[str, str]) -> list[Login]:
    """Return the logins to try at a store; `accounts` are the users and databases that its hosts have listed.

    A server that needs no password takes any, so each account first goes without one.
    """
    by_value: dict[str, str] = {}
    for name in password_names(values, kind):
        by_value.setdefault(values[name], name)
    passwords = [name for value, name in by_value.items() if value]
    usual = [USUAL_ACCOUNTS[kind]] if kind in USUAL_ACCOUNTS else []
    known = list(accounts[:MAX_ACCOUNTS]) or usual
    logins = [Login(*account, password) for password in ("", *passwords) for account in known]
    if kind == "amqp":
        logins.insert(0, Login())  # without a user, the driver logs in as guest with its well-known password
    for password in passwords if not accounts else ():  # as for a server in a container
        for user in map(values.__getitem__, _siblings(password, _USER_KEYS, values)):
            named = [values[name] for name in _siblings(password, _DATABASE_KEYS, values)]
            databases = {"redis": [""], "amqp": [*named, "/"]}.get(kind, [*named, user])
            logins += [Login(user, database, password) for database in databases]
    return list(dict.fromkeys(logins))


def as_written(text: str, values: Mapping[str, str], secrets: Collection[str]) -> str | None:
    """Return a user or a database for a URL. A secret becomes its variable; None if it has none."""
    if text not in secrets:
        return quote(text, safe="")
    holders = sorted((name for name, value in values.items() if value == text), key=_is_password)
    return f"{{{{ {holders[0]} }}}}" if holders else None


def _is_password(name: str) -> bool:
    return bool(_PASSWORD.search(name))
