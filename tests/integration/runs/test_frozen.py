# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Commands end although an agent or its sshd is frozen, or nothing reads their output."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.paths import AGENT
from searching import Searching, is_clean
from support import HERE, NODES, ROOT, record, wait_until

pytestmark = [pytest.mark.lab, pytest.mark.slow]
# Far less than the ten minutes that a request may take, and enough for a starved machine.
SOON_S = 90
LONG_CUT = f"-escenario={HERE / 'scenarios/to_interrupt.yml'}"
PAUSES = {"workload": {"rate": 0.1}, "search": {"faults": ["pause"], "max_faults": 1, "episode": "82s"}}
OLDEST_AGENT = (
    f"ps -o pid=,args= --sort=start_time -C python3 | grep '{AGENT} serve' | awk 'NR==1 {{print $1}}'"
)
FROZEN = {"agent": OLDEST_AGENT, "sshd": f"ps -o ppid= -p $({OLDEST_AGENT})"}


@contextlib.contextmanager
def frozen(lab, host, what):
    """Stop a host's standing agent, or the sshd of that agent's session."""
    pid = int(lab.on(host, FROZEN[what]))
    assert what == "agent" or lab.on(host, f"cat /proc/{pid}/comm").startswith("sshd")
    lab.on(host, f"kill -STOP {pid}")
    try:
        yield pid
    finally:
        lab.on(host, f"kill -CONT {pid}", check=False)


@contextlib.contextmanager
def long_cut(lab, output, *arguments):
    """Yield the process of a run whose partition has begun."""
    command = lab.command("run", LONG_CUT, *arguments)
    process = subprocess.Popen(command, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
    try:
        wait_until(lambda: lab.tables("n3"), "the cut", 180)
        yield process
    finally:
        process.kill()


def await_pause(search):
    states = lambda: (search.lab.on(node, "ps -o state= -C etcd", check=False) for node in NODES)  # noqa: E731
    search.wait_for(lambda: "T" in "".join(states()), "a pause")


@pytest.mark.parametrize(("host", "what"), [("observer1", "agent"), ("n3", "agent"), ("n3", "sshd")])
def test_ctrl_c_heals_and_collects_a_host_whose_session_is_frozen(whole, host, what):
    with long_cut(whole, subprocess.DEVNULL) as process, frozen(whole, host, what):
        process.send_signal(signal.SIGINT)
        assert process.wait(SOON_S) == 11
        assert is_clean(whole)
    results = record(whole.newest(), "results.json")
    assert results["reasons"] == [results["aborted"]]


def test_a_search_replaces_a_frozen_agent_and_ends_with_its_budget(whole, tmp_path):
    with Searching(whole, tmp_path, "budget=25s", search={"faults": ["isolate"], "episode": "2s"}) as search:
        search.wait_for(search.episodes, "an episode")
        with frozen(whole, "n2", "agent") as pid:
            assert search.process.wait(25 + SOON_S) in (0, 11), search.output
            assert whole.on("n2", f"cat /proc/{pid}/cmdline", check=False) == ""
    assert "not restored" not in search.output
    assert is_clean(whole) and whole.playbook("healthy").status == 0


def interrupt_twice(process, output):
    """Return the last words of a command that is interrupted again once it has acted on the first signal."""
    process.send_signal(signal.SIGINT)
    wait_until(lambda: "Press Ctrl-C again" in output.read_text(), "the answer to the first signal")
    process.send_signal(signal.SIGINT)
    assert process.wait(30) == 99, output.read_text()
    return output.read_text().partition("Stopped. ")[2]


def test_a_second_ctrl_c_ends_a_suite_which_then_heals_in_the_background(whole, tmp_path):
    before = set(whole.runs_dir.glob("*-suite/suite.json"))
    with (
        (tmp_path / "output").open("w") as output,
        long_cut(whole, output, "-erepeat=2") as process,
        frozen(whole, "n3", "sshd"),
    ):
        assert "still reverts its faults" in interrupt_twice(process, tmp_path / "output")
        wait_until(lambda: set(whole.runs_dir.glob("*-suite/suite.json")) - before, "its record", SOON_S)
    assert is_clean(whole)


def test_a_second_ctrl_c_ends_a_search_whose_lab_then_cleans_up(whole, tmp_path):
    with Searching(whole, tmp_path, **PAUSES) as search:
        await_pause(search)
        with frozen(whole, "n2", "agent"):
            assert "The labs still revert their faults" in interrupt_twice(
                search.process, tmp_path / "output"
            )
            wait_until(lambda: is_clean(whole), "the end of the episode", SOON_S)
    wait_until(lambda: not whole.on("n1", OLDEST_AGENT), "the end of the lab's process", SOON_S)
    assert whole.playbook("healthy").status == 0


def test_a_run_whose_output_is_closed_reverts_its_fault_and_is_judged(whole):
    reader, writer = os.pipe()
    with long_cut(whole, writer) as process:
        os.close(writer)
        os.close(reader)
        assert process.wait(SOON_S) == 11
    assert is_clean(whole) and record(whole.newest(), "results.json")["verdict"] == "unknown"


def test_a_search_whose_output_is_closed_ends_and_restores_the_system(whole, tmp_path):
    places = (f"-etestbed_{name}_dir={tmp_path}" for name in ("runs", "findings"))
    command = whole.command("search", "-escenario=etcd", "-ebudget=1h", "-elabs=1", *places)
    with subprocess.Popen(command, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as process:
        try:
            assert any(line.startswith(b"Searching") for line in process.stdout)
            process.stdout.close()
            assert process.wait(2 * SOON_S) == 11
        finally:
            process.kill()
    assert is_clean(whole) and whole.playbook("healthy").status == 0
