# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A server that crashes fails its run; one that a fault takes down does not."""

from __future__ import annotations

import pytest
import yaml
from judging import assert_judged, judge_again, last_results
from own_project import call
from shared_projects import plant_defects
from witnessing import write_yaml

pytestmark = [pytest.mark.lab, pytest.mark.slow]
CUT = {"type": "partition", "shape": "alone", "nodes": ["n2"], "at": "1s", "for": "2s"}
TAKE_DOWN = [
    {"type": "process", "action": "kill", "nodes": "leader", "at": "4s", "for": "1s"},
    {"type": "process", "action": "terminate", "hold": True, "nodes": ["n2"], "at": "7s", "for": "2s"},
    {"type": "power", "action": "crash", "nodes": ["n3"], "at": "11s", "for": "6s"},
]


def run(folder, defect, status, more=(), **keys):
    path = folder / "roles/tally/system.yml"
    write_yaml(path, yaml.safe_load(path.read_text()) | keys)
    plant_defects(defect)
    scenario = {
        "name": "cut", "system": "tally", "duration": "20s" if more else "8s",
        "workload": {"type": "set", "rate": 30},
        "conditions": [CUT, *more], "success_criteria": {"data_consistency": 1.0},
    }  # fmt: skip
    write_yaml(folder / "cut.yml", scenario)
    call(folder, "run", "cut.yml", status=status)
    return last_results(folder)


def test_kills_and_power_cuts_are_no_crash(tally):
    assert run(tally, None, 0, TAKE_DOWN, never_exits=True).exits == []


def test_a_segfault_fails_unless_it_is_allowed(tally):
    segfault = {"nodes": ["n2"], "signal": "SIGSEGV"}
    crash = assert_judged(run(tally, "segfault", 10), "crashes", "fail", **segfault)
    assert "was away for" in crash.evidence  # the server's own last line
    allowed = judge_again(tally, exits={"allowed_crashes": [{"by": "SIGSEGV"}]})
    assert allowed.verdict == "pass"
    assert_judged(allowed, "crashes", "pass", **segfault)


def test_a_leak_fails(tally):
    assert_judged(run(tally, "leak", 10), "crashes", "fail", nodes=["n2"], signal="SIGKILL")


def test_an_exit_is_shown_and_fails_only_a_system_that_never_exits(tally):
    plain_exit = {"nodes": ["n2"], "signal": None}
    assert assert_judged(run(tally, "exits", 0), "crashes", "pass", **plain_exit).is_note
    strict = judge_again(tally, exits={"never_exits": True})
    assert strict.verdict == "fail"
    assert_judged(strict, "crashes", "fail", **plain_exit)
