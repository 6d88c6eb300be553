# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Whatever looks like an address is read as its own driver reads it, or is refused with the form to use."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.passwords import Secret
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.system_model import System
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import read_system

pytestmark = pytest.mark.usefixtures("project")
A_AND_B = [("a", 3306), ("b", 3307)]


def system_with(**keys: object) -> System:
    Path("roles/own").mkdir(parents=True, exist_ok=True)
    Path("roles/own/system.yml").write_text(yaml.safe_dump({"title": "own", "units": ["nginx"], **keys}))
    return read_system("own")


@pytest.mark.parametrize(
    ("load", "parts"),
    [
        (
            "amqp://jobs:pw@a:5672/jobs;amqp://jobs:pw@b/jobs;",
            {"hosts": [("a", 5672), ("b", 5672)], "password": Secret(text="pw"), "database": "jobs"},
        ),
        ("amqp://app:pw@a/jobs|amqp://app:pw@b/jobs", {"hosts": [("a", 5672), ("b", 5672)]}),
        ("amqp://app:p@ss,wo:rd@a", {"hosts": [("a", 5672)], "password": Secret(text="p@ss,wo:rd")}),
        ("pyamqp://a, pyamqp://b", {"kind": "amqp", "hosts": [("a", 5672), ("b", 5672)]}),
        (
            "sentinel://:pw@a/1?master_name=main;sentinel://:pw@b/1?master_name=main",
            {"hosts": [("a", 26379), ("b", 26379)], "master": "main", "database": "1"},
        ),
        ("jdbc:mysql:loadbalance://a,b:3307/shop?user=app", {"hosts": A_AND_B}),
        ("jdbc:mariadb:sequential://a,b:3307/shop?user=app&password=p@ss", {"hosts": A_AND_B}),
        ("jdbc:mysql:replication://a,b/shop?user=app", {"hosts": [("a", 3306)]}),
        (
            "jdbc:mariadb:replication://address=(host=c)(type=replica),address=(host=a)(type=master),"
            "address=(host=b)(port=3307)(type=primary)/shop?user=app",
            {"hosts": A_AND_B},
        ),
        ("jdbc:mysql://(host=a),(host=b,port=3307)/shop?user=app", {"hosts": A_AND_B}),
        ("jdbc:mysql://app:pw@[a,b:3307]/shop", {"hosts": A_AND_B, "user": "app"}),
        (
            r"host=a,b port = 5000,5001 dbname=shop user=app password='it\'s 5%25 @ ;&' sslmode=require",
            {
                "hosts": [("a", 5000), ("b", 5001)],
                "password": Secret(text="it's 5%25 @ ;&"),
                "database": "shop",
                "tls_mode": "require",
            },
        ),
        ("host=a user=app password={{ pw }}", {"kind": "postgresql", "password": Secret(variable="pw")}),
        ("postgresql:///shop?host=a,b&port=5000&user=app", {"hosts": [("a", 5000), ("b", 5000)]}),
        (
            "app:p@ss/5%25@tcp(a:3307)/shop?tls=true",
            {"hosts": [("a", 3307)], "password": Secret(text="p@ss/5%25"), "tls_mode": "verify-full"},
        ),
        ("mysql://app:pw@tcp(a)/shop?tls=skip-verify", {"hosts": [("a", 3306)], "tls_mode": "require"}),
        (
            "postgresql://app:bl@ck?horse7@a/shop",
            {"hosts": [("a", 5432)], "password": Secret(text="bl@ck?horse7")},
        ),
        ("postgresql://app:a?b@a/shop?application_name=me@home", {"hosts": [("a", 5432)]}),
        ("redis-sentinel://:p@ss#word@a/0#main", {"password": Secret(text="p@ss#word"), "master": "main"}),
        ({"url": "redis://app@a/0", "password": "{{ pw }}"}, {"user": "app", "password": Secret()}),
        ("redis://app@a/0?password=pw", {"user": "app", "password": Secret(text="pw")}),
        ("redis://{{ pw }}@a/0", {"user": "", "password": Secret(variable="pw")}),
    ],
)
def test_an_address_is_read_as_its_own_driver_reads_it(load, parts):
    store = system_with(load=load).load.store
    assert {name: getattr(store, name) for name in parts} == parts


