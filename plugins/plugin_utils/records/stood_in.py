# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a twin has stood in for. Its lab keeps the list, and each run gets a copy for its verdict."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import Literal, get_args

from pydantic import BaseModel, ConfigDict, TypeAdapter, ValidationError

from ...module_utils.containers.twin_state import STOOD_IN
from ...module_utils.linux.files import write_json
from ...module_utils.words import listed
from ..inputs.printable import printable

StandInKind = Literal["certificates", "notifications", "secrets"]
"""The keys of `twin.stand_ins`."""
MAX_ENTRIES_OF_KIND = 1000
MAX_CHARACTERS = 300


class StoodIn(BaseModel):
    """One outside thing that a twin has played itself. No field may hold a secret."""

    model_config = ConfigDict(frozen=True)

    kind: StandInKind
    name: str = ""
    """A name in a certificate, a notified host, or the key of a secret. Empty: the stand-in is on."""
    caller: str = ""
    """The host that has asked for it, if known."""
    task: str = ""
    """The task that ran meanwhile, if any."""


_ENTRIES = TypeAdapter(list[StoodIn])


def checked_stood_in(stored: object) -> list[StoodIn]:
    """Return the entries of a stored list; none if it is damaged. Pure."""
    try:
        return _ENTRIES.validate_python(stored)
    except ValidationError:
        return []


def read_stood_in(lab_folder: Path) -> list[StoodIn]:
    """Return the list of a lab; it is empty for any lab without stand-ins."""
    with contextlib.suppress(OSError, ValidationError):
        return _ENTRIES.validate_json((lab_folder / STOOD_IN).read_bytes())
    return []


def add_stood_in(lab_folder: Path, entries: Iterable[StoodIn]) -> None:
    """Add to the list of a lab those entries that it lacks; raises OSError."""
    _write(lab_folder, [*read_stood_in(lab_folder), *entries])


def forget_stood_in(lab_folder: Path, is_outdated: Callable[[StoodIn], bool]) -> None:
    """Remove some entries from the list of a lab; raises OSError."""
    _write(lab_folder, [entry for entry in read_stood_in(lab_folder) if not is_outdated(entry)])


def _write(lab_folder: Path, entries: Sequence[StoodIn]) -> None:
    kept = []
    for kind in get_args(StandInKind):
        of_kind = [entry for entry in dict.fromkeys(entries) if entry.kind == kind]
        kept += of_kind[:MAX_ENTRIES_OF_KIND]
    if kept:
        write_json(lab_folder / STOOD_IN, [entry.model_dump() for entry in kept])
    else:
        (lab_folder / STOOD_IN).unlink(missing_ok=True)


def describe_kinds(entries: Sequence[StoodIn]) -> dict[str, str]:
    """Return a sentence on each kind of stand-in, which names all of its entries. Pure."""
    by_kind: dict[str, dict[str, list[StoodIn]]] = {}
    for entry in entries:
        by_name = by_kind.setdefault(entry.kind, {})
        if entry.name:
            by_name.setdefault(entry.name, []).append(entry)
    sentences = {}
    for kind, by_name in by_kind.items():
        names = ", ".join(_describe_name(name, uses) for name, uses in by_name.items())
        sentences[kind] = f"{kind.capitalize()}: {names or 'none during the deployment'}."
    return sentences


def _describe_name(name: str, uses: Sequence[StoodIn]) -> str:
    callers_by_task: dict[str, list[str]] = {}
    for use in uses:
        if use.caller or use.task:
            callers_by_task.setdefault(use.task, []).append(use.caller)
    details = []
    for task, callers in callers_by_task.items():
        words = []
        if any(callers):
            words.append(f"from {listed([caller for caller in callers if caller])}")
        if task:
            words.append(f"in the task {task!r}")
        details.append(printable(" ".join(words), MAX_CHARACTERS))
    shown = printable(name, MAX_CHARACTERS)
    return f"{shown} ({'; '.join(details)})" if details else shown


def describe_stood_in(entries: Sequence[StoodIn]) -> str:
    """Return the note of a verdict; empty without entries. The kinds come first, as it may be cut. Pure."""
    sentences = describe_kinds(entries)
    if not sentences:
        return ""
    return " ".join([f"The twin has stand-ins for {listed(list(sentences))}.", *sentences.values()])


def stood_in_lines(lab_folder: Path) -> list[str]:
    """Return the lines that `testbed up` shows."""
    return [f"stand-in  {sentence}" for sentence in describe_kinds(read_stood_in(lab_folder)).values()]
