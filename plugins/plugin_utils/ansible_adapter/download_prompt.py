# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ask from within a task whether to open a host for a twin's downloads."""

from __future__ import annotations

import os
import signal
import time

from ansible.errors import AnsibleError, AnsiblePromptInterrupt
from ansible.utils.display import Display

ANSWER_S = 120


def ask_yes_or_no(question: str) -> bool | None:
    """Return whether the user says yes; None after Ctrl-C, or if there is no answer in time."""
    began_s = time.monotonic()
    try:
        answer = Display().prompt_until(question, seconds=ANSWER_S)
    except AnsiblePromptInterrupt:
        os.kill(os.getppid(), signal.SIGINT)  # at a prompt, the terminal sends Ansible no signal
        return None
    except AnsibleError:  # the command runs in the background, or the terminal has gone
        return None
    if time.monotonic() - began_s >= ANSWER_S:  # Ansible returns what was typed without Enter
        Display().display("")
        return None
    return answer.strip().lower() in (b"y", b"yes")
