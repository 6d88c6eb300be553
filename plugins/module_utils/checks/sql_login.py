# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the login of a query in the variables with which an image sets up its database. Pure.

Services often share one `env_file`, so only the variables of the client's own database count.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, NamedTuple

PREFIXES = ("POSTGRES_", "POSTGRESQL_", "MARIADB_", "MYSQL_")
"""Of the variables with which the official images and Bitnami's create their users and databases."""


class Login(NamedTuple):
    """Who asks which database. What is empty is left to the client."""

    user: str
    password: str
    database: str
    port: str


def _first(given: Mapping[str, str], *names: str) -> str:
    return next(filter(None, map(given.get, names)), "")


def postgres_login(check: Mapping[str, Any], given: Mapping[str, str]) -> Login:
    """Return the login for psql: from the check, else the image's variables, else psql's own."""
    owner = _first(given, "POSTGRES_USER", "POSTGRESQL_USERNAME", "POSTGRESQL_USER")
    user = check.get("user") or owner or given.get("PGUSER") or "postgres"
    passwords = ["POSTGRES_PASSWORD", "POSTGRESQL_PASSWORD", "PGPASSWORD"]
    if user != (owner or "postgres"):
        passwords.insert(0, "POSTGRESQL_POSTGRES_PASSWORD" if user == "postgres" else "PGPASSWORD")
    named = _first(given, "POSTGRES_DB", "POSTGRESQL_DATABASE", "POSTGRES_USER", "PGDATABASE")
    is_set_up_by_image = any(name.startswith("POSTGRES") for name in given)
    return Login(
        user,
        _first(given, *passwords),
        check.get("database") or named or check.get("user") or ("postgres" if is_set_up_by_image else user),
        str(check.get("port") or _first(given, "PGPORT", "POSTGRESQL_PORT_NUMBER")),
    )


def mysql_login(check: Mapping[str, Any], given: Mapping[str, str]) -> Login:
    """Return the login for mariadb or mysql: as root, unless only another user's password is known."""
    # MySQL's image sets MYSQL_MAJOR. MariaDB's also reads MySQL's variables.
    prefixes = ("MYSQL_",) if "MYSQL_MAJOR" in given else ("MARIADB_", "MYSQL_")

    def setting(name: str) -> str:
        return _first(given, *(prefix + name for prefix in prefixes))

    knows_root = setting("ROOT_PASSWORD") and not setting("RANDOM_ROOT_PASSWORD")
    user = check.get("user") or ("root" if knows_root else setting("USER") or "root")
    return Login(
        user,
        setting("ROOT_PASSWORD" if user == "root" else "PASSWORD"),
        check.get("database") or setting("DATABASE"),
        str(check.get("port") or ""),
    )
