# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The connection to the process that holds a lab's faults (`plugin_utils/scripting`)."""

from __future__ import annotations

import contextlib
import json
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
from pathlib import Path
from typing import Any

SERVER = "ansible_collections.foundation.testbed.plugins.plugin_utils.scripting.launch"
BAD_INPUT_STATUS = 12


class LabError(Exception):
    """The lab has refused a request, or could not carry it out."""


class BadInput(LabError):
    """An argument or the inventory is wrong; nothing was changed."""


class NotProved(LabError):
    """The evidence does not show that a fault was in effect."""


def _python_of_testbed() -> str:
    """Return this Python if it has the testbed, else that beside the `testbed` command."""
    if any(Path(folder, "ansible_collections/foundation/testbed").is_dir() for folder in sys.path):
        return sys.executable
    command = shutil.which("testbed")
    if command and (python := Path(command).resolve().with_name("python")).exists():
        return str(python)
    return sys.executable


class Connection:
    """One line of JSON for each request and answer. The process heals and exits when the connection ends."""

    def __init__(self, inventory: str, project: Path) -> None:
        self._socket, other = socket.socketpair()
        self._answers, self._turn, self._number = self._socket.makefile("rb"), threading.Lock(), 0
        self._output = tempfile.TemporaryFile()  # noqa: SIM115  # open until `close`
        chosen = ["-i", inventory] if inventory else []
        with other:
            self._process = subprocess.Popen(
                [_python_of_testbed(), "-P", "-m", SERVER, str(other.fileno()), *chosen],
                cwd=project,
                stdin=subprocess.DEVNULL,
                stdout=self._output,
                stderr=self._output,
                pass_fds=[other.fileno()],
                start_new_session=True,  # it must outlive Ctrl-C
            )

    def ask(self, step: str, **arguments: Any) -> Any:
        """Return the result of a step; raises LabError."""
        __tracebackhide__ = True
        with self._turn:
            answer = self._exchange({"step": step, "arguments": arguments})
        if "error" in answer:
            raise {"input": BadInput, "proof": NotProved}.get(answer["cause"], LabError)(answer["error"])
        return answer["result"]

    def _exchange(self, request: dict[str, Any]) -> dict[str, Any]:
        if self._answers.closed:
            return {"cause": "lab", "error": "this Lab is closed"}
        self._number += 1
        with contextlib.suppress(ConnectionError):
            self._socket.sendall(
                json.dumps({**request, "number": self._number}, default=str).encode() + b"\n"
            )
            for line in self._answers:
                with contextlib.suppress(ValueError):  # an interrupted request leaves its answer, or a part
                    if (answer := json.loads(line))["number"] == self._number:
                        return dict(answer)
        status = self._process.wait()
        self._output.seek(0)
        output = self._output.read().decode(errors="replace").strip()
        if "No module named 'ansible_collections" in output:
            output += "\nInstall the testbed into a virtual environment, and add its bin folder to the PATH."
        if status == BAD_INPUT_STATUS:
            return {"cause": "input", "error": output}
        return {"cause": "lab", "error": f"the lab's process ended with status {status}: {output}"}

    def close(self) -> None:
        """End the process, and wait for it."""
        with self._socket, self._answers, self._output:
            with contextlib.suppress(OSError):
                self._socket.shutdown(socket.SHUT_RDWR)
            self._process.wait()
