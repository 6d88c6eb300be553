# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A session with a standing agent, and with processes that answer anything or nothing."""

from __future__ import annotations

import base64
import contextlib
import itertools
import json
import os
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import serve
from ansible_collections.foundation.testbed.plugins.module_utils.waiting import wait_until
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine import (
    logins,
    patience,
    session,
    session_host,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.contained import (
    ContainedHost,
    call_in_child,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.hosts import Settings
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.logins import Logins
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.session import GREET
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.session_host import SessionHost
from hypothesis import given, settings
from hypothesis import strategies as st

# A real standing agent, whose task `heal` runs the code that it is given.
AGENT = f"""
import os, sys, pathlib, time
from {serve.__package__} import serve, tasks
tasks.require = lambda _id: None
tasks.TASKS["heal"] = lambda check, code: {{"msg": eval(code)}}
serve.serve(pathlib.Path(sys.argv[1]), float(sys.argv[2]))
"""
ARMED = """read _; echo '{"armed": true}'"""


@pytest.fixture
def host():
    """Return a function that makes a host from a command, and from what its login runs before."""
    made = []

    def make(*command, login=":", interrupted=lambda: False, retries=0):
        whole = ["sh", "-c", f'{login}\n{GREET}; exec "$@"', "sh", *command]
        made.append(SessionHost("n1", Settings("t"), [whole], Logins(), interrupted, retries))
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
    assert first[0] == second[0] and first[1] != second[1]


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
    assert evaluate(agent, "os.getppid()") not in (first, os.getpid())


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
        ("yes '{\"a\":' | head -100000 | tr -d '\\n'; echo", "while decoding a JSON object"),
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


@settings(max_examples=25, deadline=None)
@given(
    noise=st.lists(
        st.sampled_from([b"\n", b"\r", b"{", b'{"armed": false}', b"\x1b]0;a\x07", b"\xff", b"\0"])
    )
)
def test_whatever_a_login_prints_is_skipped(host, tmp_path, noise):
    (tmp_path / "noise").write_bytes(b"".join(noise))
    login = f"cat {tmp_path}/noise; cat {tmp_path}/noise >&2"
    assert host("sh", "-c", ARMED, login=login).ask("arm", {}) == {"armed": True}


def test_an_answer_follows_what_a_login_prints_later_without_a_newline(host, tmp_path):
    agent = host(
        "sh", "-c", 'printf late; exec "$@"', "sh", sys.executable, "-c", AGENT, tmp_path / "x", "600"
    )
    assert evaluate(agent, "1") == 1


def test_a_refusal_of_sudo_is_not_blamed_on_the_agent(host):
    answer = host(login="echo 'sudo: a password is required' >&2; exit 1").ask("heal", {})
    assert answer["msg"] == "its login or `become` did not start the agent: sudo: a password is required"


def test_the_next_command_is_used_if_sudo_refuses_the_first():
    commands = [["sh", "-c", "exit 1"], ["sh", "-c", f"{GREET}; {ARMED}"]]
    assert SessionHost("n1", Settings("t"), commands, Logins(), bool).ask("arm", {}) == {"armed": True}


@pytest.mark.parametrize(("forks", "most"), [(2, 2), (50, 8)])
def test_only_so_many_hosts_log_in_at_once_also_when_their_sessions_reopen(
    tmp_path, monkeypatch, forks, most
):
    monkeypatch.setattr(logins, "TURN_S", 600)
    login = f"echo 1 >> {tmp_path}/log; sleep 0.05; echo -1 >> {tmp_path}/log"
    commands, shared = [["sh", "-c", f"{login}; {GREET}; {ARMED}"]], Logins(forks)
    hosts = [SessionHost("n", Settings("t"), commands, shared, bool) for _ in range(12)]
    with ThreadPoolExecutor(len(hosts)) as pool:
        assert all(
            pool.map(lambda each: each.ask("arm", {})["armed"] and each.ask("arm", {})["armed"], hosts)
        )
    changes = list(map(int, (tmp_path / "log").read_text().split()))
    assert len(changes) == 48 and max(itertools.accumulate(changes)) <= most


def test_a_login_that_hangs_lets_the_next_one_start(monkeypatch):
    monkeypatch.setattr(logins, "TURN_S", 0.01)
    shared, started = Logins(1), []
    with shared.turn(), shared.turn():
        started.append("second")
    assert started


@pytest.mark.parametrize(("cause", "tries"), [("", 9), ("ada@jump: Permission denied (publickey).", 1)])
def test_a_dropped_login_is_repeated_but_not_a_refused_one(host, tmp_path, monkeypatch, cause, tries):
    monkeypatch.setattr(logins, "LONGEST_PAUSES_S", [0] * 8)
    error = f"{cause} kex_exchange_identification: Connection closed by remote host"
    assert host(login=f"echo >> {tmp_path}/tries; echo '{error}' >&2; exit 255").ask("heal", {})[
        "unreachable"
    ]
    assert (tmp_path / "tries").read_text() == "\n" * tries


@pytest.mark.parametrize(("limit", "interrupted"), [("AGENT_S", False), ("HURRIED_AGENT_S", True)])
def test_a_frozen_agent_is_replaced_and_never_runs_its_last_request(
    host, tmp_path, monkeypatch, limit, interrupted
):
    monkeypatch.setattr(patience, limit, 0.2)
    monkeypatch.setattr(subprocess.Popen, "kill", lambda process: process.stdin.close())  # as with ssh
    monkeypatch.setattr(session, "EXIT_S", 0)
    agent = host(sys.executable, "-c", AGENT, tmp_path / "x", "600", interrupted=lambda: interrupted)
    frozen = evaluate(agent, "os.getppid()")
    os.kill(frozen, signal.SIGSTOP)
    assert evaluate(agent, "os.getppid()") != frozen
    wait_until(lambda: not is_running(frozen), 60)
    assert not is_running(frozen)


def is_running(pid):
    with contextlib.suppress(OSError):
        return bool(Path(f"/proc/{pid}/cmdline").read_bytes())
    return False


def test_an_agent_sends_a_heartbeat_while_it_works(tmp_path):
    request = {"module": "heal", "check": False, "arguments": {"testbed_id": "t", "code": "time.sleep(1.2)"}}
    command = [sys.executable, "-c", AGENT, tmp_path / "x", "600"]
    done = subprocess.run(command, input=json.dumps(request).encode(), capture_output=True, check=True)
    assert set(done.stderr) == {0}


def test_after_an_interrupt_a_silent_host_is_asked_only_to_heal(host, tmp_path, monkeypatch):
    monkeypatch.setattr(patience, "HURRIED_LOGIN_S", 0.05)
    started = []
    monkeypatch.setattr(
        session_host, "Session", lambda command: started.append(1) or session.Session(command)
    )
    silent = host(login="exec sleep 600", interrupted=lambda: True)
    assert all("silent" in silent.ask(task, {})["msg"] for task in ("stage", "collect", "heal", "vacant"))
    assert len(started) == 2


def test_an_interrupt_cuts_short_a_contained_call_to_a_silent_host(monkeypatch):
    monkeypatch.setattr(patience, "HURRIED_LOGIN_S", 0.05)
    silent = SimpleNamespace(name="n1", settings=Settings("t"), ask=lambda *_: time.sleep(600))
    assert "no answer within 0.05 s" in ContainedHost(silent, Logins(), lambda: True).ask("heal", {})["msg"]


def test_a_host_that_ssh_cannot_reach_is_tried_as_often_as_the_inventory_says(host, tmp_path):
    script = f"echo >> {tmp_path}/tries; echo 'No route to host' >&2; exit 255"
    answer = host("sh", "-c", script, retries=1).ask("heal", {})
    assert answer == {"unreachable": True, "msg": "No route to host"}
    assert (tmp_path / "tries").read_text() == "\n\n"


@given(data=st.binary(max_size=300), size=st.integers(1, 100))
def test_records_arrive_whole_in_pieces_of_any_size(tmp_path, data, size):
    host = SessionHost("n1", Settings("t"), [], Logins(), bool)
    host.ask = lambda _task, given, _s: {"piece": base64.b64encode(data[given["offset"] :][:size]).decode()}
    host.fetch("r", tmp_path / "records")
    assert (tmp_path / "records").read_bytes() == data


@pytest.mark.parametrize(("piece", "problem"), [('"eHh4"', "larger than"), ("7", "it sent no archive")])
def test_records_that_are_endless_or_no_data_are_refused(host, tmp_path, monkeypatch, piece, problem):
    monkeypatch.setattr(session_host, "MOST_BYTES", 10)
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
        call_in_child(function, lambda: timeout_s)


def test_a_contained_call_returns_a_result_of_any_size():
    assert call_in_child(lambda: "x" * 2**20, lambda: 120) == "x" * 2**20
