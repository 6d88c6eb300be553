# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the testbed learns from Docker Compose, and what it says if that does not work."""

from __future__ import annotations

import platform

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.images import compose_program


def test_a_broken_compose_shows_its_error_and_ubuntus_package(tmp_path, monkeypatch):
    (tmp_path / "docker-compose").write_text("#!/bin/sh\necho No module named distutils >&2; exit 1")
    (tmp_path / "docker-compose").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr(platform, "freedesktop_os_release", lambda: {"UBUNTU_CODENAME": "noble"})
    with pytest.raises(OSError, match=r"docker-compose-v2`.*fails: No module named distutils"):
        compose_program._program.__wrapped__()


def test_an_empty_variable_is_set(tmp_path):
    (tmp_path / ".env").write_text("EMPTY=\n")
    assert compose_program.ComposeProgram(tmp_path, (), ()).values(["EMPTY", "MISSING"]) == {"EMPTY": ""}
