# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What each lab of a campaign is doing right now, as its files show."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import NamedTuple

from ..engine.watching import Progress
from ..records.run_state import RunState

RUNNING = "running"
"""The folder with the current episode of each lab."""
STEPS = {"preflight": "starting", "stage": "starting", "run": "running", "collect": "checking"}


@contextlib.contextmanager
def marking(log: Path, step: str) -> Iterator[None]:
    """Mark a step outside any episode, such as `deploying`, of the lab that has this log."""
    (mark := log.parent / RUNNING / log.stem).parent.mkdir(exist_ok=True)
    mark.write_text(step, encoding="ascii")
    try:
        yield
    finally:
        mark.unlink(missing_ok=True)


class LabActivity(NamedTuple):
    """The `step` of one lab, and the episode that it works on, if any."""

    number: str
    step: str
    episode: str = ""
    run: Path | None = None


def lab_activities(folder: Path) -> list[LabActivity]:
    """Return what each lab did last. The folder of an episode stays until the next one begins."""
    activities = {}
    for lab in folder.glob(f"{RUNNING}/[0-9]*"):
        with contextlib.suppress(OSError, ValueError):  # the lab removes its folder before each episode
            for run in filter(Path.is_dir, lab.iterdir()):
                state = RunState.read(run)
                step = STEPS.get(state.steps[-1].name, "starting")
                activities[lab.name] = LabActivity(lab.name, step, state.scenario, run)
    for mark in folder.glob(f"{RUNNING}/lab-*"):
        number = mark.name.removeprefix("lab-")
        with contextlib.suppress(OSError):
            activities[number] = LabActivity(number, mark.read_text(encoding="ascii") or "starting")
    return sorted(activities.values(), key=lambda own: (len(own.number), own.number))


def activity(folder: Path, doing: Mapping[str, str]) -> Iterator[str]:
    """Yield a line for each busy lab, and one with its services; `doing` has each episode in words."""
    for lab in lab_activities(folder):
        if lab.run is None:
            yield f"lab {lab.number} {lab.step}"
        elif lab.episode in doing:
            yield f"lab {lab.number} {lab.step}, {doing[lab.episode]}"
            with contextlib.suppress(OSError, ValueError):
                if lab.step == "running" and (health := Progress(lab.run).health()):
                    yield "  " + ", ".join(f"{node} {word}" for node, word in health.items())
