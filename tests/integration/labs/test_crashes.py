# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A server that crashes fails its run, in a unit or a container; one that a fault takes down does not."""

from __future__ import annotations

import shutil

import pytest
import yaml
from judging import assert_judged, last_results
from own_project import call, cluster
from support import HERE
from witnessing import SYSTEM, run_fault, write_project, write_yaml

pytestmark = [pytest.mark.lab, pytest.mark.slow]
CUT = {"type": "partition", "shape": "alone", "nodes": ["n2"], "at": "1s", "for": "2s"}
TAKE_DOWN = [
    {"type": "process", "action": "kill", "nodes": "leader", "at": "4s", "for": "1s"},
    {"type": "process", "action": "terminate", "hold": True, "nodes": ["n2"], "at": "7s", "for": "2s"},
    {"type": "power", "action": "crash", "nodes": ["n3"], "at": "11s", "for": "6s"},
]
# The container's server crashes when its peer comes back, below the init that reports the signal.
SCRIPT = """
python3 /witness.py "$@" & server=$!
reaches() { python3 -c "import socket; socket.create_connection(('$1', 80), 0.5)" 2>/dev/null; }
until reaches $2; do sleep 0.2; done
while reaches $2; do sleep 0.2; done
echo the peer has gone; kill -SEGV $server; wait $server
"""


class TestUnits:
    @pytest.fixture(scope="class")
    def folder(self, tmp_path_factory):
        folder = shutil.copytree(HERE / "subject", tmp_path_factory.mktemp("subject"), dirs_exist_ok=True)
        path = folder / "inventories/tally/cluster.yml"
        own = {"testbed_id": "icrashes", "subnet": "10.91.0.0/24"}
        write_yaml(folder / "inventories/icrashes/cluster.yml", yaml.safe_load(path.read_text()) | own)
        shutil.rmtree(path.parent)
        with cluster(folder, "icrashes"):
            yield folder

    def run(self, folder, defect, status, more=(), **keys):
        path = folder / "roles/tally/system.yml"
        write_yaml(path, yaml.safe_load((HERE / "subject/roles/tally/system.yml").read_text()) | keys)
        scenario = {
            "name": "cut", "system": "tally", "duration": "20s" if more else "8s",
            "options": {"defects": defect} if defect else {}, "workload": {"type": "set", "rate": 30},
            "conditions": [CUT, *more], "success_criteria": {"data_consistency": 1.0},
        }  # fmt: skip
        write_yaml(folder / "cut.yml", scenario)
        call(folder, "run", "cut.yml", status=status)
        return last_results(folder)

    def test_kills_and_power_cuts_are_no_crash(self, folder):
        assert self.run(folder, None, 0, TAKE_DOWN, never_exits=True).exits == []

    def test_a_segfault_fails_unless_it_is_allowed(self, folder):
        segfault = {"nodes": ["n2"], "signal": "SIGSEGV"}
        crash = assert_judged(self.run(folder, "segfault", 10), "crashes", "fail", **segfault)
        assert "was away for" in crash.evidence  # the server's own last line
        allowed = self.run(folder, "segfault", 0, allowed_crashes=[{"by": "SIGSEGV"}])
        assert_judged(allowed, "crashes", "pass", **segfault)

    def test_a_leak_fails(self, folder):
        assert_judged(self.run(folder, "leak", 10), "crashes", "fail", nodes=["n2"], signal="SIGKILL")

    def test_an_exit_is_shown_and_fails_only_a_system_that_never_exits(self, folder):
        plain_exit = {"nodes": ["n2"], "signal": None}
        assert assert_judged(self.run(folder, "exits", 0), "crashes", "pass", **plain_exit).is_note
        assert_judged(self.run(folder, "exits", 10, never_exits=True), "crashes", "fail", **plain_exit)


def test_a_container_that_crashes_fails_and_one_that_is_killed_does_not(tmp_path):
    write_project(tmp_path, testbed_id="icrashes", subnet="10.91.0.0/24")
    wrapped = {**SYSTEM["container"], "entrypoint": ["sh", "-c", SCRIPT, "sh"], "init": True}
    write_yaml(tmp_path / "roles/witness/system.yml", {**SYSTEM, "container": wrapped})
    with cluster(tmp_path, "icrashes"):
        run_fault(tmp_path, {"type": "process", "action": "kill", "hold": True}, status=10)
        results = last_results(tmp_path)
        assert_judged(results, "crashes", "fail", nodes=["n2"], signal="SIGSEGV")
        (crash,) = results.exits
        assert "the peer has gone" in crash.lines
