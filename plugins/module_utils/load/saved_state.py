# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a generator saves at the end of an episode, so that it can wait for the system a second time.

The file is a pickle. Only the node that wrote it reads it; the controller does not unpack it.
"""

from __future__ import annotations

import contextlib
import pickle
from pathlib import Path
from typing import Any, NamedTuple


class _Unsaved(NamedTuple):
    """Stands for a state that could not be pickled."""

    error: str


def save_state(folder: Path, generator: str, state: Any) -> None:
    """Save a generator's state, or None if it has nothing open. Never raises: the run itself is complete."""
    try:
        data = pickle.dumps(state)
    except Exception as error:  # a user's workload may hold anything
        data = pickle.dumps(_Unsaved(f"{type(error).__name__}: {error}"))
    with contextlib.suppress(OSError):
        _path(folder, generator).write_bytes(data)


def read_state(folder: Path, generator: str) -> Any:
    """Return the state that a generator saved; raises RuntimeError if there is none."""
    try:
        state = pickle.loads(_path(folder, generator).read_bytes())
    except FileNotFoundError:
        state = _Unsaved("it did not finish an episode")
    except Exception as error:
        state = _Unsaved(f"{type(error).__name__}: {error}")
    if isinstance(state, _Unsaved):
        raise RuntimeError(
            f"generator {generator} cannot ask again, as its state was not saved: {state.error}"
        )
    return state


def discard_state(folder: Path, generator: str) -> None:
    """Remove a state before the history grows: used twice, it would repeat operation numbers."""
    _path(folder, generator).unlink()


def _path(folder: Path, generator: str) -> Path:
    return folder / f"state.{generator}.pickle"
