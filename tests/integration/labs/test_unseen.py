# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Log lines and crashes that are easy to miss never pass; the nearest correct case does."""

from __future__ import annotations

import shlex
import shutil

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import Doubt
from judging import assert_judged, last_results
from own_project import call, cluster
from support import HERE
from witnessing import AT_A_SYNC, SYSTEM, run_fault, write_project, write_yaml

pytestmark = [pytest.mark.lab, pytest.mark.slow]
LAB = {"testbed_id": "iunseen", "subnet": "10.104.0.0/24"}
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
# A thread of the container's first process crashes once a file exists.
FIRST_PROCESS = """
import ctypes, os, runpy, threading, time
def crash():
    while not os.path.exists('/tmp/crash'): time.sleep(0.01)
    os.remove('/tmp/crash')
    ctypes.CDLL(None).strlen(None)
threading.Thread(target=crash).start()
runpy.run_path('/witness.py', run_name='__main__')
"""


def assert_gap(results):
    assert_judged(results, "log_errors", "unknown", subject="log_errors", doubt=Doubt.BAD_RECORD)


class TestUnits:
    @pytest.fixture(scope="class")
    def folder(self, tmp_path_factory):
        folder = shutil.copytree(HERE / "subject", tmp_path_factory.mktemp("subject"), dirs_exist_ok=True)
        path = folder / "inventories/tally/cluster.yml"
        settings = yaml.safe_load(path.read_text()) | LAB
        settings["resource_limits"]["disk"] = "2G"
        write_yaml(folder / "inventories/iunseen/cluster.yml", settings)
        shutil.rmtree(path.parent)
        tasks = yaml.safe_load((folder / "roles/tally/tasks/main.yml").read_text())
        for name, text in UNITS.items():
            tasks += [
                {"ansible.builtin.copy": {"content": text, "dest": f"/etc/systemd/system/{name}.service"}},
                {"ansible.builtin.systemd_service": {"name": name, "state": "started", "enabled": True}},
            ]
        write_yaml(folder / "roles/tally/tasks/main.yml", tasks)
        with cluster(folder, "iunseen"):
            yield folder

    def run(self, folder, status, unit, *lines, seconds=5, more=()):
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

    def test_a_crash_of_a_unit_that_ignores_failures_fails(self, folder):
        results = self.run(folder, FAIL, "lenient", "os.kill(os.getpid(), signal.SIGSEGV)")
        assert_judged(results, "crashes", "fail", subject="lenient.service", nodes=["n2"], signal="SIGSEGV")
        results = self.run(folder, PASS, "lenient", "os.kill(os.getpid(), signal.SIGUSR1)")
        assert_judged(results, "crashes", "pass", subject="lenient.service", nodes=["n2"])

    def test_status_2_of_a_go_program_fails_only_after_a_crash(self, folder):
        results = self.run(folder, FAIL, "plain", GO_PROGRAM.format("SIGSEGV"))
        assert_judged(results, "crashes", "fail", subject="plain.service", signal="SIGSEGV")
        results = self.run(folder, PASS, "plain", GO_PROGRAM.format("SIGQUIT"))
        assert_judged(results, "crashes", "pass", subject="plain.service", signal=None)

    def test_lines_that_the_rate_limit_drops_are_a_gap(self, folder):
        self.run(folder, PASS, "limited", "for n in range(50): print(n)")
        flood = "for n in range(1000): print(n, flush=True)"
        assert_gap(self.run(folder, UNKNOWN, "limited", flood, PANIC))
        later = "time.sleep(3.5); print('still here')"
        assert_gap(self.run(folder, UNKNOWN, "limited", flood, PANIC, later, seconds=7))

    def test_power_cuts_and_reboots_are_no_gap(self, folder):
        cut = {"type": "power", "action": "crash", "lose_unsynced": True, "nodes": ["n3"], "for": "2s"}
        reboot = {"type": "power", "action": "reboot", "nodes": ["n3"], "at": "26s", "for": "6s"}
        self.run(folder, PASS, "plain", seconds=38, more=[cut | {"at": "2s"}, cut | {"at": "14s"}, reboot])

    def test_a_panic_before_260_mb_is_found_or_its_loss_is_said(self, folder):
        self.run(folder, PASS, "plain", EQUAL_LINES, seconds=15)
        assert (folder / "runs/latest/logs/n2/plain.service.log").stat().st_size > 260e6
        found = self.run(folder, FAIL, "plain", PANIC, EQUAL_LINES, seconds=15)
        assert "bad key" in assert_judged(found, "log_errors", "fail", nodes=["n2"]).summary
        assert_gap(self.run(folder, UNKNOWN, "plain", PANIC, RANDOM_LINES, seconds=25))
        self.run(folder, PASS, "plain")  # a full journal is no gap


def test_a_crash_of_a_traced_container_is_not_hidden_by_the_crash_point(tmp_path):
    write_project(tmp_path, **LAB)
    container = {**SYSTEM["container"], "entrypoint": ["python3", "-c", FIRST_PROCESS]}
    actions = {"crash": {"command": "touch /tmp/crash", "in_container": True}}
    write_yaml(tmp_path / "roles/witness/system.yml", {**SYSTEM, "container": container, "actions": actions})
    point = {**AT_A_SYNC, "action": "kill_after", "occurrence": 10}
    crash = {"type": "action", "name": "crash", "nodes": ["n1"], "at": "1.5s", "for": "1s"}
    with cluster(tmp_path, "iunseen"):
        run_fault(tmp_path, point, seconds=8)
        run_fault(tmp_path, point, seconds=8, more=[crash], status=FAIL)
        assert_judged(last_results(tmp_path), "crashes", "fail", nodes=["n1"], signal="SIGSEGV")
