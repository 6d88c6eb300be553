# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Answer the requests of a `Lab`, one line of JSON each."""

from __future__ import annotations

import contextlib
import json
import socket
from typing import Any

from ...module_utils.lab.command import LabError
from ..inputs.validation import InputError
from .holder import Holder, NotProved

CAUSES: dict[type[Exception], str] = {InputError: "input", NotProved: "proof"}


def serve(connection: socket.socket, holder: Holder) -> None:
    """Answer until the connection ends, also by the death of the other process; then revert all faults."""
    try:
        with contextlib.suppress(ConnectionError), connection.makefile("rb") as requests:
            for request in map(json.loads, requests):
                answer = {"number": request["number"], **_answer(holder, request)}
                connection.sendall(json.dumps(answer).encode() + b"\n")
    finally:
        holder.abandon()


def _answer(holder: Holder, request: dict[str, Any]) -> dict[str, Any]:
    try:
        return {"result": getattr(holder, request["step"])(**request["arguments"])}
    except (InputError, LabError) as error:
        return {"error": str(error), "cause": CAUSES.get(type(error), "lab")}
