# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run one command over an action plugin's connection, whatever the host's login prints or sudo needs."""

from __future__ import annotations

import contextlib
import signal
import time
from collections.abc import Iterator
from typing import Any

from ansible.errors import AnsibleConnectionFailure

from ...module_utils.remote_shell import ON_TERMINAL, framed, never_started, unframed, was_dropped
from ..engine.logins import pauses_s

COMMAND_S = 3600


def run_command(action: Any, command: str, in_data: bytes | None = None) -> dict[str, Any]:
    """Return `rc`, `stdout` and `stderr` of a shell command; raises AnsibleConnectionFailure."""
    connection = action._connection
    # Ansible itself asks for a terminal if a command has no input.
    for on_terminal in terminal_choices(connection) if in_data else [False]:
        with _deadline(), prepared_sudo(connection.become, on_terminal):
            done = _execute(action, framed(command), in_data)
        if not never_started(done["rc"], done["stdout"]):
            break
    return {"rc": done["rc"], "stdout": unframed(done["stdout"]), "stderr": done["stderr"]}


def terminal_choices(connection: Any) -> list[bool]:
    """Return whether to give sudo a terminal, for each attempt. `requiretty` is why pipelining is off."""
    if not _is_sudo(connection.become):
        return [False]
    return [False, True] if connection.is_pipelining_enabled() else [True]


@contextlib.contextmanager
def prepared_sudo(become: Any, on_terminal: bool) -> Iterator[None]:
    """Let sudo's prompt start a line, as Ansible finds it nowhere else; and give sudo a terminal."""
    if not _is_sudo(become):
        yield
        return
    sudo = become.get_option("become_exe") or become.name
    become.set_option("become_exe", f"echo >&2 && {ON_TERMINAL if on_terminal else ''} {sudo}")
    try:
        yield
    finally:
        become.set_option("become_exe", sudo)


def _is_sudo(become: Any) -> bool:
    return become is not None and become.name == "sudo"


def _execute(action: Any, command: str, in_data: bytes | None) -> dict[str, Any]:
    pauses = pauses_s()
    while True:
        try:
            return dict(action._low_level_execute_command(command, in_data=in_data))
        except AnsibleConnectionFailure as error:
            if not (pauses and was_dropped(str(error))):
                raise
        time.sleep(pauses.pop(0))


@contextlib.contextmanager
def _deadline() -> Iterator[None]:
    """Limit the time of a command, unless the task has a `timeout`, which uses the same timer."""

    def give_up(_number: int, _frame: object) -> None:
        raise AnsibleConnectionFailure(f"it gave no answer within {COMMAND_S} s")

    if signal.getitimer(signal.ITIMER_REAL)[0]:
        yield
        return
    before = signal.signal(signal.SIGALRM, give_up)
    signal.alarm(COMMAND_S)
    try:
        yield
    finally:
        signal.alarm(0)
        signal.signal(signal.SIGALRM, before)
