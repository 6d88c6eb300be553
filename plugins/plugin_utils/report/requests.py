# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An operation of the history as the request that its client sent, and the answer. Pure."""

from __future__ import annotations

import contextlib
import json
import shlex
from collections.abc import Iterator, Mapping
from functools import partial
from typing import Any
from urllib.parse import quote

from ...module_utils.load.placeholders import PLACEHOLDER, as_text, filled, parts_of
from ...module_utils.words import duration
from ...module_utils.workload import workload_class
from ..inputs.printable import printable
from ..inputs.secrets import text_without_secrets
from ..plan.programs import namespace_of
from ..records.history import Operation
from ..records.plan_checks import PlannedCheck
from ..records.plan_load import PlannedLoad
from ..records.run_records import RunRecords

LONGEST_REQUEST, LONGEST_ANSWER = 600, 240


def request_of(operation: Operation, records: RunRecords, is_read: bool) -> str:
    """Return what a ready-made client or a command sent; for any other client, what it was called with."""
    parts = records.plan.load if records.plan else []
    part = next((each for each in parts if each.generator == operation.generator), None)
    if part and part.command:
        return _shown(_command(part.command))
    key = (namespace_of(str(records.run.get("run")), part) if part else "") + operation.key
    value = _sent_value(operation, part, is_read)
    try:
        requests = records.run["requests"]
        text = _request(requests.get(operation.client, requests[""])[operation.f], key, value)
    except LookupError, TypeError, AttributeError:
        text = f"{operation.f} {key} {'' if value is None else as_text(value)}".rstrip()
    return _shown(text)


def _sent_value(operation: Operation, part: PlannedLoad | None, is_read: bool) -> Any:
    """Return the value of a request; an operation has only that of its answer."""
    if part and part.command is not None:  # a test command's value is its receipt
        return None
    if part and isinstance(operation.value, dict):
        with contextlib.suppress(LookupError):
            if fields := workload_class(part.workload, part.system)._request_fields:
                return {name: operation.value[name] for name in fields if name in operation.value}
    return None if is_read else operation.value


def answer_of(operation: Operation, has_value: bool) -> str:
    """Return the outcome of an operation, how long it took, and its value or its error."""
    words = {"ok": "ok", "fail": "refused" if operation.refused else "failed", "drop": "not sent"}
    text = words.get(operation.outcome, "outcome unknown")
    if operation.complete_ns is not None:
        text += f" after {about((operation.complete_ns - operation.invoke_ns) / 1e9)}"
    detail = json.dumps(operation.value) if has_value and operation.outcome == "ok" else operation.error
    if detail and len(detail := text_without_secrets(str(detail))) > LONGEST_ANSWER:
        detail = f"{detail[: LONGEST_ANSWER // 2]} … {detail[-LONGEST_ANSWER // 2 :]}"
    return printable(f"{text}: {detail}") if detail else text


def question_of(check: PlannedCheck) -> str:
    """Return what a named check asks."""
    http = f"GET {check.http.get('host')}{check.http.get('path')}" if check.http else ""
    return _shown(check.sql or http or _command(check.command))


def about(seconds: float) -> str:
    """Return a duration with three digits."""
    return duration(float(f"{seconds:.3g}"))


def _shown(text: str) -> str:
    return printable(text_without_secrets(text), LONGEST_REQUEST)


def _command(words: list[str]) -> str:
    return words[2] if len(words) == 3 and words[0].endswith("sh") and words[1] == "-c" else shlex.join(words)


def _arguments(key: str, value: Any) -> dict[str, Any]:
    return {**parts_of(key, value), "flat_key": key.replace("/", "_"), "filler": "(filler)"}


def _request(request: Mapping[str, Any], key: str, value: Any) -> str:
    arguments = _arguments(key, value)
    if "path" in request:
        target = filled(request["path"], arguments, partial(quote, safe=""))
        body = as_text(filled(request.get("body", ""), arguments))
        return f"{request['method']} {target} {body}".rstrip()
    if "command" in request:
        return " ".join(map(as_text, filled(request["command"], arguments)))
    if "action" in request:
        message = f" {as_text(value)}" * (request["action"] == "publish")
        return f"{request['action']} {filled(request['queue'], arguments)}{message}"
    return "; ".join(["BEGIN", *_statements(request, key, value), "COMMIT"])


def _statements(request: Mapping[str, Any], key: str, value: Any) -> Iterator[str]:
    if "steps" in request:
        steps = [(request["steps"][step[0]], step) for step in value]
    else:
        steps = [(request, item) for item in (value.items() if request.get("each") else [value])]
    for step, item in steps:
        yield from (_bound(sql, _arguments(key, item)) for sql in step["sql"])


def _bound(sql: str, arguments: Mapping[str, Any]) -> str:
    return PLACEHOLDER.sub(lambda match: "$" if match[1] == "$" else repr(arguments[match[1]]), sql)
