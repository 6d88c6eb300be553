# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read a history that any supported tool recorded. The file may come from anywhere."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

from ...module_utils.mistake import Mistake
from ...module_utils.words import listed
from ...module_utils.workload import Workload
from ..inputs.validation import InputError
from ..records.history import HistoryError, Operation, read_history, without_collection
from ..records.plan import Plan
from ..records.plan_load import PlannedLoad
from ..records.run_records import FaultPeriod
from .assumptions import bank_with_terms, completed, mark_final_reads
from .calls import is_transaction, paired
from .clock import MAX_NS
from .edn import LineError
from .formats import read_events
from .jepsen import OPERATIONS
from .models import (
    ALIASES,
    EVENTUAL,
    MODELS,
    PROMISES,
    derived_model,
    fitting,
    given_name,
    maelstrom_name,
    only,
)
from .options import Options
from .remarks import Remarks
from .source import text_of


@dataclass(frozen=True, slots=True)
class History:
    """The operations of a file, and the model that they are checked with."""

    operations: list[Operation]
    model: str
    timed: bool = True
    """Whether the file has times; otherwise line numbers take their place, in seconds."""
    faults: Sequence[FaultPeriod] = ()
    promise: str | None = None
    remarks: Remarks = field(default_factory=Remarks)
    adapted: type[Workload] | None = None
    """The workload, if options change its checks."""

    @property
    def duration_s(self) -> float:
        """Time until just after the last event."""
        return max(one.complete_ns or one.invoke_ns for one in self.operations) / 1e9 + 1e-3

    @property
    def workload(self) -> type[Workload]:
        """The workload of the model, with the promise."""
        return self.adapted or MODELS[self.model].promising(self.promise)


def read_any(
    path: Path, model: str = "", promise: str | None = None, options: Options | None = None
) -> History:
    """Return the history in a file. Raises InputError.

    An empty `model` is derived from the operations. `promise` replaces that of a run's plan.
    """
    name, options = given_name(model), options or Options()
    promise = promise and promise.strip().lower().replace("-", " ").replace("_", " ")
    try:
        with without_collection():
            return _read(path, name, promise, options)
    except LineError as error:
        raise InputError(Mistake(reason=str(error), file=f"{path}, line {error.line}")) from error
    except HistoryError as error:
        raise InputError(error.mistake) from error
    except RecursionError as error:
        raise InputError(Mistake(reason="has a value that is nested too deeply", file=str(path))) from error


def _read(path: Path, name: str, promise: str | None, options: Options) -> History:
    text, remarks = text_of(path), Remarks()
    if text.startswith('{"format"'):
        if options != Options():
            raise HistoryError(path, "is the history of a run, so its only options are model and promise")
        return _own(path, text.encode(), ALIASES.get(name, name), promise or PROMISES.get(name))
    calls, timed, faults = paired(read_events(text, remarks), options, remarks)
    del text  # it is as large as all operations
    if not calls:
        raise HistoryError(path, "contains no operation")
    if all(is_transaction(call.sent) for call in calls):  # the long fork test names them read and write
        for call in calls:
            call.f = "txn"
    name = name or maelstrom_name(path, calls) or derived_model(calls)
    model = ALIASES.get(name, name)
    options.check_for(model)
    workload = _promising(model, promise or PROMISES.get(name))
    if not promise and workload.promises:
        remarks.assumed.append(
            f"the promise is {workload.promise or next(iter(workload.promises))} (--promise)"
        )
    if name in EVENTUAL and workload.terms().converges:
        mark_final_reads(calls, remarks)
    operations = completed(calls, model, workload, options, remarks)
    adapted = bank_with_terms(workload, operations, options, remarks) if model == "bank" else None
    return History(operations, model, timed, faults, workload.promise, remarks, adapted)


def _promising(model: str, promise: str | None) -> type[Workload]:
    try:
        return MODELS[model].promising(promise or None)
    except LookupError as error:
        raise InputError([f"promise: {error}"]) from None


def _own(path: Path, data: bytes, model: str, promise: str | None) -> History:
    """Read a history of the testbed; with the plan of its run beside it, only one workload's operations."""
    if not data.endswith(b"\n"):
        raise LineError(data.count(b"\n") + 1, "is incomplete, so the rest of the history is missing")
    recorded, remarks = read_history(path, data), Remarks()
    load: Sequence[PlannedLoad] = ()
    with contextlib.suppress(InputError):  # there is no plan, or one of another version
        load = Plan.read(path.parent).load
    workloads = {part.generator: part.workload for part in load}
    if recorded and not model:
        names = {one.f for one in recorded}
        model = only(set(workloads.values()) or fitting(names, own=True), names)
    operations = [one for one in recorded if workloads.get(one.generator, model) == model]
    if not operations:
        raise HistoryError(path, "contains no operation")
    if len(operations) < len(recorded):
        remarks.skipped["operations of other workloads"] = len(recorded) - len(operations)
    names = {one.f for one in operations}
    if model in OPERATIONS and model not in fitting(names, own=True):
        raise HistoryError(path, f"has operations that {model} does not have: {listed(sorted(names))}")
    if any((one.complete_ns or one.invoke_ns) >= MAX_NS for one in operations):
        raise HistoryError(path, f"has an operation that took place after {MAX_NS} ns")
    promise = promise or next((one.promise for one in load if one.workload == model), None)
    return History(operations, model, promise=_promising(model, promise).promise, remarks=remarks)