@pytest.mark.parametrize(
    ("load", "form"),
    [
        ("sentinel://:pw@a:26379/1;sentinel://:pw@b:26379/1", "redis+sentinel://HOST,HOST/MASTER/0"),
        ("amqp://app:pw@a/one;amqp://app:pw@b/two", "amqp://USER@HOST,HOST/VHOST"),
        ("amqp://a;mongodb://b", "amqp://USER@HOST,HOST/VHOST"),
        ("http://a/;http://b/", "`loads`"),
        ("http://a/ b", "http://ADDRESS:8080/path"),
        ("amqp+ssl://a", "amqps"),
        ("mysql+ssl://app@a/shop", "sslmode"),
        ("postgresql+tls://app@a/shop?sslmode=disable", "sslmode"),
        ("rediss+cluster://a", "redis://HOST,HOST"),
        ("jdbc:mysql://address=(host=a)(sslMode=REQUIRED)/shop?user=app", "mysql://USER@HOST:PORT"),
        ("postgresql://app@a/shop?host=b", "postgresql://USER@HOST:PORT/DATABASE"),
        ("postgresql://app@a/shop;password=pw", "USER:PASSWORD@HOST"),
        ("postgresql://app:pw@a/shop?owner=me@home", "%40"),
        ("jdbc:postgresql://a:5432/shop?user=app&password=Xk#9f@horse", "%40"),
        ("jdbc:postgresql://a:5432/shop?user=app&Password=Xk&9f@horse", "%40"),
        ("redis://a/0?password=Xk#9f@horse", "%40"),
        ("postgresql://app:pw@10.0.0.1/shop@eu", "%40"),
        ("amqp://app:pw@a:5672,other:word@b:5672/jobs", "USER@HOST,HOST"),
        ("amqp://app:pw@a/;app:pw@b/", "USER@HOST,HOST"),
        ("amqp://app@a,app@b", "USER@HOST,HOST"),
        ("amqp://10.0.0.1:5672,app:pw@b", "USER@HOST,HOST"),
        ("http://admin:12#horse7@a/", "Authorization"),
        ("host=/run/postgresql user=app", "postgresql://USER@HOST:PORT"),
        ("dbname=shop user=app", "postgresql://USER@HOST:PORT"),
        *(
            (address, "postgresql://USER@HOST/DATABASE, mysql://")
            for address in (
                "mongodb://app:pw@a,b/shop?replicaSet=main",
                "kafka://a:9092",
                "jdbc:oracle:thin:app/pw@a:1521/shop",
                "jdbc:sqlserver://a;user=app;password=pw",
                "Server=a;Database=shop;User Id=app;Password=two words;",
                "Host=a;Port=5432;Username=app;Password=pw",
                "Driver={PostgreSQL Unicode}; Server=a; Uid=app; Pwd=pw",
                "pgsql:host=a;dbname=shop",
                "app:pw@a:5432/shop",
                "app:pw@unix(/run/mysqld.sock)/shop",
                "//app:pw@a/shop",
                "app/pw@a:1521/shop",
                "failover:(tcp://a:61616,tcp://b:61616)?jms.password=pw",
                "a:9092,b:9092",
                "a:6379,b:6379,password=pw",
                "DATABASE_URL=postgres://app:pw@a/shop",
                "Host=a;Username=app;Password=pw;Maximum Pool Size=20;Pooling=true",
                "Server=a;Pwd=pw;Trust Server Certificate=true",
                "server=a;pwd=pw;max pool size=20",
                "Host=a;Password=pw;Application Name=My Shop",
                "ConnectionStrings__Shop=Host=a;Password=pw;Include Error Detail=true",
                'DSN="host=a user=app password=pw"',
                'DSN="dbname=shop host=a user=app password=pw"',
                "export DSN='app:pw@tcp(a)/shop'",
                "spring.datasource.url=jdbc:postgresql://a/shop?user=app&password=pw",
                "DATABASE_URL = postgresql://app:pw@a/shop",
                "DATABASE_URL=postgresql://app:p;w@a/shop",
                "url: postgresql://app:pw@a/shop",
                "CELERY_BROKER_URL=amqp://app:pw@a;amqp://app:pw@b",
                '"postgresql://app:pw@a/shop"',
                "PGHOST=a PGUSER=app PGPASSWORD=pw",
                'host=a user=app password="two words"',
            )
        ),
    ],
)
def test_any_other_address_is_refused_with_the_form_to_use(load, form):
    with pytest.raises(InputError) as refused:
        system_with(load=load)
    (mistake,) = refused.value.mistakes
    assert mistake.key == "load.url" and form in mistake.allowed


