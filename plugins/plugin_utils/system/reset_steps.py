# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The steps of a system's `reset`, and its `recovery_step`."""

from __future__ import annotations

import re
import shlex
from collections.abc import Sequence
from typing import Annotated, Any, ClassVar

from pydantic import BeforeValidator, model_validator

from ...module_utils.mistake import Mistake
from ...module_utils.oci.entering import enter_words
from ...module_utils.values import quoted
from .commands import Command, Line, WordsLine, Written, arguments_of, long_form, short_for_command
from .shell_syntax import JINJA

KILL = "kill"
# The stop comes first, so that systemd does not restart what is killed. Units that are down are no error.
_KILL = "; ".join(
    f'systemctl {verb} "$@"' for verb in ("stop --no-block", "kill -s KILL", "reset-failed", "stop")
)

InventoryStep = str | dict[str, list[str]]
"""An entry of `testbed_reset`: text for Ansible's `command`, or `argv` and the `nodes` that run it."""


class ResetStep(Command):
    """A command that all nodes finish before the next begins; with `in_order`, one node after the other."""

    alternatives: ClassVar[tuple[str, ...]] = ("in_order",)

    in_order: Line | None = None
    """Instead of `command`: a command that runs on one node after the other."""

    @model_validator(mode="after")
    def _can_be_split(self) -> ResetStep:
        if isinstance(self.line, str) and self.in_:
            try:
                _split_around_templates(self.line)
            except ValueError as error:
                raise Mistake(given=quoted(self.line), allowed=f"a command ({error})") from None
        return self

    @property
    def line(self) -> Written | None:
        """The command as it was written."""
        return super().line if self.in_order is None else self.in_order

    @property
    def is_plain_text(self) -> bool:
        """Whether Ansible's `command` splits the step into words, and expands `$NAME` and `~` in them."""
        return isinstance(self.line, str) and not self.in_

    def for_inventory(self, units: Sequence[str], nodes: list[str], in_container: bool) -> InventoryStep:
        """Return the step for a node with these units, if it runs on these nodes."""
        if self.line == KILL:
            arguments = ["sh", "-c", _KILL, KILL, *units]
            if not units:  # the node is in no tier
                return {"argv": arguments, "nodes": []}
            return {"argv": arguments, "nodes": nodes} if self.in_ else shlex.join(arguments)
        if self.is_plain_text:
            return str(self.line)
        arguments = _split_around_templates(self.line) if isinstance(self.line, str) else self.arguments
        return {"argv": [*enter_words({}), *arguments] if in_container else arguments, "nodes": nodes}


def _split_around_templates(text: str) -> list[str]:
    """Return the words of a command; a Jinja expression stays whole within its word. Raises ValueError."""
    templates = iter(JINJA.findall(text))
    words = arguments_of(JINJA.sub("\0", text))
    return [re.sub("\0", lambda _match: next(templates, ""), word) for word in words]


@short_for_command
def _step(given: Any) -> Any:
    if not isinstance(given, (str, list, dict, ResetStep)):
        raise Mistake(given=quoted(given), allowed=f"a command, {KILL}, or in_order: COMMAND")
    return long_form(given)


AnyResetStep = Annotated[ResetStep, BeforeValidator(_step)]


class RecoveryStep(Command):
    """What an operator does about a server that stays unhealthy."""

    command: WordsLine | None = None

    def for_inventory(self, in_container: bool) -> str:
        """Return the step as an entry of `testbed_recovery_steps`."""
        if in_container:
            return shlex.join([*enter_words({}), *self.arguments])
        return self.command if isinstance(self.command, str) else shlex.join(self.arguments)


@short_for_command
def _recovery_step(given: Any) -> Any:
    is_empty = given is None or (isinstance(given, str) and not given.strip())
    return None if is_empty else long_form(given)


AnyRecoveryStep = Annotated[RecoveryStep | None, BeforeValidator(_recovery_step)]
