# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Learn how main processes ended where the journal does not say it.

With `ExecStart=-`, systemd counts any end of the main process as a success, and logs neither its signal nor
its status. It keeps both in the unit's properties, but only until the next start, which may come at once. So
the agent listens to the D-Bus signals that systemd sends to every client of its private socket. This needs no
D-Bus daemon, and changes nothing on the host.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import re
import signal
import struct
from collections.abc import AsyncIterator, Mapping
from typing import NamedTuple, Optional

from . import systemd_bus

PROPERTIES = (
    "InvocationID",
    "ExecMainCode",
    "ExecMainStatus",
    "ExecMainExitTimestampMonotonic",
    "ExecStart",
    "SuccessExitStatus",
)
# The codes of waitid(2), by systemd's names.
CODES = {os.CLD_EXITED: "exited", os.CLD_KILLED: "killed", os.CLD_DUMPED: "dumped"}
CLEAN_SIGNALS = (signal.SIGHUP, signal.SIGINT, signal.SIGTERM, signal.SIGPIPE)
_UNIT_PATH = re.compile(rb"/org/freedesktop/systemd1/unit/\w+")


class MainExit(NamedTuple):
    """How the main process of one run of a unit ended."""

    invocation: str
    code: str
    status: int
    mono_us: int


class SignalReader:
    """Finds exits in systemd's `PropertiesChanged` signals. Pure.

    For each change, systemd sends the properties of the service, which have the exit, and then those of the
    unit, which have the id of the run.
    """

    def __init__(self) -> None:
        self._ended: dict[bytes, tuple[str, int, int]] = {}
        self._reported: dict[bytes, MainExit] = {}

    def read(self, message: bytes) -> Optional[MainExit]:
        """Return the exit that a message completes, if it is a new one; raises struct.error."""
        match = _UNIT_PATH.search(message)
        if not match:
            return None
        unit = match[0]
        if (code := systemd_bus.value(message, "ExecMainCode", "i", "i")) is not None:
            status = systemd_bus.value(message, "ExecMainStatus", "i", "i")
            mono_us = systemd_bus.value(message, "ExecMainExitTimestampMonotonic", "t", "Q")
            self._ended.pop(unit, None)
            if code[0] in CODES and status and mono_us:
                self._ended[unit] = (CODES[code[0]], status[0], mono_us[0])
        elif unit in self._ended and (invocation := systemd_bus.value(message, "InvocationID", "ay", "I16s")):
            length, own_id = invocation
            ended = MainExit(own_id.hex(), *self._ended.pop(unit))
            if length == len(own_id) and self._reported.get(unit) != ended:
                self._reported[unit] = ended
                return ended
        return None


async def watch() -> AsyncIterator[MainExit]:
    """Yield the exits of all services from now on. It ends if systemd cannot be reached."""
    with contextlib.suppress(OSError, EOFError, struct.error):
        stream, writer = await asyncio.open_unix_connection(systemd_bus.SOCKET)
        with contextlib.closing(writer):
            writer.write(systemd_bus.login())
            is_accepted = (await stream.readline()).startswith(b"OK ")
            signals = SignalReader()
            while is_accepted:
                header = await stream.readexactly(systemd_bus.HEADER.size)
                if not header.startswith(systemd_bus.NATIVE_ORDER):
                    return
                rest = await stream.readexactly(systemd_bus.bytes_after(header))
                if ended := signals.read(header + rest):
                    yield ended


def ignores_failure(properties: Mapping[str, str]) -> bool:
    """Whether a unit with these `PROPERTIES` has `ExecStart=-`. Pure."""
    return "; ignore_errors=yes ;" in properties.get("ExecStart", "")


def last_exit(properties: Mapping[str, str]) -> Optional[MainExit]:
    """Return how a unit with these `PROPERTIES` has ended; None if it runs again. Pure."""
    code = CODES.get(int(properties.get("ExecMainCode") or 0))
    if not code:
        return None
    mono_us = int(properties["ExecMainExitTimestampMonotonic"])
    return MainExit(properties["InvocationID"], code, int(properties["ExecMainStatus"]), mono_us)


def is_clean(ended: MainExit, properties: Mapping[str, str]) -> bool:
    """Whether systemd would call an exit a success even without the `-`. Pure."""
    successes = properties.get("SuccessExitStatus", "").split()
    if ended.code == "exited":
        return ended.status == 0 or str(ended.status) in successes
    names = [known.name.removeprefix("SIG") for known in signal.Signals if known == ended.status]
    is_listed = any(name in successes for name in names)
    return ended.code == "killed" and (ended.status in CLEAN_SIGNALS or is_listed)
