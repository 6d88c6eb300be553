# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check a history that the user already has, and report the result like that of a run."""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from ...module_utils.values import MAX_DURATION_S
from ..histories.export import edn_lines
from ..histories.file import History, read_any
from ..inputs.validation import InputError
from ..judge.history import judge_history
from ..records.run_folder import free_folder, run_name
from ..records.run_records import RunRecords, write_text
from .conclude import STATUS_OF_VERDICT, announce


def check_history(
    history: str,
    model: str,
    runs_dir: str,
    export: str | None = None,
    promise: str | None = None,
    show: Callable[[str], None] = print,
) -> dict[str, Any]:
    """Check the history in a file, write a report into a new folder, and return the task's result.

    An empty `model` is derived from the operations. `export` is the file to which the history is written as
    EDN. Raises InputError.
    """
    if not history:
        raise InputError(["history: is required but missing; give a file with -e history=FILE"])
    path = Path(history)
    read = read_any(path, model, promise)
    if export:
        _export(read, Path(export))
    name = re.sub(r"[^\w-]", "_", path.name.partition(".")[0])[:80] or "history"
    folder = free_folder(Path(runs_dir), run_name(name, datetime.now(UTC)))
    results = judge_history(name, folder.name, read)
    try:
        results.write(folder)
    except ValueError as error:  # JSON has no infinite numbers
        raise InputError([f"{path}: has a value that cannot be reported: {error}"]) from error
    records = _records(history, read, derived=not model)
    notes = [f"{key.lower():<8}{text}" for key, text in records.run["history"].items()]
    status = STATUS_OF_VERDICT[results.verdict]
    return {"model": read.model, **announce(folder, results, records, status, notes, show)}


def _records(path: str, history: History, derived: bool) -> RunRecords:
    """Return what the report shows besides the results; `derived` if the operations determined the model."""
    given = " ".join(f"-e {shlex.quote(one)}" for one in (f"history={path}", f"model={history.model}"))
    if history.promise:  # Ansible splits key=value at spaces
        given += f" -e {shlex.quote(json.dumps({'promise': history.promise}))}"
    about = {"History": path, "Model": history.model + (", derived from the operations" if derived else "")}
    if not history.timed:
        about["Times"] = "none; each second is a line of the file"
    records = RunRecords(
        run={"command": f"ansible-playbook foundation.testbed.check {given}", "history": about},
        operations=history.operations,
        history_faults=list(history.faults),
    )
    if history.timed and history.duration_s < MAX_DURATION_S:  # otherwise its times are no times of a test
        records.history_s = history.duration_s
    return records


def _export(history: History, path: Path) -> None:
    """Write a history as EDN."""
    try:
        write_text(path, "".join(f"{line}\n" for line in edn_lines(history.operations, history.workload)))
    except (OSError, TypeError, ValueError, RecursionError) as error:
        raise InputError([f"export: {path} cannot be written: {error}"]) from error
