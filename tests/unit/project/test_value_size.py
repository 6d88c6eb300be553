# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`workload.value_size` reaches the server with each write, or the scenario is refused."""

from __future__ import annotations

import base64
import json
import sys
import zlib
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.load.filler import filler
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.saved import load_plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import read_system
from ansible_collections.foundation.testbed.roles.etcd.files.client_steps import PUT, RANGE, TXN, with_filler
from ansible_collections.foundation.testbed.tests.support.own_files import (
    SYSTEM,
    client_module,
    compile_scenario,
    run_generators,
    send,
    view_of,
    write_system,
)

PLAIN = {"method": "POST", "path": "/$key", "body": ["$value"]}
FILLING = {**PLAIN, "body": ["$value", "$filler"]}
OPERATIONS = {"read": {"path": "/$key", "value": ".value"}, "write": FILLING, "cas": FILLING}
HTTP = {"type": "http", "operations": OPERATIONS}
ECHO = """
import json, sys
for request in map(json.loads, sys.stdin):
    length = len(request.get("filler", ""))
    print(json.dumps({"id": request["id"], "type": "ok", "value": length}), flush=True)
"""


def compile_load(**keys):
    return compile_scenario(duration="50ms", workload={"rate": 400, "operation_timeout": "60s", **keys})


def test_a_filler_has_the_given_length_and_hardly_compresses():
    assert [len(filler(size)) for size in range(50)] == list(range(50))
    assert len(zlib.compress(filler(10_000).encode())) > 7_000


@pytest.mark.parametrize(("keys", "length"), [({"value_size": "4K"}, 4096), ({}, 0)])
def test_each_write_carries_the_filler_and_the_history_does_not(http, keys, length):
    write_system(client=HTTP, ports=http.ports)
    plan = compile_load(**keys)
    events = run_generators(plan.text, client_module())
    assert {len(json.loads(got.body)[1]) for got in http.received if got.body} == {length}
    assert max(len(json.dumps(event)) for event in events) < 1000
    assert ("value_size" in plan.text) == bool(length) and not plan.warnings


@pytest.mark.parametrize(
    ("operations", "options"), [({"cas": PLAIN}, {}), ({}, {"operations": {"write": PLAIN}})]
)
def test_a_size_is_refused_if_one_write_would_ignore_it(project, operations, options):
    write_system(client=HTTP | {"operations": OPERATIONS | operations})
    with pytest.raises(InputError, match=r"workload\.value_size: given with register, for which own's"):
        compile_load(value_size="4K", clients=[{"to": "any", "options": options}])


def test_a_saved_plan_is_refused_once_the_client_stores_no_filler(project):
    write_system(client=HTTP)
    Path("plan.json").write_text(compile_load(value_size=100).text)
    assert load_plan(Path("plan.json"), view_of())[0]["load"][0]["value_size"] == 100
    write_system(client=HTTP | {"operations": OPERATIONS | {"cas": PLAIN}})
    with pytest.raises(InputError, match=r"load\[0\]\.value_size: given with register"):
        load_plan(Path("plan.json"), view_of())


@pytest.mark.parametrize("size", [0, "513K", "big", True])
def test_a_size_beyond_the_limits_is_refused(project, size):
    write_system(client=HTTP)
    with pytest.raises(InputError, match=r"workload\.value_size: given .*; allowed: "):
        compile_load(value_size=size)


@pytest.mark.parametrize(
    ("client", "names"), [(HTTP, ["register"]), ({"type": "program", "command": "true"}, ["set"])]
)
def test_only_a_client_of_your_own_declares_sized_workloads_and_only_its_own(project, client, names):
    write_system(client=client, sized_workloads=names)
    with pytest.raises(InputError, match="sized_workloads: given "):
        read_system(SYSTEM)


@pytest.mark.parametrize(
    "system", ["etcd", "galera", "nats", "patroni", "postgresql", "rabbitmq", "zookeeper"]
)
def test_every_workload_of_these_systems_takes_a_size(project, system):
    view = view_of(applications=[system])
    assert view.sized[system] == view.workloads[system]


def test_a_program_gets_a_filler_only_with_a_write(project):
    write_system(client={"type": "program", "command": [sys.executable, "-c", ECHO]})
    done = send(("write", "k", 1), ("read", "k", None), ("health", "k", None), value_size=70_000)
    assert [each.value for each in done] == [70_000, 0, 0]


def test_redis_gets_the_filler(redis):
    operations = {"read": {"command": ["GET", "$key"]}, "write": {"command": ["HSET", "$value", "$filler"]}}
    write_system(client={"type": "redis", "operations": operations}, ports=redis.ports)
    send(("write", "k", 1), value_size=100)
    assert len(redis.received[0][-1]) == 100


def test_a_message_carries_the_filler_and_is_returned_without_it(amqp):
    operations = {"read": {"action": "get"}, "write": {"action": "publish"}}
    write_system(client={"type": "amqp", "user": "u", "password": "p", "operations": operations})
    send(("write", "k", 7), value_size=100)
    _exchange, _queue, body, properties = amqp.channel.basic_publish.call_args.args
    amqp.channel.basic_get.return_value = (None, properties, body.encode())
    assert (len(body), send(("read", "k", None))[0].value) == (102, 7)


def test_etcd_puts_the_filler_in_the_transaction_of_the_write():
    put = {"key": "aw==", "value": "Nw=="}
    path, body = with_filler(PUT, put, 100)
    own, added = (each["requestPut"] for each in body["success"])
    assert (path, own, len(base64.b64decode(added["value"]))) == (TXN, put, 100)
    assert with_filler(PUT, put, 0) == (PUT, put) and with_filler(RANGE, put, 100) == (RANGE, put)
