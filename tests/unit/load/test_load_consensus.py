# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The consensus workload, and how mabeam's client sends requests and interprets answers."""

from __future__ import annotations

import asyncio
import json
from pathlib import Path

import pytest
from aiohttp.test_utils import RawTestServer, TestClient
from ansible_collections.foundation.testbed.plugins.module_utils.load.clients import load_client, numbering
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.roles.mabeam.workloads._agreement import check_consensus
from ansible_collections.foundation.testbed.roles.mabeam.workloads.consensus import (
    CHOICES,
    MEMBERS,
    Consensus,
)
from ansible_collections.foundation.testbed.tests.support import services
from ansible_collections.foundation.testbed.tests.support.fake_etcd import FakeEtcd
from ansible_collections.foundation.testbed.tests.support.served import SETTINGS
from ansible_collections.foundation.testbed.tests.support.waiting import eventually

services.on_path()
mabeam = load_client(Path(__file__).parents[3] / "roles/mabeam/files/client.py")


def test_every_member_votes_either_way_in_turn():
    """Proposals are therefore both approved and rejected, and clients compete to vote for the same member."""
    workload = Consensus(*numbering({"index": 1, "generators": 2}))
    assert workload.prepare(0, "vote", "a", "n1") == ("propose", MEMBERS)
    votes = {tuple(workload.prepare(number, "vote", "a", "n1")[1]) for number in range(100)}
    assert votes == {(member, choice) for member in range(MEMBERS) for choice in CHOICES}
    assert workload.prepare(0, "propose", "b", "n1") == ("propose", MEMBERS)
    assert workload.prepare(0, "read", "c", "n1") == ("read", None)


PROBLEM = "urn:foundation:problem:"


@pytest.mark.parametrize(("f", "status", "kind", "expected"), [
    ("read", 404, "not-found", ("ok", None, None)),
    ("vote", 404, "not-found", ("fail", [1, "approve"], "not_found")),
    ("vote", 409, "already-voted", ("fail", [1, "approve"], "already_voted")),
    ("vote", 409, "closed", ("fail", [1, "approve"], "closed")),
    ("vote", 503, "no-majority", ("fail", [1, "approve"], "no-majority")),
    ("vote", 504, "indeterminate", ("info", [1, "approve"], "indeterminate")),
    ("read", 504, "indeterminate", ("fail", [1, "approve"], "indeterminate")),
    ("propose", 409, "already-exists", ("fail", [1, "approve"], "already_exists")),
    ("write", 409, "already-exists", ("ok", [1, "approve"], None)),
])  # fmt: skip
def test_what_problems_say_of_an_operation(f, status, kind, expected):
    text = json.dumps({"type": PROBLEM + kind})
    done = mabeam.answer_of(f, [1, "approve"], status, text, "n1")
    assert done[:3] == expected


@pytest.mark.parametrize("text", ["", "[]", "{}", "null", '{"outcome": 1}'])
def test_an_answer_that_is_none_leaves_a_write_in_doubt(text):
    assert mabeam.answer_of("vote", 1, 500, text, "n1").type == "info"
    assert mabeam.answer_of("read", None, 200, text, "n1").type == "fail"


def test_the_client_and_the_service_agree():
    """A proposal, from its first vote to its decision, gives a history that the checker accepts."""

    async def scenario():
        from mabeam_service import __main__ as service

        built = service.build(SETTINGS, FakeEtcd(), check_answers=True)
        tasks = [asyncio.ensure_future(each) for each in built.background]
        async with TestClient(RawTestServer(built.application)) as served:
            endpoint = {"n1": f"127.0.0.1:{served.port}"}
            client = mabeam.Client(endpoint, 5.0, {})
            done = []

            async def do(f, value=None):
                answer = await client.invoke(f, "t/c0-0", value)
                assert Consensus.answers(answer.type, answer.error), answer
                at = len(done) * 10
                done.append(
                    Operation(
                        "o-0", at, 0, "any", f, "c0-0", answer.value, at, at + 5, at, "n1", answer.type,
                        answer.error, "main",
                    )
                )  # fmt: skip
                return answer

            async def is_writable():
                return (await client.invoke("write", "probe", 1)).type == "ok"

            async def is_decided():
                return (await do("read")).value["outcome"] is not None

            await eventually(is_writable)
            assert (await do("read")).value is None
            assert (await do("vote", [0, "approve"])).error == "not_found"
            assert (await do("propose", MEMBERS)).type == "ok"
            for member in (0, 1, 2):
                assert (await do("vote", [member, "approve"])).type == "ok"
            await eventually(is_decided)
            await client.close()
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
            return done

    done = asyncio.run(scenario())
    assert done[-1].value["outcome"]["decision"] == "approved"
    assert check_consensus(done).verdict == "pass"


def test_a_node_says_how_it_is_and_whether_it_coordinates():
    async def scenario():
        from mabeam_service import __main__ as service

        built = service.build(SETTINGS, FakeEtcd(), check_answers=True)
        tasks = [asyncio.ensure_future(each) for each in built.background]
        async with TestClient(RawTestServer(built.application)) as served:
            address = f"127.0.0.1:{served.port}"

            async def status_of_leader():
                status = await asyncio.to_thread(mabeam.status, address, 5.0)
                return status.get("leader") and status

            answer = await eventually(status_of_leader)
            version = await asyncio.to_thread(mabeam.version, address)
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
            return answer, version

    answer, version = asyncio.run(scenario())
    assert (answer["healthy"], answer["mode"], answer["error"], version) == (True, "normal", None, "1")
    silent = mabeam.status("127.0.0.1:1", 0.2)
    assert (silent["healthy"], silent["error"]) == (False, "refused")
