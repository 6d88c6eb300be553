# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A URL as the load: its keys, its requests to real servers on the loopback, and its rate."""

from __future__ import annotations

import asyncio
import json
import socket
import time
from ipaddress import IPv4Interface
from unittest.mock import MagicMock

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.checks import command_load
from ansible_collections.foundation.testbed.plugins.module_utils.checks.floating import floating_among
from ansible_collections.foundation.testbed.plugins.module_utils.checks.http_request import request_error
from ansible_collections.foundation.testbed.plugins.module_utils.checks.url_load import UrlLoad
from ansible_collections.foundation.testbed.plugins.module_utils.packets.addresses import announced_addresses
from ansible_collections.foundation.testbed.plugins.module_utils.run_clock import RunClock
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.checking import _prepare_test_commands
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.programs import program_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.promises import LoadAndPromises
from ansible_collections.foundation.testbed.tests.support.applications import application, plan_for
from hypothesis import given
from hypothesis import strategies as st
from pydantic import ValidationError

pytestmark = pytest.mark.usefixtures("project")
OK = b"HTTP/1.1 200 OK\r\n"


def request_for(load):
    return LoadAndPromises.model_validate({"load": load}).load.request


async def serve(answer, received, closes=True):
    async def handle(reader, writer):
        received.append(await reader.read(4096))
        writer.write(answer)
        if not closes:
            await reader.read()
        writer.close()

    server = await asyncio.start_server(handle, "127.0.0.1", 0)
    return server, f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"


def exchange(answer, closes=True, timeout_s=20, path="/", **keys):
    """Return the error of one request to a server with a fixed answer, and what that has received."""
    received = []

    async def run():
        server, url = await serve(answer, received, closes)
        error = await request_error(request_for({"url": url + path, **keys}), "id-0", timeout_s)
        server.close()
        return error

    return asyncio.run(run()), b"".join(received)


@pytest.mark.parametrize(
    "answer",
    [
        OK + b"Content-Length: 2\r\n\r\nok",
        OK + b"transfer-encoding: Chunked\r\n\r\n2;x=y\r\nok\r\n0\r\n\r\n",
        b"HTTP/1.1 103 Early Hints\r\nLink: x\r\n\r\nHTTP/1.1 204 No Content\r\n\r\n",
        b"HTTP/1.0 200\nContent-Length: 0\n\n",
    ],
)
def test_a_whole_answer_succeeds_even_if_the_server_keeps_the_connection(answer):
    assert exchange(answer, closes=False)[0] == ""


@pytest.mark.parametrize(
    ("answer", "error"),
    [
        (OK + b"\r\nuntil the end", ""),
        (OK + b"Content-Length: 9\r\n\r\nok", "closed before the end"),
        (OK + b"Transfer-Encoding: chunked\r\n\r\n2\r\nok\r\n", "closed before the end"),
        (b"", "closed before the end"),
        (b"SSH-2.0-OpenSSH\r\n", "not HTTP"),
        (b"HTTP/1.1 503 Down\r\n\r\n", "status 503"),
        (b"HTTP/1.1 301 Moved\r\nLocation: https://site/\r\n\r\n", "a redirect to https://site/"),
    ],
)
def test_an_error_status_a_redirect_and_half_an_answer_fail(answer, error):
    actual = exchange(answer)[0]
    assert error in actual
    assert bool(actual) == bool(error)


def test_a_listed_status_replaces_the_usual_ones():
    assert exchange(b"HTTP/1.1 401 No\r\n\r\n", status=401)[0] == ""
    assert exchange(OK + b"\r\n", status=401)[0] == "status 200"


def test_a_silent_server_and_a_closed_port_are_told_apart():
    assert exchange(b"", closes=False, timeout_s=0.1)[0] == "no answer within 0.1 s"
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        request = request_for(f"http://127.0.0.1:{unused.getsockname()[1]}")
        assert asyncio.run(request_error(request, "id-0", 20)) == "Connection refused"


def test_a_name_and_an_address_give_the_same_result_even_for_a_large_body():
    async def run(host):
        async def handle(reader, writer):
            await reader.readuntil(b"\r\n\r\n")
            await reader.readexactly(2**23)
            writer.write(b"HTTP/1.1 503 Down\r\n\r\n")
            writer.close()

        async with await asyncio.start_server(handle, "127.0.0.1", 0) as server:
            request = request_for(f"http://{host}:{server.sockets[0].getsockname()[1]}")
            return await request_error({**dict(request), "body": "x" * 2**23}, "id-0", 20)

    assert [asyncio.run(run(host)) for host in ("127.0.0.1", "localhost")] == ["status 503"] * 2


def test_the_method_headers_and_body_reach_the_server():
    keys = {"method": "post", "headers": {"host": "shop.example", "X-Try": 1}, "body": "é"}
    received = exchange(OK + b"\r\n", path="/caf\u00e9?a=b#top", **keys)[1]
    assert received.startswith(b"POST /caf%C3%A9?a=b HTTP/1.1\r\n")
    assert received.lower().count(b"host: ") == 1
    assert received.endswith("X-Try: 1\r\nConnection: close\r\nContent-Length: 2\r\n\r\né".encode())


@given(st.text(max_size=30))
def test_any_url_is_refused_or_gives_a_request_line_without_blanks(rest):
    try:
        request = request_for({"url": f"http://{rest}"})
    except ValidationError:
        return
    assert all(" " < letter <= "~" for letter in request["path"] + request["authority"])


