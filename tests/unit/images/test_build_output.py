# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A build shows its output while it runs."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.images.build_output import run_build


def test_a_line_is_shown_before_the_build_goes_on(tmp_path):
    script = f"echo one; until [ -e {tmp_path}/one ]; do sleep 0.01; done; printf two >&2"
    assert run_build(["sh", "-c", script], 20, lambda line: (tmp_path / line.strip()).touch()) == []
    assert (tmp_path / "two").exists()


def test_the_output_loses_its_colours_progress_bars_and_secrets():
    shown = []
    run_build(["printf", r"\033[31mred\033[0m\n\n1 of 2\r2 of 2\r\nENV password=abc\n"], 20, shown.append)
    assert shown == ["  red", "  2 of 2", "  ENV password=(hidden)"]


@pytest.mark.parametrize("command", [["sleep", "60"], ["yes"], ["cat", "/dev/zero"]])
def test_a_build_ends_at_its_timeout_whatever_it_writes(command):
    assert run_build(command, 0.1, bool)[-1] == "no end within 0.1 s"
