# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The `actions` of a `system.yml`: what the system's operators do."""

from __future__ import annotations

from typing import Annotated, ClassVar

from pydantic import BeforeValidator, model_validator

from ...module_utils.values import quoted
from ..inputs.fields import Duration
from ..inputs.validation import as_duration
from .commands import Command, WordsLine, long_form

SHORTEST_S, LONGEST_S = 0.5, 600.0


class Action(Command):
    """A command on a node, or an operation of the client on the node's own server."""

    alternatives: ClassVar[tuple[str, ...]] = ("operation",)

    command: WordsLine | None = None
    operation: str | None = None
    undo: WordsLine | None = None
    in_container: bool = False
    takes: Duration = 4.0
    stops_node: bool = False
    changes_members: bool = False
    rolling: bool = False

    @model_validator(mode="after")
    def _sound(self) -> Action:
        for key in ("command", "operation", "undo"):
            if isinstance(text := getattr(self, key), str) and not text.strip():
                raise ValueError(f"{key}: given {quoted(text)}; allowed: text that is not empty")
        if not SHORTEST_S <= self.takes <= LONGEST_S:
            raise ValueError(f"takes: given {as_duration(self.takes)}; allowed: from 500ms to 10m")
        if self.in_container and not (self.line or self.undo):
            raise ValueError("in_container: given for an operation; allowed: with command or undo")
        if self.changes_members and not self.undo:
            raise ValueError("undo: is required but missing for an action that changes members")
        if self.changes_members and "stops_node" in self.model_fields_set and not self.stops_node:
            raise ValueError("stops_node: given false; allowed: true, as the action changes members")
        self.stops_node |= self.changes_members
        return self


AnyAction = Annotated[Action, BeforeValidator(long_form, json_schema_input_type=Action | str | list[str])]
