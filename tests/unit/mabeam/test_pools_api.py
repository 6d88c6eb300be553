# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Pools of resources through the API of Coordination; answers are checked against the API description."""

from __future__ import annotations

from ansible_collections.foundation.testbed.tests.support.served import kind
from ansible_collections.foundation.testbed.tests.support.served_mabeam import (
    COORDINATION,
    payloads,
    register,
    served,
)
from ansible_collections.foundation.testbed.tests.support.waiting import eventually


def test_a_pool_is_shared_and_shared_anew_as_use_changes():
    """Every agent gets a share, and the shares follow when use changes."""

    async def scenario(ask, etcd):
        agents = [f"a{number}" for number in range(10)]
        await register(ask, *agents)
        assert (
            await ask("POST", f"{COORDINATION}/pools", {"id": "p", "capacity": {"cpu": 64, "memory": 100}})
        ).status == 201
        asked = {"pool": "p", "strategy": "fair_share", "agents": [{"agent": agent} for agent in agents]}
        name = (await ask("POST", f"{COORDINATION}/allocations", asked)).body["id"]
        again = await ask("POST", f"{COORDINATION}/allocations", asked)
        assert (again.status, kind(again)) == (409, "pool-in-use")
        path = f"{COORDINATION}/allocations/{name}"

        async def allocated():
            answer = (await ask("GET", path)).body
            return answer["state"] == "allocated" and answer

        shares = (await eventually(allocated))["shares"]
        assert sorted(each["cpu"] for each in shares.values()) == [6] * 6 + [7] * 4
        for number, demand in enumerate(({"cpu": 1}, {"cpu": 2, "memory": 3}), 1):
            assert (await ask("PUT", f"{path}/usage/a0", {"demand": demand})).status == 200

            async def anew(number=number):
                return (await ask("GET", path)).body["reallocations"] == number

            await eventually(anew)

        async def visible():
            own = await ask("GET", f"{COORDINATION}/agents/a0/resources")
            return own.body["allocated_resources"] == {"cpu": 2, "memory": 3}

        await eventually(visible)
        assert len(payloads(etcd, "coordination.resources.reallocated")) == 2
        assert (await ask("DELETE", path)).status == 204
        assert kind(await ask("DELETE", path)) == "closed"
        assert (await ask("GET", f"{COORDINATION}/pools/p")).body["allocation"] is None

    served(scenario)
