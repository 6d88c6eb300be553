# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A container that crashes fails its run, even under the tracer; one that a fault takes down does not."""

from __future__ import annotations

import pytest
from judging import assert_judged, last_results
from shared_projects import WITNESS
from witnessing import AT_A_SYNC, SYSTEM, run_fault, write_yaml

pytestmark = [pytest.mark.lab, pytest.mark.slow]

# The container's server crashes when its peer comes back, below the init that reports the signal.
SCRIPT = """
python3 /witness.py "$@" & server=$!
reaches() { python3 -c "import socket; socket.create_connection(('$1', 80), 0.5)" 2>/dev/null; }
until reaches $2; do sleep 0.2; done
while reaches $2; do sleep 0.2; done
echo the peer has gone; kill -SEGV $server; wait $server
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


def test_a_container_that_crashes_fails_and_one_that_is_killed_does_not(witness):
    wrapped = {**SYSTEM["container"], "entrypoint": ["sh", "-c", SCRIPT, "sh"], "init": True}
    write_yaml(witness / "roles/witness/system.yml", {**SYSTEM, "container": wrapped})
    WITNESS.on_nodes("systemctl stop container")  # or a new server would see its old peer go
    run_fault(witness, {"type": "process", "action": "kill", "hold": True}, status=10)
    results = last_results(witness)
    assert_judged(results, "crashes", "fail", nodes=["n2"], signal="SIGSEGV")
    (crash,) = results.exits
    assert "the peer has gone" in crash.lines


def test_a_crash_of_a_traced_container_is_not_hidden_by_the_crash_point(witness):
    container = {**SYSTEM["container"], "entrypoint": ["python3", "-c", FIRST_PROCESS]}
    actions = {"crash": {"command": "touch /tmp/crash", "in_container": True}}
    write_yaml(witness / "roles/witness/system.yml", {**SYSTEM, "container": container, "actions": actions})
    point = {**AT_A_SYNC, "action": "kill_after", "occurrence": 10}
    crash = {"type": "action", "name": "crash", "nodes": ["n1"], "at": "1.5s", "for": "1s"}
    run_fault(witness, point, seconds=8)
    run_fault(witness, point, seconds=8, more=[crash], status=10)
    assert_judged(last_results(witness), "crashes", "fail", nodes=["n1"], signal="SIGSEGV")
