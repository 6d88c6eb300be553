# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run a function in a separate process, with limits on its memory and CPU time.

A search may need too much of either. However the child process ends, the caller gets a value or a reason in
bounded time. Values that the function yielded before its end still count.
"""

from __future__ import annotations

import contextlib
import gc
import io
import os
import pickle
import resource
import select
import signal
import time
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any, NoReturn

_CHUNK = 1 << 16
# On a busy machine, a child may take this many times as long as its limit of CPU time.
SLOWEST = 20


class BoundsError(Exception):
    """The function returned no value within its limits; the text gives the reason."""


def run_bounded[T](
    function: Callable[[], Iterable[T]],
    *,
    max_seconds: float,
    max_memory_bytes: int,
    slowest: float = SLOWEST,
) -> T:
    """Return the last value that the function yields in a child; raise BoundsError if it yields none.

    The child gets `max_seconds` of CPU time, within `slowest` times as much wall time.
    """
    try:
        reading, writing = os.pipe()
        child = os.fork()
    except OSError as problem:
        raise BoundsError(f"no process could be started: {problem}") from problem
    if child == 0:
        os.close(reading)
        _child(function, writing, max_seconds, max_memory_bytes)
    os.close(writing)
    try:
        data, ended = _read(reading, time.monotonic() + slowest * max_seconds)
    finally:
        os.close(reading)
        status = _end(child)
    reason = f"its process died (wait status {status})"
    if not ended:
        reason = f"it did not finish within {slowest * max_seconds:g} s"
    elif os.WIFSIGNALED(status) and os.WTERMSIG(status) == signal.SIGPROF:
        reason = f"it did not finish within {max_seconds:g} s of CPU time"
    return _value(data, reason)  # type: ignore[no-any-return]


def _child(
    function: Callable[[], Iterable[Any]], writing: int, max_seconds: float, max_memory_bytes: int
) -> NoReturn:
    """Compute and send the values, then exit at once: the parent's cleanup must not run a second time."""
    code = 1
    try:
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        signal.signal(signal.SIGINT, signal.SIG_DFL)
        signal.signal(signal.SIGPROF, signal.SIG_DFL)
        signal.setitimer(signal.ITIMER_PROF, max_seconds)
        _cap_memory(max_memory_bytes)
        gc.disable()  # garbage collection would copy all memory that is shared with the parent
        for outcome in _outcomes(function):
            _send(writing, outcome)
        code = 0
    finally:
        os._exit(code)


def _outcomes(function: Callable[[], Iterable[Any]]) -> Iterator[bytes]:
    try:
        for value in function():
            yield pickle.dumps((True, value))
    except MemoryError:
        yield pickle.dumps((False, "it exceeded its memory limit"))
    except Exception as problem:
        yield pickle.dumps((False, f"it crashed: {type(problem).__name__}: {problem}"))


def _cap_memory(extra: int) -> None:
    """Limit the address space to `extra` bytes more than the process has now."""
    try:
        pages = int(Path("/proc/self/statm").read_text(encoding="ascii").split()[0])
    except OSError:  # macOS; the time limit still applies
        return
    cap = pages * resource.getpagesize() + extra
    _, hard = resource.getrlimit(resource.RLIMIT_AS)
    if hard != resource.RLIM_INFINITY:
        cap = min(cap, hard)
    resource.setrlimit(resource.RLIMIT_AS, (cap, cap))


def _send(writing: int, data: bytes) -> None:
    while data:
        data = data[os.write(writing, data) :]


def _read(reading: int, deadline: float) -> tuple[bytes, bool]:
    """Read the stream; return its data, and whether it ended before the deadline."""
    chunks: list[bytes] = []
    while True:
        left = deadline - time.monotonic()
        if left <= 0 or not select.select([reading], [], [], left)[0]:
            return b"".join(chunks), False
        chunk = os.read(reading, _CHUNK)
        if not chunk:
            return b"".join(chunks), True
        chunks.append(chunk)


def _end(child: int) -> int:
    """Kill the child if it is still running; returns its wait status (meaningless if it was killed)."""
    try:
        os.kill(child, signal.SIGKILL)
        return os.waitpid(child, 0)[1]
    except ProcessLookupError, ChildProcessError:
        return 0


def _value(data: bytes, problem: str) -> Any:
    """Return the last value of the stream, which may be truncated; raises BoundsError if there is none."""
    stream, values = io.BytesIO(data), []
    with contextlib.suppress(pickle.UnpicklingError, EOFError, ValueError):
        while True:
            done, value = pickle.load(stream)
            if done:
                values.append(value)
            else:
                problem = value
    if not values:
        raise BoundsError(problem)
    return values[-1]
