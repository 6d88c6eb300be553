# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The agent's command line: `python3 /usr/local/lib/foundation-testbed/agent VERB ARGUMENTS`."""

from __future__ import annotations

import json
import os
import sys
from pathlib import Path
from typing import Any, Callable

from ..load import locust
from ..load.main import run_load
from ..monitor.main import run_monitor
from . import heal, recover, runner, system, tasks
from .install import install
from .undo import UndoJournal


def load(folder: str, generator: str) -> int:
    """Run one load generator of the run staged in `folder`."""
    program = json.loads((Path(folder) / "program.json").read_text(encoding="utf-8"))
    wanted = next(part for part in program["load"] if part["generator"] == generator)
    if "locustfile" in wanted:
        command = [*locust.command(), folder, generator]
        os.execvp(command[0], command)
    return run_load(wanted, program["start_wall_ns"], folder, adapter=system.client_module(wanted["system"]))


def monitor(folder: str) -> int:
    """Monitor the run staged in `folder` until told to stop."""
    program = json.loads((Path(folder) / "program.json").read_text(encoding="utf-8"))
    return run_monitor(folder, system.client_module(program["monitor"]["system"]))


def revert(run: str, fault: str = "") -> None:
    """Revert one fault of a run, or all that its agent left behind."""
    if fault:
        UndoJournal().revert_one(run, fault)
    else:
        recover.revert_run(run)


def say(answer: Any) -> None:
    """Print an answer as JSON."""
    print(json.dumps(answer))


VERBS: dict[str, Callable[..., Any]] = {
    "install": lambda: install(Path(sys.argv[0])),
    "task": tasks.main,
    "run": runner.main,
    "resume": lambda folder: runner.main(folder, resumed=True),
    "load": load,
    "monitor": monitor,
    "revert": revert,
    "recover": recover.recover,
    "heal": lambda run=None: say(heal.heal(run)),
    "to-heal": lambda run=None: say(heal.to_heal(run)),
    "active": lambda: say(heal.active()),
    "health": lambda name: say(system.status(name)),
}


def main(arguments: list[str]) -> int:
    """Run the verb in the first argument; returns the exit status."""
    verb, *rest = arguments or [""]
    if verb not in VERBS:
        print(f"unknown verb {verb!r}; allowed: {', '.join(VERBS)}", file=sys.stderr)
        return 2
    return VERBS[verb](*rest) or 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
