# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Consensus through the API of Coordination, and the coordinator that completes it."""

from __future__ import annotations

import asyncio

from ansible_collections.foundation.testbed.tests.support.fake_etcd import FakeEtcd
from ansible_collections.foundation.testbed.tests.support.served import kind, serving
from ansible_collections.foundation.testbed.tests.support.served_mabeam import COORDINATION, payloads, served
from ansible_collections.foundation.testbed.tests.support.waiting import eventually
from mabeam_service import __main__ as service
from mabeam_service.coordination.keys import COORDINATOR


def test_a_consensus_completes_once_and_members_vote_once():
    """Each vote is acknowledged, and the decision is published once."""

    async def scenario(ask, etcd):
        asked = await ask(
            "POST", f"{COORDINATION}/consensus", {"members": ["a", "b", "c"], "subject": "more"}
        )
        path = f"{COORDINATION}/consensus/{asked.body['id']}"
        assert (asked.status, asked.body["quorum"]) == (201, 2)
        assert (await ask("POST", f"{path}/votes", {"agent": "a", "vote": "approve"})).status == 200
        again = await ask("POST", f"{path}/votes", {"agent": "a", "vote": "reject"})
        assert (again.status, kind(again)) == (409, "already-voted")
        stranger = await ask("POST", f"{path}/votes", {"agent": "z", "vote": "approve"})
        assert (stranger.status, kind(stranger)) == (403, "not-a-member")
        assert (await ask("GET", path)).body["outcome"] is None
        assert (await ask("POST", f"{path}/votes", {"agent": "b", "vote": "approve"})).status == 200

        async def completed():
            return (await ask("GET", path)).body["outcome"]

        outcome = await eventually(completed)
        assert (outcome["decision"], outcome["votes"]) == ("approved", {"a": "approve", "b": "approve"})
        late = await ask("POST", f"{path}/votes", {"agent": "c", "vote": "reject"})
        assert (late.status, kind(late)) == (409, "closed")
        assert (await ask("GET", path)).body["completions"] == 1
        (event,) = payloads(etcd, "coordination.consensus.completed")
        assert (event["consensus_id"], event["decision"]) == (asked.body["id"], "approved")

    served(scenario)


def test_a_consensus_without_a_quorum_expires():
    async def scenario(ask, etcd):
        asked = {"members": ["a", "b", "c"], "timeout_s": 1, "id": "late"}
        assert (await ask("POST", f"{COORDINATION}/consensus", asked)).status == 201
        assert (await ask("POST", f"{COORDINATION}/consensus", asked)).status == 409
        await ask("POST", f"{COORDINATION}/consensus/late/votes", {"agent": "a", "vote": "approve"})

        async def completed():
            return (await ask("GET", f"{COORDINATION}/consensus/late")).body["outcome"]

        assert (await eventually(completed))["decision"] == "expired"

    served(scenario)


async def elected(etcd, nodes, after=0):
    """Return the record of a coordinator elected after a revision, once it acts and all nodes know it."""

    async def visible():
        record = etcd.kvs.get(COORDINATOR)
        answer = [(await ask("GET", f"{COORDINATION}/status")).body for ask in nodes]
        if record is None or not all(each["coordinator"] for each in answer):
            return None
        token = int(record["create_revision"])
        agreed = all(each["coordinator"]["token"] == token for each in answer)
        acting = any(each["coordinates"] and each["node"] == each["coordinator"]["node"] for each in answer)
        return token > after and agreed and acting and record

    return await eventually(visible)


async def end_election(etcd, record):
    """Revoke the coordinator's lease without telling the coordinator."""
    await etcd.ask("/v3/lease/revoke", {"ID": record["lease"]}, 1.0, True)


def test_one_node_coordinates_and_another_takes_over_when_its_lease_ends():
    async def scenario():
        etcd = FakeEtcd()
        async with serving(service, etcd) as first, serving(service, etcd, node="n2") as second:
            record = await elected(etcd, (first, second))
            await end_election(etcd, record)
            await elected(etcd, (first, second), after=int(record["create_revision"]))
            answer = [
                (await ask("GET", f"{COORDINATION}/status")).body["coordinates"] for ask in (first, second)
            ]
            return sum(answer)

    assert asyncio.run(scenario()) == 1


async def completed_under_two(faulty, completions):
    """Return a consensus decided after the first coordinator lost its lease unnoticed, and its events."""
    etcd = FakeEtcd()
    async with (
        serving(service, etcd, faulty=faulty) as first,
        serving(service, etcd, node="n2", faulty=faulty) as second,
    ):
        record = await elected(etcd, (first, second))
        await end_election(etcd, record)
        await elected(etcd, (first, second), after=int(record["create_revision"]))
        await first("POST", f"{COORDINATION}/consensus", {"id": "c", "members": ["a"]})
        etcd.delay_s = 0.3  # longer than the delay between the nodes' views of a vote
        await second("POST", f"{COORDINATION}/consensus/c/votes", {"agent": "a", "vote": "approve"})

        async def completed():
            return (await first("GET", f"{COORDINATION}/consensus/c")).body["completions"] >= completions

        await eventually(completed)
        await asyncio.sleep(0.3)  # time for a second completion, if there is one
        return (await first("GET", f"{COORDINATION}/consensus/c")).body, payloads(
            etcd, "coordination.consensus.completed"
        )


def test_a_planted_bug_lets_two_nodes_complete_a_consensus():
    """Elections and tokens prevent this: without them, one consensus completes twice."""
    consensus, events = asyncio.run(completed_under_two([], 1))
    assert (consensus["completions"], len(events)) == (1, 1)
    consensus, events = asyncio.run(completed_under_two([service.coordination.TWO_COORDINATORS], 2))
    assert (consensus["completions"], len(events)) == (2, 2)
