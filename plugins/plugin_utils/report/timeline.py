# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Text views of a plan before it runs: a summary, its events in order of time, and a small chart."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping, Sequence

from ...module_utils.words import listed, size
from ...module_utils.workload import all_workloads
from ..inputs.printable import printable
from ..plan.fault_words import detail, on_state
from ..records.plan import Plan
from ..records.plan_criteria import PlannedAbort
from ..records.plan_faults import PlannedFault
from ..records.plan_load import PlannedLoad
from ..records.short_names import short_names
from .words import Settings, settings_words

WIDTH = 100
# The most rows that a table or a chart shows.
MAX_EVENTS, MAX_FAULTS, MAX_NODES = 60, 40, 40
NAME_WIDTH = 16
QUIET, SEVERAL = ".", "#"


def overview(plan: Plan, settings: Settings | None = None) -> str:
    """Describe the plan in a few lines, before it runs."""
    faults = [
        f"fault     {fault.id}: {fault.start_s:g} s to {fault.end_s:g} s{on_state(fault)}, {detail(fault)}"
        for fault in plan.faults
    ]
    return "\n".join([*_head(plan, settings), *_capped(faults, MAX_FAULTS, "faults"), *_promises(plan)])


def timeline(plan: Plan, settings: Settings | None = None) -> str:
    """Return the whole plan as text: a summary, a table of its events, and a chart of its nodes."""
    events = _capped(event_lines(plan.faults), MAX_EVENTS, "events")
    return "\n".join([
        *_head(plan, settings), *_promises(plan), "", *(events or ["no fault"]), "", *chart(plan),
    ])  # fmt: skip


def _head(plan: Plan, settings: Settings | None) -> Iterator[str]:
    scenario = plan.scenario
    yield (
        f"scenario  {printable(scenario.title)} ({scenario.name}), seed {plan.seed}, "
        f"{_duration_words(plan)}{scale_words(plan)} on {len(plan.nodes)} nodes of {plan.testbed_id}"
    )
    if scenario.options:
        yield "options   " + ", ".join(f"{name}={value}" for name, value in scenario.options.items())
    for part, hosts in plan.workloads():
        if part.command is not None:
            yield f"load      {command_words(part, hosts)}"
            continue
        yield (
            f"load      {part.workload} on {part.system}: {load_words(part)} from {', '.join(hosts)}, "
            f"{timeout_words(part)}, clients: {', '.join(client.name for client in part.clients)}"
        )
        if part.value_size:
            yield f"values    {size(part.value_size)} in each write"
        yield from _left_out(part)
    yield from (f"clients   {printable(line)}" for line in settings_words(settings or {}))


def _duration_words(plan: Plan) -> str:
    """Return how long a run takes. With a playbook, the plan has only a limit."""
    length = f"{plan.duration_s:g} s"
    if not plan.controller_faults:
        return length
    return f"until the {'playbook' if plan.playbooks else 'rehearsal'} ends (at most {length})"


def _left_out(part: PlannedLoad) -> Iterator[str]:
    """Yield the operations that a workload's mix, or that of a client group, does not name."""
    operations = () if part.locustfile else all_workloads()[part.workload].mix
    by_omitted: dict[tuple[str, ...], list[str]] = {}
    for client in part.clients:
        omitted = tuple(f for f in operations if f not in (client.mix or part.mix))
        by_omitted.setdefault(omitted, []).append(client.name)
    for omitted, clients in by_omitted.items():
        if omitted:
            whose = "" if len(by_omitted) == 1 else f" for {listed(clients)}"
            yield f"mix       leaves out {listed(omitted)}{whose}: only operations with a share are sent"


def scale_words(plan: Plan) -> str:
    """Say that a scenario's times were scaled; empty if they were not."""
    scale = plan.scenario.time_scale
    return "" if scale == 1 else f" (all times multiplied by {scale:g})"


def load_words(part: PlannedLoad) -> str:
    """Return a workload's rate or users, and the requested rate if the cluster's limit is lower."""
    levels = [level for _at_s, level in part.levels]
    span = f"{max(levels):g}" if min(levels) == max(levels) else f"{min(levels):g} to {max(levels):g}"
    if part.closed:
        return f"{span} users" + (f", thinking {part.think_time_s:g} s" if part.think_time_s else "")
    lowered = part.requested_peak > part.peak
    why = f" ({part.requested_peak:g} requested, limited by the cluster's max_rate)" if lowered else ""
    return f"{span} operations/s{why}"


def command_words(part: PlannedLoad, hosts: Sequence[str]) -> str:
    """Describe a system's own load. Commands and queries are left out, as they may have a password."""
    start = f"{printable(part.name)}: " if part.name else ""
    halves = " on new and kept connections" if part.generators > len(hosts) else ""
    kept = " on kept connections" if part.keeps_connections else halves
    rest = f"{load_words(part)}{kept} from {listed(hosts)}, {timeout_words(part)}"
    if part.store:
        return f"{start}writes to {printable(part.store.words, 200)}: {rest}"
    if part.request and part.request.greeting:
        return f"{start}the greeting of {printable(part.request.authority, 200)}: {rest}"
    if request := part.request:
        scheme = "https" if request.tls else "http"
        url = printable(f"{scheme}://{request.authority}{request.path.partition('?')[0]}", 200)
        return f"{start}{request.method} {url}: {rest}"
    what = "the command of system.yml" if part.command else "the test commands of Antithesis"
    return f"{what} on {listed(hosts)}, {part.peak:g} at a time"


