# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read a node's clock by round trips to one running process.

An emulated machine takes longer to start a command than clocks may differ.
"""

from __future__ import annotations

import re
import shlex
import socket
import subprocess
import time
from collections.abc import Sequence
from typing import Any

from ...module_utils.clock_reading import compare_clock
from ...module_utils.remote_shell import BEGIN, PYTHON
from ..inputs.printable import printable
from .node_command import run_command

# Marks the end of the login, then answers each line of its input with the time.
PROGRAM = (
    f"import sys, time\nprint(end={BEGIN!r}, flush=True)\n"
    "for _ in sys.stdin: print(time.time_ns(), flush=True)"
)
# Seconds for all readings, including the login.
TIMEOUT_S = 60.0
MOST_ANSWER_BYTES = 100


def measure_clock(action: Any, python: str = PYTHON) -> dict[str, float]:
    """Return `offset_ms` and `error_ms` of the clock of an action plugin's host; raises ValueError."""
    connection = action._connection
    if connection.transport != "ssh" or connection.get_option("password"):
        # Only Ansible can log in to such a host, and Ansible offers one exchange per command.
        return compare_clock(lambda: _parse_ns(_run_date(action)))
    ssh, host = connection.get_option("ssh_executable"), connection.get_option("host")
    remote = f"{python} -ISc {shlex.quote(PROGRAM)}"
    return measure_clock_through(connection._build_command(ssh, "ssh", "-T", host, remote))


def measure_clock_through(command: Sequence[str | bytes], timeout_s: float = TIMEOUT_S) -> dict[str, float]:
    """Return `offset_ms` and `error_ms` of the clock where `command` runs `PROGRAM`; raises ValueError."""
    deadline_s = time.monotonic() + timeout_s
    near, far = socket.socketpair()
    with far:
        process = subprocess.Popen(
            command, stdin=far.fileno(), stdout=far.fileno(), stderr=subprocess.DEVNULL
        )
    with near, process:
        try:
            _skip_login(near, deadline_s)
            return compare_clock(lambda: _parse_ns(_ask(near, deadline_s)))
        except TimeoutError:
            raise ValueError(f"no answer within {timeout_s:g} s") from None
        except ConnectionError:
            raise ValueError("the connection was closed") from None
        finally:
            process.kill()


def _skip_login(connection: socket.socket, deadline_s: float) -> None:
    """Drop what login scripts print; raises TimeoutError or ConnectionError."""
    last = b""
    while not last.endswith(BEGIN.encode()):
        last = last[-len(BEGIN) :] + _receive(connection, 1, deadline_s)


def _ask(connection: socket.socket, deadline_s: float) -> str:
    """Send an empty line and return the answer; raises TimeoutError or ConnectionError."""
    answer = b""
    connection.sendall(b"\n")
    while not answer.endswith(b"\n") and len(answer) < MOST_ANSWER_BYTES:
        answer += _receive(connection, MOST_ANSWER_BYTES, deadline_s)
    return answer.decode(errors="replace")


def _receive(connection: socket.socket, most: int, deadline_s: float) -> bytes:
    if (left_s := deadline_s - time.monotonic()) <= 0:
        raise TimeoutError
    connection.settimeout(left_s)
    if not (data := connection.recv(most)):
        raise ConnectionResetError
    return data


def _run_date(action: Any) -> str:
    return str(run_command(action, "date +%s%N")["stdout"])


def _parse_ns(answer: str) -> int:
    if not re.fullmatch(r"\d{1,19}", answer.strip(), re.ASCII):
        raise ValueError(f"given {printable(answer.strip(), 50)!r}; allowed: nanoseconds")
    return int(answer)
