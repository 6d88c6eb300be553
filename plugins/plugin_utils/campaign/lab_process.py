# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The process of one lab. It cleans up by itself if the campaign's process dies."""

from __future__ import annotations

import contextlib
import gc
import multiprocessing
import os
import signal
import traceback
from collections.abc import Callable, Iterable
from contextlib import AbstractContextManager
from multiprocessing.connection import Connection
from typing import Any

from ..engine.user import User
from .episode import Lab, LabUnusable

OpenLab = Callable[[int, User], AbstractContextManager[Lab]]


class LabCrashed(Exception):
    """The process of a lab has ended unexpectedly."""


class _Silent:
    """The output of an episode is not shown: its outcome says what went wrong."""

    verbosity = 0

    def display(self, msg: str, *, screen_only: bool = False, newline: bool = True) -> None:
        """Drop a text."""

    def warning(self, msg: str) -> None:
        """Drop a warning."""


class LabProcess:
    """Calls one method of its lab at a time. Closing `pipe`, or sending more, interrupts the call."""

    def __init__(self, number: int, open_lab: OpenLab, others: Iterable[LabProcess]):
        self.pipe, far = multiprocessing.Pipe()
        self._pid = os.fork()
        if self._pid == 0:
            try:
                os.setsid()
                gc.freeze()
                for each in (self, *others):
                    each.pipe.close()
                _serve(far, number, open_lab)
            finally:
                os._exit(0)
        far.close()

    def call(self, method: str | None, *arguments: Any) -> None:
        """Start a call; None closes the lab."""
        with contextlib.suppress(OSError):  # `result` reports it
            self.pipe.send(method and (method, arguments))

    def result(self) -> Any:
        """Wait for the result of the call; raises LabUnusable or LabCrashed."""
        try:
            result = self.pipe.recv()
        except (EOFError, OSError):
            raise LabCrashed("The lab's process was killed.") from None
        if isinstance(result, Exception):
            raise result
        return result

    def wait(self) -> list[Any]:
        """Wait until the lab is closed, and end what its process has left; returns its last results."""
        results = []
        with self.pipe, contextlib.suppress(EOFError, OSError):
            while True:
                results.append(self.pipe.recv())
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(self._pid, signal.SIGKILL)
        os.waitpid(self._pid, 0)
        return results


def _serve(pipe: Connection, number: int, open_lab: OpenLab) -> None:
    call = pipe.recv()
    try:
        with open_lab(number, User(_Silent(), pipe.poll, quiet=True)) as lab:
            while call:
                try:
                    result = getattr(lab, call[0])(*call[1])
                except LabUnusable as error:
                    result = error
                call = None
                with contextlib.suppress(EOFError, OSError):
                    pipe.send(result)
                    call = pipe.recv()
    except LabUnusable as error:
        pipe.send(error)
    except Exception:
        pipe.send(LabCrashed(traceback.format_exc(-2)))
