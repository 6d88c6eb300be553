# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The faults of a plan, with each host's part."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated, Any

from pydantic import BeforeValidator, Field

from ...module_utils.fault import Fault, fault_class, fault_kinds
from ...module_utils.faults.action import rehearsals
from ...module_utils.values import text
from ..inputs.fields import Strict, among
from ..inputs.printable import printable
from .plan_values import Bounded, Name, Seconds

# The id from the scenario, or the fault type and a number; repetitions and turns append to it.
planned_id = text(
    r"[a-z][a-z0-9_-]{0,63}",
    "a lower-case letter, then at most 63 lower-case letters, digits, hyphens, underscores",
)
FaultClass = type[Fault]
Program = dict[str, Any]
"""A host's part of a fault; its keys are those of the fault type."""


class PlannedState(Bounded):
    """A state of the system on which a fault depends: its value, or any change of it."""

    state: str
    system: str = ""
    changed: bool | None = None
    within_s: float | None = None


class PlannedPlaybook(Strict):
    """What the controller gives `ansible-playbook`."""

    files: Annotated[list[str], Field(min_length=1)]
    arguments: list[str]

    @property
    def title(self) -> str:
        """The names of its files."""
        return printable(" ".join(Path(file).name for file in self.files), 200)


class PlannedStep(Strict):
    """A playbook, or else a `command` on some `nodes`."""

    limit_s: Seconds
    playbook: PlannedPlaybook | None = None
    command: list[str] = Field(default=[])
    nodes: list[Name] = Field(default=[])


class PlannedRehearsal(Strict):
    """What the controller rehearses, with the user's own steps. A replacement hits the fault's targets."""

    kind: Annotated[str, among(rehearsals)]
    renew: PlannedStep | None = None
    backup: PlannedStep | None = None
    deploy: PlannedStep | None = None
    restore: PlannedStep | None = None
    kept_folder: str = ""
    within_s: Seconds | None = None
    """How long an alert may take, if the user has said so."""
    is_promised: bool = True
    """Whether the site must end as it began. If not, the peers of a replaced host may refuse it."""


class PlannedFault(Strict):
    """One fault, with each host's part of it."""

    id: Annotated[str, BeforeValidator(planned_id)]
    type: str
    start_s: Seconds
    end_s: Seconds
    for_s: Seconds
    targets: list[Name]
    params: dict[str, Any]
    takes_down: bool
    nodes: dict[str, Program]
    power: dict[str, Program] = Field(default={})
    when: PlannedState | None = None
    where: PlannedState | None = None
    until: PlannedState | None = None
    playbook: PlannedPlaybook | None = None
    rehearsal: PlannedRehearsal | None = None

    @property
    def is_of_controller(self) -> bool:
        """Whether no host has a part in it, and `for_s` is only a limit."""
        return bool(self.playbook or self.rehearsal)

    @property
    def several_units(self) -> list[str]:
        """The units that it names, if it names more than one."""
        named = self.params.get("unit")
        return named if isinstance(named, list) and len(named) > 1 else []

    @property
    def kind(self) -> FaultClass:
        """The class of its type; `Fault` itself if an old plan names a type that was removed."""
        return fault_class(self.type) if self.type in fault_kinds() else Fault
