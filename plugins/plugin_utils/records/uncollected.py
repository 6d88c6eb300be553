# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Why the records of a host could not be collected, so that the verdict can name the cause."""

from __future__ import annotations

import contextlib
from pathlib import Path

from ..inputs.printable import printable

FOLDER = "uncollected"


def note_uncollected(folder: Path, host: str, reason: str) -> None:
    """Record why a host's records were not collected; an empty reason removes the note."""
    note = folder / FOLDER / host
    if reason:
        note.parent.mkdir(exist_ok=True)
        note.write_text(printable(str(reason), 500), "utf-8")
    else:
        note.unlink(missing_ok=True)


def uncollected(folder: Path) -> list[str]:
    """Return one sentence for each host whose records could not be collected."""
    sentences = []
    for note in sorted((folder / FOLDER).glob("*")):
        with contextlib.suppress(OSError, ValueError):
            sentences.append(f"Collecting from {note.name} failed: {note.read_text('utf-8')}.")
    return sentences
