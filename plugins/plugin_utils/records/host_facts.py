# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a host says about its units and files after a run has failed. The host is not trusted."""

from __future__ import annotations

from typing import Annotated, Literal

from pydantic import BaseModel, BeforeValidator, Field

from .site_map import Text

MAX_NAMES = 1000
Names = Annotated[list[Text], Field(max_length=MAX_NAMES)]
Journal = Annotated[list[str], Field(max_length=MAX_NAMES)]
Words = Annotated[Names, BeforeValidator(lambda given: given.split() if isinstance(given, str) else given)]


class UnitFacts(BaseModel):
    """Some properties of a unit, as `systemctl show` prints them."""

    real_name: Text = Field(default="", alias="Id")
    restart: Text = Field(default="", alias="Restart")
    restart_pause: Text = Field(default="", alias="RestartUSec")
    no_restart_after: Words = Field(default=[], alias="RestartPreventExitStatus")
    start_limit: Text = Field(default="", alias="StartLimitBurst")
    start_limit_interval: Text = Field(default="", alias="StartLimitIntervalUSec")
    file_state: Text = Field(default="", alias="UnitFileState")
    started_us: Text = Field(default="", alias="InactiveExitTimestampMonotonic")
    triggers: Words = Field(default=[], alias="TriggeredBy")
    requires: Words = Field(default=[], alias="Requires")
    binds_to: Words = Field(default=[], alias="BindsTo")
    part_of: Words = Field(default=[], alias="PartOf")
    file: Text = Field(default="", alias="FragmentPath")
    drop_ins: Words = Field(default=[], alias="DropInPaths")
    shipped: dict[Text, Names] = {}
    """The lines on restarts in each of the unit's files that is in a folder for packages."""
    container: ContainerFacts | None = None
    program: ProgramFacts | None = None
    of_user: dict[Literal["user", "unit"], Text] | None = None
    """For a lingering user's service, the user, and the name that it has in their systemd."""


class ProgramFacts(BaseModel):
    """A program under supervisor, with its daemon's files, and the unit of that as its `starter`."""

    section: Text = ""
    group: Text = ""
    state: Text = ""
    autorestart: Literal["true", "false", "unexpected"] = "unexpected"
    start_retries: int = 3
    start_s: int = 1
    """Its `startsecs`: a start that ends sooner has failed."""
    user: Text = ""
    client: Text = ""
    main_file: Text = ""
    includes: Names = []
    starter: UnitFacts = Field(default_factory=UnitFacts)


class ContainerFacts(BaseModel):
    """A container of Docker or Podman, and the unit that is its `starter` at boot."""

    name: Text = ""
    policy: Literal["no", "on-failure", "unless-stopped", "always"] = "no"
    max_retries: int = 0
    restarts: int = 0
    status: int = 0
    compose_service: Text = ""
    compose_folder: Text = ""
    compose_files: Names = []
    starter: UnitFacts = Field(default_factory=UnitFacts)


class Hook(BaseModel):
    """A script in a `file` of logrotate, such as `postrotate`, and the listed `units` that it names."""

    file: Text
    keyword: Text
    signal: Text = ""
    units: Names = []


class HostFacts(BaseModel):
    """The listed units of a host, the names in its /run, and which of the playbooks' files have each word."""

    units: dict[Text, UnitFacts] = {}
    run_folders: Names = []
    mentions: dict[Text, Names] = {}
    hooks: Annotated[list[Hook], Field(max_length=MAX_NAMES)] = []
    start_lines: dict[Text, Journal] = {}
    """What some units logged at their last start before the run, after which the site was healthy."""


class BootFacts(BaseModel):
    """The journals of a host's listed units since its boot, and the names and addresses that it knows."""

    journals: dict[Text, Journal] = {}
    names: Names = []
