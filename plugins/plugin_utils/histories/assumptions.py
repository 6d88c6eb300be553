# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Complete the history of another tool with what its file does not say, and record what was assumed."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from ...module_utils.values import quoted
from ...module_utils.workload import Workload
from ..checkers.workloads.bank import NAME, Terms, check_bank, first_total
from ..inputs.validation import InputError
from ..records.history import Operation
from .calls import Call
from .edn import LineError, Literal, comparable, write
from .jepsen import operations_of
from .options import Options
from .remarks import Remarks

INITIAL = "initial"
"""The process that sets the initial value, before time 0."""
_SETTERS = {"register": "write", "key_value": "put", "counter": "add"}
_WRITES = frozenset({"write", "cas", "put", "append", "add", "broadcast", "enqueue"})
_DEFAULTS = {
    "register": "registers start as nil", "rw_register": "registers start as nil",
    "key_value": "keys start empty", "counter": "counters start at 0",
}  # fmt: skip


def completed(
    calls: Sequence[Call], model: str, workload: type[Workload], options: Options, remarks: Remarks
) -> list[Operation]:
    """Return the operations of the calls, starting from the initial value; raises InputError or LineError."""
    _note_ambiguous_values(calls, model, remarks)
    initial = options.initial
    if initial is None and model in _DEFAULTS:
        remarks.assumed.append(f"{_DEFAULTS[model]} (--initial)")
    elif initial is not None and model in _SETTERS:
        first = Call(0, INITIAL, _SETTERS[model], None, initial, -2, None, False, "ok", initial, -1)
        calls = [*(replace(first, key=key) for key in dict.fromkeys(call.key for call in calls)), *calls]
    try:
        operations = operations_of(calls, model, workload)
    except LineError as error:
        if error.line:
            raise
        allowed = "an integer" if model == "counter" else "a string"
        raise InputError([f"initial: given {quoted(write(initial))}; allowed: {allowed}"]) from None
    if initial is not None and model == "rw_register":
        _read_as_nil(operations, comparable(initial))
    if model == "rw_register" and any(map(_writes_blindly, operations)):
        remarks.assumed.append("blind writes are in a valid order, unless reads or real time show another")
    if any(one.f == "cas" and one.outcome == "fail" and not one.refused for one in operations):
        remarks.assumed.append("a failed cas only had no effect, unless its error is a mismatch")
    return operations


def _note_ambiguous_values(calls: Sequence[Call], model: str, remarks: Remarks) -> None:
    """Record how values are understood that their harness may have meant differently."""
    writes = [call for call in calls if call.f in _WRITES]
    if writes and all(call.sent is None and call.answer is None for call in calls):
        remarks.doubt = "no event has a :value, so no answer could have shown a violation"
    changed = [
        one for one in writes if one.answer != one.sent and one.answer is not None and one.outcome == "ok"
    ]
    if count := sum(call.sent is not None for call in changed):
        remarks.assumed.append(f"the invocation's value holds where the completion has another ({count})")
    if model == "counter" and len(changed) > count and all(call.sent in (None, 1) for call in writes):
        remarks.assumed.append("an add that is invoked without an amount adds 1")
    if texts := {call.answer for call in calls if type(call.answer) is str}:
        numbers = (call.sent for call in writes if type(call.sent) is int and str(call.sent) in texts)
        if (number := next(numbers, None)) is not None:
            remarks.assumed.append(f'the text "{number}" is not the number {number}')


def _writes_blindly(one: Operation) -> bool:
    """Whether a transaction writes a register that it has not read."""
    return "w" in {name: f for f, name, _ in reversed(one.value)}.values()


def _read_as_nil(operations: Sequence[Operation], initial: Any) -> None:
    """Replace the initial value by nil, with which the check starts; nil itself becomes a wrong value."""
    swapped = {initial: None, None: Literal("nil")}
    for one in operations:
        for step in one.value:
            if step[0] == "w" or one.outcome == "ok":
                step[2] = swapped.get(step[2], step[2])


def mark_final_reads(calls: Sequence[Call], remarks: Remarks) -> None:
    """Mark Maelstrom's final reads, if the file does not: they are the last call of each process."""
    if any(call.final for call in calls):
        return
    written_ns = max((call.complete_ns or call.invoke_ns for call in calls if call.f != "read"), default=0)
    last = [call for call in {call.process: call for call in calls}.values() if call.outcome != "info"]
    if last and all(call.f == "read" and call.invoke_ns > written_ns for call in last):
        remarks.assumed.append("the last read of each process is final")
        for call in last:
            call.final = True


def bank_with_terms(
    workload: type[Workload], operations: Sequence[Operation], options: Options, remarks: Remarks
) -> type[Workload]:
    """Return the workload `bank` with the total, accounts and overdrafts that the user gave."""
    terms = Terms(options.total, options.accounts, bool(options.negative_balances))
    if not any(one.f == "open" for one in operations):
        if terms.total is None:
            total = first_total(operations) if len({one.key for one in operations}) == 1 else None
            amount = "" if total is None else f"{total}, "
            remarks.assumed.append(f"the total is {amount}as in the first read (--total)")
            reads = Counter(one.key for one in operations if one.f == "balances" and one.outcome == "ok")
            if set(reads.values()) == {1} and any(one.f == "transfer" for one in operations):
                remarks.doubt = "one read cannot show that the total stayed the same; give --total"
        if terms.accounts is None:
            remarks.assumed.append("the accounts are those of the first read and of transfers (--accounts)")
    if not terms.overdrafts:
        remarks.assumed.append("no balance may be negative (--negative-balances)")
    checkers = {NAME: partial(check_bank, terms=terms)}
    return type(workload.__name__, (workload,), {"checkers": staticmethod(lambda: checkers)})
