# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A command in `system.yml`: the one form of loads, checks, reset steps, actions and the `recovery_step`."""

from __future__ import annotations

import shlex
from typing import Annotated, Any, ClassVar

from pydantic import AfterValidator, BeforeValidator, Field, model_validator

from ...module_utils.mistake import Mistake
from ...module_utils.values import quoted
from ..inputs.fields import Strict, one_of
from ..inputs.forms import TEXT, allows, also_takes
from ..inputs.hand_written import HandWritten

SHELL = ("/bin/sh", "-c")
FORMS = "a command as text, a list of arguments, or {shell: TEXT}"
LINE_SCHEMA = {
    "type": ["string", "array", "object"],
    "items": {"type": ["string", "number"]},
    "required": ["shell"],
    "additionalProperties": False,
    "properties": {"shell": {**TEXT, "description": "A script for `/bin/sh`."}},
}
short_for_command = also_takes("string", "array")


def _is_script(given: Any) -> bool:
    return isinstance(given, str) and bool(given.strip()) and "\0" not in given


def _script(given: str) -> str:
    if not _is_script(given):
        raise Mistake(given=quoted(given), allowed="a shell command")
    return given


Script = Annotated[str, AfterValidator(_script)]


class Shell(Strict):
    """A command for `/bin/sh`."""

    shell: Script


@allows("command", LINE_SCHEMA)
def _line(given: Any) -> Any:
    """Return one of the three forms, with numbers among the arguments as text; raises ValueError."""
    if isinstance(given, str):
        return given
    if isinstance(given, dict) and list(given) == ["shell"] and _is_script(given["shell"]):
        return given
    if isinstance(given, list) and given:
        arguments = [str(item) if type(item) in (int, float) else item for item in given]
        if all(isinstance(argument, str) and "\0" not in argument for argument in arguments):
            return arguments
    raise Mistake(given=quoted(given), allowed=FORMS)


def _script_or_arguments(line: Any) -> Any:
    return _script(line) if isinstance(line, str) else line


def _words(line: Any) -> Any:
    if isinstance(line, str):
        try:
            shlex.split(line)
        except ValueError as error:
            raise Mistake(given=quoted(line), allowed=f"a command ({error})") from None
    return line


Written = str | list[str] | Shell
Line = Annotated[Written, BeforeValidator(_line)]
ScriptLine = Annotated[Line, AfterValidator(_script_or_arguments)]
"""Where text is run by a shell."""
WordsLine = Annotated[Line, AfterValidator(_words)]
"""Where text is split into words."""
Where = Annotated[list[str], Field(alias="in", min_length=1)]


class Command(HandWritten):
    """What to run, and in which services or on which nodes.

    `{shell: TEXT}` always gets a shell, and a list never does. Plain text keeps the meaning that it has
    always had in its place, which is `text_has_shell`. Each place is a subclass with its further keys.
    """

    text_has_shell: ClassVar[bool] = False
    alternatives: ClassVar[tuple[str, ...]] = ()
    """The keys that may take the place of `command` or `shell`."""

    command: Line | None = None
    """What to run."""
    shell: Script | None = None
    """Instead of `command`: a script for `/bin/sh`."""
    in_: Where = Field(default=[])
    """The nodes, groups, tiers or services [that run it](system.md#where-a-command-runs)."""

    @model_validator(mode="after")
    def _has_one_kind(self) -> Command:
        one_of(self, ("command", "shell", *self.alternatives))
        return self

    @property
    def line(self) -> Written | None:
        """The command as it was written; None if one of the `alternatives` takes its place."""
        return Shell(shell=self.shell) if self.shell else self.command

    @property
    def arguments(self) -> list[str]:
        """The program and its arguments; empty without a command."""
        return arguments_of(self.line, self.text_has_shell)


def arguments_of(line: Written | None, text_has_shell: bool = False) -> list[str]:
    """Return the program and the arguments that a command stands for."""
    if isinstance(line, Shell):
        return [*SHELL, line.shell]
    if isinstance(line, str):
        return [*SHELL, line] if text_has_shell else shlex.split(line)
    return list(line or ())


def text_of(line: Written | None) -> str | None:
    """Return a command as text that `shlex.split` turns into its arguments."""
    return line if line is None or isinstance(line, str) else shlex.join(arguments_of(line))


@short_for_command
def long_form(given: Any) -> Any:
    """Return text or a list as the mapping that it is short for; raises ValueError for other values."""
    if isinstance(given, (str, list)):
        return {"command": given}
    if not isinstance(given, (dict, Command)):
        raise Mistake(given=quoted(given), allowed=FORMS)
    return given
