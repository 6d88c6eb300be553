# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""No error, warning or plan shows any part of a password, whatever its characters and its place."""

from __future__ import annotations

import contextlib
import itertools
import json
import random
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.source_file import read_source
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import (
    InputError,
    parse_model,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.own_load import OwnLoad
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.promises import LoadAndPromises
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.sent_load import what_is_sent
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.system_warnings import url_warnings
from pydantic import ValidationError

WORD = "zq"
"""A password is this word, several times, between signs. No message has these letters of its own."""
SIGNS = "@@@///???###::&&==;,%!*$+'\"\\[](){}<>|`~ "
ADDRESSES = (
    "postgresql://app:PASSWORD@db/shop",
    "postgresql://app:PASSWORD@db:99999/shop",
    "postgresql://app:PASSWORD@db/shop?sslmod=require",
    "mysql://app:PASSWORD@db:3306/shop?serverVersion=8",
    "redis://:PASSWORD@db/0",
    "redis-sentinel://:PASSWORD@a,b/0#main",
    "redis+sentinel://a/main?sentinel_password=PASSWORD",
    "sentinel://:PASSWORD@a/1;sentinel://:PASSWORD@b/1",
    "amqp://app:PASSWORD@a/jobs;amqp://app:PASSWORD@b/jobs",
    "jdbc:mariadb:sequential://a,b/shop?user=app&password=PASSWORD",
    "jdbc:postgresql://db:5432/shop?user=app&password=PASSWORD",
    "redis://db/0?password=PASSWORD",
    "amqp://app:PASSWORD@a:5672,app:PASSWORD@b:5672/jobs",
    "jdbc:sqlserver://db;user=app;password=PASSWORD",
    "app:PASSWORD@tcp(db)/shop",
    "mongodb://app:PASSWORD@db/shop",
    "http://app:PASSWORD@web/",
    "host=db user=app password=QUOTED",
    "Server=db;User Id=app;Password=QUOTED",
)
PLACES = (
    "load: VALUE",
    "load: {url: VALUE}",
    "load: {url: VALUE, password: other}",
    "load: {command: VALUE}",
    "load: {url: [VALUE]}",
    "loads: VALUE",
    "loads: [VALUE]",
    "loads: {orders: VALUE}",
    "load: app\nalways: {rows: VALUE}",
    "load: app\nalways: {rows: {http: VALUE}}",
)
OWN_KEYS = (
    "load:\n  url: redis://db\n  password: VALUE",
    "load: {url: 'redis+sentinel://a/main', sentinel_password: VALUE}",
    "load: app\nalways: {rows: {sql: SELECT 1, in: db, password: VALUE}}",
)
HOSTS_OF_ADDRESSES = {
    "postgresql://app:PASSWORD@db/shop": ["db"],
    "jdbc:postgresql://db:5432/shop?user=app&password=PASSWORD": ["db"],
    "jdbc:postgresql://db:5432/shop;user=app;password=PASSWORD": ["db"],
    "redis://db/0?password=PASSWORD": ["db"],
    "redis://db:6379,password=PASSWORD": ["db"],
    "redis+sentinel://a,b/main?sentinel_password=PASSWORD": ["a", "b"],
    "amqp://app:PASSWORD@a:5672,app:PASSWORD@b:5672/jobs": ["a", "b"],
    "amqp://app:PASSWORD@a/;app:PASSWORD@b/": ["a", "b"],
    "amqp://app:PASSWORD@a/jobs|amqp://app:PASSWORD@b/jobs": ["a", "b"],
    "redis://:PASSWORD@a,:PASSWORD@b/0": ["a", "b"],
    "http://app:PASSWORD@web/": ["web"],
    "http://app:12#PASSWORD@web/": ["web"],
}
PASSWORDS_FOR_EACH = 150


def password_from(rng: random.Random) -> str:
    pieces = [rng.choice((WORD, WORD, *rng.sample(SIGNS, 2))) for _ in range(rng.randint(1, 7))]
    return "".join(pieces) + WORD


def all_that_is_shown(text: str, file: Path) -> str:
    """Return the errors of a file, or else its warnings and the loads of its plan."""
    file.write_text(text)
    try:
        data, source = read_source(file, "system.yml")
        tests = parse_model(LoadAndPromises, data, source)
    except InputError as error:
        return str(error)
    shown = [*source.warnings, *(repr(check.arguments) for _rule, _name, check in tests.checks)]
    for name, load in tests.named_loads.items():
        if not load.variables:
            shown += [*map(str, url_warnings(name, load)), repr(what_is_sent("own", name, load))]
    return "\n".join(shown)


def in_yaml(value: str, rng: random.Random) -> str:
    """Return a value with the right quotes, with quotes that it may break, or with none."""
    return rng.choice((json.dumps(value), json.dumps(value), f'"{value}"', value))


@pytest.mark.parametrize("address", ADDRESSES)
def test_nothing_shows_a_part_of_the_password_in_an_address(address, tmp_path):
    rng = random.Random(address)
    for _ in range(PASSWORDS_FOR_EACH):
        password = password_from(rng)
        quoted = "'" + password.replace("\\", "").replace("'", "") + "'"
        value = address.replace("PASSWORD", password).replace("QUOTED", quoted)
        text = rng.choice(PLACES).replace("VALUE", in_yaml(value, rng))
        assert WORD not in all_that_is_shown(text, tmp_path / "system.yml"), text


@pytest.mark.parametrize(("address", "hosts"), HOSTS_OF_ADDRESSES.items())
def test_no_pair_of_signs_in_a_password_changes_the_hosts_or_shows_a_part_of_it(address, hosts):
    for first, second in itertools.product(sorted(set(SIGNS)), repeat=2):
        url = address.replace("PASSWORD", f"{WORD}{first}{WORD}{second}{WORD}")
        with contextlib.suppress(ValidationError):
            load = OwnLoad.model_validate({"url": url})
            planned = [name for name, _port in load.store.hosts] if load.store else [load.request["host"]]
            assert planned == hosts, url
            assert WORD not in repr(what_is_sent("own", "", load)), url


@pytest.mark.parametrize("place", OWN_KEYS)
def test_nothing_shows_a_part_of_a_password_under_its_own_key(place, tmp_path):
    rng = random.Random(place)
    for _ in range(PASSWORDS_FOR_EACH):
        text = place.replace("VALUE", in_yaml(password_from(rng), rng))
        assert WORD not in all_that_is_shown(text, tmp_path / "system.yml"), text
