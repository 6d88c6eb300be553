# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Answer the question of a command at a terminal."""

from __future__ import annotations

import os
import termios

import pexpect
from ansible_collections.foundation.testbed.tests.support.python_path import python_path

QUESTION = "Type yes to go on:"


def answer_at_terminal(command, keys):
    """Return the exit status and the output of a command whose question is answered with some keys."""
    own = {name: value for name, value in os.environ.items() if name != "CI"}
    own |= python_path()
    child = pexpect.spawn(
        command[0], command[1:], env=own, timeout=600, encoding="utf-8", dimensions=(50, 500)
    )
    child.expect_exact(QUESTION)
    output = child.before + child.after
    # Ansible shows its prompt first, and then drops what was typed so far.
    while child.expect([pexpect.EOF, pexpect.TIMEOUT], timeout=0.5):
        if _is_raw(child):
            child.send(keys)
    child.close()
    return child.exitstatus, output + child.before


def _is_raw(child):
    return not termios.tcgetattr(child.child_fd)[3] & termios.ICANON
