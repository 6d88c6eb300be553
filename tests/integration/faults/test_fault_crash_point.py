# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A tracer acts at exactly one call of a real process, and never leaves that stopped or traced."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.paths import AGENT
from fault_lab import install_agent, put, stage, unchanged
from support import wait_until

pytestmark = pytest.mark.lab
NODE, UNIT, DATA = "n1", "tb-writer.service", "/srv/writer"
# Writes five letters, one at a time, whenever it starts or finds the file `go`.
WRITER = b"""
import os, time
time.sleep(0.3)
while True:
    log = os.open("log", os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
    for letter in "abcde":
        try:
            os.write(log, letter.encode())
        except OSError as error:
            os.write(log, b"%d" % error.errno)
    while not os.path.exists("go"):
        time.sleep(0.05)
    os.unlink("go")
"""


@pytest.fixture(scope="module")
def node(lab):
    install_agent(lab, NODE)
    with unchanged(lab, NODE):
        put(lab, NODE, f"{DATA}/writer.py", WRITER)
        unit = f"[Service]\nWorkingDirectory={DATA}\nExecStart=/usr/bin/python3 -S writer.py\n"
        unit += "SystemCallFilter=@system-service\n"
        put(lab, NODE, f"/run/systemd/system/{UNIT}", unit.encode())
        lab.on(NODE, f"systemctl start {UNIT}")
        yield lab
        lab.on(
            NODE, f"systemctl stop {UNIT}; rm -r {DATA} /run/systemd/system/{UNIT}; systemctl daemon-reload"
        )


def armed(lab, *others, **keys):
    """Return a crash point at the third letter, once it is in place."""
    wait_until(lambda: written(lab).endswith("e"), "the writer")
    program = {
        "units": [UNIT],
        "files": {"paths": [DATA]},
        "point": "write log",
        "occurrence": 3,
        "hold": False,
    }
    fault = {"type": "crash_point", "start_s": 0, "end_s": 600, "node": program | keys}
    staged = stage(lab, NODE, [fault, *others], pace=1)
    wait_until(lambda: staged.ledger("load"), "the tracer")
    return staged


def written(lab):
    return lab.on(NODE, f"cat {DATA}/log", check=False)


def status(lab, field):
    command = f"grep ^{field}: /proc/$(systemctl show -P MainPID {UNIT})/status"
    return "".join(lab.on(NODE, command, check=False).split()[1:2])


def effect(staged):
    def seen():
        return [each for each in staged.ledger("evidence") if "file" in each]

    return wait_until(seen, "the point")[0]


def end(staged):
    """Kill the agent, and wait until the writer runs as before."""
    staged.kill()
    wait_until(lambda: not staged.traces(), "the revert")
    wait_until(
        lambda: [status(staged.lab, each) for each in ("State", "TracerPid")] == ["S", "0"], "the writer"
    )
    staged.lab.on(NODE, f"python3 {AGENT} heal {staged.run}")  # or a later test's reboot resumes its plan


@pytest.mark.parametrize(
    ("keys", "letters"),
    [
        ({"action": "kill_before"}, "ab"),
        pytest.param({"action": "kill_before", "delay": 0.3}, "ab", marks=pytest.mark.slow),
        pytest.param({"action": "kill_after", "hold": True}, "abc", marks=pytest.mark.slow),
        pytest.param({"action": "fail", "error": "ENOSPC"}, "ab28de", marks=pytest.mark.slow),
        pytest.param({"action": "stall", "delay": 0.3}, "abcde", marks=pytest.mark.slow),
    ],
)
def test_it_acts_at_exactly_the_named_call(node, keys, letters):
    staged = armed(node, **keys)
    try:
        node.on(NODE, f"touch {DATA}/go")
        assert effect(staged)["held_ms"] >= 999 * keys.get("delay", 0)
        assert written(node) == letters
    finally:
        end(staged)


@pytest.mark.slow
def test_it_acts_during_a_start(node):
    staged = armed(node, action="kill_before")
    try:
        node.on(NODE, f"systemctl restart {UNIT}")
        assert effect(staged)["killed"] == 1 and written(node) == "ab"
    finally:
        end(staged)


@pytest.mark.slow
def test_a_pause_holds_beside_it_and_it_acts_afterwards(node):
    pause = {"type": "process", "start_s": 2, "end_s": 5, "node": {"action": "pause", "units": [UNIT]}}
    staged = armed(node, pause, action="kill_before")
    try:
        (record,) = wait_until(lambda: staged.ledger("record"), "the end of the pause")
        assert record["effective"] and all(each["present"] for each in staged.ledger("evidence"))
        node.on(NODE, f"touch {DATA}/go")
        assert effect(staged) and written(node) == "ab"
    finally:
        end(staged)


@pytest.mark.slow
@pytest.mark.safety
def test_the_kernel_frees_the_server_if_tracer_and_agent_freeze(node):
    staged = armed(node, action="kill_before")
    try:
        assert status(node, "TracerPid") != "0"
        node.on(NODE, f"systemctl kill --signal=STOP {staged.unit}; rm {DATA}/log; touch {DATA}/go")
        wait_until(lambda: written(node) == "abcde", "the writer")
        node.on(NODE, f"systemctl kill --signal=CONT {staged.unit}")
        wait_until(lambda: any(not each["present"] for each in staged.ledger("evidence")), "the evidence")
    finally:
        end(staged)


SERIES = {"point": "any", "systems": [], "has_roles": False, "commands": {}}


def hits(staged):
    return [hit["at"] for entry in staged.ledger("evidence")[-1:] for hit in entry.get("hits", ())]


@pytest.mark.slow
@pytest.mark.parametrize("keys", [{"action": "kill_before"}, {"action": "fail", "error": "EIO"}])
def test_a_series_restarts_the_server_more_often_than_systemd_would_and_hits_each_call(node, keys):
    staged = armed(node, **SERIES, **keys)
    try:
        wait_until(lambda: len(hits(staged)) >= 6, "six hits")
        assert hits(staged)[:4] == [
            "start: create log", "start: write log after create", "start: write log after write",
            "start: write log after write #2",
        ]  # fmt: skip
    finally:
        end(staged)


@pytest.mark.slow
@pytest.mark.safety
def test_a_series_does_not_start_a_server_that_another_fault_keeps_down(node):
    program = {"action": "kill", "hold": True, "units": [UNIT]}
    kill = {"type": "process", "start_s": 2, "end_s": 6, "episode": True, "node": program}
    staged = armed(node, kill, **SERIES, action="kill_before", only=["load: sync log"])
    try:
        (record,) = wait_until(lambda: staged.ledger("record"), "the end of the kill")
        assert record["effective"] and all(entry["present"] for entry in staged.ledger("evidence"))
    finally:
        end(staged)
