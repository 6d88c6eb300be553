# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a killed systemd-nspawn leaves in /run."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.containers import node
from ansible_collections.foundation.testbed.plugins.module_utils.lab import cgroup, image, nspawn_remains
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths


@pytest.fixture
def run_dir(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The folder of nspawn, with what it keeps for two machines."""
    for folder in ("propagate", "unix-export"):
        for machine in ("tb-t-n1", "tb-t-n2"):
            (tmp_path / "run" / folder / machine).mkdir(parents=True)
    monkeypatch.setattr(nspawn_remains, "RUN_DIR", tmp_path / "run")
    return tmp_path / "run"


def test_only_the_remains_of_the_dead_machine_are_removed(run_dir: Path, tmp_path: Path) -> None:
    nspawn_remains.remove("tb-t-n1", tmp_path)
    assert [path.name for path in run_dir.glob("*/*")] == ["tb-t-n2", "tb-t-n2"]


def test_a_node_starts_without_the_socket_folder_of_its_last_boot(
    run_dir: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Regression: on Debian 13, a node did not start again after a power cut or after `destroy`."""
    at_start = []
    monkeypatch.setattr(node, "systemd_is_init", lambda: True)
    monkeypatch.setattr(node, "run", lambda _: at_start.extend(run_dir.glob("unix-export/*")))
    node.Node(LabPaths(tmp_path, "t"), "n1").start(cgroup.Limits(2**29, 1, 100))
    assert at_start == [run_dir / "unix-export/tb-t-n2"]


def test_a_build_removes_the_socket_folder_of_a_killed_build(run_dir, tmp_path, monkeypatch):
    (run_dir / "unix-export/killed.mnt").mkdir()
    (tmp_path / "images/killed.mnt").mkdir(parents=True)
    monkeypatch.setattr(image, "run", lambda _: "")
    monkeypatch.setattr(image.ImageStore, "_build_base", lambda *_: None)
    image.ImageStore(tmp_path, tmp_path).ensure(image.recipe(["systemd"]))
    assert not (run_dir / "unix-export/killed.mnt").exists()
