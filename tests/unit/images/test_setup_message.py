# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A reset waits for `setup_complete` from the services that `system.yml` names."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.oci import setup_message
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.tests.support.compose_files import convert, members, write_compose


def test_the_message_counts_in_a_file_but_not_behind_a_link(tmp_path, monkeypatch):
    monkeypatch.setattr(setup_message, "ASSERTIONS", tmp_path)
    (tmp_path / "file").write_text('{"antithesis_setup": {"details": null, "status": "complete"}}\n')
    (tmp_path / "other").write_text('{"order": {"status": "complete"}}\n')
    (tmp_path / "link").symlink_to("file")
    os.mkfifo(tmp_path / "pipe")
    names = ("file", "other", "link", "pipe", "missing")
    assert [name for name in names if setup_message.has_arrived({"assertions": name})] == ["file"]


@pytest.mark.parametrize(("more", "message"), [("", "without antithesis"), ("antithesis: true", "'ap'")])
def test_a_message_that_cannot_come_is_refused(project, more, message):
    write_compose()
    convert(load="true")
    file = Path("roles/own/system.yml")
    text = file.read_text().replace("chain_episodes: true", more)
    file.write_text(text.replace("  jobs:", "  setup_complete: ap\n  jobs:"))
    with pytest.raises(InputError, match=f"compose.setup_complete: given {message}"):
        members()
