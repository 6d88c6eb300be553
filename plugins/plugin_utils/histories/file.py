# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read a history that any supported tool recorded. The file may come from anywhere."""

from __future__ import annotations

import contextlib
import gzip
import zlib
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from ...module_utils.values import not_allowed
from ...module_utils.words import listed
from ...module_utils.workload import Workload, all_workloads
from ..inputs.validation import InputError
from ..records.history import HistoryError, Operation, read_history
from ..records.plan import Plan, PlannedLoad
from ..records.run_records import FaultPeriod
from . import edn, log
from .calls import MAX_NS, paired
from .jepsen import OPERATIONS, operations_of
from .key_value import KeyValue

MAX_BYTES = 1 << 30
HEAD = 1 << 16
"""The part of a file that shows its format."""
MODELS: Mapping[str, type[Workload]] = {**all_workloads(), "key_value": KeyValue}
"""The workloads, and what only histories of other tools need."""


@dataclass(frozen=True, slots=True)
class History:
    """The operations of a file, and the model that they are checked with."""

    operations: list[Operation]
    model: str
    timed: bool = True
    """Whether the file has times; otherwise line numbers take their place, in seconds."""
    faults: Sequence[FaultPeriod] = ()
    promise: str | None = None

    @property
    def duration_s(self) -> float:
        """Time until just after the last event."""
        return max(one.complete_ns or one.invoke_ns for one in self.operations) / 1e9 + 1e-3

    @property
    def workload(self) -> type[Workload]:
        """The workload of the model, with the promise."""
        return MODELS[self.model].promising(self.promise)


def read_any(path: Path, model: str = "", promise: str | None = None) -> History:
    """Return the history in a file. Raises InputError.

    An empty `model` is derived from the operations. `promise` replaces that of a run's plan.
    """
    if model and model not in MODELS:
        raise InputError([f"model: {not_allowed(model, MODELS)}"])
    try:
        data = _content(path)
        own = data.startswith(b'{"format"')
        history = _own(path, data, model) if own else _foreign(data, model)
    except edn.LineError as error:
        raise InputError([f"{path}, line {error.line}: {error}"]) from error
    except HistoryError as error:
        raise InputError([str(error)]) from error
    if not history.operations:
        raise InputError([f"{path}: contains no operation"])
    promise = promise or history.promise
    try:
        MODELS[history.model].promising(promise)
    except LookupError as error:
        raise InputError([f"promise: {error}"]) from None
    return replace(history, promise=promise)


def _content(path: Path) -> bytes:
    """Return the content of a file, which may be compressed; raises HistoryError."""
    try:
        with path.open("rb") as raw:
            zipped = raw.read(2) == b"\x1f\x8b"
            raw.seek(0)
            data = (gzip.GzipFile(fileobj=raw) if zipped else raw).read(MAX_BYTES + 1)
    except (OSError, EOFError, zlib.error) as error:
        raise HistoryError(f"{path}: cannot be read: {error}") from error
    if len(data) > MAX_BYTES:
        raise HistoryError(f"{path}: is larger than {MAX_BYTES} bytes")
    return data


def _own(path: Path, data: bytes, model: str) -> History:
    """Read a history of the testbed; with the plan of its run beside it, only one workload's operations."""
    if not data.endswith(b"\n"):
        raise edn.LineError(data.count(b"\n") + 1, "is incomplete, so the rest of the history is missing")
    operations = read_history(path)
    load: Sequence[PlannedLoad] = ()
    with contextlib.suppress(InputError):  # there is no plan, or one of another version
        load = Plan.read(path.parent).load
    workloads = {part.generator: part.workload for part in load}
    if not model:
        names = {one.f for one in operations}
        model = _only(set(workloads.values()) or _fitting(names, own=True), names)
    operations = [one for one in operations if workloads.get(one.generator, model) == model]
    names = {one.f for one in operations}
    if model in OPERATIONS and model not in _fitting(names, own=True):
        raise HistoryError(f"{path}: has operations that {model} does not have: {listed(sorted(names))}")
    if any((one.complete_ns or one.invoke_ns) >= MAX_NS for one in operations):
        raise HistoryError(f"{path}: has an operation that took place after {MAX_NS} ns")
    return History(
        operations, model, promise=next((one.promise for one in load if one.workload == model), None)
    )


def _foreign(data: bytes, model: str) -> History:
    """Read a history of another tool. If several models have its operations, their values decide."""
    text = data.decode("utf-8-sig", "replace")
    calls, timed, faults = paired((log if log.EVENT.search(text, 0, HEAD) else edn).read_lines(text))
    names = {call.f for call in calls}
    fitting, possible = [model] if model else _fitting(names, own=False), {}
    for name in fitting:
        try:
            possible[name] = operations_of(calls, name, MODELS[name])
        except edn.LineError:
            if len(fitting) == 1:
                raise
    model = _only(possible, names)
    return History(possible[model], model, timed, faults)


def _fitting(names: Collection[str], *, own: bool) -> list[str]:
    """Return the models that have all these operations, by their own names or by Jepsen's."""
    return [
        model for model, jepsen in OPERATIONS.items() if set(names) <= set(jepsen.values() if own else jepsen)
    ]


def _only(fitting: Collection[str], names: Collection[str]) -> str:
    """Return the only model that fits the operations; raises InputError if there is not exactly one."""
    if not names or len(fitting) == 1:
        return next(iter(fitting), "")
    which = f"{listed(sorted(fitting))} fit" if fitting else "none fits"
    raise InputError([f"model: is required, as {which} the operations {listed(sorted(names))}"])
