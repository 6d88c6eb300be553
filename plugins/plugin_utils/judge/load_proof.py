# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Summarize the load, and find where its records are incomplete or its generators were late."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Mapping, Sequence

import numpy as np

from ..records.columns import OUTCOMES, Columns, Floats, quantile_ms
from ..records.history import Operation
from ..records.ledger_entry import Entry, number
from ..records.plan import Plan
from ..records.plan_load import PlannedLoad
from ..records.results import Latency, LoadResults, OperationResults
from ..records.run_records import RunRecords
from .client_errors import errors_by_message, first_traceback

LATENESS_P99_MS, LATENESS_SHARE = 250.0, 0.1
"""A generator that sent 1 % of its operations later than this was overloaded and measured itself.

For operation timeouts above 2.5 s, the limit is this share of the timeout."""
SPARE_USERS = 2
"""The users that keep a rate, as a multiple of the requests in one timeout; requests come in bursts."""


def load_results(plan: Plan, records: RunRecords, columns: Columns) -> LoadResults:
    """Return a summary of the load of a run."""
    load = summarized(records.operations, columns, plan.duration_s)
    load.planned_rate = None if plan.operations is None else round(plan.operations / plan.duration_s, 3)
    load.lateness_p99_ms = _lateness_p99_ms(records.load)
    load.traceback = first_traceback(records.load)
    return load


def summarized(operations: Iterable[Operation], columns: Columns, duration_s: float) -> LoadResults:
    """Return a summary of operations."""
    ok, fail, indeterminate, dropped = (int((columns.outcome == i).sum()) for i in range(len(OUTCOMES)))
    return LoadResults(
        operations=len(columns), answered=int(columns.answered.sum()), ok=ok, fail=fail,
        indeterminate=indeterminate, dropped=dropped,
        rate=round(int(columns.sent.sum()) / duration_s, 3),
        latency_ms=latency_of(columns.latency_s[columns.answered]),
        by_operation=list(_by_operation(columns, duration_s)), errors=errors_by_message(operations),
    )  # fmt: skip


def by_generator(records: RunRecords) -> dict[str, Entry]:
    """Return each generator's own record from load.json, by name."""
    return {str(entry.get("generator")): entry for entry in records.load}


def history_gaps(plan: Plan, records: RunRecords) -> list[str]:
    """Return one sentence for each generator whose history is incomplete, damaged or cannot be verified."""
    own, problems = by_generator(records), []
    for name in (part.generator for part in plan.active_load):
        wrote, holds = own.get(name, {}).get("history"), records.history_parts.get(name) or {"lines": 0}
        if not isinstance(wrote, Mapping):
            problems.append(f"The history of generator {name} cannot be verified: it has no checksum.")
        elif wrote.get("lines") != holds["lines"]:
            lines = f"{holds['lines']} of the {wrote.get('lines')} lines"
            problems.append(f"The history is incomplete: it contains {lines} that generator {name} wrote.")
        elif wrote != holds:
            problems.append(f"The history of generator {name} is damaged: its checksum is wrong.")
    return problems


def altered(records: RunRecords) -> set[str]:
    """Return the generators whose history has all its lines but a wrong checksum: it cannot be trusted."""
    reports = by_generator(records)
    generators = set()
    for name, stored in records.history_parts.items():
        if name not in reports:
            continue
        written = reports[name].get("history") or {}
        has_all_lines = stored["lines"] >= number(written.get("lines"), np.inf)
        if has_all_lines and stored != written:
            generators.add(name)
    return generators


def overloaded(plan: Plan, records: RunRecords) -> list[str]:
    """Return one sentence for each generator that sent its operations too late to measure the system."""
    own, problems = by_generator(records), []
    for part in plan.load:
        lateness_ms = (own.get(part.generator, {}).get("lateness_ms") or {}).get("p99")
        latest_ms = _latest_ms(part)
        if lateness_ms is not None and number(lateness_ms, np.inf) > latest_ms:
            problems.append(
                f"Overloaded generator: {part.generator} sent 1 % of its operations {lateness_ms:g} ms late "
                f"or more; the limit is {latest_ms:g} ms."
            )
    return problems


