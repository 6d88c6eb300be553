# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the parts of a ready-made client's description that can have no effect."""

from __future__ import annotations

import inspect
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path

from ...module_utils.load.client_settings import FRAMING_HEADERS
from ...module_utils.load.client_variables import with_secrets, with_values
from ...module_utils.mistake import Mistake
from ...module_utils.workload import Workload
from ..inputs.validation import no_effect, word
from .clients import Client, Http, Operation, Request, Transaction


def client_warnings(
    client: Client, workloads: Sequence[type[Workload]], of_nodes: Collection[str] = ()
) -> Iterator[Mistake]:
    """Yield a warning for each such part; `of_nodes` are operations that nodes send."""
    with_value = (set(of_nodes) - {"write"}).union(*(workload.returns_value for workload in workloads))
    for f, operation in client.described.items():
        key = f"operations.{word(f)}"
        if f not in of_nodes and not any(_may_send(workload, f) for workload in workloads):
            yield no_effect(key, "no workload uses this operation")
            continue
        yield from (warning.under(key) for warning in _of_operation(operation))
        for name in ("default",) if isinstance(operation, Request) else ("default", "pattern"):
            if getattr(operation, name) is not None and f not in with_value:
                yield no_effect(f"{key}.{name}", "the operation returns no value")
    if isinstance(password := client.settings.get("password"), str) and password.startswith("{'"):
        yield Mistake("password", "this mapping is used as text; for a variable, write {variable: NAME}")
    if isinstance(client, Http):
        for name in (name for name in client.headers if name.lower() in FRAMING_HEADERS):
            yield no_effect(f"headers.{name}", "the client sends the length of each body itself")
        for status in client.successes:
            if status in client.failures:
                yield no_effect("successes", f"{status} is also in failures")


def _may_send(workload: type[Workload], f: str) -> bool:
    """Whether an operation is in a workload's mix, or named in its code, as `open` is in that of `bank`."""
    own = (each for each in workload.__mro__ if each not in (Workload, object))
    code = (Path(inspect.getfile(each)).read_text(encoding="utf-8") for each in own)
    return f in workload.mix or any(f'"{f}"' in text or f"'{f}'" in text for text in code)


def _of_operation(operation: Operation) -> Iterator[Mistake]:
    if isinstance(operation, Request):
        if with_values({"body": operation.body}, str) != {"body": with_secrets(operation.body, str)}:
            yield Mistake(
                "body", "{variable: ...} is not replaced in an operation; it is sent as it is written"
            )
        for status in operation.missing:
            if status in operation.refusals:
                yield no_effect("missing", f"{status} is also in refusals")
    if isinstance(operation, Transaction) and operation.steps:
        for key in ("each", "returns", "no_rows"):
            if getattr(operation, key):
                yield no_effect(key, "the operation has steps")
        for name, step in operation.steps.items():
            for key in step.model_dump(
                include={"each", "default", "pattern", "steps"}, exclude_defaults=True
            ):
                yield no_effect(f"steps.{word(name)}.{key}", "a step has only sql, returns and no_rows")
