# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What each lab of a campaign is doing right now, as its files show."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping
from pathlib import Path

from ..engine.watching import Progress
from ..records.run_state import RunState

RUNNING = "running"
"""The folder with the current episode of each lab."""
STEPS = {"preflight": "starting", "stage": "starting", "run": "running", "collect": "checking"}


@contextlib.contextmanager
def deploying(log: Path) -> Iterator[None]:
    """Mark the time in which a playbook writes a lab's log."""
    (mark := log.parent / RUNNING / log.stem).parent.mkdir(exist_ok=True)
    mark.touch()
    try:
        yield
    finally:
        mark.unlink(missing_ok=True)


def activity(folder: Path, doing: Mapping[str, str]) -> Iterator[str]:
    """Yield a line for each busy lab, and one with its services; `doing` has each episode in words."""
    marked = sorted(path.name.removeprefix("lab-") for path in folder.glob(f"{RUNNING}/lab-*"))
    yield from (f"lab {number} deploying" for number in marked)
    with contextlib.suppress(OSError, ValueError):  # an episode has just ended
        for run in sorted(folder.glob(f"{RUNNING}/*/*")):
            state = RunState.read(run)
            if state.scenario in doing and run.parent.name not in marked:
                step = STEPS.get(state.steps[-1].name, "starting")
                yield f"lab {run.parent.name} {step}, {doing[state.scenario]}"
                if step == "running" and (health := Progress(run).health()):
                    yield "  " + ", ".join(f"{node} {word}" for node, word in health.items())
