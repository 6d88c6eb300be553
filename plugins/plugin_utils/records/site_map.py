# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The map of a running site, and `map.json`: the maps of one run (docs/reference/map.md).

The names in a map come from hosts, which are not trusted.
"""

from __future__ import annotations

from pathlib import Path
from typing import Annotated, Literal

from pydantic import AfterValidator, BaseModel, ConfigDict, Field

from ...module_utils.agent.unit_programs import MAX_PROGRAMS
from ...module_utils.linux.files import write_json
from ..inputs.printable import printable

NAME = "map.json"
MAX_ENTRIES = 5000
Text = Annotated[str, AfterValidator(lambda text: printable(text, 300))]
Figure = Annotated[float, Field(ge=0, le=1e12, allow_inf_nan=False)]
PortRange = tuple[int, int]
"""The first and the last port that a kernel draws from."""
Needs = Annotated[dict[Text, list[Text]], Field(max_length=MAX_ENTRIES)]
"""For each listed unit of a host, the listed units that it depends on."""
Watch = Literal["", "map", "takeover"]
"""What the controller watches during an episode: the flows under its load, or who takes over in its fault."""


class End(BaseModel):
    """A program in a unit on a host. What is not known is empty; without a host, it is outside the site."""

    model_config = ConfigDict(frozen=True)

    host: Text = ""
    unit: Text = ""
    program: Text = ""


class Listener(BaseModel):
    """A port such as `80` or `53/udp`, or the path of a Unix socket."""

    end: End
    port: Text
    is_local: bool = False
    """Whether only its own host can reach it."""
    has_address: bool = False
    """Whether it listens on one address, and not on all."""
    is_named: bool = False
    """Whether it lies in its host's widened range of random ports, but a setting names it."""
    parent: Text = ""
    """The unit's main program, if that is another one."""


class Flow(BaseModel):
    """The calls of one program to a listener, in packets per second."""

    caller: End
    callee: End
    port: Text
    is_load: bool = False
    """Whether the caller is the testbed's load."""
    via: Text = ""
    """The floating address that was called, if any."""
    through: list[Text] = []
    """The hosts whose kernels have forwarded it, without a socket."""
    lasts: bool = False
    """Whether one connection stayed open throughout, as both ends agree."""
    idle: Figure = 0.0
    loaded: Figure = 0.0
    grows: bool = False
    """Whether the load has clearly added to it, so that it is on the way of a request."""


Ages = Annotated[dict[Text, Figure], Field(max_length=MAX_PROGRAMS)]
"""By a program's name, for how many seconds its oldest process has run."""


class UnitPrograms(BaseModel):
    """What is `running` in a unit. Its `companions` have started with it, beside its main program."""

    age_s: Figure = 0.0
    running: Ages = {}
    companions: Ages = {}


class Monitor(BaseModel, frozen=True):
    """A program in a unit that can tell people of a failure, or a unit with `OnFailure=`."""

    host: Text = ""
    unit: Text
    program: Text
    pid: Annotated[int, Field(ge=0, lt=2**31, exclude=True)] = 0


Monitors = Annotated[list[Monitor], Field(max_length=MAX_ENTRIES)]


class SiteMap(BaseModel):
    """Who listens, and who calls whom."""

    listeners: Annotated[list[Listener], Field(max_length=MAX_ENTRIES)] = []
    flows: Annotated[list[Flow], Field(max_length=MAX_ENTRIES)] = []
    running: dict[Text, list[Text]] = {}
    """By each host that has answered, those of its listed units that run."""
    abandoned: dict[Text, list[Text]] = {}
    """By host, the listed units that are down, and that systemd will not start."""
    programs: dict[Text, dict[Text, UnitPrograms]] = {}
    """By each host that has told them, those of its listed units that have any process."""
    holders: dict[Text, list[Text]] = {}
    """By floating address, the hosts that have it."""
    port_ranges: dict[Text, PortRange] = {}
    """By host, its range of random ports, if that begins lower than by default."""
    needs: dict[Text, Needs] = {}
    """Those of each host that has told them. Only a map under load has any."""
    monitors: Monitors = []
    """Only a map under load has any."""
    has_load: bool = False
    """Whether enough requests have succeeded to show their way."""
    problems: dict[Text, Text] = {}
    """By host, why it is missing."""


class Takeover(BaseModel):
    """For how long a host was cut off from its peers until another took its work; no `host` if none did."""

    after_s: Figure
    host: Text = ""


class Return(BaseModel):
    """When the units and ports of a single point of failure came back, in the run's time."""

    missing_s: Figure = 0.0
    """When something was last seen to be missing."""
    whole_s: Figure | None = None
    """When all was there after that; None if it never was."""
    unit: Text = ""
    missing: Text = ""
    """The unit that was last missing, or one of its ports, in words."""


class RunMaps(BaseModel):
    """The maps of one run, in the order in which they are taken."""

    baseline: SiteMap
    """The site after its playbooks, or else when the testbed first saw it."""
    before: SiteMap
    loaded: SiteMap | None = None
    at_fault: SiteMap | None = None
    """Just before the first fault, if the plan aims at a role."""
    takeover: Takeover | None = None
    returned: Return | None = None
    returned_units: dict[Text, Return] = {}
    """The same for each unit by itself, if the fault has hit several."""
    after: SiteMap | None = None
    waited_s: Figure = 0.0
    """The time from the end of the load to `after`."""

    @classmethod
    def read(cls, folder: Path) -> RunMaps | None:
        """Return the record of a run, if it has one; raises OSError or ValueError."""
        try:
            return cls.model_validate_json((folder / NAME).read_bytes())
        except FileNotFoundError:
            return None

    def write(self, folder: Path) -> None:
        """Replace the record of a run."""
        write_json(folder / NAME, self.model_dump(exclude_defaults=True))
