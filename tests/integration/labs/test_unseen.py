# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Log lines and crashes that are easy to miss never pass; the nearest correct case does."""

from __future__ import annotations

import shlex

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import Doubt
from judging import assert_judged, last_results
from own_project import call
from shared_projects import TALLY
from support import HERE
from witnessing import write_yaml

pytestmark = [pytest.mark.lab, pytest.mark.slow]
PASS, FAIL, UNKNOWN = 0, 10, 11
# Beside the server, each of these units becomes the program that it is sent through a pipe.
UNIT = """[Unit]
StartLimitIntervalSec=0
[Service]
ExecStartPre=/bin/sh -c 'test -p /run/%N || mkfifo /run/%N'
ExecStart={prefix}/bin/sh -c 'exec python3 -c "$(cat /run/%N)"'
{more}
[Install]
WantedBy=multi-user.target
"""
RESTARTS = "Restart=always\nRestartSec=0"
UNITS = {
    "plain": UNIT.format(prefix="", more=RESTARTS),
    "lenient": UNIT.format(prefix="-", more=f"{RESTARTS}\nSuccessExitStatus=SIGUSR1"),
    "limited": UNIT.format(prefix="", more=f"{RESTARTS}\nLogRateLimitIntervalSec=3s\nLogRateLimitBurst=100"),
}
SEND = {"type": "action", "name": "send", "nodes": ["n2"], "at": "1s", "for": "1s"}
PANIC = "os.write(1, b'error: bad key \\xff\\x01\\n')"
# The journal stores equal lines once, so it can hold all of these 260 MB.
EQUAL_LINES = "for _ in range(13_000): print('x' * 20_000)"
RANDOM_LINES = "for _ in range(13_000): print(base64.b64encode(os.urandom(15_000)).decode())"
GO_PROGRAM = """
if not os.fork(): time.sleep(1); os.kill(os.getppid(), signal.{}); os._exit(0)
os.execvp('prometheus-node-exporter', ['exporter', '--web.listen-address=127.0.0.1:9199'])
"""


def assert_gap(results):
    assert_judged(results, "log_errors", "unknown", subject="log_errors", doubt=Doubt.BAD_RECORD)


@pytest.fixture
def folder(tally):
    """The project, with the UNITS running on all nodes."""
    files = [f"printf %s {shlex.quote(text)} > {name}.service" for name, text in UNITS.items()]
    start = f"systemctl enable --now {' '.join(UNITS)}"
    TALLY.on_nodes("\n".join(["cd /etc/systemd/system", *files, start, "sync -f ."]))
    return tally


def run(folder, status, unit, *lines, seconds=5, more=()):
    """Let a unit on n2 run some lines of Python during a run, and return the run's results."""
    program = "\n".join(["import base64, os, signal, time", *lines, "time.sleep(0.2)"])
    system = yaml.safe_load((HERE / "subject/roles/tally/system.yml").read_text())
    system["units"].append(f"{unit}.service")
    send = f"open('/run/{unit}', 'w').write({program!r})"
    system["actions"] = {"send": {"command": shlex.join(["python3", "-c", send])}}
    write_yaml(folder / "roles/tally/system.yml", system)
    scenario = {
        "name": "one", "system": "tally", "duration": f"{seconds}s",
        "workload": {"type": "set", "rate": 30}, "success_criteria": {"data_consistency": 1.0},
        "conditions": [SEND, *more],
    }  # fmt: skip
    write_yaml(folder / "one.yml", scenario)
    call(folder, "run", "one.yml", status=status)
    return last_results(folder)


def test_a_crash_of_a_unit_that_ignores_failures_fails(folder):
    results = run(folder, FAIL, "lenient", "os.kill(os.getpid(), signal.SIGSEGV)")
    assert_judged(results, "crashes", "fail", subject="lenient.service", nodes=["n2"], signal="SIGSEGV")
    results = run(folder, PASS, "lenient", "os.kill(os.getpid(), signal.SIGUSR1)")
    assert_judged(results, "crashes", "pass", subject="lenient.service", nodes=["n2"])


def test_status_2_of_a_go_program_fails_only_after_a_crash(folder):
    results = run(folder, FAIL, "plain", GO_PROGRAM.format("SIGSEGV"))
    assert_judged(results, "crashes", "fail", subject="plain.service", signal="SIGSEGV")
    results = run(folder, PASS, "plain", GO_PROGRAM.format("SIGQUIT"))
    assert_judged(results, "crashes", "pass", subject="plain.service", signal=None)


def test_lines_that_the_rate_limit_drops_are_a_gap(folder):
    run(folder, PASS, "limited", "for n in range(50): print(n)")
    flood = "for n in range(1000): print(n, flush=True)"
    assert_gap(run(folder, UNKNOWN, "limited", flood, PANIC))
    later = "time.sleep(3.5); print('still here')"
    assert_gap(run(folder, UNKNOWN, "limited", flood, PANIC, later, seconds=7))


def test_power_cuts_and_reboots_are_no_gap(folder):
    cut = {"type": "power", "action": "crash", "lose_unsynced": True, "nodes": ["n3"], "for": "2s"}
    reboot = {"type": "power", "action": "reboot", "nodes": ["n3"], "at": "26s", "for": "6s"}
    run(folder, PASS, "plain", seconds=38, more=[cut | {"at": "2s"}, cut | {"at": "14s"}, reboot])


def test_a_panic_before_260_mb_is_found_or_its_loss_is_said(folder):
    run(folder, PASS, "plain", EQUAL_LINES, seconds=15)
    assert (folder / "runs/latest/logs/n2/plain.service.log").stat().st_size > 260e6
    found = run(folder, FAIL, "plain", PANIC, EQUAL_LINES, seconds=15)
    assert "bad key" in assert_judged(found, "log_errors", "fail", nodes=["n2"]).summary
    assert_gap(run(folder, UNKNOWN, "plain", PANIC, RANDOM_LINES, seconds=25))
    run(folder, PASS, "plain")  # a full journal is no gap
