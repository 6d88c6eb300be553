# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Commands for hosts whose login scripts print, whose sudo needs a terminal, or whose sshd is busy. Pure."""

from __future__ import annotations

import re
import shlex

from .paths import OWN_PYTHON, SYSTEM_PYTHON

PYTHON = f"""/bin/sh -c 'test -x $0 && exec $0 "$@"; exec {SYSTEM_PYTHON} "$@"' {OWN_PYTHON}"""
"""Starts a host's `agent_python` with the arguments that follow, in any login shell."""
SSH_FAILED = 255
BEGIN, END = "[foundation-testbed begin]", "[foundation-testbed end]"
# With `ssh -tt`, the data would pass through the terminal, and a lost connection would kill the command.
_ON_TERMINAL = (
    "import os, subprocess, sys; terminal = os.ttyname(os.openpty()[1]); "
    "sys.exit(subprocess.call(sys.argv[1:], start_new_session=True, "
    "preexec_fn=lambda: os.open(terminal, os.O_RDWR)))"
)
ON_TERMINAL = f"{PYTHON} -ISc {shlex.quote(_ON_TERMINAL)}"
"""Runs the command that follows with a controlling terminal; its input and output stay pipes."""
_CLOSED = re.compile(r"exchange_identification|Connection closed by \S+ port")
# Errors of a jump host, after which ssh also reports a closed connection.
_OTHER_CAUSE = re.compile(r"open failed|connect to host|resolve|denied|authentication failures|verification")


def framed(command: str) -> str:
    """Return a shell command that prints `BEGIN` and `END` around a command's output."""
    mark = "printf '[foundation-testbed %s]'"  # a shell that traces the command does not print a mark
    return f"{mark} begin; (eval {shlex.quote(command)}); status=$?; {mark} end; (exit $status)"


def unframed(output: str) -> str:
    """Return what a framed command has printed itself; all output if the command did not start."""
    own = output.split(BEGIN, 1)[-1]
    return own.rsplit(END, 1)[0]


def never_started(status: int, output: str) -> bool:
    """Whether the login worked, but a framed command did not start, as when sudo refuses it."""
    return status not in (0, SSH_FAILED) and BEGIN not in output


def was_dropped(error: str) -> bool:
    """Whether ssh reports that a server closed the connection before the login, as `MaxStartups` does."""
    return bool(_CLOSED.search(error)) and not _OTHER_CAUSE.search(error)