def test_requests_leave_at_their_rate_although_none_is_answered(tmp_path, monkeypatch):
    monkeypatch.setattr(command_load, "Traffic", MagicMock())
    received = []

    async def run():
        server, url = await serve(b"", received, closes=False)
        cluster = application(load={"url": url, "connections": "new"})
        plan = plan_for(cluster, duration="1s", conditions=[], recovery_wait="0s")
        program = program_of(plan, "observer1", "r", 0, [])
        await UrlLoad(program["load"][0], program["checks"], RunClock(time.time_ns()), tmp_path, list).run()
        server.close()

    asyncio.run(run())
    summary = json.loads((tmp_path / "load.observer1-0.json").read_text())
    last_try = 1
    assert (summary["sent"], summary["ok"], summary["finished"]) == (50 + last_try, 0, True)


def test_a_generator_whose_kept_connections_hang_ends_without_waiting_for_their_timeout(
    tmp_path, monkeypatch
):
    monkeypatch.setattr(command_load, "Traffic", MagicMock())

    async def run():
        server, url = await serve(b"", [], closes=False)
        cluster = application(load={"url": url, "connections": "kept", "rate": 4, "timeout": "100s"})
        program = program_of(plan_for(cluster, duration="1s", conditions=[]), "observer1", "r", 0, [])
        load = {**program["load"][0], "connect_timeout_s": 0.2}
        await UrlLoad(load, program["checks"], RunClock(time.time_ns()), tmp_path, list).run()
        server.close()

    asyncio.run(asyncio.wait_for(run(), 60))
    summary = json.loads((tmp_path / "load.observer1-0.json").read_text())
    assert (summary["ok"], summary["finished"]) == (0, True)


def test_a_generator_that_cannot_record_ends_with_the_error(tmp_path, monkeypatch):
    monkeypatch.setattr(command_load, "Traffic", MagicMock())
    monkeypatch.setattr(UrlLoad, "_complete", MagicMock(side_effect=OSError("the disk is full")))

    async def run():
        server, url = await serve(OK + b"\r\n", [])
        program = program_of(plan_for(application(load=url), conditions=[]), "observer1", "r", 0, [])
        load = UrlLoad(program["load"][0], program["checks"], RunClock(time.time_ns()), tmp_path, list)
        async with server:
            await load.run()

    with pytest.raises(OSError, match="the disk is full"):
        asyncio.run(run())


def test_a_url_alone_is_sent_fifty_times_a_second_and_a_scenario_can_change_that():
    cluster = application(load=" HTTPS://app/ ")
    load, _kept = plan_for(cluster).load
    assert (load.closed, load.peak, load.operation_timeout_s, load.request.port) == (False, 50, 2, 443)
    load, _kept = plan_for(cluster, workload={"engine": "command", "rate": 5}, outage={"slow": "3s"}).load
    assert (load.peak, load.operation_timeout_s) == (5, 6)


def test_a_url_follows_stages_and_its_search_for_the_limit_may_fail_requests():
    cluster = application(load="http://app/")
    staged = plan_for(cluster, workload={"engine": "command", "stages": [{"for": "1s", "rate": 80}]})
    assert [list(point) for point in staged.load[0].levels[:2]] == [[0, 0], [1, 80]]
    workload = {"engine": "command", "find_limit": {"criterion": "p95_response_time"}}
    searching = plan_for(cluster, workload=workload, conditions=[])
    assert (searching.peak_rate, [one.name for one in searching.criteria]) == (500, ["highest_rate"])


@pytest.mark.parametrize(
    ("load", "workload", "message"),
    [
        ("http://", {}, "allowed: a URL such as"),
        ("http://app:99999/", {}, "allowed: a URL such as"),
        ({"url": "app/x"}, {}, "allowed: http://HOST/PATH"),
        ("http://me:secret@app/", {}, "given a URL with a user"),
        ({"url": "http://app/", "users": 2}, {}, "users: given with a url"),
        ({"url": "http://app/", "command": "x"}, {}, "given command and url"),
        ({"url": "http://app/", "headers": {"A": "b\r\nC: d"}}, {}, "on one line"),
        ({"url": "http://app/", "headers": {"Connection": "x"}}, {}, "which the testbed sets"),
        ({"command": "x", "rate": 5}, {}, "rate: given with a command"),
        ("http://app/", {"users": 2}, "workload.users: given, but the load of system.yml is a URL"),
        ("http://app/", {"rate": 501}, "allowed: from 1 to 500"),
        ("http://app/", {"stages": [{"for": "1s", "rate": 501}]}, "allowed: a rate up to 500"),
        ("http://app/", {"stages": [{"for": "1s", "users": 5}]}, "given users"),
        ("curl app", {"find_limit": {"criterion": "error_rate"}}, "workload.find_limit: given, but"),
        ("curl app", {"rate": 5}, "workload.rate: given, but the load of system.yml is a command"),
    ],
)
def test_a_key_that_would_have_no_effect_is_refused(load, workload, message):
    with pytest.raises(InputError, match=message):
        plan_for(application(load=load), workload={"engine": "command", **workload})


def test_a_floating_address_is_declared_or_lies_beside_the_node_s_own():
    given = ("10.0.0.5/24", "10.0.0.9/32", "172.17.0.1/16", "10.9.0.1/32")
    addresses = [IPv4Interface(address) for address in given]
    assert floating_among(addresses, ["10.0.0.5"], ["10.9.0.1"]) == ["10.0.0.9", "10.9.0.1"]


def test_an_address_on_the_loopback_is_not_announced():
    assert not any(address.is_loopback for address in announced_addresses())


@pytest.mark.parametrize("url", ["http://app/", "redis://queue"])
def test_a_url_beside_a_named_check_is_not_taken_for_test_commands(url):
    run = MagicMock(plan=plan_for(application(load=url, always={"none": "true"})))
    assert list(_prepare_test_commands(run, MagicMock())) == []
