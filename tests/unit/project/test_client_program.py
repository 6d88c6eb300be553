# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A client program gets a line for each operation; whatever it does wrong leaves the outcome unknown."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.loaded_cluster import (
    loaded_cluster,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.client_errors import program_errors
from ansible_collections.foundation.testbed.plugins.plugin_utils.packing.agent_archive import agent_files
from ansible_collections.foundation.testbed.roles.observer.files import client_process, client_program
from ansible_collections.foundation.testbed.tests.support.own_files import (
    client_module,
    read_inventory,
    send,
    write_system,
)
from hypothesis import given
from hypothesis import strategies as st

WRITE = ("write", "k", 1)
PROGRAM = """import json, os, sys
def answer(request, type="ok", **rest):
    print(json.dumps({"id": request["id"], "type": type, **rest}), flush=True)
for request in map(json.loads, sys.stdin):
    """


@pytest.fixture
def program(project):
    """A function that writes a system whose program runs one statement for each `request`."""

    def write(statement, **keys):
        write_system(client={"type": "program", "command": f"{sys.executable} main.py", **keys})
        Path("roles/own/files").mkdir()
        Path("roles/own/files/main.py").write_text(PROGRAM + statement)

    yield write
    while client_program._PROCESSES:
        client_program._PROCESSES.popitem()[1].end("is no longer needed")


def test_a_program_gets_the_operation_its_server_and_its_environment(program):
    program(
        "answer(request, value=[request, os.environ['TESTBED_HOST'], os.environ['A']])",
        environment={"A": True},
    )
    request = {"id": 1, "f": "write", "key": "k\n'", "value": 1, "timeout_ms": 54000}
    assert send(("write", "k\n'", 1))[0].value == [request, "127.0.0.1", "true"]


@pytest.mark.parametrize(("outcome", "error"), [("fail", "mismatch"), ("fail", "down"), ("info", "timeout")])
def test_a_program_decides_the_outcome(program, outcome, error):
    program(f"answer(request, {outcome!r}, error={error!r})")
    assert send(WRITE)[0][::2] == (outcome, error)


@pytest.mark.parametrize(
    ("statement", "words"),
    [
        ("1 / 0", "ended with status 1: ZeroDivisionError: division by zero"),
        ("print('connecting', flush=True)", "printed no answer to an open request: connecting"),
        ("answer({'id': 7})", "printed no answer to an open request"),
        ("answer(request, 'done')", "printed no answer to an open request"),
        ("while True: print('x' * 10**6, end='')", "printed no answer to an open request: xxx"),
    ],
)
def test_a_broken_program_leaves_a_write_unknown_and_the_report_says_why(
    program, monkeypatch, statement, words
):
    monkeypatch.setattr(client_process, "EXIT_S", 60)
    program(statement)
    (done,) = send(WRITE)
    assert done.type == "info"
    assert f"the client program {words}" in program_errors([SimpleNamespace(error=done.error)])[0]


def test_a_read_without_a_value_does_not_claim_that_the_key_is_empty(program):
    program("answer(request)")
    assert send(("read", "k", None))[0][::2] == ("fail", "the client program answered without a value")


def test_a_late_answer_is_not_taken_for_that_of_the_next_request(program):
    program("later = json.loads(next(sys.stdin)); answer(request, value=1); answer(later, value=2)")
    assert send(WRITE, timeout_s=0.01)[0][::2] == ("info", "the client program did not answer in time")
    assert send(WRITE)[0].value == 2


def test_a_program_that_hangs_gets_no_more_requests_and_is_then_replaced(program, monkeypatch):
    monkeypatch.setattr(client_program, "PATIENCE_S", 999)
    monkeypatch.setattr(client_program, "RESTART_S", 0)
    program("answer(request) if request['value'] else sys.stdin.read()")
    assert [done.type for done in send(("write", "k", 0), WRITE, timeout_s=0.01)] == ["info", "fail"]
    monkeypatch.setattr(client_program, "PATIENCE_S", 0)
    assert send(WRITE, timeout_s=0.01)[0].error == "the client program hung, and was killed"
    assert send(WRITE)[0].type == "ok"


def test_a_program_that_does_not_exist_makes_its_node_unhealthy(program):
    program("", command=["no-such-program"])
    assert "the client program did not start" in client_module().status()["error"]


def test_the_children_of_a_program_end_when_its_generator_is_killed(tmp_path):
    os.mkfifo(tmp_path / "alive")
    command = ["sh", "-c", "sleep 999 >alive & wait"]
    start = f"from {client_process.__name__} import Process; Process({command}, '.', {{}})"
    environment = {"PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path))}
    with (
        subprocess.Popen(
            [sys.executable, "-uc", f"{start}; input('started')"],
            cwd=tmp_path, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
        ) as generator,
        (tmp_path / "alive").open() as alive,
    ):  # fmt: skip
        generator.stdout.read(1)
        generator.kill()
        assert alive.read() == ""


def files_of_agent():
    return agent_files(loaded_cluster().systems)


def test_the_agent_has_the_program_and_no_system_of_another_cluster(program):
    program("")
    read_inventory()
    files = [name.partition("/roles/")[2] for name in files_of_agent()]
    assert "own/files/main.py" in files
    assert {name.split("/")[0] for name in files if "/" in name} == {"own", "observer"}


def test_the_agent_has_the_roles_whose_code_or_workloads_a_system_uses(project):
    write_system(workloads=["registry"], client={"type": "program", "command": "x"})
    read_inventory()
    assert any(name.endswith("/roles/service/files/client.py") for name in files_of_agent())


def test_a_link_among_the_files_of_a_client_is_followed_once(project):
    Path("roles/own/files/lib").mkdir(parents=True)
    Path("real").mkdir()
    Path("real/a.js").touch()
    for link in ("roles/own/files/lib/link", "real/loop"):
        Path(link).symlink_to(project / "real")
    write_system(client_files=["lib"], client={"type": "program", "command": "x"})
    read_inventory()
    assert [name.partition("/files/")[2] for name in files_of_agent() if ".js" in name] == ["lib/link/a.js"]


VALUES = st.none() | st.booleans() | st.integers() | st.floats() | st.sampled_from(["ok", "info", "x", []])


@given(
    st.binary()
    | st.dictionaries(st.sampled_from(["id", "type", "value"]), VALUES).map(
        lambda each: json.dumps(each).encode()
    )
)
def test_any_line_is_garbage_or_an_answer_that_a_history_can_hold(line):
    answer = client_process.parse_answer(line)
    assert answer is None or (answer["type"] in ("ok", "info") and json.dumps(answer, allow_nan=False))
