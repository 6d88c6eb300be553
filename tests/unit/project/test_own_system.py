# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The example of `new_system` works, and the trial of a client says what is wrong with one."""

from __future__ import annotations

import asyncio
import json
import re
import subprocess
import sys

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.load.placeholders import filled
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.description import parse_cluster
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.source_file import read_source
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.new.new_system import (
    EXAMPLES_DIR,
    new_files,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.trial import Relay, Trial
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.scenario import (
    find_scenario,
    load_scenario,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import (
    all_systems,
    read_system,
)
from ansible_collections.foundation.testbed.roles.observer.files.client_described import arguments_of
from hypothesis import given
from hypothesis import strategies as st

NAME = "my_long_store_name"


@pytest.fixture
def change(project):
    """Write the example, and return a function that replaces a text in its system.yml."""
    for name, text in new_files(NAME, project).items():
        (project / name).parent.mkdir(parents=True, exist_ok=True)
        (project / name).write_text(text)
    file = project / "roles" / NAME / "system.yml"
    return lambda old, new: file.write_text(file.read_text().replace(old, new))


@pytest.fixture(scope="module")
def server():
    command = [sys.executable, EXAMPLES_DIR / "roles/kv/files/server.py", "0"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        yield f"127.0.0.1:{process.stdout.readline().split()[-1]}"
        process.kill()


@pytest.fixture
def trial(change, server, monkeypatch):
    """A function that returns a trial whose dead server hangs up, so that no test waits for a timeout."""

    async def copy(relay, reader, writer, lossy):
        while (data := await reader.read(65536)) and not (lossy and relay.muted):
            writer.write(data)
        writer.close()

    monkeypatch.setattr(Relay, "_copy", copy)
    return lambda: Trial(NAME, server, timeout_s=60)


def test_the_example_is_right_as_it_is(project, trial):
    assert parse_cluster(*read_source(project / f"inventories/{NAME}/cluster.yml"), set(all_systems()))
    assert load_scenario(find_scenario(f"{NAME}_killed")).system == NAME
    findings = dict(trial().findings())
    assert len(findings) == 11 and not any(findings.values())


def test_the_skeleton_of_a_python_client_in_the_docs_is_right(project, trial):
    role, page = project / "roles" / NAME, (EXAMPLES_DIR.parent / "docs/reference/clients.md").read_text()
    (role / "files/client.py").write_text(re.search("(?s)```python\n(.*?)```", page)[1])
    (role / "system.yml").write_text((role / "system.yml").read_text().partition("\nclient:")[0])
    assert not any(dict(trial().findings()).values())


@pytest.mark.parametrize("name", [NAME, "../x", "a.b.c", "nodes", ""])
def test_a_new_system_needs_a_new_and_plain_name(project, change, name):
    with pytest.raises(InputError, match="name: given"):
        new_files(name, project)


@pytest.mark.parametrize(
    ("old", "new", "title", "words"),
    [
        (", missing: [404]", "", "read a missing key", "fail (status 404; try `missing` or $flat_key)"),
        ("$value}", "$1}", "write", "fail (system.yml uses $1, but the value has no such part)"),
        (".value", ".data", "read what was written", "no JSON value at .data in the answer"),
        ("    read:", "    health: {path: /up}\n    read:", "health", "(status 404); expected ok"),
        ("409", "412", "compare-and-set that does not match", "info (status 409); expected fail (mismatch)"),
        ("/keys/$key", "/keys", "read another key with a slash", "it returns 4; expected None"),
    ],
)
def test_the_trial_explains_a_wrong_description(change, trial, old, new, title, words):
    change(old, new)
    problem = dict(asyncio.run(trial()._one_at_a_time()))[title]
    assert words in re.sub(r" \(\w+ http://[^)]*\)", "", problem)


def test_the_trial_checks_the_promise_in_system_yml(change, trial):
    change("workloads:", "promises: {register: linearizable writes}\nworkloads:")
    promising = trial()
    assert promising._program("register")["promise"] == "linearizable writes"
    assert promising._two_at_once("register") == ""


@pytest.mark.parametrize(
    ("promises", "error"),
    [
        ("{register: eventual}", "promises.register: given 'eventual'; allowed: linearizable"),
        ("{set: eventual}", "promises: given 'set'; allowed: register"),
    ],
)
def test_a_promise_that_does_not_fit_the_workloads_is_refused(change, promises, error):
    change("workloads:", f"promises: {promises}\nworkloads:")
    with pytest.raises(InputError, match=error):
        read_system(NAME)


def test_the_trial_finds_a_client_that_takes_a_lost_answer_for_a_failure(trial):
    careless = trial()
    careless.module.Client.description["read_only"].append("write")
    assert "but the write happened" in dict(careless.findings())["a dead server"]


@pytest.mark.parametrize(
    ("old", "new", "words"),
    [
        (
            "type: http",
            "type: grpc",
            ":19: client.type: given 'grpc'; allowed: amqp, http, program, redis, sql",
        ),
        ("mismatch", "mismach", "client.operations.cas: given 'mismach'; allowed: mismatch"),
        ("missing:", "mising:", "did you mean 'missing'"),
        ("$value}", "$val}", "client.operations.write: given '$val'"),
        ("value: .value, ", "", "client.operations.read.value: is required but missing"),
        ("{client: 7000}", "{}", "ports.client: is required but missing"),
    ],
)
def test_a_mistake_in_a_description_is_one_error(change, old, new, words):
    change(old, new)
    with pytest.raises(InputError) as refused:
        read_system(NAME)
    (problem,) = refused.value.problems
    assert words in problem


@pytest.mark.parametrize(
    ("answer", "outcome"),
    [
        (b"HTTP/1.0 200 OK\r\n\r\n", "ok"),
        (b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{", "info"),
        (b"HTTP/1.0 500 No\r\n\r\n", "info"),
        (b"HTTP/1.0 503 No\r\n\r\n", "fail"),
    ],
)
def test_a_write_has_failed_only_if_the_description_says_so(change, trial, answer, outcome):
    async def serve(reader, writer):
        await reader.readuntil(b"}")
        writer.write(answer)
        writer.close()

    async def write(module):
        listener = await asyncio.start_server(serve, "127.0.0.1")
        client = module.Client({"n1": f"127.0.0.1:{listener.sockets[0].getsockname()[1]}"}, 60, {})
        return await client.invoke("write", "k", 1)

    change("failures: []", "failures: [503]")
    assert asyncio.run(write(trial().module)).type == outcome


@given(st.text() | st.just("$value"), st.lists(st.integers() | st.none(), min_size=2))
def test_placeholders_are_replaced_once_and_keep_their_type_when_alone(key, value):
    result = filled({"a": ["$2", 7], "b": "$$/$key/$1"}, arguments_of(key, value))
    assert result == {"a": [value[1], 7], "b": f"$/{key}/{json.dumps(value[0])}"}


@pytest.mark.parametrize("name", sorted(path.name for path in (EXAMPLES_DIR / "roles").iterdir()))
def test_every_example_is_described_right(project, monkeypatch, name):
    monkeypatch.chdir(EXAMPLES_DIR)
    assert read_system(name).load_packages


def test_all_typos_of_a_scenario_are_reported_at_once(change):
    path = find_scenario(f"{NAME}_killed")
    path.write_text(path.read_text().replace("rate:", "rat:").replace("consistency", "consistancy"))
    with pytest.raises(InputError, match=r":7: workload.rat: .*\n.*:11: success_criteria.data_consistancy: "):
        load_scenario(path)
