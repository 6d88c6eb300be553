# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
from __future__ import annotations

from locust import FastHttpUser, HttpUser, constant, task


class Writer(HttpUser):
    wait_time = constant(0.1)

    @task
    def put(self):
        self.client.post("/v3/kv/put", json={"key": "YQ==", "value": "Yg=="})


class Reader(FastHttpUser):
    host = "https://shop.invalid"  # replaced by a node
    wait_time = constant(0.1)

    @task
    def get(self):
        self.client.post("/v3/kv/range", json={"key": "YQ=="})
