# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A pool of HTTP connections against real servers on the loopback, a demanded text, and ids in a request."""

from __future__ import annotations

import asyncio
from itertools import pairwise
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.checks import channels, http_request
from ansible_collections.foundation.testbed.plugins.module_utils.checks.channels import (
    MARGIN_S,
    Pool,
    pause_before_use_s,
)
from ansible_collections.foundation.testbed.plugins.module_utils.checks.http_answer import HttpAnswer
from ansible_collections.foundation.testbed.plugins.module_utils.checks.http_request import (
    HttpChannel,
    message_of,
    with_id,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.promises import LoadAndPromises
from hypothesis import given
from hypothesis import strategies as st

OK = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\nTrailer: 1\r\n\r\n"
LAST = b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\nok"
BROKEN = b"HTTP/1.1 500 Error\r\nContent-Length: 0\r\n\r\n"
THEN_CLOSES = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"
THEN_SAYS_TIMEOUT = b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nidle"
TIMEOUT = b"HTTP/1.1 408 Request Timeout\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"
HANGS = b""
IGNORES = b"closes without an answer"
BREAKS_OFF = b"HTTP/1.1 200 OK\r\n"


def request_for(**load):
    return LoadAndPromises.model_validate({"load": load}).load.request


def use_pool(answers, requests, timeout_s=20.0, side_by_side=False, **keys):
    """Return the errors of some requests over a pool of one, and the connection that each answer went to."""
    remaining = list(answers)
    connections = []
    used = []
    is_idle = asyncio.Event()

    async def handle(reader, writer):
        connections.append(writer)
        while await reader.read(4096):
            used.append(connections.index(writer))
            answer = remaining.pop(0)
            if answer != IGNORES:
                writer.write(answer)
            if answer == THEN_SAYS_TIMEOUT:
                await is_idle.wait()
                writer.write(TIMEOUT)
            if answer in (THEN_CLOSES, THEN_SAYS_TIMEOUT, IGNORES, BREAKS_OFF):
                break
        writer.close()

    async def run():
        server = await asyncio.start_server(handle, "127.0.0.1", 0)
        request = request_for(url=f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}/", **keys)
        opened = []
        pool = Pool(lambda: opened.append(HttpChannel(request, None, 20)) or opened[-1], 1, 0.05)
        results = []
        for number in range(requests):
            results.append(asyncio.get_running_loop().create_future())
            pool.send("id", timeout_s, results[-1].set_result)
            if not side_by_side:
                await results[-1]
                is_idle.set()
                while answers[number] == THEN_SAYS_TIMEOUT and not connections[-1].is_closing():
                    await asyncio.sleep(0.01)
                while answers[number] == THEN_CLOSES and not opened[-1].was_closed_by_server:
                    await asyncio.sleep(0.01)
        errors = await asyncio.gather(*results)
        pool.close()
        server.close()
        return errors

    return asyncio.run(asyncio.wait_for(run(), 60)), used


def test_requests_share_a_connection_until_an_error():
    assert use_pool([OK, OK, BROKEN, OK], 4) == (["", "", "status 500", ""], [0, 0, 0, 1])


def test_a_connection_that_the_server_ends_or_closes_while_idle_fails_no_request():
    assert use_pool([LAST, THEN_CLOSES, OK], 3) == (["", "", ""], [0, 1, 2])


CLOSED = "the connection was closed before the end of the answer"


@pytest.fixture
def any_close_crosses(monkeypatch):
    """Keep a busy machine from deciding whether a close has come at once."""
    monkeypatch.setattr(http_request, "CROSSING_S", 60)


@pytest.mark.usefixtures("any_close_crosses")
def test_a_read_that_meets_the_close_of_an_idle_connection_goes_to_a_new_one_but_only_once():
    assert use_pool([OK, IGNORES, OK], 2) == (["", ""], [0, 0, 1])
    assert use_pool([OK, IGNORES, IGNORES], 2) == (["", CLOSED], [0, 0, 1])


@pytest.mark.usefixtures("any_close_crosses")
@pytest.mark.parametrize("keys", [{"method": "POST"}, {"with_id": True, "body": "$TESTBED_ID"}])
def test_a_write_is_never_sent_again(keys):
    assert use_pool([OK, IGNORES], 2, **keys) == (["", CLOSED], [0, 0])


@pytest.mark.usefixtures("any_close_crosses")
@pytest.mark.parametrize("keys", [{}, {"method": "POST"}])
def test_a_server_that_says_408_as_it_closes_an_idle_connection_fails_no_request(keys):
    assert use_pool([THEN_SAYS_TIMEOUT, OK], 2, **keys) == (["", ""], [0, 1])
    assert use_pool([TIMEOUT], 1, **keys) == (["status 408"], [0])


@pytest.mark.parametrize(
    ("load", "halves"),
    [
        ({"url": "http://app/"}, [False, True]),
        ({"url": "redis://cache"}, [False, True]),
        ({"url": "http://app/", "connections": "new"}, [False]),
        ({"url": "http://app/", "rate": 1}, [False]),
        ({"url": "tcp://mail:25"}, [False]),
    ],
)
def test_a_url_uses_new_and_kept_connections_unless_it_is_a_greeting_or_too_slow(load, halves):
    assert LoadAndPromises.model_validate({"load": load}).load.halves == halves


@pytest.mark.usefixtures("any_close_crosses")
def test_a_read_is_not_sent_again_after_a_part_of_its_answer_or_a_timeout():
    assert use_pool([OK, BREAKS_OFF], 2) == (["", CLOSED], [0, 0])
    assert use_pool([OK, HANGS], 2, timeout_s=2) == (["", "no answer within 2 s"], [0, 0])


def test_a_read_that_the_server_has_held_for_a_while_is_not_sent_again(monkeypatch):
    monkeypatch.setattr(http_request, "CROSSING_S", 0)
    assert use_pool([OK, IGNORES], 2) == (["", CLOSED], [0, 0])


@given(idle_s=st.floats(0, 100), timeout_s=st.sampled_from([0.5, 1, 2, 5, 10, 30, 65]))
def test_no_connection_is_used_when_a_server_may_be_closing_it(idle_s, timeout_s):
    pause_s = pause_before_use_s(idle_s)
    assert 0 <= pause_s <= 2 * MARGIN_S
    assert abs(idle_s + pause_s - timeout_s) > MARGIN_S - 1e-6


@pytest.mark.parametrize(("rate", "size"), [(25, 25), (5, 5), (2, 4), (1, 4), (100, 50)])
def test_a_pool_keeps_all_its_connections_in_use_and_none_after_a_round_time(monkeypatch, rate, size):
    clock = SimpleNamespace(now_s=0.0)
    uses = {}

    class Channel:
        was_closed_by_server = False

        async def send(self, _testbed_id, _timeout_s):
            uses.setdefault(self, []).append(clock.now_s)
            return ""

    async def sleep(seconds):
        clock.now_s += seconds

    async def run():
        pool = Pool(Channel, size, 60)
        for number in range(20 * rate):
            clock.now_s = number / rate
            ended = asyncio.get_running_loop().create_future()
            pool.send("id", 60, ended.set_result)
            await ended

    monkeypatch.setattr(channels, "time", SimpleNamespace(monotonic=lambda: clock.now_s))
    monkeypatch.setattr(asyncio, "sleep", sleep)
    asyncio.run(run())
    assert len(uses) == size
    assert all(times_s[-1] > 10 for times_s in uses.values())
    idle_s = [later - earlier for times_s in uses.values() for earlier, later in pairwise(times_s)]
    assert max(map(pause_before_use_s, idle_s)) < 1e-6


def test_a_session_that_hangs_uses_up_the_pool_and_the_next_request_is_not_sent():
    errors, used = use_pool([HANGS], 2, timeout_s=1, side_by_side=True)
    assert errors == ["no answer within 1 s", "all 1 kept connections were waiting for an answer"]
    assert len(used) <= 1


def test_an_answer_without_the_demanded_text_fails():
    assert use_pool([OK], 1, contains="ok")[0] == [""]
    assert use_pool([OK], 1, contains="cart")[0] == ["the answer lacks the text of `contains`"]


@given(
    st.lists(st.text("ab", min_size=1, max_size=4)), st.text("ab", min_size=1, max_size=5), st.integers(1, 9)
)
def test_a_text_is_found_however_the_body_is_cut_into_chunks_and_packets(chunks, wanted, step):
    body = "".join(f"{len(chunk)}\r\n{chunk}\r\n" for chunk in chunks)
    data = f"HTTP/1.1 200 OK\r\nX: {wanted}\r\nTransfer-Encoding: chunked\r\n\r\n{body}0\r\n\r\n".encode()
    answer = HttpAnswer("GET", wanted.encode(), keeps_connection=True)
    assert [answer.feed(data[start : start + step]) for start in range(0, len(data), step)][-1]
    assert (answer.has_wanted_text, answer.size) == (wanted in "".join(chunks), len("".join(chunks)))


def test_an_id_is_put_into_a_request_only_if_that_is_asked_for():
    keys = {"url": "http://app/$TESTBED_ID", "body": "$TESTBED_ID", "headers": {"Key": "$TESTBED_ID"}}
    assert message_of(with_id(request_for(**keys), "ab-1")).count(b"$TESTBED_ID") == 3
    message = message_of(with_id(request_for(**keys, with_id=True), "ab-1"))
    assert message.count(b"ab-1") == 3 and b"Content-Length: 4\r\n" in message
