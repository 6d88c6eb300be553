# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The command that sends a query with a database's own client, logged in as its image sets it up. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

PROGRAMS = ("psql", "mariadb", "mysql")
PREFIXES = ("POSTGRES_", "MARIADB_", "MYSQL_")
"""Of the variables with which the official images create their users and databases."""


def sql_command(
    program: str, check: Mapping[str, Any], given: Mapping[str, str]
) -> tuple[list[str], dict[str, str]]:
    """Return a command that prints a header and a line for each row, and the variables that it needs."""

    def setting(name: str) -> str:
        return next(filter(None, (given.get(prefix + name) for prefix in PREFIXES)), "")

    if program == "psql":
        user = check.get("user") or setting("USER") or "postgres"
        variables = {
            "PGUSER": user, "PGDATABASE": check.get("database") or setting("DB") or user,
            "PGPASSWORD": setting("PASSWORD") or given.get("PGPASSWORD", ""),
        }  # fmt: skip
        return [program, "-XAqw", "-Pfooter=off", "--host=127.0.0.1", f"--command={check['sql']}"], variables
    user = check.get("user") or (not setting("ROOT_PASSWORD") and setting("USER")) or "root"
    database = check.get("database") or setting("DATABASE")
    options = [f"--user={user}", *[f"--database={database}"] * bool(database), f"--execute={check['sql']}"]
    return [program, "--batch", *options], {
        "MYSQL_PWD": setting("ROOT_PASSWORD" if user == "root" else "PASSWORD")
    }
