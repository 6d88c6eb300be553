# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run a workload of mabeam on the real service and an in-process etcd, one operation after the other."""

from __future__ import annotations

import asyncio
import json
import random
from pathlib import Path

from aiohttp.test_utils import RawTestServer, TestClient
from ansible_collections.foundation.testbed.plugins.module_utils.load.clients import load_client, numbering
from ansible_collections.foundation.testbed.plugins.module_utils.load.schedule import Choice
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.tests.support.fake_etcd import FakeEtcd
from ansible_collections.foundation.testbed.tests.support.served import SETTINGS
from ansible_collections.foundation.testbed.tests.support.waiting import eventually
from mabeam_service import __main__ as service
from mabeam_service.coordination.coordinator import PACE_S
from testbed_service.etcd import Indeterminate

mabeam = load_client(Path(__file__).parents[3] / "roles/mabeam/files/client.py")


class Doubtful(FakeEtcd):
    """A store that often reports an unknown outcome, whether or not it has made the change."""

    def __init__(self):
        super().__init__()
        self.rng, self.share = random.Random(7), 0.0

    async def ask(self, path, body, timeout_s, writes):
        drawn = self.rng.random() if writes and path.endswith("txn") else 1.0
        if drawn < self.share / 2:
            raise Indeterminate("timeout")
        answer = await super().ask(path, body, timeout_s, writes)
        if drawn < self.share:
            raise Indeterminate("timeout")
        return answer


def history_of(workload_class, share=0.0, faulty=(), mix=None, count=400):
    """Return the history of a load, as the engine writes it and the controller reads it."""
    return asyncio.run(_loaded(workload_class, share, faulty, mix or workload_class.mix, count))


async def _loaded(workload_class, share, faulty, mix, count):
    etcd, rng, history = Doubtful(), random.Random(3), []
    built = service.build({**SETTINGS, "faulty": list(faulty)}, etcd, check_answers=True)
    tasks = [asyncio.ensure_future(each) for each in built.background]
    workload, choice = workload_class(*numbering({"index": 0, "generators": 1})), Choice(mix, "mix")
    async with TestClient(RawTestServer(built.application)) as served:
        client = mabeam.Client({"n1": f"127.0.0.1:{served.port}"}, 5.0, {})

        async def has_coordinator():
            _status, text = await client.exchange("n1", "GET", "/v1/coordination/status")
            return json.loads(text)["coordinates"]

        await eventually(has_coordinator)
        etcd.share = share

        async def do(number, f, key, value, phase="main"):
            start = len(history) * 1000
            done = await client.invoke(f, f"run-1/{key}", value)
            answered = workload.answers(done.type, done.error)
            answer = json.loads(json.dumps(done.value if answered and f in workload.returns_value else value))
            workload.observe(f, key, answer, done.type)
            history.append(
                Operation("o", number, 0, "any", f, key, answer, start, start + 500, start, "n1", done.type,
                          done.error, phase, answered and done.type == "fail")
            )  # fmt: skip
            if done.value == []:  # an agent without work
                await asyncio.sleep(PACE_S)
            return done

        for number in range(count):
            scheduled = f"r{number // 120}-{rng.randrange(5)}"
            await do(number, *workload.choose(number, choice.draw(rng), scheduled, "any"))
        etcd.share = 0.0
        for number, (f, key) in enumerate(workload.final_reads(), count):

            async def is_read(number=number, f=f, key=key):
                answer = await do(number, f, key, None, "final")
                return answer.type == "ok" and workload.is_read(f, key, "any")

            await eventually(is_read)
        await client.close()
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
    return history
