# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Why a run has failed, where in the user's repository, and which remedy is worth a try.

These records are stored with a campaign, so they may come from a hostile shard.
"""

from __future__ import annotations

from enum import StrEnum
from typing import Annotated

from pydantic import BaseModel, Field, model_validator

from ...module_utils.linux.engine_containers import engine_of
from ..records.plan_values import Name
from ..records.spelling import FILE_SPELLING

UNIT_NAME = r"[A-Za-z0-9:_.@\\-]{1,255}"
CONTAINER_NAME = r"[A-Za-z0-9][A-Za-z0-9_.-]{0,200}"
USER_NAME = r"[A-Za-z0-9_][A-Za-z0-9_.-]{0,99}"
PATH = r"(/[A-Za-z0-9_.-]{1,100}){1,20}"
MAX_CONTAINERS = 100
MAX_LINES = 10
Lines = Annotated[list[str], Field(max_length=MAX_LINES)]
Setting = Annotated[
    str,
    Field(
        pattern=r"^(Restart|RestartSec|RestartPreventExitStatus|StartLimitIntervalSec|RuntimeDirectory"
        rf"|RuntimeDirectoryPreserve|Wants)=({UNIT_NAME})?$"
    ),
]
"""A line of a drop-in. None of these keys runs a command."""
SHIPPED_CHARACTERS = r"A-Za-z0-9 =_.?-"
ShippedSetting = Annotated[str, Field(pattern=f"^[{SHIPPED_CHARACTERS}]{{1,200}}$")]
"""A line of a package's unit file. It is quoted in a comment above the tasks."""


class Topic(StrEnum):
    """A section of docs/guides/mistakes.md, by its anchor."""

    NOT_RESTARTED = "a-service-is-not-restarted"
    NOT_ENABLED = "a-service-does-not-start-at-boot"
    START_LIMIT = "systemd-gives-up"
    START_RETRIES = "supervisor-gives-up"
    RUN_FOLDER = "a-folder-is-gone-after-a-boot"
    DEPENDENT = "a-dependent-stays-down"
    JOB_OR_TASK = "a-job-or-a-task-breaks-a-service"
    ADDRESS_STAYS = "the-floating-address-does-not-move"
    BAD_TAKEOVER = "the-standby-takes-over-but-does-not-serve"
    TWO_HOLDERS = "two-hosts-hold-one-address"
    LONE_HOLDER = "a-host-that-is-cut-off-takes-the-address"
    SHARE_FAILS = "a-share-of-the-requests-fails"
    SINGLE_HOST = "there-is-only-one-host"
    SLOW_FAILOVER = "a-failover-takes-too-long"
    LOST_WRITES = "acknowledged-writes-are-lost"


class Definition(BaseModel):
    """A container, and how the user has defined it."""

    container: Annotated[str, Field(pattern=f"^{CONTAINER_NAME}$")]
    compose_service: Annotated[str, Field(pattern=f"^({CONTAINER_NAME})?$")] = ""
    is_of_command: bool = False
    """Whether a task calls `docker run` or `podman run` for it."""


class ProgramChange(BaseModel):
    """A `setting` for a program under supervisor, which goes into a further `file`, or a `folder` for it."""

    section: Annotated[str, Field(pattern=f"^(fcgi-)?program:{CONTAINER_NAME}$")]
    group: Annotated[str, Field(pattern=f"^{CONTAINER_NAME}$")]
    client: Annotated[str, Field(pattern=f"^({PATH}/)?supervisorctl$")]
    main_file: Annotated[str, Field(pattern=f"^{PATH}$")]
    file: Annotated[str, Field(pattern=rf"^({PATH}/zz-{CONTAINER_NAME})?$")] = ""
    setting: Annotated[
        str, Field(pattern=r"^(autostart=true|autorestart=true|startretries=[0-9]{1,4})?$")
    ] = ""
    folder: Annotated[str, Field(pattern=r"^(/run/[A-Za-z0-9_][A-Za-z0-9_.-]{0,99})?$")] = ""
    user: Annotated[str, Field(pattern=f"^{USER_NAME}$")] = "root"


class UsersUnit(BaseModel):
    """A service by the name that it has in the systemd of a lingering `user`."""

    user: Annotated[str, Field(pattern=f"^{USER_NAME}$")]
    unit: Annotated[str, Field(pattern=f"^{UNIT_NAME}$")]


class Remedy(BaseModel):
    """A change to one `unit` on some `hosts`: to a container or a program, a drop-in, or else enabling it."""

    name: Annotated[str, Field(pattern=r"^[a-z][a-z0-9-]{0,60}$")]
    unit: Annotated[str, Field(pattern=f"^{UNIT_NAME}$")]
    hosts: list[Name]
    unit_settings: list[Setting] = []
    service_settings: list[Setting] = []
    overrides: list[ShippedSetting] = []
    """The settings of the unit's package that the drop-in replaces."""
    definitions: Annotated[list[Definition], Field(max_length=MAX_CONTAINERS)] = []
    """The containers that get the restart policy `always`."""
    program: ProgramChange | None = None
    of_user: UsersUnit | None = None

    @model_validator(mode="after")
    def _has_policy_only_for_a_container(self) -> Remedy:
        if self.definitions and not engine_of(self.unit):
            raise ValueError("only a container has a restart policy")
        return self

    @property
    def settings(self) -> list[str]:
        """All lines of its drop-in."""
        return [*self.service_settings, *self.unit_settings]


class Unrestarted(BaseModel):
    """A unit or a container that its restart policy does not bring back."""

    name: str
    """Its name in `system.yml`: TIER/UNIT, or a service of a Compose file."""
    was_crashed: bool = False
    """Whether a fault has crashed it, so that `may_stay_down` can accept the failure."""


class Diagnosis(BaseModel):
    """What the facts say about one failure. Failures with one `finding_cause` are one finding of a grid."""

    title: str = ""
    """What is wrong, in an operator's words; empty if the failure's own name must do."""
    cause: str = ""
    """A few words; empty if the facts name no cause, so that `why` only says what was seen."""
    why: Lines = []
    log: str = ""
    """The first error that a unit has logged about it."""
    where: Lines = []
    topic: Topic | None = None
    remedy: Remedy | None = None
    objection: str = ""
    """Why the usual remedy is unsafe for this unit, which then has none."""
    unrestarted: Unrestarted | None = None

    @property
    def is_recorded_setting(self) -> bool:
        """Whether the cause is a setting that a host has shown, so that no repeat could end otherwise."""
        recorded = (Topic.NOT_RESTARTED, Topic.NOT_ENABLED, Topic.DEPENDENT, Topic.RUN_FOLDER)
        return bool(self.cause) and self.topic in recorded

    @property
    def finding_cause(self) -> str:
        """The cause, without the unit's name if that is a missing restart policy, which many units share."""
        if self.unrestarted is None:
            return self.cause
        return "restarts turned off" if self.objection else "no restart policy"


class TriedFix(BaseModel):
    """The runs of one `cell` with a remedy, in copies of the twin. `text` is what the cell then said."""

    model_config = FILE_SPELLING

    cell: str = ""
    has_passed: bool = False
    has_failed: bool = False
    text: str = ""
    obstacle: str = ""
    """Why it has neither passed nor failed."""
