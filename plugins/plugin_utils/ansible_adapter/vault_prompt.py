# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ask for a vault's password from within a task."""

from __future__ import annotations

import os

from ansible.errors import AnsiblePromptInterrupt, AnsiblePromptNoninteractive
from ansible.utils.display import Display

from ...module_utils.mistake import Mistake
from ..inputs.validation import InputError

ANSWER_S = 600


def ask_password(question: str) -> str:
    """Return what the user types; raises InputError if there is no terminal or no answer."""
    try:
        answer = Display().prompt_until(question, private=True, seconds=ANSWER_S)
    except AnsiblePromptNoninteractive, AnsiblePromptInterrupt:
        answer = b""
    if not answer:
        raise InputError(
            Mistake("vault", given="no password", allowed="one at a terminal, or --vault-password-file")
        )
    return os.fsdecode(answer)
