# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A callback plugin for the user's Ansible: a module that fails while the user is asked runs again on a yes.

The proxy holds a connection while it asks whether to open the host, but `get_url` gives up after 10 s, and
nothing keeps a handshake of TLS alive. Running the playbooks again instead would lose their pending handlers.
That Ansible gets this file's text, so it imports nothing of the testbed, and works with old versions.
"""

from __future__ import annotations

import functools
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ansible.plugins.action import ActionBase
from ansible.plugins.callback import CallbackBase
from ansible.utils.display import Display

FILE = "questions.txt"
"""In the folder above this plugin's. Its last line counts the held connections, and the answers of yes."""
POLL_S = 0.1


class CallbackModule(CallbackBase):  # type: ignore[misc]
    """Wraps the method by which every action runs its module. Ansible's workers are forked later."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "foundation_testbed_late_answers"
    CALLBACK_NEEDS_ENABLED = False
    CALLBACK_NEEDS_WHITELIST = False

    def __init__(self, *arguments: Any, **options: Any):
        super().__init__(*arguments, **options)
        file = Path(__file__).parent.with_name(FILE)
        ActionBase._execute_module = again_after_yes(ActionBase._execute_module, file)


def again_after_yes(execute: Callable[..., Any], file: Path) -> Callable[..., Any]:
    """Return `execute`, so that it is repeated if it fails and a host has been opened since its start."""

    @functools.wraps(execute)
    def execute_patiently(*arguments: Any, **options: Any) -> Any:
        while True:
            _held_count, yes_count_before = _read_counts(file)
            result = execute(*arguments, **options)
            has_failed = isinstance(result, dict) and result.get("failed")
            if not has_failed or _wait_for_answers(file) == yes_count_before:
                return result
            Display().display(
                "download  The task has failed while a host was being opened, so it runs again."
            )

    return execute_patiently


def _wait_for_answers(file: Path) -> int:
    """Wait until no connection is held, and return how often the user has said yes."""
    while True:
        held_count, yes_count = _read_counts(file)
        if not held_count:
            return yes_count
        time.sleep(POLL_S)


def _read_counts(file: Path) -> tuple[int, int]:
    whole_lines = file.read_text(encoding="utf-8").split("\n")[:-1]
    held_count, yes_count = whole_lines[-1].split() if whole_lines else ("0", "0")
    return int(held_count), int(yes_count)
