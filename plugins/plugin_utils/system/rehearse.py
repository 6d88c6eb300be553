# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The key `rehearse` of a `system.yml` (docs/reference/rehearsals.md)."""

from __future__ import annotations

import contextlib
from typing import Annotated, Any, ClassVar

from pydantic import BeforeValidator, Field, PlainValidator, model_validator

from ...module_utils.mistake import Mistake
from ...module_utils.values import flag, parse_duration, quoted, text
from ..inputs.fields import AS_IT_IS, Duration
from ..inputs.forms import also_takes
from ..inputs.hand_written import HandWritten
from ..inputs.validation import parse_part
from .actions import PlaybookAction
from .commands import Command, ScriptLine, long_form

MAX_TIERS = 100
LONGEST_ALERT_S = 3600


class StepCommand(Command):
    """A command that runs as root. Without `in`, it runs on the host that is replaced."""

    text_has_shell: ClassVar[bool] = True

    command: ScriptLine | None = None
    """A command. It must exit with status 0."""


def _any_step(given: Any) -> StepCommand | PlaybookAction:
    """Return a playbook or a command, with only the errors of the one that was meant."""
    if isinstance(given, (StepCommand, PlaybookAction)):
        return given
    if isinstance(given, str) and len(given.split()) == 1 and given.strip().endswith((".yml", ".yaml")):
        given = {"playbook": given.strip()}
    if isinstance(given, dict) and "playbook" in given:
        return parse_part(PlaybookAction, long_form(given))
    return parse_part(StepCommand, long_form(given))


Step = Annotated[
    StepCommand | PlaybookAction,
    PlainValidator(_any_step, json_schema_input_type=StepCommand | PlaybookAction | str | list[str | float]),
    AS_IT_IS,
]
Folder = Annotated[
    str, BeforeValidator(text(r"(/(?!\.\.?(/|$))[^/\x00-\x1f]{1,255}){1,20}/?", "a folder's whole path"))
]


class Replacement(HandWritten):
    """How a host of one tier is replaced. Each step is the file of a playbook, an action's playbook, or a
    command.
    """

    backup: Step | None = None
    """Makes a backup, under load. The writes from before its start must survive."""
    restore: Step | None = None
    """Restores that backup, after the playbooks have run."""
    kept_folder: Folder | None = None
    """A folder of the host that stands for a copy elsewhere. The new host gets it just before `restore`."""
    deploy: Step | None = None
    """Sets the new host up. A playbook gets that host's name as `testbed_replaced_host`.
    Default: `twin.playbooks`
    """
    rejoins: bool = False
    """Whether it is a finding even if its peers refuse the new host. With `deploy`, it always is."""

    @model_validator(mode="after")
    def _has_both_or_neither(self) -> Replacement:
        for key, needed in (("backup", "restore"), ("restore", "backup"), ("kept_folder", "backup")):
            if getattr(self, key) and not getattr(self, needed):
                raise Mistake(needed, f"is required but missing beside {key}")
        if self.backup and "rejoins" in self.model_fields_set:
            raise Mistake("rejoins", given="beside backup", allowed="without; a restored host must serve")
        return self


@also_takes("boolean")
def _none_if_false(given: Any) -> Any:
    """Return a mapping; `true` stands for an empty one, and `false` for none."""
    with contextlib.suppress(ValueError):
        return {} if flag(given) else None
    return given


def _flag_or_time(given: Any) -> bool | float:
    with contextlib.suppress(ValueError):
        return flag(given)
    with contextlib.suppress(ValueError):
        if 1 <= (within_s := parse_duration(given)) <= LONGEST_ALERT_S:
            return within_s
    raise Mistake(given=quoted(given), allowed="true, false, or a time from 1s to 1h, such as 5m")


class Rehearse(HandWritten):
    """The cells of a twin's grid that rehearse what happens only at night, or rarely."""

    jobs: bool = True
    """Whether each timer and cron job runs once."""
    certificates: bool = True
    """Whether each certificate from the twin's stand-in must be renewed."""
    renew: Step | None = None
    """The playbook that renews the certificates from the controller, or a command with `in`.
    Default: the hosts' own jobs do it
    """
    replacement: Annotated[
        Annotated[dict[str, Replacement], Field(max_length=MAX_TIERS)] | None, BeforeValidator(_none_if_false)
    ] = Field(default={})
    """By tier or host, how one is replaced. A tier of several needs no entry. `false` replaces none."""
    alerts: Annotated[bool | float, PlainValidator(_flag_or_time, json_schema_input_type=bool | Duration)] = (
        True
    )
    """Whether someone must [be told of an outage](alerts.md), or within what time.
    Default: `true`
    """
    overload: bool = True
    """Whether the site must [recover from overload](rehearsals.md#overload)."""

    @property
    def alerts_within_s(self) -> float | None:
        """How long an alert may take, if the user has said so."""
        return None if isinstance(self.alerts, bool) else self.alerts

    @model_validator(mode="after")
    def _sound(self) -> Rehearse:
        if self.renew and not self.certificates:
            raise Mistake("renew", given="beside `certificates: false`", allowed="without")
        if isinstance(self.renew, StepCommand) and not self.renew.in_:
            raise Mistake("renew.in", "is required but missing; it names the hosts that run the command")
        return self


Rehearsing = Annotated[Rehearse | None, BeforeValidator(_none_if_false)]
