# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Answer the requests of a `Lab`, one line of JSON each."""

from __future__ import annotations

import contextlib
import json
import select
import socket
import struct
import threading
from typing import Any

from ...module_utils.lab.command import LabError
from ...module_utils.linux.descriptors import open_process
from ..inputs.validation import InputError
from .holder import Holder, NotProved

CAUSES: dict[type[Exception], str] = {InputError: "input", NotProved: "proof"}


def serve(connection: socket.socket, holder: Holder) -> None:
    """Answer until the connection ends, also by the death of the other process; then revert all faults."""
    threading.Thread(target=_end_with_owner, args=[connection], daemon=True).start()
    try:
        with contextlib.suppress(ConnectionError), connection.makefile("rb") as requests:
            for request in map(json.loads, requests):
                answer = {"number": request["number"], **_answer(holder, request)}
                connection.sendall(json.dumps(answer).encode() + b"\n")
    finally:
        holder.abandon()


def _end_with_owner(connection: socket.socket) -> None:
    """End the connection when the process that made it ends: a child that it has forked keeps it open."""
    credentials = struct.Struct("iII")
    with contextlib.suppress(OSError):
        owner, _user, _group = credentials.unpack(
            connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, credentials.size)
        )
        with contextlib.suppress(ProcessLookupError):
            end_of_owner = select.poll()
            end_of_owner.register(open_process(owner), select.POLLIN)
            end_of_owner.poll()
        connection.shutdown(socket.SHUT_RDWR)


def _answer(holder: Holder, request: dict[str, Any]) -> dict[str, Any]:
    try:
        return {"result": getattr(holder, request["step"])(**request["arguments"])}
    except (InputError, LabError) as error:
        return {"error": str(error), "cause": CAUSES.get(type(error), "lab")}
