# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Small files that are removed or truncated by others while they are read."""

from __future__ import annotations

import json
import os
from pathlib import Path

from ansible_collections.foundation.testbed.plugins.module_utils.agent import recover, undo
from ansible_collections.foundation.testbed.plugins.module_utils.faults._active import ActiveFaults
from ansible_collections.foundation.testbed.plugins.module_utils.linux.files import read_all, write_json


def vanishing(path):
    """Create a name that is listed but cannot be read, as if the file had just been removed."""
    path.symlink_to(path.with_name("gone"))


def test_what_vanishes_or_was_never_whole_is_left_out(tmp_path):
    for name in ("a", "c"):
        write_json(tmp_path / f"{name}.json", {"name": name})
    (tmp_path / "b.json").write_text("")
    vanishing(tmp_path / "d.json")
    assert [each["name"] for each in read_all(tmp_path)] == ["a", "c"]
    assert [each["name"] for each in read_all(tmp_path, "c*.json")] == ["c"]
    assert read_all(tmp_path / "none") == []


def test_a_fault_that_ends_meanwhile_disturbs_no_other(tmp_path):
    active = ActiveFaults("process")
    active.folder = tmp_path / "active"
    for name in ("a", "b", "c"):
        active.add(name, {"trace": name})
    active.remove("c")
    vanishing(active.path("d"))
    (active.folder / "mounted").write_text("[]")  # some fault types keep more files beside their records
    assert active.records() == [{"trace": name, "name": name} for name in ("a", "b")]
    assert active.records(but="a") == [{"trace": "b", "name": "b"}]


def test_the_journal_is_read_while_others_remove_from_it(tmp_path):
    journal = undo.UndoJournal(tmp_path / "undo", tmp_path / "volatile")
    (tmp_path / "volatile").mkdir()
    for run in ("r", "r.x", "r2"):
        write_json(tmp_path / "volatile" / f"{run}.f.json", {"run": run, "fault": "f"})
    vanishing(tmp_path / "volatile" / "r.g.json")
    assert [entry["run"] for entry in journal.entries()] == ["r", "r.x", "r2"]
    assert [entry["run"] for entry in journal.entries("r")] == ["r"]


def test_an_entry_that_a_killed_agent_was_writing_is_removed(journal, tmp_path):
    journal.folder.mkdir()
    for run in ("r", "r.x"):
        (journal.folder / f".{run}.f.json.new").touch()
    recover.revert_run("r")
    assert [path.name for path in journal.folder.iterdir()] == [".r.x.f.json.new"]
    recover.recover(tmp_path / "runs")
    assert not any(journal.folder.iterdir())


def test_a_durable_file_is_on_the_disk_with_its_name(tmp_path, monkeypatch):
    synced, fsync = [], os.fsync

    def noted(handle):
        synced.append(str(Path(f"/proc/self/fd/{handle}").readlink()))
        fsync(handle)

    monkeypatch.setattr(os, "fsync", noted)
    write_json(tmp_path / "a.json", {"a": 1}, durable=True)
    assert synced == [str(tmp_path / ".a.json.new"), str(tmp_path)]
    assert json.loads((tmp_path / "a.json").read_text()) == {"a": 1}
