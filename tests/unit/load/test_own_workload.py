# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The example workload of the manual is complete: it generates a load and judges the history."""

from __future__ import annotations

import re
import sys
import time
from pathlib import Path
from types import ModuleType

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.load.main import run_load
from ansible_collections.foundation.testbed.plugins.module_utils.workload import COLLECTION, workload_class
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.checks import checkers_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import read_history
from load_fake_client import Completion
from load_support import make_program

PAGE = Path(__file__).parents[3] / "docs/reference/workloads.md"


class HighScores:
    """Stores high scores; if `forgetful`, it loses every third score."""

    forgetful = False

    def __init__(self, endpoints, timeout_s, options):
        self.node = next(iter(endpoints))

    async def invoke(self, f, key, value):
        if f == "submit":
            self.submitted[key] = self.submitted.get(key, 0) + 1
            if not (self.forgetful and self.submitted[key] % 3 == 0):
                self.highest[key] = max(self.highest.get(key, 0), value)
            return Completion("ok", value, None, self.node)
        return Completion("ok", self.highest.get(key, 0), None, self.node)

    async def close(self):
        pass


@pytest.fixture
def highscore(monkeypatch):
    """The page's workload, loaded as if it were a file in `roles/etcd/workloads`."""
    (code,) = re.findall(r"```python\n(.*?)```", PAGE.read_text(encoding="utf-8"), re.S)
    module = ModuleType("highscore")
    exec(code, vars(module))
    monkeypatch.setitem(sys.modules, f"{COLLECTION}.roles.etcd.workloads.highscore", module)
    return workload_class("highscore", "etcd")


@pytest.mark.parametrize(("forgetful", "verdict"), [(False, "pass"), (True, "fail")])
def test_its_model_finds_lost_scores(highscore, tmp_path, monkeypatch, forgetful, verdict):
    monkeypatch.setattr(HighScores, "forgetful", forgetful)
    adapter = ModuleType("fake")
    adapter.Client = type("Client", (HighScores,), {"highest": {}, "submitted": {}})
    program = make_program(workload="highscore", mix=highscore.mix, rate_per_s=200.0)
    assert run_load(program, time.time_ns(), str(tmp_path), adapter) == 0
    (check,) = checkers_of(highscore).values()
    result = check(read_history(tmp_path / "history.observer1-0.jsonl"))
    assert (result.name, result.verdict) == ("linearizable-highscore", verdict), result.reason
    if forgetful:
        assert "fits no order of the operations" in result.reason
