# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run a build, and show its output as it comes. The output may be hostile."""

from __future__ import annotations

import select
import subprocess
import time
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from typing import IO, cast

from ..inputs.printable import printable
from ..inputs.secrets import text_without_secrets
from ..records.log_lines import COLOUR

MAX_LINE_BYTES = 1 << 16
KEPT_LINES = 100


def run_build(command: Sequence[str], timeout_s: float, report: Callable[[str], object]) -> list[str]:
    """Report each line of a command. If it fails, return its last lines and the cause."""
    deadline_s = time.monotonic() + timeout_s
    last = deque[str](maxlen=KEPT_LINES)
    with subprocess.Popen(
        command, bufsize=0, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
    ) as process:
        output = _lines(cast("IO[bytes]", process.stdout), deadline_s)
        try:
            for line in filter(None, map(_readable, output)):
                last.append(line)
                report(f"  {line}")
            status = process.wait(deadline_s - time.monotonic())
        except subprocess.TimeoutExpired:
            return [*last, f"no end within {timeout_s:g} s"]
        finally:
            process.kill()
    return [*last, f"exit status {status}"] if status else []


def _lines(pipe: IO[bytes], deadline_s: float) -> Iterator[bytes]:
    """Yield the lines of a pipe until its end or the deadline."""
    rest = b""
    while (left_s := deadline_s - time.monotonic()) > 0 and select.select([pipe], [], [], left_s)[0]:
        piece = pipe.read(MAX_LINE_BYTES)
        if not piece:
            break
        *lines, rest = (rest[:MAX_LINE_BYTES] + piece).split(b"\n")
        yield from lines
    yield rest


def _readable(line: bytes) -> str:
    """Return a line as plain text; of a progress bar, only its last state."""
    text = COLOUR.sub("", line.decode(errors="replace")).rstrip().rpartition("\r")[2]
    return printable(text_without_secrets(text), 300)
