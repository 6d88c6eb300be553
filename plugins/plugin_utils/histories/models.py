# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Choose the model of a history, from its name in another tool or from the operations."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from pathlib import Path

from ...module_utils.values import not_allowed
from ...module_utils.words import listed
from ...module_utils.workload import Workload, all_workloads
from ..inputs.validation import InputError
from .calls import Call, step_of
from .edn import LineError
from .jepsen import OPERATIONS, operations_of
from .key_value import KeyValue
from .source import RUN_FOLDER

MODELS: Mapping[str, type[Workload]] = {**all_workloads(), "key_value": KeyValue}
"""The workloads, and what only histories of other tools need."""
EVENTUAL = {"broadcast": "set", "g_set": "set", "g_counter": "counter", "pn_counter": "counter"}
"""Maelstrom's workloads that promise `eventual`, with their models."""
ALIASES = {
    **EVENTUAL, "cas_register": "register", "lin_kv": "register", "mutex": "lock", "set_full": "set",
    "long_fork": "rw_register", "txn_list_append": "list_append", "txn_rw_register": "rw_register",
}  # fmt: skip
"""The names of models in Jepsen, Maelstrom and elle-cli."""
PROMISES = {**dict.fromkeys(EVENTUAL, "eventual"), "long_fork": "snapshot isolation"}
UNSUPPORTED = {
    "kafka": {"send", "poll", "assign", "subscribe"},
    "echo": {"echo"},
    "comments": set(),
    "sequential": set(),
}
"""Workloads of these tools that have no model, with the operations that reveal them."""


def given_name(model: str) -> str:
    """Return the name of a model or an alias as the tables have it; raises InputError."""
    name = model.strip().lower().replace("-", "_")
    if name in UNSUPPORTED:
        raise InputError(
            [f"model: the workload {name} is not supported; allowed: {', '.join(sorted(MODELS))}"]
        )
    if name and name not in MODELS and name not in ALIASES:
        raise InputError([f"model: {not_allowed(model, MODELS)}"])
    return name


def maelstrom_name(path: Path, calls: Sequence[Call]) -> str:
    """Return Maelstrom's eventual workload that a history shows by its folder or operations, if any."""
    folder = path.resolve().parent
    name = folder.parent.name.replace("-", "_")
    if name in EVENTUAL and RUN_FOLDER.match(folder.name):
        return name
    if any(call.f == "broadcast" for call in calls):
        return "broadcast"
    is_counter = any(call.final and type(call.answer) is int for call in calls)
    return "pn_counter" if is_counter and any(call.f == "add" for call in calls) else ""


def derived_model(calls: Sequence[Call]) -> str:
    """Return the only model that has the operations and their values; raises InputError or LineError."""
    names = {call.f for call in calls}
    if names == {"txn"}:
        return _transaction_model(calls)
    models = fitting(names, own=False)
    if len(models) > 1:
        answered = {
            call.f: call for call in reversed(calls) if call.outcome == "ok" and call.answer is not None
        }
        samples = [*{call.f: call for call in reversed(calls)}.values(), *answered.values()]
        models = [model for model in models if _accepts(model, samples)]
    return only(models, names)


def _accepts(model: str, calls: Sequence[Call]) -> bool:
    try:
        operations_of(calls, model, MODELS[model])
    except LineError:
        return False
    return True


def _transaction_model(calls: Sequence[Call]) -> str:
    """Return the model of transactions, by their first write or else by what they read."""
    model = "list_append"
    for call in calls:
        steps = call.answer if call.outcome == "ok" else call.sent
        for step in steps if isinstance(steps, list) else ():
            match step:
                case [f, _, _] if step_of(f) in ("append", "w"):
                    return "rw_register" if step_of(f) == "w" else "list_append"
                case [_, _, int() | str()]:
                    model = "rw_register"
    return model


def fitting(names: Collection[str], *, own: bool) -> list[str]:
    """Return the models that have all these operations, by their own names or by Jepsen's."""
    return [
        model for model, jepsen in OPERATIONS.items() if set(names) <= set(jepsen.values() if own else jepsen)
    ]


def only(models: Collection[str], names: Collection[str]) -> str:
    """Return the only model that fits the operations; raises InputError if there is not exactly one."""
    if len(models) == 1:
        return next(iter(models))
    operations = listed(sorted(names))
    if models:
        raise InputError([f"model: is required, as {listed(sorted(models))} fit the operations {operations}"])
    for name, own in UNSUPPORTED.items():
        if own.intersection(names):
            raise InputError(
                [f"model: the workload {name}, with the operations {operations}, is not supported"]
            )
    hint = "--rename maps their names to those of a model, and --model shows what does not fit"
    raise InputError([f"model: none supports the operations {operations} with these values; {hint}"])
