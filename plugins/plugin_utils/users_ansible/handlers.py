# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which handlers a playbook has notified, and which of them have run; the same for `when: x is changed`."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from dataclasses import dataclass

from pydantic import BaseModel, ValidationError, field_validator

from ..inputs.printable import printable
from .outcome import MAX_NAME_CHARACTERS


class Handler(BaseModel, frozen=True):
    """One handler on one host. `name` is as written, with its templates."""

    host: str
    name: str


class _Event(Handler, frozen=True):
    is_pending: bool


@dataclass(frozen=True)
class Handlers:
    """The handlers at the end of a playbook. One that has failed is still `pending`."""

    pending: Sequence[Handler] = ()
    succeeded: Sequence[Handler] = ()


def parse_handlers(events: str) -> Handlers:
    """Return the handlers that `task_events` has recorded. Pure.

    Any task could have written to that file, and a kill may have cut its last line.
    """
    is_pending = {}
    for line in events.split("\n"):
        with contextlib.suppress(ValidationError):
            event = _Event.model_validate_json(line)
            host = printable(event.host, MAX_NAME_CHARACTERS)
            name = printable(event.name, MAX_NAME_CHARACTERS)
            is_pending[Handler(host=host, name=name)] = event.is_pending
    return Handlers(
        pending=[handler for handler in is_pending if is_pending[handler]],
        succeeded=[handler for handler in is_pending if not is_pending[handler]],
    )


class FollowUp(BaseModel, frozen=True):
    """A task on one host whose condition asks whether another has changed something."""

    host: str
    name: str
    place: str
    variables: tuple[str, ...]
    """The words of its condition, among which are the registered variables."""
    has_run: bool

    @field_validator("host", "name")
    @classmethod
    def _printable(cls, text: str) -> str:
        return printable(text, MAX_NAME_CHARACTERS)


class _Registered(BaseModel):
    registered: str


@dataclass(frozen=True)
class Changes:
    """The `variables` in which tasks have registered a change, and the tasks that ask about any change."""

    variables: Sequence[str] = ()
    follow_ups: Sequence[FollowUp] = ()


def parse_changes(events: str) -> Changes:
    """Return the changes that `task_events` has recorded, in a file that any task could write to. Pure."""
    variables = []
    follow_ups = []
    for line in events.split("\n"):
        with contextlib.suppress(ValidationError):
            variables.append(_Registered.model_validate_json(line).registered)
        with contextlib.suppress(ValidationError):
            follow_ups.append(FollowUp.model_validate_json(line))
    return Changes(variables, follow_ups)
