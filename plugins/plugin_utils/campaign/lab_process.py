# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The process of one lab. It cleans up by itself if the campaign's process dies."""

from __future__ import annotations

import contextlib
import gc
import math
import multiprocessing
import os
import signal
import threading
import time
import traceback
from collections.abc import Callable, Iterable
from contextlib import AbstractContextManager
from multiprocessing.connection import Connection
from typing import Any

from ..engine.user import User
from .episode import Lab, LabUnusable

OpenLab = Callable[[int, User], AbstractContextManager[Lab]]
# Seconds after which a lab's process has hung: in a call, such as an episode of an hour, and when it closes.
CALL_S, CLOSE_S = 3 * 3600.0, 1800.0
TICK_S = 0.5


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
        self._deadline_s = math.inf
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
        self._deadline_s = time.monotonic() + (CALL_S if method else CLOSE_S)
        with contextlib.suppress(OSError):  # `result` reports it
            self.pipe.send(method and (method, arguments))

    def has_hung(self) -> bool:
        """Whether the call has taken too long."""
        return time.monotonic() >= self._deadline_s

    def result(self) -> Any:
        """Wait for the result of the call; raises LabUnusable or LabCrashed."""
        try:
            result = self._receive()
        except EOFError, OSError:
            raise LabCrashed("The lab's process was killed.") from None
        self._deadline_s = math.inf
        if isinstance(result, Exception):
            raise result
        return result

    def wait(self, meanwhile: Callable[[], None] = lambda: None) -> list[Any]:
        """Wait until the lab is closed, and end what its process has left; returns its last results."""
        results = []
        try:
            with self.pipe, contextlib.suppress(EOFError, OSError):
                while True:
                    while not (self.pipe.poll(TICK_S) or self.has_hung()):
                        meanwhile()
                    results.append(self._receive())
        except LabCrashed as error:
            results.append(error)
        self._kill()
        os.waitpid(self._pid, 0)
        return results

    def _receive(self) -> Any:
        """Return the next message; raises LabCrashed, and kills the process, if none comes in time."""
        if not self.pipe.poll(min(self._deadline_s - time.monotonic(), CALL_S)):
            self._kill()
            raise LabCrashed("The lab's process hung, and was killed.")
        return self.pipe.recv()

    def _kill(self) -> None:
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(self._pid, signal.SIGKILL)


def _serve(pipe: Connection, number: int, open_lab: OpenLab) -> None:
    call, is_closing = pipe.recv(), threading.Event()
    try:
        with open_lab(number, User(_Silent(), lambda: is_closing.is_set() or pipe.poll(), quiet=True)) as lab:
            while call:
                try:
                    result = getattr(lab, call[0])(*call[1])
                except LabUnusable as error:
                    result = error
                call = None
                with contextlib.suppress(EOFError, OSError):
                    pipe.send(result)
                    call = pipe.recv()
            is_closing.set()
    except LabUnusable as error:
        pipe.send(error)
    except Exception:
        pipe.send(LabCrashed(traceback.format_exc(-2, chain=False)))
