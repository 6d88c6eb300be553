# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Translate operations of Jepsen's usual tests into those of the workloads."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from ...module_utils.values import not_allowed, quoted
from ...module_utils.workload import OVERDUE, Workload
from ..records.history import Operation
from .calls import Call, Names, step_of
from .edn import Keyword, LineError, as_text, comparable
from .holders import with_holders

OPERATIONS: Mapping[str, Mapping[str, str]] = {
    "register": {"read": "read", "write": "write", "cas": "cas"},
    "set": {"add": "add", "broadcast": "add", "read": "elements"},
    "queue": {"enqueue": "enqueue", "dequeue": "dequeue", "drain": "dequeue"},
    "counter": {"add": "increment", "read": "count"},
    "unique_ids": {"generate": "new_id"},
    "lock": {"acquire": "acquire", "release": "release"},
    "bank": {"transfer": "transfer", "read": "balances", "open": "open"},
    "list_append": {"txn": "txn"},
    "rw_register": {"txn": "rw_txn"},
    "key_value": {"get": "get", "put": "put", "append": "append"},
}
"""The operations of each model by their names in Jepsen, and their names in the workload."""
NO_MESSAGE = ("empty", "exhausted")
"""Errors of a dequeue that found the queue empty."""
MISMATCH = re.compile(r'\[?[:"]?(?:mismatch|precondition[-_]failed)(?![\w-])', re.IGNORECASE)
"""Errors of a cas that found another value. Any other failure only says that it had no effect."""


def operations_of(calls: Sequence[Call], model: str, workload: type[Workload]) -> list[Operation]:
    """Return the operations of a workload; raises LineError if a call is not one of them."""
    names = dict(OPERATIONS.get(model) or {call.f: call.f for call in calls})
    if model == "counter" and any(call.f == "add" and call.sent not in (None, 1) for call in calls):
        names["add"] = "increase"
    adapt = {"queue": _without_drains, "lock": with_holders}.get(model, iter)
    translation, operations = _Translation(model, workload, calls), list[Operation]()
    for call in adapt(calls):
        if call.f not in names:
            problem = f"has an operation that {model} does not: {not_allowed(call.f, names)}"
            raise LineError(call.line, f"{problem}; --rename maps other names to these")
        operations.append(translation.operation(len(operations), names[call.f], call))
    return operations


class _Translation:
    """Turns the calls of one history into operations. Its functions for values raise ValueError."""

    def __init__(self, model: str, workload: type[Workload], calls: Sequence[Call]) -> None:
        self._model, self._workload = model, workload
        self._items, self._clients = Names(), dict[str, int]()
        self._plain = comparable if model in OPERATIONS else _unchanged
        string = _string if model == "key_value" and any(call.f == "append" for call in calls) else comparable
        by_name: dict[str, Callable[[Any], Any]] = {
            "cas": _comparison, "elements": _elements, "increment": _one, "increase": _amount,
            "count": _count, "transfer": _transfer, "balances": _balances, "open": _unchanged,
            "txn": partial(self._steps, "append", _elements), "rw_txn": partial(self._steps, "w", comparable),
            "append": string,
            **dict.fromkeys(("get", "put"), lambda value: "" if value is None else string(value)),
        }  # fmt: skip
        self._values = by_name if model in OPERATIONS else {"cas": _comparison}

    def operation(self, number: int, f: str, call: Call) -> Operation:
        """Return a call as the operation `f`."""
        outcome, error, value, refused = call.outcome, call.error, call.sent, False
        if outcome == "ok":
            if value is None or f in self._workload.returns_value:
                value = call.answer
        elif outcome == "info" and value is None and f in ("write", "add", "enqueue"):
            value = None if isinstance(call.answer, Keyword) else call.answer  # a keyword is an error
        elif outcome == "fail" and error:
            error = "mismatch" if f == "cas" and MISMATCH.match(error) else error
            refused = error in self._workload.refusals
            value = call.answer if refused and call.answer is not None else value
        if outcome == "ok" or value is not None or f in ("cas", "increase", "transfer", "txn", "rw_txn"):
            try:
                value = self._values.get(f, self._plain)(value)
            except ValueError:
                raise LineError(
                    call.line, f"has a value that {call.f} cannot have: {quoted(value)}"
                ) from None
        process, client, phase = call.process, "", "final" if call.f == "drain" else "main"
        if isinstance(process, str):
            client = process
            process = self._clients.setdefault(client, -1 - len(self._clients))
        if call.final and self._workload.terms().converges and f in self._workload.read_only:
            client, phase = client or f"client {process}", OVERDUE
        return Operation(
            "history", number, process, client, f, call.key or self._model, value, call.invoke_ns,
            call.complete_ns, call.invoke_ns, call.node, outcome, error, phase, refused,
        )  # fmt: skip

    def _steps(self, write: str, read: Callable[[Any], Any], steps: Any) -> Any:
        """Return the steps of a transaction, changed in place to save memory."""
        if type(steps) is not list:
            raise ValueError(steps)
        for step in steps:
            f = step_of(step[0]) if type(step) is list and len(step) == 3 else None
            if f not in ("r", write):
                raise ValueError(step)
            step[:] = f, self._items[comparable(step[1])], (read if f == "r" else comparable)(step[2])
        return steps


def _unchanged(value: Any) -> Any:
    return value


def _string(value: Any) -> str:
    if type(value) is not str:
        raise ValueError(value)
    return value


def _comparison(value: Any) -> tuple[Any, Any]:
    match value:
        case [expected, new]:
            return comparable(expected), comparable(new)
    raise ValueError(value)


def _elements(value: Any) -> list[Any]:
    if value is None:
        return []
    if not isinstance(value, list):
        raise ValueError(value)
    return value if {*map(type, value)} <= {int, str} else list(map(comparable, value))


def _count(value: Any) -> int:
    """Return an integer; a counter that does not exist is 0."""
    if value is not None and type(value) is not int:
        raise ValueError(value)
    return value or 0


def _amount(value: Any) -> int:
    return 1 if value is None else _count(value)


def _one(value: Any) -> None:
    """Check the amount of an increment, which has no value in the workload."""
    _amount(value)


def _transfer(value: Any) -> list[Any]:
    match value:
        case {"from": payer, "to": payee, "amount": int(amount)}:
            return [as_text(payer), as_text(payee), amount]
    raise ValueError(value)


def _balances(value: Any) -> dict[str | None, int | None]:
    """Return the balance of each account. Early Jepsen tests list them without names."""
    accounts = dict(enumerate(value)) if type(value) is list else {} if value is None else value
    if not isinstance(accounts, dict) or not {*map(type, accounts.values())} <= {int, type(None)}:
        raise ValueError(value)
    return {as_text(name): balance for name, balance in accounts.items()}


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
