# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The request behind a violated check, and what its sender was told. Pure."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence

from ...module_utils.checks.receipts import is_receipt
from ..inputs.printable import printable
from ..inputs.secrets import text_without_secrets
from ..records.history import Operation
from ..records.log_message import INFO
from .events import OPERATION, Course, Event
from .requests import LONGEST_ANSWER

_ID = re.compile(r"[0-9a-f]{8}-[0-9]+")


def ids_in(text: str) -> list[str]:
    """Return all that has the form of a `TESTBED_ID`."""
    return _ID.findall(text)


def command_behind(
    operations: Sequence[Operation], found: str, names_violation: Callable[[str], bool]
) -> Operation | None:
    """Return the first command whose id a check has `found`, or else the only one whose output names that."""
    by_id = {operation.value["id"]: operation for operation in operations if is_receipt(operation.value)}
    for testbed_id in ids_in(found):
        if testbed_id in by_id:
            return by_id[testbed_id]
    naming = [command for command in by_id.values() if names_violation(command.value["output"])]
    return naming[0] if len(naming) == 1 else None


def told_step(course: Course, command: Operation) -> tuple[Event, dict[str, str]]:
    """Return a run of the load's command as a step of a story, with its facts."""
    receipt = command.value
    from_s = command.invoke_ns / 1e9
    to_s = (command.complete_ns or command.invoke_ns) / 1e9
    result = "acknowledged" if receipt["status"] == 0 else "not acknowledged"
    request, answer = course.exchange(command)
    facts = {
        "request": request,
        "answer": answer,
        "output": printable(text_without_secrets(" ".join(receipt["output"].split())), LONGEST_ANSWER),
        "faults": course.faults_at(from_s, to_s),
    }
    return Event(from_s, (), OPERATION, INFO, f"request {printable(receipt['id'], 40)} was {result}"), facts
