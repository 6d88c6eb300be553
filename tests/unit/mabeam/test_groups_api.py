# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Groups of agents through the API of Coordination; every answer is checked against the API description."""

from __future__ import annotations

from ansible_collections.foundation.testbed.tests.support.served import kind
from ansible_collections.foundation.testbed.tests.support.served_mabeam import (
    COORDINATION,
    payloads,
    register,
    served,
)
from ansible_collections.foundation.testbed.tests.support.waiting import eventually
from mabeam_service.coordination.board import Board
from testbed_service import assembly
from testbed_service.etcd import Refused


async def group_of(ask, name):
    return (await ask("GET", f"{COORDINATION}/groups/{name}")).body


async def work(ask, agent, lease, steps=None):
    """Do the work that the service assigns to an agent, and return the assignments."""
    duties = (await ask("POST", f"{COORDINATION}/agents/{agent}/heartbeat", {"lease": lease})).body[
        "assignments"
    ]
    for duty in duties:
        report = {"token": duty["token"], "done": steps or duty["steps"]}
        path = f"{COORDINATION}/groups/{duty['group']}/slots/{duty['slot']}/reports"
        assert (await ask("POST", path, report)).status == 200
    return duties


def test_agents_coordinate_as_a_group_and_complete():
    """A group has an id and a readable status, and its end is published once."""

    async def scenario(ask, etcd):
        leases = await register(ask, "a", "b", "c")
        asked = await ask(
            "POST", f"{COORDINATION}/groups", {"agents": ["a", "b", "c"], "steps": 2, "task": "count"}
        )
        name = asked.body["id"]
        assert asked.status == 201

        async def active():
            return (await group_of(ask, name))["state"] == "active"

        await eventually(active)
        for agent, lease in leases.items():
            await eventually(lambda agent=agent, lease=lease: work(ask, agent, lease), "work for the agent")

        async def completed():
            return (await group_of(ask, name))["state"] == "completed"

        await eventually(completed)
        status = await group_of(ask, name)
        assert [slot["done"] for slot in status["slots"]] == [2, 2, 2]
        assert status["failed_agents"] == []
        assert payloads(etcd, "coordination.group.completed") == [{"group": name}]

    served(scenario)


def test_crashed_agents_are_replaced_and_their_reports_no_longer_count():
    """An ended lease is noticed, recovery starts, and agents on standby take over the slots."""

    async def scenario(ask, etcd):
        leases = await register(ask, "a", "b", "c")
        name = (await ask("POST", f"{COORDINATION}/groups", {"agents": ["a", "b", "c"], "steps": 10})).body[
            "id"
        ]
        (duty,) = await eventually(lambda: work(ask, "a", leases["a"], steps=4), "work for the agent")
        await eventually(lambda: work(ask, "b", leases["b"], steps=4), "work for the agent")
        await etcd.ask("/v3/lease/revoke", {"ID": leases["a"]}, 1.0, True)
        await etcd.ask("/v3/lease/revoke", {"ID": leases["b"]}, 1.0, True)

        async def failed():
            return set((await group_of(ask, name))["failed_agents"]) == {"a", "b"}

        await eventually(failed)
        status = await group_of(ask, name)
        assert status["recovery"]["initiated"]
        assert status["active_agents"] == ["c"]
        late = {"token": duty["token"], "done": 9}
        refused = await ask("POST", f"{COORDINATION}/groups/{name}/slots/{duty['slot']}/reports", late)
        assert (refused.status, kind(refused)) == (409, "superseded")
        leases |= await register(ask, "d", "e")

        async def whole():
            return len((await group_of(ask, name))["active_agents"]) == 3

        await eventually(whole)
        assert sorted((await group_of(ask, name))["replacement_agents"]) == ["d", "e"]
        (taken_over,) = await eventually(lambda: work(ask, "d", leases["d"]), "work for the agent")
        assert taken_over["done"] == 4  # it continues where the failed agent stopped
        for agent in ("c", "e"):
            await eventually(lambda agent=agent: work(ask, agent, leases[agent]), "work for the agent")

        async def completed():
            return (await group_of(ask, name))["state"] == "completed"

        await eventually(completed)
        failures = payloads(etcd, "coordination.agents.failed")
        assert sorted(agent for each in failures for agent in each["agents"]) == ["a", "b"]

    served(scenario)


def test_an_outdated_board_neither_refuses_a_report_nor_loses_progress(monkeypatch):
    async def scenario(ask, etcd):
        leases = await register(ask, "a")
        await ask("POST", f"{COORDINATION}/groups", {"id": "g", "agents": ["a"], "steps": 10})
        (duty,) = await eventually(lambda: work(ask, "a", leases["a"], steps=1), "work for the agent")
        monkeypatch.setattr(Board, "apply", lambda *_: None)
        path = f"{COORDINATION}/groups/g/slots/0/reports"
        answers = [await ask("POST", path, {"token": duty["token"], "done": done}) for done in (4, 6, 5)]
        return [each.status for each in answers], (await group_of(ask, "g"))["slots"][0]["done"]

    assert served(scenario) == ([200, 200, 409], 6)


def test_a_node_without_a_majority_says_so_in_what_it_knows_of_a_group():
    """Both a group's status and a refusal to return it include the node's mode."""

    async def scenario(ask, etcd):
        await register(ask, "a")
        await ask("POST", f"{COORDINATION}/groups", {"id": "g", "agents": ["a"], "steps": 100})

        async def visible():
            return (await ask("GET", f"{COORDINATION}/groups/g?consistency=local")).status == 200

        await eventually(visible)

        async def normal():
            return (await group_of(ask, "g")).get("mode") == "normal"

        await eventually(normal)

        async def unreachable(*_arguments, **_more):
            raise Refused("timeout")

        etcd.ask = unreachable

        async def safe():
            return (await ask("GET", f"{COORDINATION}/groups/g?consistency=local")).body[
                "mode"
            ] == "safe_mode"

        await eventually(safe)
        refused = await ask("POST", f"{COORDINATION}/consensus", {"members": ["a"]})
        assert (refused.status, kind(refused), refused.body["mode"]) == (503, "no-majority", "safe_mode")
        refused = await ask("GET", f"{COORDINATION}/groups/g")
        assert (refused.status, refused.body["mode"]) == (503, "safe_mode")

    served(scenario, detect_s=0.6, safe_s=1.2)


def test_slow_answers_spare_the_status_that_the_health_check_reads(monkeypatch):
    delayed = []

    def record(handler):
        async def answer(arguments):
            delayed.append(handler)
            return await handler(arguments)

        return answer

    async def scenario(ask, _etcd):
        assert (await ask("GET", f"{COORDINATION}/status")).status == 200 and not delayed
        await group_of(ask, "a")
        assert delayed

    monkeypatch.setattr(assembly, "delayed", record)
    served(scenario, faulty=["slow_answers"])
