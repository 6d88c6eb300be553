# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check a history that the user already has, and report the result like that of a run."""

from __future__ import annotations

import atexit
import gc
import json
import re
import shlex
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from ...module_utils.linux.files import write_text
from ...module_utils.mistake import Mistake
from ...module_utils.values import MAX_DURATION_S
from ..histories.export import edn_lines
from ..histories.file import History, read_any
from ..histories.models import given_name
from ..histories.options import parse_options
from ..histories.source import histories_in
from ..inputs.exit_status import STATUS_OF_VERDICT
from ..inputs.printable import printable
from ..inputs.validation import InputError
from ..judge.history import judge_history
from ..records.anomaly_kinds import counted
from ..records.history import HistoryError, without_collection
from ..records.run_folder import free_folder, run_name
from ..records.run_records import RunRecords
from .conclude import announce


def check_history(
    history: str,
    model: str,
    runs_dir: str,
    export: str | None = None,
    promise: str | None = None,
    show: Callable[[str], None] = print,
    **given: Any,
) -> dict[str, Any]:
    """Check the history in a file, or all in a folder; write reports, and return the task's result.

    An empty `model` is derived from the operations. `export` is the file to which the history is written as
    EDN. `given` are the arguments of `parse_options`. Raises InputError.
    """
    atexit.register(gc.freeze)  # collecting garbage at exit takes a sixth of a short check's time
    if not history:
        raise InputError(Mistake("history", "is required but missing; give a file with -e history=FILE"))
    options = parse_options(**given)
    given_name(model)
    try:
        paths = histories_in(Path(history))
    except HistoryError as error:
        raise InputError(error.mistake) from error
    if export and len(paths) > 1:
        raise InputError(Mistake("export", f"needs one history, but {history} contains {len(paths)}"))

    def check(path: Path) -> dict[str, Any]:
        read = read_any(path, model, promise, options)
        with without_collection():
            return _check(path, read, runs_dir, export, {**given, "model": model}, show)

    return check(paths[0]) if len(paths) == 1 else _check_all(paths, check, show)


def _check_all(
    paths: Sequence[Path], check: Callable[[Path], dict[str, Any]], show: Callable[[str], None]
) -> dict[str, Any]:
    """Check several histories, and return the worst result. One that cannot be read is unknown."""
    results, lines = [], []
    for path in paths:
        try:
            results.append(check(path))
            lines.append(f"{results[-1]['verdict']:<8}{path}")
        except InputError as error:
            results.append({"verdict": "unknown", "reasons": [str(error)], "failed": True})
            lines.append(f"unknown {error}" if error.mistakes[0].file else f"unknown {path}: {error}")
    show("\n".join(printable(line, 1000) for line in lines))
    worst = min(results, key=lambda one: ("fail", "unknown", "pass").index(one["verdict"]))
    totals = counted(Counter(one["verdict"] for one in results))
    status = int(STATUS_OF_VERDICT[worst["verdict"]])
    return {**worst, "testbed_exit": status, "msg": f"Of {len(paths)} histories: {totals}."}


def _check(
    path: Path,
    read: History,
    runs_dir: str,
    export: str | None,
    given: Mapping[str, Any],
    show: Callable[[str], None],
) -> dict[str, Any]:
    """Check one history, and write its report into a new folder."""
    if export:
        _export(read, Path(export))
    name = re.sub(r"[^\w-]", "_", path.name.partition(".")[0])[:80] or "history"
    folder = free_folder(Path(runs_dir), run_name(name, datetime.now(UTC)))
    results = judge_history(name, folder.name, read)
    try:
        results.write(folder)
    except ValueError as error:  # JSON has no infinite numbers
        raise InputError(
            Mistake(reason=f"has a value that cannot be reported: {error}", file=str(path))
        ) from error
    records = _records(path, read, given)
    notes = [f"{key.lower():<8}{printable(text, 1000)}" for key, text in records.run["history"].items()]
    return {"model": read.model, **announce(folder, results, records, None, notes, show)}


def _records(path: Path, history: History, given: Mapping[str, Any]) -> RunRecords:
    """Return what the report shows besides the results."""
    variables = {"history": str(path), **given, "promise": history.promise}
    command = shlex.quote(json.dumps({name: one for name, one in variables.items() if one not in (None, "")}))
    derived = "" if given["model"] else ", derived from the operations"
    about = {"History": str(path), "Model": history.model + derived, **history.remarks.by_title()}
    if not history.timed:
        about["Times"] = "none in nanoseconds; each second is a line of the file"
    records = RunRecords(
        run={"command": f"ansible-playbook foundation.testbed.check -e {command}", "history": about},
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
        raise InputError(Mistake("export", f"{path} cannot be written: {error}")) from error