def limited_by_users(plan: Plan, records: RunRecords) -> list[str]:
    """Return a sentence if requests were sent late or never, because all `users` waited for answers."""
    parts = {part.generator: part for part in plan.active_load if part.has_workload and not part.closed}
    longest_wait_ns = {name: _latest_ms(part) * 1e6 for name, part in parts.items()}
    own_delays = late_seconds(plan, records)
    held = []
    for operation in records.operations:
        waited_ns = operation.invoke_ns - operation.intended_ns
        if operation.phase != "main" or waited_ns <= longest_wait_ns.get(operation.generator, np.inf):
            continue
        generator_was_late = operation.intended_ns // 10**9 in own_delays
        if not generator_was_late:
            held.append(operation)
    if not held:
        return []
    dropped = sum(one.outcome == "drop" for one in held)
    return [
        f"The load's own `users` were the limit: {dropped} never sent, {len(held) - dropped} sent late. "
        "These requests found all users waiting for answers, and count against the system. "
        f"`users: {users_to_keep_rate(parts.values())}` keeps the rate."
    ]


def users_to_keep_rate(parts: Iterable[PlannedLoad]) -> int:
    """Return how many users keep the rate of these generators, even if every request times out."""
    in_one_timeout = sum(part.peak / part.generators * part.operation_timeout_s for part in parts)
    return math.ceil(SPARE_USERS * in_one_timeout)


def may_have_measured_itself(plan: Plan, records: RunRecords) -> bool:
    """Whether a generator was too late, or a client's library found the observer out of threads."""
    late = late_seconds(plan, records) if plan.find_limit else overloaded(plan, records)
    return bool(late) or any(one.error == "can't start new thread" for one in records.operations)


def late_seconds(plan: Plan, records: RunRecords) -> set[int]:
    """Return the seconds of the run in which a generator took up operations too late."""
    reports = by_generator(records)
    seconds = set()
    for part in plan.load:
        report = reports.get(part.generator, {})
        for at_s, late_ms in report.get("latest_ms") or ():
            if late_ms > _latest_ms(part):
                seconds.add(int(at_s))
    return seconds


def _latest_ms(part: PlannedLoad) -> float:
    return max(LATENESS_P99_MS, LATENESS_SHARE * part.operation_timeout_s * 1e3)


def shortened(plan: Plan, records: RunRecords) -> str:
    """Return why the record of the load is incomplete; empty if it is complete."""
    own = by_generator(records)
    for name in (part.generator for part in plan.active_load):
        if name not in own:
            return f"generator {name} left no record."
        if own[name].get("finished") is not True:
            return f"the load ended before the declared duration: generator {name} did not finish."
    gaps = history_gaps(plan, records)
    return f"{gaps[0][:1].lower()}{gaps[0][1:]}" if gaps else ""


def latency_of(latency_s: Floats) -> Latency:
    """Return mean, percentiles and maximum in ms."""
    if not len(latency_s):
        return Latency()
    shares = {"p50": 0.5, "p95": 0.95, "p99": 0.99, "p99_9": 0.999, "p99_99": 0.9999}
    return Latency(
        mean=round(float(latency_s.mean()) * 1000.0, 3),
        max=round(float(latency_s.max()) * 1000.0, 3),
        **{name: round(quantile_ms(latency_s, share), 3) for name, share in shares.items()},
    )


def _by_operation(columns: Columns, duration_s: float) -> Iterator[OperationResults]:
    for place, name in enumerate(columns.operations):
        own = columns.operation == place
        yield OperationResults(
            name=name,
            count=int(own.sum()),
            answered=int((own & columns.answered).sum()),
            rate=round(int((own & columns.sent).sum()) / duration_s, 3),
            latency_ms=latency_of(columns.latency_s[own & columns.answered]),
        )


def _lateness_p99_ms(load: Sequence[Entry]) -> float | None:
    """Return the worst generator's lateness in ms."""
    values = [(entry.get("lateness_ms") or {}).get("p99") for entry in load]
    return max((float(value) for value in values if isinstance(value, (int, float))), default=None)
