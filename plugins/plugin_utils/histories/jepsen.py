# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Translate operations of Jepsen's usual tests into those of the workloads."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Any

from ...module_utils.values import not_allowed, quoted
from ...module_utils.workload import Workload
from ..records.history import Operation
from .calls import Call, as_text
from .edn import LineError

OPERATIONS: Mapping[str, Mapping[str, str]] = {
    "register": {"read": "read", "write": "write", "cas": "cas"},
    "set": {"add": "add", "read": "elements"},
    "queue": {"enqueue": "enqueue", "dequeue": "dequeue", "drain": "dequeue"},
    "counter": {"add": "increment", "read": "count"},
    "unique_ids": {"generate": "new_id"},
    "lock": {"acquire": "acquire", "release": "release"},
    "bank": {"transfer": "transfer", "read": "balances", "open": "open"},
    "list_append": {"txn": "txn"},
    "key_value": {"get": "get", "put": "put", "append": "append"},
}
"""The operations of each model by their names in Jepsen, and their names in the workload."""
NO_MESSAGE = ("empty", "exhausted")
"""Errors of a dequeue that found the queue empty."""


def operations_of(calls: Collection[Call], model: str, workload: type[Workload]) -> list[Operation]:
    """Return the operations of a workload; raises LineError if a call is not one of them."""
    names = OPERATIONS.get(model) or {call.f: call.f for call in calls}
    adapt = {"queue": _without_drains, "lock": _with_holders}.get(model, iter)
    operations: list[Operation] = []
    for call in adapt(calls):
        if call.f not in names:
            problem = f"has an operation that {model} does not: {not_allowed(call.f, names)}"
            raise LineError(call.line, problem)
        operations.append(_operation(len(operations), names[call.f], call, workload, model))
    return operations


def _operation(number: int, f: str, call: Call, workload: type[Workload], model: str) -> Operation:
    refused = call.outcome == "fail" and call.error in workload.refusals
    answered = refused or (call.outcome == "ok" and f in workload.returns_value)
    value = call.answer if answered else call.sent
    if call.outcome == "ok" or value is not None:
        try:
            value = _value(f, value)
        except ValueError:
            raise LineError(call.line, f"has a value that {call.f} cannot have: {quoted(value)}") from None
    phase = "final" if call.f == "drain" else "main"
    return Operation(
        "history", number, call.process, "", f, call.key or model, value, call.invoke_ns, call.complete_ns,
        call.invoke_ns, call.node, call.outcome, call.error, phase, refused,
    )  # fmt: skip


def _value(f: str, value: Any) -> Any:
    """Return the value of an operation as its workload has it; raises ValueError."""
    match f, value:
        case "cas", [expected, new]:
            return expected, new
        case "elements", None | [*_]:
            return value or []
        case "increment", None | 1:
            return None
        case "count", int():
            return value
        case "transfer", {"from": payer, "to": payee, "amount": int(amount)}:
            return [as_text(payer), as_text(payee), amount]
        case "balances", {**accounts} if all(isinstance(balance, int) for balance in accounts.values()):
            return {as_text(name): balance for name, balance in accounts.items()}
        case "txn", [*steps]:
            return [_step(step) for step in steps]
        case (("cas" | "elements" | "increment" | "count" | "transfer" | "balances" | "txn"), _):
            raise ValueError(f)
    return value


def _step(step: Any) -> list[Any]:
    """Return a step of a transaction. A list that does not exist is empty."""
    match step:
        case ["append", name, element]:
            return ["append", as_text(name), element]
        case ["r", name, None | [*_] as content]:
            return ["r", as_text(name), content or []]
    raise ValueError(step)


def _without_drains(calls: Iterable[Call]) -> Iterator[Call]:
    """Replace each drain by the dequeues that it consists of; the last one finds the queue empty."""
    for call in calls:
        if call.f != "drain":
            empty = call.f == "dequeue" and call.outcome == "fail" and call.error in NO_MESSAGE
            yield replace(call, outcome="ok", answer=None) if empty else call
        elif call.outcome == "ok" and isinstance(call.answer, list):
            yield from (replace(call, answer=message) for message in [*call.answer, None])
        elif call.outcome != "fail":
            raise LineError(call.line, "drains a queue without an answer, and may have removed any message")


def _with_holders(calls: Iterable[Call]) -> Iterator[Call]:
    """Name the holder of a lock after its process and the line on which it acquired the lock."""
    holders: dict[tuple[str | None, int], str] = {}
    for call in calls:
        if call.sent is None:
            place = call.key, call.process
            holder = f"{call.process}/{call.line}"
            if call.f == "release":
                holder = holders.get(place, holder)
            if call.outcome != "fail":
                holders[place] = holder
            call = replace(call, sent=holder)
        yield call
