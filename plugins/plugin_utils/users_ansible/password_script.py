# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run a script for a vault's password so that it can ask the user, as it can in their own Ansible.

A worker of Ansible has neither the command's input nor its terminal. There, the script gets a terminal of its
own, which is relayed to that of the worker's parent.
"""

from __future__ import annotations

import contextlib
import multiprocessing
import os
import select
import subprocess
import termios
import threading
import tty
from collections.abc import Iterator, Sequence
from pathlib import Path

from .installation import Streams, UsersAnsible
from .output import HEED_EVERY_S

STDERR = 2
CHUNK_BYTES = 4096


def run_password_script(command: Sequence[str], ansible: UsersAnsible) -> subprocess.CompletedProcess[str]:
    """Run a script with the user's input; raises InputError. Its errors go to the terminal, if any."""
    parent = multiprocessing.parent_process()
    if parent is None or parent.pid is None:
        stderr = None if os.isatty(STDERR) else subprocess.PIPE
        return ansible.run(command, streams=Streams(stdin=None, stderr=stderr))
    with _input_of(parent.pid) as users_input:
        if not os.isatty(users_input):
            return ansible.run(command, streams=Streams(stdin=users_input))
        if not _is_in_foreground(parent.pid):  # the keys are meant for the shell
            return ansible.run(command)
        with _relayed_terminal(users_input) as terminal:
            if ansible.owner:
                os.fchown(terminal, ansible.owner.pw_uid, -1)
            streams = Streams(stdin=terminal, stderr=terminal, is_own_terminal=True)
            return ansible.run(command, {"GPG_TTY": os.ttyname(terminal)}, streams)


@contextlib.contextmanager
def _input_of(pid: int) -> Iterator[int]:
    """Yield a descriptor for the standard input of a process; an empty one if that cannot be opened."""
    path = Path(f"/proc/{pid}/fd/0")
    try:
        access = os.O_RDWR if path.is_char_device() else os.O_RDONLY
        descriptor = os.open(
            path, access | os.O_NOCTTY | os.O_NONBLOCK
        )  # a named pipe would wait for a writer
    except OSError:
        descriptor = os.open(os.devnull, os.O_RDONLY)
    try:
        os.set_blocking(descriptor, True)
        yield descriptor
    finally:
        os.close(descriptor)


def _is_in_foreground(pid: int) -> bool:
    status = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()
    _state, _parent, group, _session, _terminal, foreground_group = status[:6]
    return group == foreground_group


@contextlib.contextmanager
def _relayed_terminal(users_terminal: int) -> Iterator[int]:
    """Yield a new terminal that gets the user's keys, Ctrl-C too, and whose output the user sees."""
    with contextlib.ExitStack() as stack:
        master, terminal = os.openpty()
        stack.callback(os.close, master)
        stack.callback(os.close, terminal)
        settings = termios.tcgetattr(users_terminal)
        termios.tcsetattr(terminal, termios.TCSANOW, settings)
        termios.tcsetwinsize(terminal, termios.tcgetwinsize(users_terminal))
        stack.callback(termios.tcsetattr, users_terminal, termios.TCSADRAIN, settings)
        tty.setraw(users_terminal, termios.TCSADRAIN)
        has_ended = threading.Event()
        relay = threading.Thread(target=_relay, args=(users_terminal, master, has_ended))
        relay.start()
        stack.callback(relay.join)
        stack.callback(has_ended.set)
        yield terminal


def _relay(users_terminal: int, master: int, has_ended: threading.Event) -> None:
    """Copy keys and output until the script has ended, and then the rest of its output."""
    other_end = {users_terminal: master, master: users_terminal}
    with contextlib.suppress(OSError):  # the user's terminal has closed
        while not has_ended.is_set():
            for source in select.select(list(other_end), [], [], HEED_EVERY_S)[0]:
                os.write(other_end[source], os.read(source, CHUNK_BYTES))
        while select.select([master], [], [], 0)[0]:
            os.write(users_terminal, os.read(master, CHUNK_BYTES))
