# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The commands of an operator's action: plan them, run them within a time limit, and undo them."""

from __future__ import annotations

import shlex
import threading
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Optional

from ..checks import executing
from ..cluster_view import ClusterView
from ..linux.files import read_all, read_json, sync, write_json
from ..linux.service_units import start_command
from ..oci.entering import enter_words
from ..paths import AGENT, STATE, agent_python

OWED = STATE / "actions"
"""Has a record for each action that must be undone."""
BOOT_ID = Path("/proc/sys/kernel/random/boot_id")
# Seconds for which an undo is tried, and between two attempts.
UNDO_S, AGAIN_S = 30, 1
# The statuses of `timeout`.
TIMED_OUT, NOT_STARTED = (124, -9), (126, 127)
SHOWN_CHARACTERS = 200


def planned(declared: Mapping[str, Any], system: str, node: str, cluster: ClusterView) -> dict[str, Any]:
    """Return the `command` and the `undo` of an action on a node, as lists of arguments. Pure."""
    peers = " ".join(address for name, address in cluster.endpoints(system).items() if name != node)
    variables = {"TESTBED_NODE": node, "TESTBED_ADDRESS": cluster.nodes[node], "TESTBED_PEERS": peers}
    start = enter_words(variables) if declared["in_container"] else ["env", *map("=".join, variables.items())]
    operation = [agent_python(), str(AGENT), "operate", system, declared["operation"]]
    return {
        "command": operation if declared["operation"] else [*start, *shlex.split(declared["command"])],
        "undo": [*start, *shlex.split(declared["undo"])] if declared["undo"] else [],
    }


class Running:
    """A command in the background that is ended, with its children, after `for_s` seconds."""

    def __init__(self, command: Sequence[str], for_s: float):
        self._began_s = time.monotonic()
        self._took_s: Optional[float] = None
        self._command = executing.Running(command, for_s, is_operators=True, folder="/")
        self.pid = self._command.pid
        self._waiter = threading.Thread(target=self._wait, daemon=True)
        self._waiter.start()

    def _wait(self) -> None:
        self._command.wait()
        self._took_s = round(time.monotonic() - self._began_s, 3)

    def result(self, wait_s: float = 0.0) -> dict[str, Any]:
        """Return the `status` and the last `output`; `missed` says why the command has not succeeded."""
        self._waiter.join(wait_s)
        ended = self._command.so_far()
        status = ended.status
        output = " ".join([*ended.output.split(), *ended.errors.split()])[-SHOWN_CHARACTERS:]
        result = {"status": status, "took_s": self._took_s, "output": output}
        ending = "did not end in time" if status in (None, *TIMED_OUT) else f"ended with status {status}"
        return result if status == 0 else {**result, "missed": f"it {ending}{output and f' ({output})'}"}


def owe_undo(undo: Mapping[str, Any], command: Sequence[str]) -> None:
    """Record durably that a command has to undo an action."""
    OWED.mkdir(exist_ok=True)
    record = {"undo": undo, "command": command, "boot": BOOT_ID.read_text(encoding="ascii")}
    write_json(OWED / f"{undo['name']}.json", record, durable=True)


def owed() -> list[dict[str, Any]]:
    """Return the undo records of the actions that have yet to be undone."""
    return [record["undo"] for record in read_all(OWED)]


def run_undo(name: str) -> None:
    """Undo an action if that is owed. Raises RuntimeError only once, or it would also block the reset."""
    path = OWED / f"{name}.json"
    if not (record := read_json(path)):
        return
    has_booted = record["boot"] != BOOT_ID.read_text(encoding="ascii")
    problem = _insist(_after_the_boot(record) if has_booted else record["command"])
    path.unlink(missing_ok=True)
    sync(OWED)
    if problem:
        raise RuntimeError(f"the undo failed: {problem}; `testbed reset` restores the system")


def _insist(command: Sequence[str]) -> str:
    deadline_s = time.monotonic() + UNDO_S
    while problem := Running(command, UNDO_S).result(UNDO_S + executing.GRACE_S + 1).get("missed", ""):
        if time.monotonic() > deadline_s:
            break
        time.sleep(AGAIN_S)
    return str(problem)


def _after_the_boot(record: Mapping[str, Any]) -> list[str]:
    """Return what hands an undo to systemd: a boot reverts faults before the network is up."""
    units = [unit for unit, ran in record["undo"]["units"].items() if ran]
    properties = [
        "Type=oneshot", "After=network-online.target", "Restart=on-failure", f"RestartSec={AGAIN_S}",
        f"TimeoutSec={UNDO_S}", "StartLimitIntervalSec=infinity", f"StartLimitBurst={UNDO_S // AGAIN_S}",
        *(f"ExecStartPost={' '.join(start_command(unit))}" for unit in units),
    ]  # fmt: skip
    words = (word.replace("$", "$$") for word in record["command"])
    return ["systemd-run", "--no-block", "--collect", *(f"--property={each}" for each in properties), *words]
