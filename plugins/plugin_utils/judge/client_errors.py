# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Summarize the errors of clients, and find what never succeeded.

Errors and tracebacks are text from nodes, so all functions here return them in printable form.
"""

from __future__ import annotations

import contextlib
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

import numpy as np

from ...module_utils.load.client_settings import PROGRAM
from ...module_utils.workload import workload_class
from ..inputs.printable import printable
from ..records.columns import Columns
from ..records.history import Operation
from ..records.plan import Plan
from ..records.results import ClientError, JudgedFault

ENOUGH_ATTEMPTS = 20
"""An operation type that was attempted this often and never succeeded has not been tested."""
MOST_ERRORS = 20
TRACEBACK_LINES = 12


def errors_by_message(operations: Iterable[Operation]) -> list[ClientError]:
    """Return the most common errors of unanswered operations."""
    counts = Counter[tuple[str, str | None]]()
    for operation in operations:
        if operation.phase == "main" and not operation.answered:
            error = "still open at the end" if operation.complete_ns is None else operation.error
            counts[operation.f, error] += 1
    return [
        ClientError(f=printable(f, 40), error=_message(error), count=count)
        for (f, error), count in counts.most_common(MOST_ERRORS)
    ]


def program_errors(operations: Iterable[Operation]) -> list[str]:
    """Return a sentence if the user's client program has hung, died or printed garbage."""
    counts = Counter(one.error for one in operations if one.error and str(one.error).startswith(PROGRAM))
    return [
        f"{counts.total()} operations got no answer from their client; most often, {printable(error, 200)}"
        for error, _count in counts.most_common(1)
    ]


def first_traceback(load: Sequence[Mapping[str, Any]]) -> list[str]:
    """Return the lines of the first exception that a client raised; none if none did."""
    text = next((str(own["traceback"]) for own in load if own.get("traceback")), "")
    return [printable(line, 200) for line in text.splitlines()[-TRACEBACK_LINES:]]


def untested(plan: Plan, operations: Sequence[Operation]) -> list[str]:
    """Return one sentence for each operation type that never succeeded, and one if nothing was written."""
    attempts, successes = Counter[str](), Counter[str]()
    errors: defaultdict[str, Counter[str | None]] = defaultdict(Counter)
    for one in operations:
        if one.phase != "main" or one.outcome == "drop":
            continue
        attempts[one.f] += 1
        if one.outcome == "ok":
            successes[one.f] += 1
        else:
            errors[one.f][one.error] += 1
    problems = []
    for f, count in attempts.items():
        if count >= ENOUGH_ATTEMPTS and not successes[f]:
            commonest, _times = errors[f].most_common(1)[0]
            problems.append(f"{count} {_plural(f)}, none succeeded; most often {_message(commonest)}.")
    if attempts and not problems and not set(successes) - read_only_operations(plan):
        problems.append("Nothing was written, so the reads prove nothing.")
    return problems


def answered_meanwhile(columns: Columns, plan: Plan, fault: JudgedFault) -> dict[str, float]:
    """Return the share of operations that were answered while a fault was active, for each pinned client."""
    if fault.applied_s is None:
        return {}
    to_s = np.inf if fault.reverted_s is None else fault.reverted_s
    during = (columns.intended_s >= fault.applied_s) & (columns.intended_s < to_s)
    pinned, shares = plan.clients(pinned=True), {}
    for place, name in enumerate(columns.clients):
        answered = columns.answered[during & (columns.client == place)]
        if name in pinned and len(answered):
            shares[name] = round(float(answered.mean()), 4)
    return shares


def read_only_operations(plan: Plan) -> set[str]:
    """Return the operations of a plan's workloads that change nothing."""
    names: set[str] = set()
    for part in plan.load:
        with contextlib.suppress(LookupError):  # the check reports it
            names |= workload_class(part.workload, part.system).read_only
    return names


def _message(error: str | None) -> str:
    return printable(error, 100) if error else "an error without a message"


def _plural(f: str) -> str:
    ending = "" if f.endswith("s") else "es" if f.endswith("h") else "s"
    return f"{printable(f, 40)}{ending}"
