# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The progress line says what each lab does."""

from __future__ import annotations

from pathlib import Path

from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.activity import lab_activities
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_state import RunState


def test_an_episode_is_seen_although_a_file_is_listed_before_its_folder(tmp_path, monkeypatch):
    run = tmp_path / "running/1/20270101T000000Z-site-1"
    run.mkdir(parents=True)
    (run.parent / ".gitignore").touch()
    state = RunState(scenario="site-1")
    state.begin_step("run")
    state.write(run)
    iterdir = Path.iterdir
    monkeypatch.setattr(Path, "iterdir", lambda folder: sorted(iterdir(folder)))
    assert [(lab.step, lab.episode) for lab in lab_activities(tmp_path)] == [("running", "site-1")]
