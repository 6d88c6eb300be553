# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A query logs in as the image of its own database was set up."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.checks.sql import sql_command
from ansible_collections.foundation.testbed.plugins.module_utils.checks.sql_login import (
    mysql_login,
    postgres_login,
)

BITNAMI = "POSTGRESQL_USERNAME=shop POSTGRESQL_PASSWORD=pw POSTGRESQL_DATABASE=orders"
MYSQL = "MYSQL_USER=u MYSQL_PASSWORD=pw MYSQL_DATABASE=d"


def variables(text):
    return dict(pair.split("=") for pair in text.split())


@pytest.mark.parametrize(
    ("user", "given", "expected"),
    [
        ("", BITNAMI, "shop:pw:orders:"),
        ("postgres", f"{BITNAMI} POSTGRESQL_POSTGRES_PASSWORD=top", "postgres:top:orders:"),
        ("", MYSQL, "postgres::postgres:"),
        ("reader", "POSTGRES_USER=shop", "reader::shop:"),
        ("reader", "POSTGRES_PASSWORD=pw", "reader:pw:reader:"),
        ("", "POSTGRES_USER=app PGDATABASE=other", "app::app:"),
        ("reader", "", "reader::reader:"),
        ("", "PGUSER=u PGPASSWORD=own PGDATABASE=d PGPORT=7 POSTGRES_PASSWORD=pw", "u:own:d:7"),
    ],
)
def test_psql_gets_the_login_of_postgresql(user, given, expected):
    assert ":".join(postgres_login({"user": user}, variables(given))) == expected


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ("POSTGRES_USER=other POSTGRES_PASSWORD=other", "u:pw:d:"),
        ("MYSQL_ROOT_PASSWORD=top", "root:top:d:"),
        ("MYSQL_ROOT_PASSWORD=top MYSQL_RANDOM_ROOT_PASSWORD=1", "u:pw:d:"),
        ("MARIADB_ROOT_PASSWORD=top", "root:top:d:"),
        ("MARIADB_ROOT_PASSWORD=top MYSQL_MAJOR=8.4", "u:pw:d:"),
    ],
)
def test_mysql_gets_a_login_whose_password_is_known(given, expected):
    assert ":".join(mysql_login({}, variables(f"{MYSQL} {given}"))) == expected


def test_the_port_of_a_check_reaches_both_clients():
    assert sql_command("psql", {"sql": "q", "port": 7}, {"PGPORT": "8"})[1]["PGPORT"] == "7"
    assert {"--host=127.0.0.1", "--port=7"} <= set(sql_command("mysql", {"sql": "q", "port": 7}, {})[0])
