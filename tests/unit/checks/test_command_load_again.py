# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""After an episode that hung, a load of commands repeats its final try."""

from __future__ import annotations

import json
import time

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent.asking_again import resume_load
from ansible_collections.foundation.testbed.plugins.module_utils.agent.generator import generate
from ansible_collections.foundation.testbed.plugins.module_utils.checks import command_load
from ansible_collections.foundation.testbed.plugins.module_utils.checks.executing import Ended
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import read_with_parts

LOAD = {
    "generator": "g", "seed": 1, "levels": [[0, 1]], "generators": 1, "index": 0, "duration_s": 1,
    "think_time_s": 0, "operation_timeout_s": 9, "system": "", "command": ["x"],
}  # fmt: skip
CHECKS = {"recovery_wait_s": 1, "calm_from_s": 0.9, "unique": "", "variables": {}, "nodes": {}}


class Episode:
    """An episode whose command succeeds once, and from then on exits with `status`."""

    def __init__(self, folder, monkeypatch, status):
        self.folder = folder
        self.status = status
        self.runs = 0
        monkeypatch.setattr(command_load, "execute", self._execute)
        monkeypatch.setattr(command_load.CommandLoad, "_watch", self._watch_nothing)
        program = {
            "start_wall_ns": time.time_ns(),
            "node": "o1",
            "load": [LOAD],
            "checks": CHECKS,
            "episode": True,
        }
        (folder / "program.json").write_text(json.dumps(program))
        assert generate(str(folder), "g") == 0

    @property
    def summary(self):
        summary = json.loads((self.folder / "load.g.json").read_text())
        assert read_with_parts(self.folder / "history.g.jsonl")[1]["g"] == summary["history"]
        return summary

    def _execute(self, *_arguments):
        self.runs += 1
        return Ended(0 if self.runs == 1 else self.status)

    async def _watch_nothing(self):
        pass


@pytest.mark.parametrize(("status", "error"), [(0, ""), (8, "exit status 8")])
def test_the_second_try_replaces_the_first_and_leaves_the_figures_alone(tmp_path, monkeypatch, status, error):
    episode = Episode(tmp_path, monkeypatch, 7)
    first = episode.summary
    assert first["rerun"]["error"] == "exit status 7"
    episode.status = status
    resume_load(tmp_path, "g")
    assert (episode.summary["rerun"]["error"], episode.summary["sent"]) == (error, first["sent"])


def test_a_command_that_worked_at_the_end_is_not_run_again(tmp_path, monkeypatch):
    episode = Episode(tmp_path, monkeypatch, 0)
    runs = episode.runs
    resume_load(tmp_path, "g")
    assert episode.runs == runs
