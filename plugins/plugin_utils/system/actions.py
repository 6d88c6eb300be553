# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The `actions` of a `system.yml`: what the system's operators do."""

from __future__ import annotations

from typing import Annotated, Any, ClassVar

from pydantic import Field, PlainValidator, field_validator, model_validator

from ...module_utils.mistake import Mistake
from ...module_utils.values import quoted
from ..inputs.arguments import LIMIT_OPTIONS, option_values
from ..inputs.fields import AS_IT_IS, Duration
from ..inputs.forms import durations
from ..inputs.hand_written import HandWritten
from ..inputs.playbook_fields import FilePath, with_split_arguments
from ..inputs.validation import as_duration, parse_part
from ..users_ansible.limiting import ONE_PATTERN
from .commands import Command, WordsLine, long_form

SHORTEST_S, LONGEST_S = 0.5, 600.0
PLAYBOOK_TIMEOUT_S = 1800.0
LONGEST_PLAYBOOK_S = 6 * 3600.0
# The options of ansible-playbook that choose what a playbook does, and neither where nor as whom it logs in.
VALUE_OPTIONS = ("-e", "--extra-vars", "-t", "--tags", "--skip-tags", "-l", "--limit", "-f", "--forks")
FLAGS = ("-b", "--become", "--force-handlers")


class Action(Command):
    """A command on a node, or an operation of the client on the node's own server."""

    alternatives: ClassVar[tuple[str, ...]] = ("operation",)

    command: WordsLine | None = None
    operation: str | None = None
    """Instead of a command: an operation of the [client](clients.md), which is sent to the node's own server.
    """
    undo: WordsLine | None = None
    """A command that runs at the end. It must also work if the action was refused or is half done."""
    in_container: bool = False
    """Only for an image: whether both commands run inside the container.
    Default: `true` if `in` is given
    """
    takes: Annotated[Duration, durations(SHORTEST_S, LONGEST_S)] = 4.0
    """The least time that a search allows for it on each node."""
    stops_node: bool = False
    """Whether the node counts against `max_down`. Its servers may then exit, and are started at the end."""
    changes_members: bool = False
    """Whether it changes the system's members. That needs `undo`, and implies `stops_node` for the rest of
    the run. A search needs three members for it, never draws it in an outage, and resets the system
    afterwards.
    """
    rolling: bool = False
    """Whether the nodes take turns, each for an equal part of `for`. A search then names all servers."""

    @model_validator(mode="after")
    def _sound(self) -> Action:
        for key in ("command", "operation", "undo"):
            if isinstance(text := getattr(self, key), str) and not text.strip():
                raise Mistake(key, given=quoted(text), allowed="text that is not empty")
        if not SHORTEST_S <= self.takes <= LONGEST_S:
            raise Mistake("takes", given=as_duration(self.takes), allowed="from 500ms to 10m")
        if self.in_container and not (self.line or self.undo):
            raise Mistake("in_container", given="for an operation", allowed="with command or undo")
        if self.changes_members and not self.undo:
            raise Mistake("undo", "is required but missing for an action that changes members")
        if self.changes_members and "stops_node" in self.model_fields_set and not self.stops_node:
            raise Mistake("stops_node", given="false", allowed="true, as the action changes members")
        self.stops_node |= self.changes_members
        return self


class PlaybookAction(HandWritten):
    """Playbooks that the controller runs with one `ansible-playbook`."""

    playbook: Annotated[list[FilePath], Field(min_length=1)]
    """One playbook or several, relative to the folder in which you run Ansible."""
    arguments: list[FilePath] = Field(default=[])
    """Any of `-e`, `--tags`, `--skip-tags`, `--limit` with one pattern, `--forks`, `--become` and
    `--force-handlers`, also as one line. `plan.json` stores them, so give secrets as `-e @FILE`.
    """
    timeout: Annotated[Duration, durations(1, LONGEST_PLAYBOOK_S)] = PLAYBOOK_TIMEOUT_S
    """The time limit, unless a scenario gives one."""

    @model_validator(mode="before")
    @classmethod
    def _split_arguments(cls, given: Any) -> Any:
        return with_split_arguments(given)

    @field_validator("arguments")
    @classmethod
    def _known_options(cls, arguments: list[str]) -> list[str]:
        remaining = iter(arguments)
        for argument in remaining:
            option = argument.partition("=")[0] if argument.startswith("--") else argument[:2]
            if argument not in FLAGS and option not in VALUE_OPTIONS:
                raise Mistake(given=quoted(argument), allowed=", ".join(VALUE_OPTIONS + FLAGS))
            if argument in VALUE_OPTIONS and next(remaining, None) is None:
                raise Mistake(given=f"{argument} at the end", allowed="with a value")
        for limit in option_values(arguments, *LIMIT_OPTIONS):
            if not ONE_PATTERN.fullmatch(limit):
                raise Mistake(given=f"the limit {quoted(limit)}", allowed="one host, group or wildcard")
        return arguments

    @field_validator("timeout")
    @classmethod
    def _bounded(cls, timeout_s: float) -> float:
        if not 1 <= timeout_s <= LONGEST_PLAYBOOK_S:
            raise Mistake(given=as_duration(timeout_s), allowed="from 1s to 6h")
        return timeout_s


def _any_action(given: Any) -> Action | PlaybookAction:
    """Return a playbook or a command, with only the errors of the one that was meant."""
    if isinstance(given, (Action, PlaybookAction)):
        return given
    if isinstance(given, dict) and "playbook" in given:
        return parse_part(PlaybookAction, long_form(given))
    return parse_part(Action, long_form(given))


AnyAction = Annotated[
    Action | PlaybookAction,
    PlainValidator(_any_action, json_schema_input_type=Action | PlaybookAction | str | list[str]),
    AS_IT_IS,
]
