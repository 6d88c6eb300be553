# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run skopeo, umoci, Docker or Podman, with limits on their time and on what they write."""

from __future__ import annotations

import contextlib
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from ..inputs.printable import printable
from .allowance import Allowance

POLL_S = 0.2
# Folders that a layer only implies get 0755, as in Docker.
UMASK = 0o022


def output_of(*command: object, timeout_s: float = 3600, watch: Callable[[], None] = lambda: None) -> bytes:
    """Run a program, and return its output; raises OSError. An error from `watch` ends the program."""
    try:
        process = subprocess.Popen(
            list(map(str, command)), stdout=subprocess.PIPE, stderr=subprocess.PIPE, umask=UMASK
        )
    except FileNotFoundError:
        raise OSError(f"{command[0]} is missing; run: apt-get install skopeo umoci") from None
    with process:
        try:
            output, errors = _wait(process, time.monotonic() + timeout_s, watch)
        except TimeoutError:
            raise OSError(f"{command[0]} did not end within {timeout_s:g} s") from None
        finally:
            process.kill()
    if process.returncode:
        reason = errors.decode(errors="replace").strip().rpartition("msg=")[2]
        raise OSError(f"{command[0]}: {printable(reason[-500:], 500)}")
    return output


def _wait(
    process: subprocess.Popen[bytes], deadline: float, watch: Callable[[], None]
) -> tuple[bytes, bytes]:
    while time.monotonic() < deadline:
        with contextlib.suppress(subprocess.TimeoutExpired):
            return process.communicate(timeout=POLL_S)
        watch()
    raise TimeoutError


def size_watch(folder: Path, limit: int) -> Callable[[], None]:
    """Return a function that raises ValueError once the files in a folder are larger than the limit."""

    def watch() -> None:
        with contextlib.suppress(FileNotFoundError):  # the program has just renamed a file
            Allowance(limit).take(sum(path.lstat().st_size for path in folder.rglob("*")))

    return watch
