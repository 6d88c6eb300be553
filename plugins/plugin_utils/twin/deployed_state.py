# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What ran in a twin when its deployment ended, and in what the site falls short of that."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from pydantic import BaseModel, ValidationError

from ...module_utils.containers.twin_state import DEPLOYED
from ...module_utils.linux.files import write_json
from ...module_utils.linux.port_range import FIRST_RANDOM_PORT
from ...module_utils.paths import EXPORTER_PORT
from ...module_utils.services import PeerGroup
from ..inputs.printable import printable
from ..records.site_map import End, Listener, PortRange, SiteMap
from ..site_map.random_ports import excused_ports
from ..site_map.wholeness import owned_ports
from .failed_units import failed_units
from .running import RunFolder, Survey, Unit

PLAYBOOK_TIME = "playbook-seconds.json"
"""The file of a lab that says how long its playbooks last took."""


class DeployedHost(BaseModel):
    """The units to start on a host, the enabled ones that the playbooks left stopped, and its TCP ports."""

    started: list[str] = []
    stopped: list[str] = []
    ports: list[int] = []
    reachable: list[int] = []
    """Those of the `ports` that the observer could reach."""
    filtered: list[int] = []
    """Those of the `ports` that its firewall kept from the observer."""
    failed: list[str] = []
    """The playbooks' units that had already failed."""
    run_folders: list[RunFolder] = []

    @classmethod
    def of(cls, survey: Survey) -> DeployedHost:
        """Return the state of a host that was just deployed. Pure."""
        return cls(
            failed=failed_units(survey),
            run_folders=survey.run_folders,
            started=[unit.name for unit in survey.units if _must_be_started(unit)],
            stopped=[unit.name for unit in survey.units if _must_be_stopped(unit)],
            ports=[port for port in survey.ports if port < FIRST_RANDOM_PORT and port != EXPORTER_PORT],
        )


def _must_be_started(unit: Unit) -> bool:
    """A unit of the base system, or one that a socket or a timer starts, may come and go by itself."""
    if not (unit.state == "active" or unit.is_running) or not unit.is_touched or unit.is_transient:
        return False
    if unit.is_one_shot and unit.state != "active":
        return False
    return not unit.is_triggered and (not unit.is_base or unit.file_state == "disabled")


def _must_be_stopped(unit: Unit) -> bool:
    is_left_stopped = unit.is_daemon and unit.state == "inactive" and unit.file_state == "enabled"
    return is_left_stopped and not (unit.is_base or unit.is_triggered)


class DeployedState(BaseModel):
    """The deployed state of a twin. It is written last, so it also says that the copies belong together."""

    checksum: str
    """That of the user's repository."""
    deployed_at: str = ""
    hosts: dict[str, DeployedHost]
    floating_addresses: list[str] = []
    """Those that some host held."""
    site_map: SiteMap | None = None
    """What listened, and who stayed connected; releases before 0.25.0 kept none."""
    without_disks: str = ""
    """Why the disks were not copied; empty if they were."""

    def write(self, lab_folder: Path) -> None:
        """Keep the state with its lab."""
        write_json(lab_folder / DEPLOYED, self.model_dump(), durable=True)

    @classmethod
    def read(cls, lab_folder: Path) -> DeployedState | None:
        """Return the state that a lab has kept, if any."""
        try:
            return cls.model_validate_json((lab_folder / DEPLOYED).read_bytes())
        except FileNotFoundError, ValidationError:
            return None


def reason_against_disks(state: DeployedState | None, hosts: Collection[str], has_copies: bool) -> str:
    """Return why a twin cannot return to copies of its disks; empty if it can. Pure."""
    if state and state.without_disks:
        return state.without_disks
    if not (state and has_copies and set(state.hosts) == set(hosts)):
        return "the lab has no copy of its deployed disks"
    return ""


class Readiness(BaseModel):
    """What a host reports on its way back to the deployed state."""

    waiting: list[str] = []
    unhealthy: list[str] = []
    ports: list[int] = []
    port_range: PortRange | None = None
    addresses: list[str] = []


class Lack(NamedTuple):
    """What keeps a site from its deployed state, and the `host` on which that shows, if there is one."""

    words: str
    host: str = ""


def lacks(
    state: DeployedState, reports: Mapping[str, Readiness], groups: Sequence[PeerGroup] = ()
) -> Iterator[Lack]:
    """Yield what the site still lacks, the likeliest cause first. The map has the ports of `groups`. Pure."""
    for host, report in reports.items():
        for unit in report.waiting:
            yield Lack(f"{printable(unit)} does not run on {host}", host)
    for host, report in reports.items():
        for reason in report.unhealthy:
            yield Lack(f"{host} is not healthy: {printable(reason, 200)}", host)
        on_the_map = owned_ports(state.site_map or SiteMap(), groups, host)
        for port in _missing_ports(state, host, report):
            if str(port) not in on_the_map:
                yield Lack(f"nothing listens on port {port} of {host}", host)
    for address in state.floating_addresses:
        if not any(address in report.addresses for report in reports.values()):
            yield Lack(f"no host has the floating address {address}")


def _missing_ports(state: DeployedState, host: str, report: Readiness) -> list[int]:
    """Return the TCP ports that a host lacks, except for random ones that have only changed their number."""
    deployed = state.hosts.get(host, DeployedHost()).ports
    site_map = state.site_map or SiteMap()
    ranges = site_map.port_ranges | ({host: report.port_range} if report.port_range else {})
    end = End(host=host)
    before = [Listener(end=end, port=str(port)) for port in deployed]
    # The map adds which ports a setting names, and the high ones, which may be drawn lower this time.
    before += [listener for listener in site_map.listeners if listener.end.host == host]
    now = [Listener(end=end, port=str(port)) for port in report.ports if port != EXPORTER_PORT]
    excused = excused_ports(before, now, ranges)
    return [port for port in deployed if port not in report.ports and str(port) not in excused]