@pytest.mark.parametrize(
    "command",
    [
        "PGPASSWORD=x psql -h a -c 'SELECT 1'",
        "psql 'host=a user=app' -c 'SELECT 1'",
        "curl http://app:pw@a/",
        "host=x ./run.sh",
        "host=x user=app ./run.sh",
        "host=x;./run.sh",
        "host=x; port=80 ./run.sh",
        'host=x; page="$(curl -f $host)"',
        "host=$(./find.sh)",
        "host=x; port='80' ./run.sh",
        "host=x;\nport=80\n./run.sh",
        "URL=http://a/ ./run.sh",
        "URL=http://a/;./run.sh",
        "./order 'app:pw@tcp(a)/shop'",
        "DSN='app:pw@tcp(a)/shop' ./order",
        "DSN='host=a password=pw' ./order 'now'",
        'DSN="host=a password=$(./order.sh)"',
        "URL=http://a/|./run.sh",
        "URL=http://a/\n./run.sh",
        "LOGIN=app:pw@a;./run.sh",
        "IMAGE=mysql:8 ./run.sh",
        "host=a; password=pw; make order count=1",
        "host=a; Rscript order count=1",
        "password=$(./order.sh) host=a",
        "ssh app@a true",
        "./run@2.sh",
        "redis-cli -u redis://a ping",
        "mysql",
        ":",
    ],
)
def test_a_command_stays_a_command(command):
    system = system_with(load=command, always={"same": command})
    assert system.load.arguments == system.always["same"].arguments == ["/bin/sh", "-c", command]


@pytest.mark.parametrize(
    ("keys", "key"),
    [
        ({"load": {"command": "redis://a"}}, "load.command"),
        ({"loads": {"own": "mongodb://a"}}, "loads.own.url"),
        ({"load": "app", "always": {"rows": "host=a user=app"}}, "always.rows"),
        ({"load": "app", "eventually": {"rows": "http://app:pw@a/"}}, "eventually.rows"),
    ],
)
def test_an_address_is_no_command_under_any_other_key_either(keys, key):
    with pytest.raises(InputError) as refused:
        system_with(**keys)
    assert [mistake.key for mistake in refused.value.mistakes] == [key]


@pytest.mark.parametrize(
    ("load", "subjects"),
    [
        ("postgresql://app:pw@a/shop?serverVersion=16&charset=utf8", ["'serverVersion'", "'charset'"]),
        ("app:pw@tcp(a)/shop?parseTime=true", ["'parseTime'"]),
        ("amqp://a?heartbeat=30", ["'heartbeat'"]),
        ("amqp://app:pw@a,other:word@b", ["last @"]),
        ("amqp://app:p@ss/word@a,b", []),
        ("amqps+ssl://a", ["+ssl"]),
        ("mysql+tls://app@a/shop?ssl-mode=required", ["+tls"]),
        ("postgresql+ssl://app@a/shop", ["+ssl"]),
        ("http://a/combine/http://b/x.js,http://c/y.js", []),
        ("jdbc:mysql://a/shop?user=app&password=pw&autoReconnect=true", ["number 3"]),
        ("jdbc:mysql:loadbalance://a,b/shop?user=app", ["does not balance"]),
        ("jdbc:mysql:replication://a,b/shop?user=app", ["replicas"]),
        ("jdbc:mariadb:sequential://a,b/shop?user=app", []),
    ],
)
def test_what_the_load_does_not_follow_gets_a_warning(load, subjects):
    warnings = system_with(load=load).warnings
    assert all(subject in warning for subject, warning in zip(subjects, warnings, strict=True))


@pytest.mark.parametrize(
    "parameter", ["sslmod", "sllmode", "sll", "requireSSL", "pasword", "target_session_attr", "hostaddr"]
)
@pytest.mark.parametrize("before", ["", "password=pw&"])
def test_a_parameter_about_tls_the_server_or_the_login_is_never_left_out(before, parameter):
    with pytest.raises(InputError):
        system_with(load=f"postgresql://app@a/shop?{before}{parameter}=x")
