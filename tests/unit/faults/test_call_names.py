# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A call's name is readable, and holds no value."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.calls.names import (
    is_name,
    may_write,
    parse_name,
)
from ansible_collections.foundation.testbed.plugins.module_utils.calls.protocols import (
    Namer,
    has_no_reply,
    is_interim,
)
from hypothesis import given
from hypothesis import strategies as st


def pg(kind, *fields):
    body = b"".join(field.encode() + b"\0" for field in fields)
    return kind.encode() + (len(body) + 4).to_bytes(4, "big") + body


def mysql(body, number=0):
    return len(body).to_bytes(3, "little") + bytes([number]) + body


def redis(*words):
    arguments = (b"$%d\r\n%b\r\n" % (len(word.encode()), word.encode()) for word in words)
    return b"*%d\r\n" % len(words) + b"".join(arguments)


@pytest.mark.parametrize(
    ("sent", "name"),
    [
        (b"POST /charges/15/0f8fad5b-d9cb-469f-a165-70867728950e HTTP/1.1\r\n", "POST /charges/*/*"),
        (b"GET /api/v2/users/alice?token=secret HTTP/1.1\r\n", "GET /api/v2/users/*"),
        (b"PUT http://user:secret@web/orders/7/pay/ HTTP/1.1\r\n", "PUT /orders/*/pay/"),
        (b"POST /v3/kv/put HTTP/1.1\r\n", "POST /v3/kv/put"),
        (b"GET / HTTP/1.0\r\n", "GET /"),
        (redis("auth", "secret"), "AUTH"),
        (redis("MULTI") + redis("ZADD", "k", "1", "v") + redis("EXEC"), "ZADD"),
        (
            pg("Q", '/* app */ BEGIN; insert into "public"."orders_2024" VALUES (1)'),
            "INSERT INTO public.orders_*",
        ),
        (pg("Q", "WITH a AS (SELECT 1 FROM t FOR UPDATE SKIP LOCKED) UPDATE jobs SET x = 1"), "UPDATE jobs"),
        (pg("Q", "SELECT $a$ FROM secret $a$, $1 FROM t"), "SELECT FROM t"),
        (pg("Q", "ALTER USER a PASSWORD 'secret'"), "ALTER"),
        (pg("P", "", "DELETE FROM t") + pg("B", "", "") + pg("E", "") + pg("S"), "DELETE FROM t"),
        (pg("Q", """SELECT 1 AS "it's", 'mail from alice' FROM t"""), "SELECT FROM t"),
        (mysql(b"\x03SELECT 1 AS `it's`, 'mail from alice' FROM t"), "SELECT FROM t"),
        (mysql(b"\x19\x07\0\0\0") * 2 + mysql(b"\x03COMMIT"), "COMMIT"),
        (pg("p", "secret"), "login"),
        (bytes.fromhex("0000000804d2162f"), "login"),
        (mysql(b"\x03UPDATE `invoice` SET done = 1"), "UPDATE invoice"),
        (mysql(b'\x03\x00\x01SELECT "FROM secret" FROM t'), "SELECT FROM t"),
        (mysql(b"\x03SET NAMES utf8"), "SET SESSION"),
        (mysql(b"\x03INSERT INTO t VALUES ('" + b"x" * 5000)[:1448], "INSERT INTO t"),
        (bytes.fromhex("1703030400") + bytes(range(256)) * 4, ""),
    ],
)
def test_a_request_is_named_by_its_first_bytes(sent, name):
    assert Namer().name(sent) == name


@pytest.mark.parametrize(
    ("prepare", "execute"),
    [
        (pg("P", "s1", "UPDATE t SET a = $1") + pg("S"), pg("B", "", "s1") + pg("E", "") + pg("S")),
        (mysql(b"\x16UPDATE t SET a = ?"), mysql(b"\x17\x07\0\0\0\0\x01\0\0\0")),
    ],
)
def test_a_prepared_statement_has_a_name_only_if_it_was_seen_being_prepared(prepare, execute):
    namer = Namer()
    assert namer.name(execute) == ""
    assert namer.name(prepare) == "PREPARE UPDATE t"
    namer.see_reply(mysql(b"\0\x07\0\0\0" + bytes(7), number=1))
    assert namer.name(execute) == "UPDATE t"


def test_a_notice_alone_is_no_reply():
    assert is_interim(pg("N", "Mworking") * 2) and not is_interim(pg("N", "Mworking") + pg("C", "INSERT 0 1"))


def test_a_goodbye_is_no_call():
    assert has_no_reply(pg("X")) and has_no_reply(mysql(b"\x01")) and not has_no_reply(mysql(b"\x0e"))


PIECES = [
    "'",
    '"',
    "\\",
    ";",
    "--",
    "/*",
    "*/",
    "$$",
    "#",
    "\r\n",
    " FROM secret ",
    " UPDATE secret ",
    "x" * 600,
]


@given(st.lists(st.sampled_from(PIECES)).map("".join), st.integers(500, 1500))
def test_no_value_gets_into_a_name_wherever_a_request_is_cut(value, cut):
    doubled = value.replace("'", "''")
    escaped = value.replace("\\", "\\\\").replace("'", "\\'")
    for sent in (
        pg("Q", f"SELECT '{doubled}', E'{escaped}' FROM t"),
        mysql(f"\x03SELECT '{escaped}' FROM t".encode()),
        redis("SELECT", value + redis("SECRET").decode()),
    ):
        assert Namer().name(sent[:cut]) in ("SELECT", "SELECT FROM t")


@given(st.text(), st.binary())
def test_any_name_can_be_written_into_a_scenario(text, data):
    for sent in (
        data,
        b"GET /" + data,
        pg("Q", f"UPDATE {text}"),
        pg("P", text),
        mysql(b"\x03" + data),
        redis(text),
    ):
        name = Namer().name(sent)
        assert not name or (is_name(name) and parse_name(f" {name}\t") == name)


def test_an_unknown_call_may_write():
    assert all(map(may_write, ["COMMIT", "SET", "GETDEL", "POST /a", "port 443 call 2"]))
    assert not any(map(may_write, ["GET /", "SELECT FROM t", "SET SESSION", "login", "LINDEX"]))