def timeout_words(part: PlannedLoad) -> str:
    """Return the operations' timeout, and the requested one if the cluster's minimum is higher."""
    raised = part.requested_timeout_s != part.operation_timeout_s
    requested = f"{part.requested_timeout_s:g} s requested, raised by the cluster's min_operation_timeout"
    return f"timeout {part.operation_timeout_s:g} s{f' ({requested})' if raised else ''}"


def abort_words(item: PlannedAbort) -> str:
    """Describe when a run is aborted, such as `error rate is above 0.5 for 5 s`."""
    return f"{item.measure.replace('_', ' ')} is {item.bound_words} for {item.for_s:g} s"


def _promises(plan: Plan) -> Iterator[str]:
    for criterion in plan.criteria:
        yield f"criterion {criterion.name} {criterion.comparison} {criterion.threshold:g}"
    for check in plan.checks.named:
        yield f"check     {check.rule}: {printable(check.name)}"
    for path in plan.checks.verify.paths:
        yield f"verify    {printable(path)}, before the faults and after them"
    for state in plan.steady_state:
        yield (f"steady    {printable(state.words)}, again at most {plan.recovery_wait_s:g} s after the end")
    for item in plan.abort_conditions:
        yield f"abort     when {abort_words(item)}"


def _capped(lines: Sequence[str], most: int, what: str) -> list[str]:
    """Return at most `most` lines, and the number of lines left out."""
    left_out = len(lines) - most
    return [*lines[:most], *([f"... and {left_out} more {what}, not shown"] if left_out > 0 else [])]


def event_lines(faults: Sequence[PlannedFault]) -> list[str]:
    """Return a line for each start and end of a fault, by time; at the same time, ends come first."""
    events = []
    for fault in faults:
        ends = "at most until" if fault.when or fault.until or fault.is_of_controller else "ends"
        starts = "waits" if fault.when else "starts"
        events.append((fault.end_s, 0, ends, fault.id, ""))
        events.append((fault.start_s, 1, starts, fault.id, detail(fault) + on_state(fault)))
    events.sort(key=lambda event: event[:2])
    return [
        _cut(f"{f'{at_s:g} s':>10}  {what:<13}  {fault_id:<21}  {words}".rstrip(), WIDTH)
        for at_s, _order, what, fault_id, words in events
    ]


def _cut(text: str, width: int) -> str:
    return text if len(text) <= width else text[: width - 3] + "..."


def chart(plan: Plan, width: int = WIDTH) -> list[str]:
    """Return a row for each node over time, with a letter for each fault type; at most `width` wide."""
    letters = letters_of(sorted({fault.type for fault in plan.faults}))
    names = short_names([node.name for node in plan.nodes])
    label = min(NAME_WIDTH, max(map(len, names.values())))
    columns = width - label - 1
    rows = [f"{_cut(names[name], label):<{label}} {_row(name, plan, letters, columns)}" for name in names]
    end = f"{plan.duration_s:g} s"
    axis = f"{'':<{label}} 0 s{end:>{columns - 3}}"
    legend = [f"{letter} {kind}" for kind, letter in letters.items()]
    if any(SEVERAL in row[label:] for row in rows):
        legend.append(f"{SEVERAL} several types")
    if any(fault.when or fault.where for fault in plan.faults):
        legend.append("lower case: depends on a state of the system")
    per_s = f"one column is {plan.duration_s / columns:.3g} s"
    return [*_capped(rows, MAX_NODES, "nodes"), axis, _cut("  ".join([*legend, per_s]), width)]


def letters_of(kinds: Sequence[str]) -> dict[str, str]:
    """Return a letter for each fault type: the first one in its name that is free, else any free one."""
    letters: dict[str, str] = {}
    for kind in kinds:
        own = [letter for letter in kind.upper() if letter.isalpha()]
        anyone = [chr(ord("A") + i) for i in range(26)]
        letters[kind] = next(letter for letter in [*own, *anyone] if letter not in letters.values())
    return letters


def _row(name: str, plan: Plan, letters: Mapping[str, str], columns: int) -> str:
    cells: list[set[str]] = [set() for _ in range(columns)]
    for fault in plan.faults:
        if name in fault.targets:
            letter = letters[fault.type]
            first = min(columns - 1, math.floor(fault.start_s / plan.duration_s * columns))
            last = min(columns, max(first + 1, math.ceil(fault.end_s / plan.duration_s * columns - 1e-9)))
            for cell in cells[first:last]:
                cell.add(letter.lower() if fault.when or fault.where else letter)
    return "".join(_cell(cell) for cell in cells)


def _cell(letters: set[str]) -> str:
    kinds = {letter.upper() for letter in letters}
    return QUIET if not kinds else SEVERAL if len(kinds) > 1 else min(letters)
