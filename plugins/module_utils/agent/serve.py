# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The standing agent: answers a controller's requests, one JSON line each, until the connection is gone.

The process imports everything once and forks for most requests, so that none changes what the next one sees.
It applies no fault and holds no lease: a run has its own unit, which does not depend on this process.
"""

from __future__ import annotations

import contextlib
import encodings.idna  # noqa: F401  # or each fork would import it for its first connection
import gc
import json
import os
import select
import time
import traceback
from pathlib import Path
from typing import Any, BinaryIO, Optional

from ..checks import no_client, system
from ..fault import fault_class, fault_kinds
from ..linux.tools import add_system_tools
from ..paths import CHECKSUM
from . import monitoring, resetting, tasks
from .heartbeat import beating, end_frozen

# Seconds without a request after which the agent exits: a controller may vanish without closing anything.
IDLE_S = 600.0
# Tasks that only use files and commands, and would cost less than their fork.
WITHOUT_FORK = (
    "vacant", "reset", "sync_if_stopped", "addresses", "arm", "progress", "end_load", "fetch", "collected",
)  # fmt: skip
# Tasks that show a twin to be returning to its deployed state, which its metrics would only slow down.
OF_A_RESTORE = ("start_site", "try_load")


def serve(checksum: Path = CHECKSUM, idle_s: float = IDLE_S) -> None:
    """Answer the requests on standard input. An agent that was replaced exits, so that the new one starts."""
    try:
        _serve(checksum, idle_s)
    finally:
        monitoring.resume()
        resetting.finish()


def _serve(checksum: Path, idle_s: float) -> None:
    own = _read(checksum)
    requests, answers = _take_streams()
    add_system_tools()
    while select.select([requests], [], [], idle_s)[0] and (line := requests.readline()):
        request = json.loads(line)
        if request.get("replaces"):
            end_frozen(request["replaces"])
        if request["module"] == "clock":  # a fork would add to the reading's error
            _send(answers, {"wall_ns": time.time_ns()})
        elif _read(checksum) != own:
            return
        else:
            _work_on(request, answers)


@beating()
def _work_on(request: dict[str, Any], answers: BinaryIO) -> None:
    task, arguments = request["module"], request["arguments"]
    _import_ahead(task, arguments)
    if needs_fork(task, arguments):
        _answer_in_child(request, answers)
    else:
        _send(answers, _answer(request))
        no_client.forget()
    if _is_episode(arguments) or task in OF_A_RESTORE:
        with contextlib.suppress(OSError):
            monitoring.pause()


def needs_fork(task: str, arguments: dict[str, Any]) -> bool:
    """Whether a task may leave something in its process, as a system's client or a Locust file may."""
    if task not in ("preflight", "start_site", "collect"):
        return task not in WITHOUT_FORK
    if arguments.get("faults") or arguments.get("locustfile"):
        return True
    servers = (arguments.get("comeback") or {}).get("servers", ())
    systems = [*arguments.get("systems", ()), *(server["system"] for server in servers)]
    return not all(map(system.is_only_units, systems))


def _is_episode(arguments: dict[str, Any]) -> bool:
    return bool(arguments.get("program", {}).get("episode"))


def _read(checksum: Path) -> Optional[bytes]:
    return checksum.read_bytes() if checksum.exists() else None


def _take_streams() -> tuple[BinaryIO, BinaryIO]:
    """Return standard input and output, and keep a system's client and its commands away from both."""
    requests, answers = os.fdopen(os.dup(0), "rb"), os.fdopen(os.dup(1), "wb")
    with Path(os.devnull).open("rb") as nothing:
        os.dup2(nothing.fileno(), 0)
    os.dup2(2, 1)
    return requests, answers


def _import_ahead(task: str, arguments: dict[str, Any]) -> None:
    """Import what a request needs, so that later ones find it imported. An episode needs few fault types."""
    if task == "objection" or (task == "preflight" and arguments.get("with_traces", True)):
        for kind in fault_kinds():
            fault_class(kind)
    for name in arguments.get("systems", ()):
        system.prepare(name)
    if _is_episode(arguments):
        from .forking import preload  # slow import, only needed here

        preload(arguments["program"])


def _answer_in_child(request: dict[str, Any], answers: BinaryIO) -> None:
    child = os.fork()
    if child == 0:
        gc.freeze()  # a collection would copy all memory that is shared with the parent
        status = 1
        try:
            _send(answers, _answer(request))
            status = 0
        finally:
            os._exit(status)
    if status := os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]):
        _send(answers, {"failed": True, "msg": f"the agent's task ended with status {status}"})


def _answer(request: dict[str, Any]) -> dict[str, Any]:
    try:
        return tasks.answer(request)
    except Exception:
        return {"failed": True, "msg": f"the agent on this node failed: {traceback.format_exc(0).strip()}"}


def _send(answers: BinaryIO, answer: dict[str, Any]) -> None:
    """Send an answer on a line of its own: a login script may still print in the background."""
    answers.write(b"\n" + json.dumps(answer).encode() + b"\n")
    answers.flush()
