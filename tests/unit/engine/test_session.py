# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A session with a standing agent, and with processes that answer anything or nothing."""

from __future__ import annotations

import base64
import os
import signal
import subprocess
import sys
import time

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import serve
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine import session
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.contained import call_in_child
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.hosts import Settings
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.session import SessionHost
from hypothesis import given
from hypothesis import strategies as st

# A real standing agent, whose task `heal` runs the code that it is given.
AGENT = f"""
import os, sys, pathlib
from {serve.__package__} import serve, tasks
tasks.require = lambda _id: None
tasks.TASKS["heal"] = lambda check, code: {{"msg": eval(code)}}
serve.serve(pathlib.Path(sys.argv[1]), float(sys.argv[2]))
"""


@pytest.fixture
def host():
    """Return a function that makes a host from a command."""
    made = []

    def make(*command, retries=0):
        made.append(SessionHost("n1", Settings("t"), command, retries))
        return made[-1]

    yield make
    for each in made:
        each.close()


@pytest.fixture
def agent(host, tmp_path):
    return host(sys.executable, "-c", AGENT, tmp_path / "checksum", "600")


def evaluate(host, code):
    return host.ask("heal", {"code": code})["msg"]


def test_one_agent_answers_every_request_in_a_child_of_its_own(agent):
    first, second = (evaluate(agent, "[os.getppid(), os.getpid()]") for _ in range(2))
    assert first[0] == second[0] == agent.connect().process.pid and first[1] != second[1]


def test_what_a_task_prints_or_reads_does_not_reach_the_session(agent):
    assert evaluate(agent, "[print('{}', flush=True), sys.stdin.read()]") == [None, ""]


@pytest.mark.parametrize(
    ("code", "problem"), [("1 / 0", "ZeroDivisionError"), ("os.kill(os.getpid(), 9)", "with status -9")]
)
def test_a_task_that_crashes_fails_and_the_agent_goes_on(agent, code, problem):
    assert problem in evaluate(agent, code)
    assert evaluate(agent, "1") == 1


@pytest.mark.parametrize("event", ["is killed", "is replaced"])
def test_a_session_is_opened_again_when_its_agent(agent, tmp_path, event):
    first = evaluate(agent, "os.getppid()")
    if event == "is killed":
        os.kill(first, signal.SIGKILL)
    else:
        (tmp_path / "checksum").write_text("new")
    assert evaluate(agent, "os.getppid()") == agent.connect().process.pid != first


@pytest.mark.parametrize(("stdin", "idle_s"), [(subprocess.DEVNULL, "600"), (subprocess.PIPE, "0.1")])
def test_an_agent_exits_when_its_connection_is_gone_or_stays_silent(tmp_path, stdin, idle_s):
    with subprocess.Popen([sys.executable, "-c", AGENT, tmp_path / "checksum", idle_s], stdin=stdin) as agent:
        assert agent.wait(timeout=120) == 0


def test_the_clock_is_read_by_round_trips_to_the_agent(agent):
    clock = agent.read_clock()
    assert abs(clock["offset_ms"]) <= clock["error_ms"] + 0.002


@pytest.mark.parametrize(
    ("script", "problem"),
    [
        ("exec sleep 600", "no answer within 0.5 s"),
        ("while sleep 0.01; do printf x; done", "no answer within 0.5 s"),
        ("echo 'unknown verb' >&2", "the agent on this node failed: unknown verb; if it is missing or old"),
        (r"printf '\033[2J'", "failed:  [2J;"),
        ("echo '{]'", "Expecting property name"),
        ("yes '{\"a\":' | head -100000 | tr -d '\\n'; echo", "recursion"),
    ],
)
def test_a_host_that_gives_no_answer_fails_with_the_reason(host, script, problem):
    timeout_s = 0.5 if "within" in problem else 120
    answer = host("sh", "-c", script).ask("heal", {"long": "x" * 2**20}, timeout_s)
    assert answer["failed"] and problem in answer["msg"]


@pytest.mark.parametrize("script", ["exec yes", "yes >&2; :", "exec cat /dev/zero"])
def test_endless_output_is_cut_off(host, script):
    assert host("sh", "-c", script).ask("heal", {})["msg"] == "its answer is longer than 8 MiB"


def test_an_answer_follows_a_login_banner_and_keeps_only_what_its_task_returns(host):
    script = """echo Welcome; echo '{"armed": true, "unreachable": true, "clock": 1}'; cat"""
    assert host("sh", "-c", script).ask("arm", {}) == {"armed": True}


def test_a_host_that_ssh_cannot_reach_is_tried_as_often_as_the_inventory_says(host, tmp_path):
    script = f"echo >> {tmp_path}/tries; echo 'No route to host' >&2; exit 255"
    answer = host("sh", "-c", script, retries=1).ask("heal", {})
    assert answer == {"unreachable": True, "msg": "No route to host"}
    assert (tmp_path / "tries").read_text() == "\n\n"


@given(data=st.binary(max_size=300), size=st.integers(1, 100))
def test_records_arrive_whole_in_pieces_of_any_size(tmp_path, data, size):
    host = SessionHost("n1", Settings("t"), [])
    host.ask = lambda _task, given, _s: {"piece": base64.b64encode(data[given["offset"] :][:size]).decode()}
    host.fetch("r", tmp_path / "records")
    assert (tmp_path / "records").read_bytes() == data


@pytest.mark.parametrize(("piece", "problem"), [('"eHh4"', "larger than"), ("7", "it sent no archive")])
def test_records_that_are_endless_or_no_data_are_refused(host, tmp_path, monkeypatch, piece, problem):
    monkeypatch.setattr(session, "MOST_BYTES", 10)
    with pytest.raises(OSError, match=problem):
        host("sh", "-c", f"""while read _; do echo '{{"piece": {piece}}}'; done""").fetch("r", tmp_path / "x")


@pytest.mark.parametrize(
    ("function", "timeout_s", "problem"),
    [
        (lambda: time.sleep(600), 0.1, "no answer within 0.1 s"),
        (lambda: os.kill(os.getpid(), 9), 120, "it gave no answer"),
        (lambda: bytearray(2**60), 120, "MemoryError"),
    ],
)
def test_a_contained_call_that_hangs_dies_or_fails_is_an_error(function, timeout_s, problem):
    with pytest.raises(OSError, match=problem):
        call_in_child(function, timeout_s)


def test_a_contained_call_returns_a_result_of_any_size():
    assert call_in_child(lambda: "x" * 2**20, 120) == "x" * 2**20
