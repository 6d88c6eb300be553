# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The agent's command line: `python3 /usr/local/lib/foundation-testbed/agent VERB ARGUMENTS`.

Each verb imports only what it needs: a run starts the agent several times on every host.
"""

from __future__ import annotations

import gc
import json
import sys
from collections.abc import Iterable
from importlib import import_module
from pathlib import Path
from typing import Any, Callable

from ..paths import RUNS, UNDO, VOLATILE_UNDO


def monitor(folder: str) -> int:
    """Monitor the run staged in `folder` until told to stop."""
    from ..checks.system import client_module, warm_up
    from ..monitor.main import run_monitor
    from .staging import await_program, read_staged

    wanted = read_staged(Path(folder))["monitor"]
    adapter = client_module(wanted["system"])
    warm_up(wanted["system"], wanted["endpoints"])
    await_program(Path(folder), "monitor")
    return run_monitor(folder, adapter)


def revert(run: str, fault: str = "") -> None:
    """Revert one fault of a run, or all that its agent left behind."""
    journal = part("undo").UndoJournal()
    if fault:
        journal.revert_one(run, fault)
        return
    journal.remove_unfinished(run)
    if journal.entries(run):
        part("recover").revert_run(run)


def recover() -> None:
    """After a boot, revert and resume. Usually there is nothing to do, which shows without slow imports."""
    if may_need_recovery(RUNS, (UNDO, VOLATILE_UNDO)):
        part("recover").recover()


def may_need_recovery(runs: Path, journals: Iterable[Path]) -> bool:
    """Return whether an undo journal has any file, or a run has not ended or has not been collected."""
    if any(any(journal.glob("*")) for journal in journals):
        return True
    marks = (folder / name for folder in runs.glob("*") for name in ("done.json", "collected"))
    return not all(mark.exists() for mark in marks)


def serve() -> None:
    """Be the standing agent; a slow host takes seconds to import that."""
    gc.disable()  # imports leave little garbage, and what they create lives until the end
    with part("heartbeat").beating():
        standing = part("serve")
    gc.freeze()
    gc.enable()
    standing.serve()


def part(name: str) -> Any:
    """Import a module of the agent."""
    return import_module(f"{__package__}.{name}")


def say(answer: Any) -> None:
    """Print an answer as JSON."""
    print(json.dumps(answer))


VERBS: dict[str, Callable[..., Any]] = {
    "install": lambda: part("install").install(Path(sys.argv[0])),
    "task": lambda: part("tasks").main(),
    "run": lambda folder: part("runner").main(folder),
    "resume": lambda folder: part("runner").main(folder, resumed=True),
    "load": lambda folder, generator: part("generator").generate(folder, generator),
    "monitor": monitor,
    "surge": lambda *words: part("overloading").surge(*words),
    "container": lambda verb: import_module("..oci.life", __package__).main(verb),
    "container-boot": lambda: part("container_boot").main(),
    "enter": lambda *words: import_module("..oci.entering", __package__).main(*words),
    "operate": lambda name, operation: part("operating").main(name, operation),
    "serve": serve,
    "revert": revert,
    "recover": recover,
    "heal": lambda run=None: say(part("heal").heal(run)),
    "to-heal": lambda run=None: say(part("heal").to_heal(run)),
    "remove-places": lambda: say(part("store_tasks").remove_places(check=False)),
    "active": lambda: say(part("heal").active()),
    "health": lambda name: say(import_module("..checks.system", __package__).status(name)),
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
