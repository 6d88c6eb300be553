# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What root writes into a user's project belongs to that user."""

from __future__ import annotations

import os
import subprocess
import sys

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.ownership import hand_over
from ansible_collections.foundation.testbed.plugins.plugin_utils.project import command
from ansible_collections.foundation.testbed.tests.support.python_path import python_path

USER = 4711


@pytest.fixture
def handed_over(tmp_path, monkeypatch):
    """Return a function that lists what `hand_over` changes, as if root had written a user's project."""
    real_stat = os.stat

    def as_root_sees(path, **options):
        status = real_stat(path, **options)
        owner = USER if status.st_ino == real_stat(tmp_path).st_ino else 0
        return os.stat_result((*status[:4], owner, owner, *status[6:]), {"st_mtime": status.st_mtime})

    def changed(since_s):
        names = []
        with monkeypatch.context() as patch:
            patch.setattr(os, "geteuid", lambda: 0)
            patch.setattr(os, "stat", as_root_sees)
            patch.setattr(os, "chown", lambda name, *_owner, **_options: names.append(os.path.basename(name)))  # noqa: PTH119
            hand_over(tmp_path, since_s)
        return sorted(names)

    return changed


def write(path, at_s):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.touch()
    for changed in (path, path.parent):
        os.utime(changed, (at_s, at_s))


def test_all_results_are_handed_over_but_of_the_rest_only_what_the_command_has_written(tmp_path, handed_over):
    write(tmp_path / "runs/old/results.json", 100)
    write(tmp_path / "inventories/password-of-root", 100)
    write(tmp_path / "scenarios/new.yml", 300)
    write(tmp_path / "volumes/database", 300)
    assert handed_over(200) == ["new.yml", "old", "results.json", "runs", "scenarios"]


def test_no_link_hands_over_a_file_outside_the_project(tmp_path, handed_over):
    write(tmp_path / "outside/secret", 100)
    (tmp_path / "runs").mkdir()
    (tmp_path / "runs/hard").hardlink_to(tmp_path / "outside/secret")
    (tmp_path / "runs/soft").symlink_to(tmp_path / "outside")
    (tmp_path / "findings").symlink_to(tmp_path / "outside")
    assert handed_over(0) == ["findings", "runs", "soft"]


def test_a_new_project_belongs_to_the_owner_of_its_folder(tmp_path):
    owner = USER if os.geteuid() == 0 else os.geteuid()
    os.chown(tmp_path, owner, -1)
    new = [sys.executable, "-m", command.__name__, "new", "acme"]
    environment = os.environ | python_path()
    subprocess.run(
        new, cwd=tmp_path, env=environment, check=True, stdin=subprocess.DEVNULL, capture_output=True
    )
    assert (tmp_path / "roles/acme/system.yml").exists()
    assert {path.lstat().st_uid for path in tmp_path.rglob("*")} == {owner}
